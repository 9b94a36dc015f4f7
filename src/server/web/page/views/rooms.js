// The Rooms tab: a card for each station, with its rooms and their volumes.

/** @import { Room, Site, Station } from '../model/types.js' */

import { command, expected, pendingIf } from '../model/commands.js';
import { chooseStation } from '../model/events.js';
import { isOn, tune, tuneToRadio, volumeOfRoom, volumeOfStation } from '../model/rooms.js';
import { go } from '../model/route.js';
import { stationLabel, stationPath } from '../model/stations.js';
import { isStaff, state } from '../model/store.js';
import { dotted, isSameName } from '../model/text.js';
import { html } from '../vendor.js';
import { Announce } from './announce.js';
import { button, cover, empty, iconButton } from './parts.js';
import { editRadio } from './saved.js';
import { item, openForm, openSheet } from './sheet.js';
import { VolumeSlider } from './volume.js';

/** A card offers at most this many rooms to move to it. In a larger site, each room's own menu is the shorter way. */
const MOST_OFFERED = 12;

/** @param {Room} room */
const isMovable = room => isStaff() && room.movable && !room.isGone;

/** @param {Room} room */
function openTuner(room) {
  const newStation = () => openForm('New station', { fields: [{ label: 'Name of the station' }], verb: `Move ${room.name} there`, submit: name => (tune(room, { name }), true) });
  openSheet(room.name, 'What should this room play?', () => {
    const { stations, radios } = state.site;
    const isRadio = (/** @type {Station} */ station) => radios.some(radio => isSameName(radio.name, station.name));
    return [
      stations.filter(station => !isRadio(station)).map(station => item(isOn(room, station.name) ? 'check' : 'room', stationLabel(station.name), () => tune(room, station))),
      radios.map(({ name }) => item(isOn(room, name) ? 'check' : 'radio', name, () => tuneToRadio(room, name))),
      html`<hr />`,
      item('add', 'New station', newStation),
      item('add', 'New radio', editRadio),
      !room.off && item('off', 'Turn off', () => tune(room, null)),
    ];
  });
}

/** @param {Room} room */
function roomRow(room) {
  const peer = room.online ? state.peers.find(peer => peer.name === room.name) : undefined;
  const hasSlider = isStaff() && !room.off && !room.isGone && room.volume_percent !== null;
  const level = !isStaff() && room.volume_percent !== null && (room.muted ? 'muted' : `${room.volume_percent} %`);
  const fixed = 'This room has --station, also sends, or runs an earlier release';
  return html`<li key=${room.id} class="room">
    <div class="line">
      <b>${room.name}</b>
      <small class="delivery">${dotted(!room.online && 'offline', peer?.suffers && 'dropouts', peer?.delivery, level)}</small>
      ${isMovable(room) ? button(null, 'Change', () => openTuner(room), { class: 'plain', 'aria-label': `Change what ${room.name} plays`, 'aria-haspopup': 'dialog' })
        : isStaff() && !room.movable && html`<small class="fixed" title=${fixed}>cannot be moved</small>`}
    </div>
    ${hasSlider && html`<${VolumeSlider} volume=${volumeOfRoom(room)} />`}
  </li>`;
}

/** @param {Station} station */
function transport(station) {
  /** @type {(name: 'play' | 'pause' | 'skip', label: string, request: string) => unknown} */
  const control = (name, label, request) => {
    const path = stationPath(request, station);
    const send = () => command(path, {}, { lane: `transport ${station.name}` });
    return iconButton(name, `${label}, ${stationLabel(station.name)}`, send, { class: pendingIf(change => change.path === path) });
  };
  return [station.paused ? control('play', 'Resume', 'resume') : control('pause', 'Pause', 'pause'), control('skip', 'Next song', 'next')];
}

/**
 * @param {Site} site
 * @param {Station} station
 */
function stationCard(site, station) {
  const label = stationLabel(station.name);
  const rooms = site.rooms.filter(room => isOn(room, station.name));
  const others = site.rooms.filter(room => isMovable(room) && !isOn(room, station.name));
  const volume = isStaff() && rooms.filter(room => room.online).length > 1 && volumeOfStation(site, station);
  const open = () => {
    chooseStation(station.name);
    go('playing');
  };
  return html`<section key=${`station ${station.name ?? ''}`} class="card station" aria-label="Station ${label}">
    <header>
      <button type="button" class="body" title="Open the queue" onClick=${open}>
        ${cover('radio', station.name ?? '')}
        <span class="words"><b>${label}</b><small>${station.on_air ? dotted(station.paused && 'Paused', station.title, station.artist) : 'Not on air'}</small></span>
      </button>
      ${isStaff() && station.on_air && (station.page || station.is_here) && transport(station)}
    </header>
    <ul>
      ${volume && html`<li class="room"><div class="line"><b>All rooms</b></div><${VolumeSlider} volume=${volume} /></li>`}
      ${rooms.map(roomRow)}
    </ul>
    ${others.length > 0 && others.length <= MOST_OFFERED && html`<div class="chips">
      ${others.map(room => button('add', room.name, () => tune(room, station), { key: room.id, 'aria-label': `Move ${room.name} to ${label}` }))}
    </div>`}
  </section>`;
}

/**
 * One line for each version of lanradio in the site. If there are several, each names its rooms.
 * @param {Site} site
 */
function versions({ rooms }) {
  const all = [...new Set(rooms.flatMap(room => room.speakers.flatMap(speaker => speaker.version ?? [])))].sort();
  const roomsWith = (/** @type {string} */ version) =>
    rooms.filter(room => room.speakers.some(speaker => speaker.version === version)).map(room => room.name).join(', ');
  return all.map(version => html`<p key=${version} class="version"><small>lanradio ${version}${all.length > 1 && `: ${roomsWith(version)}`}</small></p>`);
}

export function Rooms() {
  const site = expected('site');
  const off = site.rooms.filter(room => room.off);
  // A room that has just been moved may be on a station that the node has not reported yet.
  const stations = [...site.stations];
  for (const { off, station: name } of site.rooms) {
    if (off || stations.some(station => isSameName(station.name, name))) continue;
    stations.push({ name, on_air: false, paused: false, title: '', artist: '', page: null, is_here: false });
  }
  return html`<header class="title"><h1>Rooms</h1></header>
    ${!site.rooms.length && empty('room', 'No room is listening yet', html`On a computer with speakers, run <code>lanradio listen</code>.`)}
    <div class="cards">
      ${stations.map(station => stationCard(site, station))}
      ${off.length > 0 && html`<section class="card station" aria-label="Rooms that are off"><h2>Off</h2><ul>${off.map(roomRow)}</ul></section>`}
      ${isStaff() && html`<${Announce} key="announce" />`}
    </div>
    ${isStaff() && versions(site)}`;
}
