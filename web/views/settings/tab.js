// The Settings tab: the building, its guests, its rooms, the network, the page's addresses, recent changes and backups.

/** @import { Room, Site } from '../../model/types.js' */

import { namedOrigin, numericOrigin } from '../../model/address.js';
import { expected } from '../../model/commands.js';
import { isUrgent, problemsOfRoom } from '../../model/problems.js';
import { linkTo } from '../../model/route.js';
import { setCrossfade, setGuestNetworks, setGuests, setName, setUnicast, setVolumeLimit, setWishLimit } from '../../model/settings/site.js';
import { EMPTY_SITE, state } from '../../model/store.js';
import { count, dotted } from '../../model/text.js';
import { html } from '../../vendor.js';
import { pageLink } from '../share.js';
import { backupGroup } from './backup.js';
import { GuestCard } from './card.js';
import { Changes } from './changes.js';
import { LeftOut } from './left-out.js';
import { Music } from './music.js';
import { RoomSettings } from './room.js';
import { ask, group, setting, toggle } from './rows.js';

/** The views below the tab, by the second part of their address. @type {Record<string, () => unknown>} */
const VIEWS = { rooms: RoomSettings, music: Music, card: GuestCard, 'left-out': LeftOut, changes: Changes };

/** @param {Site} site */
function building({ name, max_volume_percent: limit, crossfade_ms: overlap }) {
  const askName = () =>
    ask('Name', {
      label: 'Name of the building',
      value: site => site.name,
      help: 'Guests see it on the page and on their card.',
      save: setName,
    });
  const askLimit = () =>
    ask('Volume limit', {
      label: 'Highest volume, in per cent',
      value: site => site.max_volume_percent,
      field: { type: 'number', min: 0, max: 200 },
      help: 'No room gets louder than this, except for the emergency alarm. Leave it empty for no limit.',
      save: (text, revision) => setVolumeLimit(text ? Number(text) : null, revision),
    });
  const askCrossfade = () =>
    ask('Crossfade', {
      label: 'Seconds by which songs overlap',
      value: site => site.crossfade_ms / 1000 || null,
      field: { type: 'number', min: 0, max: 10, step: 'any' },
      help: 'Each song fades into the next, except within an album. Leave it empty for no crossfade.',
      save: (text, revision) => setCrossfade(Number(text), revision),
    });
  return group('Building', [
    setting('Name', name ?? 'None', askName),
    setting('Volume limit', limit === null ? 'None' : `${limit} %`, askLimit),
    setting('Crossfade', overlap ? `${overlap / 1000} s` : 'Off', askCrossfade),
    setting('Music from the phone', 'Add or delete songs, and see the free space', linkTo('settings', 'music')),
  ]);
}

/** @param {string[]} networks */
function guestNetworks(networks) {
  const askNetworks = () =>
    ask('Guest networks', {
      label: 'Networks, separated by commas',
      value: site => site.guest_networks.join(', '),
      field: { placeholder: '10.88.0.0/24', autocapitalize: 'off', spellcheck: false },
      help: 'Enter your guest Wi-Fi if it is a network of its own. Phones there are never more than guests without the password, so do not enter your own. Your router must let them reach this computer.',
      save: (text, revision) => setGuestNetworks(text.split(/[\s,]+/).filter(Boolean), revision),
    });
  return setting('Guest networks', networks.join(', ') || 'None; guests must be on the computers’ network', askNetworks);
}

/** @param {Site & { guest_networks?: string[] }} site */
function guests({ key: hasKey, guests: isOn, guest_uploads: mayUpload, wish_limit: limit, guest_networks: networks = [] }) {
  const others = isOn
    ? 'They need no password, and cannot skip or change the volume'
    : hasKey
      ? 'While this is off, only people with the password can open the page'
      : 'While this is off, everybody on the network can change everything';
  const askLimit = () =>
    ask('Wish limit', {
      label: 'Songs that each guest can have waiting',
      value: site => site.wish_limit,
      field: { type: 'number', min: 1, max: 100, required: true },
      save: (text, revision) => setWishLimit(Number(text), revision),
    });
  return group('Guests', [
    toggle('Guests can wish for songs', others, isOn, on => setGuests(on, mayUpload)),
    isOn && [
      toggle('Guests can upload songs', 'Their files play unchecked, and do not stay in the library', mayUpload, uploads =>
        setGuests(true, uploads),
      ),
      setting('Wish limit', `${count(limit, 'song')} for each guest`, askLimit),
      setting('Card for guests', 'A QR code to print', linkTo('settings', 'card')),
    ],
    guestNetworks(networks),
  ]);
}

/** @param {Room} room */
function roomRow(room) {
  const versions = new Set(room.speakers.map(speaker => (speaker.version ? `lanradio ${speaker.version}` : 'offline')));
  const [problem] = problemsOfRoom(room).filter(isUrgent);
  const details = [problem && html`<span class="problem">${problem.text}</span>`, dotted(...versions)];
  return setting(room.name, details, linkTo('settings', 'rooms', room.id));
}

/** @param {Site} site */
function network({ unicast }) {
  const help =
    'Unicast saves airtime on Wi-Fi, but players such as VLC cannot tune in. A station that is on air changes after it is stopped';
  return group('Network', [toggle('Send to each room separately', help, unicast, setUnicast)]);
}

function addresses() {
  const named = namedOrigin();
  return group('Address of this page', [
    named && setting('For bookmarks', [pageLink(named), 'It works whichever computer is on, but some phones cannot open it.']),
    setting('This address', [pageLink(numericOrigin()), 'It works on every phone, while its computer is on and keeps its address.']),
  ]);
}

function Overview() {
  const site = expected('site');
  return html`<header class="title"><h1>Settings</h1></header>
    ${building(site)}
    ${guests(site)}
    ${site.rooms.length > 0 && group('Rooms', site.rooms.map(roomRow))}
    ${network(site)}
    ${addresses()}
    ${group('Undo', setting('Recent changes', 'Take back a change of a rule, playlist, radio or setting', linkTo('settings', 'changes')))}
    ${backupGroup()}`;
}

export function Tab() {
  if (state.site === EMPTY_SITE) return html`<p class="hint pending">Loading…</p>`;
  const View = Object.hasOwn(VIEWS, state.route[1]) ? VIEWS[state.route[1]] : Overview;
  return html`<div class="settings stack"><${View} /></div>`;
}
