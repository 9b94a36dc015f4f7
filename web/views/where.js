// The sheet in which the user ticks the rooms that are to play something.

/** @import { Choice, Room } from '../model/types.js' */

import { expected } from '../model/commands.js';
import { isSingle, play } from '../model/play.js';
import { mayGoBack } from '../model/rooms.js';
import { findStation, isOn, roomsLabel } from '../model/stations.js';
import { state } from '../model/store.js';
import { dotted } from '../model/text.js';
import { html } from '../vendor.js';
import { checkbox, useFields } from './fields.js';
import { button, words } from './parts.js';
import { closeSheet, openSheet } from './sheet.js';

/** Whether there is more than one room to choose from. */
export const hasChoiceOfRooms = () => state.site.rooms.filter(room => room.online).length > 1;

/**
 * The choice of a lasting move.
 * @param {boolean} isLasting
 * @param {(isLasting: boolean) => unknown} set
 */
export const lastingField = (isLasting, set) =>
  mayGoBack() &&
  checkbox(words('Make the move permanent', 'Otherwise, a room that has opening hours goes back by itself.'), isLasting, set);

/** @param {Room} room */
function nowIn(room) {
  if (room.off) return 'Off';
  if (room.asleep) return 'Asleep';
  const station = findStation(room.station);
  return station?.on_air ? dotted(station.paused && 'Paused', station.title) : 'Nothing is playing';
}

/** @param {{ choice: Choice, name: string }} props */
function RoomsForm({ choice, name }) {
  const [{ ticked, shuffle, isLasting }, set] = useFields({ ticked: /** @type {string[]} */ ([]), shuffle: false, isLasting: false });
  const offered = expected('site').rooms.filter(room => room.online);
  // A room that cannot move decides the station. The rooms that share it hear the music too, and rooms that are fixed elsewhere cannot.
  const anchor = offered.find(room => !room.movable && ticked.includes(room.id));
  const isTied = (/** @type {Room} */ room) => anchor !== undefined && room !== anchor && (!room.movable || isOn(room, anchor.station));
  const rooms = offered.filter(room => (anchor && isTied(room) ? isOn(room, anchor.station) : ticked.includes(room.id)));
  const tick = (/** @type {Room} */ room) =>
    checkbox(
      words(
        room.name,
        !isTied(room) ? nowIn(room) : rooms.includes(room) ? `Plays with ${anchor?.name}, which cannot be moved` : 'Cannot be moved',
      ),
      rooms.includes(room),
      isOn => set({ ticked: isOn ? [...ticked, room.id] : ticked.filter(id => id !== room.id) }),
      { disabled: isTied(room), 'aria-label': room.name },
    );
  const start = () => {
    closeSheet();
    play(choice, name, { rooms, shuffle, isLasting });
  };
  return html`<div id="where" class="inset">
    ${
      offered.length > 2 &&
      offered.every(room => room.movable) &&
      checkbox('All rooms', rooms.length === offered.length, isOn => set({ ticked: isOn ? offered.map(room => room.id) : [] }))
    }
    ${offered.map(tick)}
    <hr />
    ${!isSingle(choice) && checkbox('Shuffle', shuffle, shuffle => set({ shuffle }))}
    ${lastingField(isLasting, isLasting => set({ isLasting }))}
    <footer>
      ${button('play', rooms.length ? `Play in ${roomsLabel(rooms)}` : 'Tick the rooms', start, {
        class: 'filled',
        disabled: !rooms.length,
      })}
    </footer>
  </div>`;
}

/**
 * @param {Choice} choice
 * @param {string} name
 */
export const openWhere = (choice, name) =>
  openSheet(name, 'Where should it play?', () => html`<${RoomsForm} choice=${choice} name=${name} />`);
