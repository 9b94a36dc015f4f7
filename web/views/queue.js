// The queue of the shown station: the upcoming songs, or those already played.

/** @import { Entry, Queue, Reason } from '../model/types.js' */

import { pendingIf } from '../model/commands.js';
import { coverOf } from '../model/covers.js';
import { listMore, MOST_LISTED } from '../model/events.js';
import { t } from '../model/language.js';
import { saveQueue } from '../model/library.js';
import { clear, isLoop, move, pendingFor, playingOf, playNext, playNow, remove, shownQueue, undo, upcoming } from '../model/queue.js';
import { get } from '../model/requests.js';
import { toStation } from '../model/stations.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { digits, dotted, duration, titleOf } from '../model/text.js';
import { isGuestsWish, isOwnWish, withdraw } from '../model/wishes.js';
import { html, useState } from '../vendor.js';
import { useJson, useLatest } from './loading.js';
import { button, cover, iconButton, More, row, withValue } from './parts.js';
import { askPlaylistName, openPlaylists } from './play-menu.js';
import { handle } from './reorder.js';
import { item, openSheet, openSheetOf } from './sheet.js';

/** A queue with more songs than this has a search field. */
const MANY = 15;
/** For each reason why a song cannot play: its label, and how the summary counts it. @type {Record<Reason, string[]>} */
const REASONS = {
  sender_gone: ['sender gone', 'whose sender is gone'],
  file_missing: ['computer off or file missing', 'whose computer is offline or whose file is missing'],
  no_copy: ['no copy', 'that no computer has a copy of'],
};

/** @param {Entry} song */
const artOf = song => cover('song', song.album ?? song.title, coverOf(song));

/** @param {Entry} song */
function menuOf(song) {
  const [queue, { library_id }] = [shownQueue(), song];
  // A search result from beyond the listed songs has no known neighbours.
  const known = upcoming(queue);
  const place = known.findIndex(({ id }) => id === song.id);
  const content = isStaff() && [
    item('play', 'Play now', () => playNow(song)),
    song.state !== 'playing' && item('next', 'Play next', () => playNext(song)),
    place > 0 && item('up', 'Move up', () => move(song, place - 1)),
    place >= 0 && place < known.length - (queue.beyond ? 2 : 1) && item('down', 'Move down', () => move(song, place + 1)),
    library_id && item('playlist', 'Add to a playlist', () => openPlaylists({ songs: [library_id] }, titleOf(song))),
    song.state === 'waiting' && item('remove', 'Remove', () => remove(song)),
  ];
  return { title: titleOf(song), details: dotted(song.artist, song.album), leading: artOf(song), content };
}

/**
 * @param {Entry} song
 * @param {boolean} isMovable
 * @param {{ current: Entry[] }} known The songs that the page has at any time.
 */
const entryRow = (song, isMovable, known) =>
  row({
    key: song.id,
    class: `${song.unavailable ? 'unavailable' : ''} ${pendingIf(change => 'song' in change.body && change.body.song === song.id)}`,
    open: () => openSheetOf(() => known.current.find(({ id }) => id === song.id), menuOf),
    leading: artOf(song),
    title: titleOf(song),
    details: [
      song.guest_upload ? html`<mark>${t('Guest’s upload')}</mark>` : isGuestsWish(song) && html`<mark>${t('Guest’s wish')}</mark>`,
      dotted(song.unavailable && (isGuest() ? t('Unavailable') : `Unavailable: ${REASONS[song.unavailable]?.[0]}`), song.artist),
    ],
    trailing: [
      song.duration_ms !== null && html`<small class="number">${duration(song.duration_ms)}</small>`,
      !isStaff() &&
        isOwnWish(song) &&
        button(null, t('Withdraw'), () => withdraw(song.id, titleOf(song)), {
          'aria-label': t('Withdraw {name}', { name: titleOf(song) }),
        }),
      isMovable && handle(titleOf(song), place => move(song, place)),
    ],
  });

/** @param {Queue['unavailable']} counts */
function unavailableNote({ songs = 0, ...counts }) {
  const reasons = Object.entries(counts).flatMap(([reason, number]) =>
    number ? `${digits(number)} ${REASONS[/** @type {Reason} */ (reason)]?.[1]}` : [],
  );
  return (
    songs > 0 &&
    html`<p id="unavailable" class="note" role="status">
      ${digits(songs)} ${songs === 1 ? 'song is' : 'songs are'} unavailable: ${reasons.join(', ')}.
    </p>`
  );
}

/** @param {Queue} queue */
const queueMenu = queue => [
  (playingOf(queue) || queue.waiting > 0) &&
    item('playlist', 'Save as a playlist', () => askPlaylistName('Save the queue', { verb: 'Save', submit: saveQueue })),
  queue.can_undo && item('undo', 'Put back the songs removed last', () => undo()),
];

/** @param {{ queue: Queue }} props */
export function QueueList({ queue }) {
  const [showsPlayed, setShowsPlayed] = useState(false);
  const [typed, setTyped] = useState('');
  const [find, coming] = [typed.trim(), upcoming(queue)];
  const matches = useJson(find ? toStation(get('queue', { find, limit: state.listed + 1 })) : null, queue.at);
  const known = useLatest([...queue.songs, ...(matches.value?.songs ?? [])], [matches.value]);
  const played = queue.songs.filter(song => song.state === 'played').reverse();
  /** @type {Entry[]} */
  const songs = find ? (matches.value?.songs ?? []) : showsPlayed ? played : coming;
  const waiting = coming.length && coming.length + queue.beyond;
  const isCut = songs.length > state.listed;
  const ending = find
    ? matches.error || (matches.value && !songs.length && t('No songs found in the queue.'))
    : showsPlayed
      ? !songs.length && (queue.total ? t('Nothing has been played yet.') : t('Played songs are listed while the music is on.'))
      : isLoop(queue)
        ? t('Then the queue repeats.')
        : !songs.length && t('No more songs in the queue.');
  const switchTo = (/** @type {boolean} */ isPlayed, /** @type {unknown} */ label) =>
    html`<button type="button" aria-pressed=${String(showsPlayed === isPlayed)} onClick=${() => setShowsPlayed(isPlayed)}>
      ${label}
    </button>`;

  return html`<section id="queue" aria-label=${t('Queue')}>
    <header>
      <div class="switch">
        ${switchTo(false, html`${t('Next')} <small id="count" class="number">${waiting ? digits(waiting) : ''}</small>`)}
        ${switchTo(true, t('Played'))}
      </div>
      ${isStaff() && waiting > 0 && button(null, 'Clear', clear, { id: 'clear', class: `plain ${pendingFor('clear')}` })}
      ${
        isStaff() &&
        (playingOf(queue) || waiting > 0 || queue.can_undo) &&
        iconButton('more', 'More for the queue', () => openSheet(t('Queue'), '', () => queueMenu(shownQueue())))
      }
    </header>
    ${!isGuest() && unavailableNote(queue.unavailable)}
    ${
      (queue.total > MANY || typed) &&
      html`<input id="find" type="search" placeholder=${t('Find in the queue')} aria-label=${t('Find in the queue')}
        value=${typed} onInput=${withValue(setTyped)} />`
    }
    <ol id="songs">${songs.slice(0, state.listed).map(song => entryRow(song, isStaff() && songs === coming && coming.length > 1, known))}</ol>
    ${
      !isCut
        ? ending && html`<p class="hint">${ending}</p>`
        : state.listed < MOST_LISTED
          ? html`<${More} load=${listMore} length=${state.listed} />`
          : html`<p class="hint">${t('Use the search to find later songs.')}</p>`
    }
  </section>`;
}
