// The moon on a room's card, and the menu of its sleep timer.

/** @import { Room } from '../model/types.js' */

import { command } from '../model/commands.js';
import { post } from '../model/requests.js';
import { roomOf } from '../model/rooms.js';
import { button } from './parts.js';
import { item, openSheetOf } from './sheet.js';

const MINUTES = [15, 30, 60];

/** @param {Room} room */
function timerMenu(room) {
  const set = (/** @type {string} */ after) => command(post('site/sleep', { room: room.id, after }), { lane: room.id });
  const content = [
    (room.asleep || room.sleep_minutes !== null) && item('close', room.asleep ? 'Wake up' : 'Cancel the timer', () => set('off')),
    room.online && MINUTES.map(minutes => item('clock', `Sleep in ${minutes} minutes`, () => set(`${minutes}m`))),
  ];
  return { title: `Sleep timer for ${room.name}`, details: 'The music fades out in this room only.', content };
}

/** @param {{ room: Room }} props */
export function Moon({ room }) {
  const state = room.asleep ? 'asleep' : room.sleep_minutes ? `${room.sleep_minutes} min` : '';
  // Only a running room can count a timer down.
  if (!state && (room.off || !room.online)) return null;
  return button('moon', state, () => openSheetOf(() => roomOf(room.id), timerMenu), {
    class: 'plain',
    'aria-label': `Sleep timer for ${room.name}${state && `: ${state}`}`,
    'aria-haspopup': 'dialog',
  });
}
