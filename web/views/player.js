// The current song with its controls: large on the Playing tab, and as the mini player on the other tabs.

/** @import { Queue } from '../model/types.js' */

import { expected } from '../model/commands.js';
import { coverOf } from '../model/covers.js';
import { visitorsOf, wayBack } from '../model/hours.js';
import { t } from '../model/language.js';
import {
  cycleRepeat,
  pendingFor,
  playingOf,
  positionOf,
  previous,
  seek,
  shownQueue,
  shuffle,
  skip,
  togglePause,
  upcoming,
} from '../model/queue.js';
import { volumeOfStation } from '../model/rooms.js';
import { linkTo } from '../model/route.js';
import { roomsLabel, roomsOn, shownStation, stationLabel } from '../model/stations.js';
import { EMPTY_QUEUE, isGuest, isStaff, state } from '../model/store.js';
import { dotted, duration, siteTime, titleOf } from '../model/text.js';
import { html, useEffect, useRef, useState } from '../vendor.js';
import { icon } from './icons.js';
import { button, cover, iconButton, withValue, words } from './parts.js';
import { VolumeSlider } from './volume.js';

/** Arrow keys change the position many times in a row. It is sent once they have paused for this long. */
const SEEK_DELAY_MS = 250;

/**
 * @param {Queue} queue
 * @param {number} [coverSize]
 */
function describe(queue, coverSize) {
  const song = playingOf(queue);
  const idle = queue.at === EMPTY_QUEUE.at ? [t('Loading…'), ''] : [t('Nothing is playing'), isStaff() ? 'Pick from the library.' : ''];
  const status = queue.starting ? t('Loading…') : queue.paused && !isStaff() && t('Paused');
  const [title, details] = song ? [titleOf(song), dotted(status, song.artist, song.album)] : idle;
  const station = shownStation();
  return {
    song,
    title,
    details,
    rooms: station && whereText(station.name),
    art: cover(song?.duration_ms ? 'song' : 'radio', song ? (song.album ?? title) : '', coverOf(song), coverSize),
  };
}

/**
 * The rooms in which a station can be heard. Sleeping rooms are named only if there are no others.
 * @param {string | null} station
 */
function whereText(station) {
  const site = expected('site');
  const rooms = roomsOn(station, site);
  if (!rooms.length) return stationLabel(station, site);
  return roomsLabel(rooms.filter(room => !room.asleep)) || t('{name} (asleep)', { name: roomsLabel(rooms) });
}

/**
 * Draws the calling component again twice a second while the music plays.
 * @param {Queue} queue
 */
function usePosition(queue) {
  const [, setTicks] = useState(0);
  const isMoving = !queue.paused && !queue.starting && Boolean(playingOf(queue));
  useEffect(() => {
    const timer = isMoving ? setInterval(() => document.hidden || setTicks(ticks => ticks + 1), 500) : 0;
    return () => clearInterval(timer);
  }, [isMoving]);
  return playingOf(queue) ? positionOf(queue) : 0;
}

/** @param {{ queue: Queue }} props */
function Position({ queue }) {
  // A drag belongs to the song in which it began, even if that ends meanwhile.
  const [held, setHeld] = useState(/** @type {{ song: string, ms: number } | null} */ (null));
  const timer = useRef(0);
  const { id = '', duration_ms: length } = playingOf(queue) ?? {};
  const moving = usePosition(queue);
  const position = held?.song === id ? held.ms : moving;
  const hold = (/** @type {string} */ seconds) => setHeld({ song: held?.song ?? id, ms: Number(seconds) * 1000 });
  const release = (/** @type {string} */ seconds) => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      seek(held?.song ?? id, Number(seconds) * 1000);
      setHeld(null);
    }, SEEK_DELAY_MS);
  };
  const style = { '--share': String(length ? position / length : 0) };
  return html`<div class="position number ${pendingFor('seek')}">
    <small>${queue.held_by !== 'radio' && duration(position)}</small>
    ${
      isStaff() && length
        ? html`<input id="seek" type="range" min="0" max=${Math.floor(length / 1000)} value=${Math.floor(position / 1000)} style=${style}
          aria-label="Position in the song" aria-valuetext="${duration(position)} of ${duration(length)}"
          onInput=${withValue(hold)} onChange=${withValue(release)} />`
        : html`<span class="bar" style=${style} />`
    }
    <small>${length ? duration(length) : id && !queue.starting ? t('live') : '0:00'}</small>
    ${
      !isGuest() &&
      typeof queue.seeking_to_ms === 'number' &&
      html`<small class="seeking" role="status">Jumping to ${duration(queue.seeking_to_ms)} as soon as it is ready…</small>`
    }
  </div>`;
}

/** @param {{ queue: Queue }} props */
function Progress({ queue }) {
  return html`<span class="bar" style=${{ '--share': String(usePosition(queue) / (playingOf(queue)?.duration_ms || Infinity)) }} />`;
}

/** @param {Queue} queue */
function transport(queue) {
  const disabled = !playingOf(queue);
  const start = disabled ? wayBack(shownStation()?.name ?? null, true)?.run : null;
  const isStill = queue.paused || disabled;
  return [
    iconButton('previous', 'Previous song', previous, { class: 'previous', disabled }),
    iconButton(isStill ? 'play' : 'pause', isStill ? 'Play' : 'Pause', start ?? togglePause, {
      class: `toggle filled ${pendingFor('pause', 'resume')}`,
      disabled: disabled && !start,
    }),
    iconButton('skip', 'Next song', skip, { class: 'skip', disabled }),
  ];
}

/**
 * Where the music comes from, if the timetable has a say in it. Guests see no names of folders.
 * @param {Queue} queue
 */
function sourceText(queue) {
  const isIdle = !playingOf(queue);
  const { name = null, hours } = shownStation() ?? {};
  const time = hours?.until && siteTime(hours.until);
  if (time && !hours.rule && !visitorsOf(name).length) return t('Opening hours start: {time}', { time });
  if (isGuest()) return '';
  if (hours?.playing && !isIdle && !queue.last_lap) return time ? `${hours.music}, until ${time}` : hours.music;
  if (!hours?.rule && !visitorsOf(name).length) return '';
  return isIdle ? 'Stopped' : queue.last_lap ? 'Queue cleared' : 'Other music';
}

/** @param {Queue} queue */
function source(queue) {
  if (queue.at === EMPTY_QUEUE.at) return null;
  const text = sourceText(queue);
  const back = isStaff() && wayBack(shownStation()?.name ?? null, !playingOf(queue) || Boolean(queue.last_lap));
  return text && html`<p id="source">${icon('calendar')}<small>${text}</small>${back && button(null, back.label, back.run)}</p>`;
}

function stationVolume() {
  const station = shownStation();
  const volume = isStaff() && station && volumeOfStation(expected('site'), station);
  return volume && html`<${VolumeSlider} volume=${volume} />`;
}

/** @param {Queue} queue */
export function nowPlaying(queue) {
  const { title, details, rooms, art } = describe(queue, 800);
  const repeatLabel = { off: 'Repeat is off', all: 'Repeat all', one: 'Repeat one' }[queue.repeat];
  return html`<section id="now" class="card" aria-label=${t('Now playing')}>
    ${rooms && html`<p class="where">${icon('room')}<span>${rooms}</span></p>`}
    <div class="hero ${queue.starting ? 'pending' : pendingFor('next', 'previous', 'play')}">
      ${art}<div aria-live="polite"><h1 id="title">${title}</h1><p>${details}</p></div>
    </div>
    ${source(queue)}
    <${Position} queue=${queue} />
    ${
      isStaff() &&
      html`<div class="controls">
        ${iconButton('shuffle', 'Shuffle the upcoming songs', shuffle, {
          class: pendingFor('shuffle'),
          disabled: upcoming(queue).length < 2,
        })}
        ${transport(queue)}
        ${iconButton('repeat', repeatLabel, cycleRepeat, {
          class: `repeat-${queue.repeat} ${pendingFor('repeat')}`,
          'aria-pressed': String(queue.repeat !== 'off'),
          disabled: !queue.total,
        })}
      </div>`
    }
    ${stationVolume()}
  </section>`;
}

/** @param {{ isHidden: boolean }} props While it is hidden, it still sets the page's title. */
export function MiniPlayer({ isHidden }) {
  const queue = shownQueue();
  const { song, title, details, rooms, art } = describe(queue);
  useEffect(() => {
    document.title = `${song ? `${title} – ` : ''}${state.site.name ?? 'lanradio'}`;
  }, [song && title, state.site.name]);
  if (isHidden) return null;
  return html`<section id="mini" aria-label=${t('Now playing')}>
    <${Progress} queue=${queue} />
    <a class="body" href=${linkTo('playing')} aria-live="polite">
      ${art}${words(title, [rooms && html`<span class="where">${rooms}</span>`, details && html`<span>${details}</span>`])}
    </a>
    ${isStaff() && html`<div class="controls">${transport(queue)}</div>`}
    ${stationVolume()}
  </section>`;
}
