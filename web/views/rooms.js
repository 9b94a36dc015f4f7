// The Rooms tab: a card for each group of rooms that play the same, with their volumes and problems.

/** @import { Room, Site, Station } from '../model/types.js' */

import { command, expected, pendingIf } from '../model/commands.js';
import { chooseStation } from '../model/events.js';
import { play } from '../model/play.js';
import { problemsOfRoom, problemsOfStation } from '../model/problems.js';
import { post } from '../model/requests.js';
import { keepRoom, moveRoom, roomOf, volumeOfRoom, volumeOfStation } from '../model/rooms.js';
import { go } from '../model/route.js';
import { isOn, roomsOn, stationLabel, stationName, toStation, usedStations } from '../model/stations.js';
import { isStaff } from '../model/store.js';
import { dotted, isSameName, siteTime } from '../model/text.js';
import { html, useState } from '../vendor.js';
import { Announce } from './announce.js';
import { Moon } from './lazy.js';
import { button, cover, empty, iconButton, words } from './parts.js';
import { problemNotes } from './problems.js';
import { item, openSheetOf } from './sheet.js';
import { VolumeSlider } from './volume.js';
import { lastingField } from './where.js';

/** @param {{ room: Room }} props */
function Tuner({ room }) {
  const [isLasting, setLasting] = useState(false);
  const site = expected('site');
  // The unnamed station is always on offer, because opening hours usually play there.
  const others = site.stations.filter(
    station => !isOn(room, station.name) && (station.name === null || usedStations(site).includes(station)),
  );
  const label = (/** @type {Station} */ { name }) =>
    roomsOn(name, site).length ? `Join ${stationLabel(name, site)}` : `Play the station ${stationName(name)}`;
  return [
    others.map(station => item('room', label(station), () => moveRoom(room, station.name ?? '', isLasting))),
    site.radios.map(({ name }) => item('radio', name, () => play({ radio: name }, name, { rooms: [room], isLasting }))),
    !room.off && item('off', 'Turn off', () => moveRoom(room, null, isLasting)),
    room.temporary && item('check', 'Stay like this, and do not go back', () => keepRoom(room)),
    html`<hr /><div class="inset stack">
      ${lastingField(isLasting, setLasting)}
      <small>For other music, choose it in the library and tap “Play in…”.</small>
    </div>`,
  ];
}

/** @param {string} id */
const openTuner = id =>
  openSheetOf(
    () => roomOf(id),
    room => ({ title: room.name, details: 'What should this room play?', content: html`<${Tuner} room=${room} />` }),
  );

/** @param {Room} room */
function roomRow(room) {
  const hasSlider = isStaff() && !room.off && room.volume_percent !== null;
  const level = !isStaff() && room.volume_percent !== null && (room.muted ? 'muted' : `${room.volume_percent} %`);
  const goesBack = room.returns_at ? `goes back by ${siteTime(room.returns_at)}` : 'goes back later';
  const fixed = 'Its own computer decides what this room plays';
  return html`<li key=${room.id} class="room">
    <div class="line">
      <b class="words">${room.name}</b>
      <small>${dotted(!room.online && 'offline', level)}</small>
      ${isStaff() && html`<${Moon} room=${room} />`}
      ${
        isStaff() &&
        (room.movable
          ? button(null, 'Change', () => openTuner(room.id), {
              class: 'plain',
              'aria-label': `Change what ${room.name} plays`,
              'aria-haspopup': 'dialog',
            })
          : html`<small class="fixed" title=${fixed}>cannot be moved</small>`)
      }
    </div>
    <small class="state">${room.temporary && goesBack}</small>
    ${problemNotes(problemsOfRoom(room))}
    ${hasSlider && html`<${VolumeSlider} volume=${volumeOfRoom(room)} />`}
  </li>`;
}

/**
 * @param {Station} station
 * @param {string} rooms
 */
function transport(station, rooms) {
  /** @type {(name: 'play' | 'pause' | 'skip', label: string, route: 'resume' | 'pause' | 'next') => unknown} */
  const control = (name, label, route) => {
    const request = toStation(route === 'next' ? post(route, { song: station.now_playing?.id }) : post(route), station);
    const send = () => command(request, { lane: `transport ${station.name}` });
    return iconButton(name, `${label}, ${rooms}`, send, { class: pendingIf(change => change.path === request.path) });
  };
  return [station.paused ? control('play', 'Resume', 'resume') : control('pause', 'Pause', 'pause'), control('skip', 'Next song', 'next')];
}

/** @param {Station} station */
const isControllable = station => isStaff() && station.on_air && Boolean(station.page || station.is_here);

/**
 * "Pause all" while several stations play, and otherwise "Resume all" while several are paused.
 * @param {Station[]} stations
 */
function allStationsButton(stations) {
  const playing = stations.filter(station => isControllable(station) && !station.paused);
  const paused = stations.filter(station => isControllable(station) && station.paused);
  /** @type {(route: 'resume' | 'pause', stations: Station[]) => () => void} */
  const sendTo = (route, stations) => () => {
    for (const station of stations) command(toStation(post(route), station), { lane: `transport ${station.name}` });
  };
  if (playing.length > 1) return button('pause', 'Pause all', sendTo('pause', playing), { id: 'pause-all' });
  return paused.length > 1 && button('play', 'Resume all', sendTo('resume', paused), { id: 'pause-all' });
}

/**
 * @param {Site} site
 * @param {Station} station
 */
function stationCard(site, station) {
  const { name, on_air: isOnAir, now_playing: song } = station;
  const [label, rooms] = [stationLabel(name, site), roomsOn(name, site)];
  const volume = isStaff() && rooms.filter(room => room.online).length > 1 && volumeOfStation(site, station);
  const status = station.paused ? 'Paused' : song && !song.advancing && 'Loading…';
  const open = () => {
    chooseStation(name);
    go('playing');
  };
  return html`<section key=${`station ${name ?? ''}`} class="card station" aria-label=${label}>
    <header>
      <button type="button" class="body" title="Open the queue" onClick=${open}>
        ${cover(song?.duration_ms ? 'song' : 'radio', song?.album || song?.title || '', song?.cover)}
        ${isOnAir ? words(song?.title || 'On air', dotted(status, song?.artist)) : words('Nothing is playing', '')}
      </button>
      ${isControllable(station) && transport(station, label)}
    </header>
    ${problemNotes(problemsOfStation(name))}
    <ul>
      ${volume && html`<li class="room"><div class="line"><b>${volume.name}</b></div><${VolumeSlider} volume=${volume} /></li>`}
      ${rooms.map(roomRow)}
      ${!rooms.length && html`<li class="room line"><small>No room plays the station ${stationName(name)}.</small></li>`}
    </ul>
  </section>`;
}

export function Rooms() {
  const site = expected('site');
  const off = site.rooms.filter(room => room.off);
  // A room that has just been moved may be on a station that the node has not reported yet.
  const stations = usedStations(site);
  for (const { off, station: name } of site.rooms) {
    if (off || stations.some(station => isSameName(station.name, name))) continue;
    stations.push({
      name,
      on_air: false,
      paused: false,
      now_playing: null,
      title: '',
      artist: '',
      page: null,
      is_here: false,
      hours: null,
    });
  }
  return html`<header class="title"><h1>Rooms</h1>${allStationsButton(stations)}</header>
    ${
      !site.rooms.length &&
      empty('room', 'No room is listening yet', 'Set up lanradio on a computer with a loudspeaker. It then appears here as a room.')
    }
    <div class="cards">
      ${stations.map(station => stationCard(site, station))}
      ${
        off.length > 0 &&
        html`<section class="card station" aria-label="Rooms that are off"><h2>Off</h2><ul>${off.map(roomRow)}</ul></section>`
      }
      ${isStaff() && html`<${Announce} key="announce" />`}
    </div>`;
}
