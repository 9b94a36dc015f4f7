// The frame of the page: the search field, the tabs and the mini player, or else the password form.

/** @import { Icon } from './icons.js' */

import { chooseStation, signIn } from '../model/events.js';
import { playingOf, shownQueue, togglePause } from '../model/queue.js';
import { go, goBack, linkTo, replace } from '../model/route.js';
import { shownStation, stationLabel, usedStations } from '../model/stations.js';
import { isGuest, isStaff, state } from '../model/store.js';
import { dotted } from '../model/text.js';
import { addDropped } from '../model/uploads.js';
import { html, useEffect, useRef, useState } from '../vendor.js';
import { alarmBanner } from './alarm.js';
import { announcementBanner } from './announce.js';
import { Search } from './browse.js';
import { icon } from './icons.js';
import { settings, timetable } from './lazy.js';
import { Library } from './library.js';
import { button, iconButton, withValue } from './parts.js';
import { MiniPlayer } from './player.js';
import { Playing } from './playing.js';
import { problemBanner } from './problems.js';
import { Rooms } from './rooms.js';
import { item, openSheet, Sheet, toast } from './sheet.js';

/** @type {{ id: string, label: string, symbol: Icon, view: () => unknown, isOffered?: () => boolean }[]} */
const TABS = [
  { id: 'playing', label: 'Playing', symbol: 'song', view: Playing },
  { id: 'library', label: 'Library', symbol: 'library', view: Library },
  { id: 'rooms', label: 'Rooms', symbol: 'room', view: Rooms, isOffered: () => !isGuest() },
  { id: 'timetable', label: 'Timetable', symbol: 'calendar', view: timetable.View },
  { id: 'settings', label: 'Settings', symbol: 'settings', view: settings.View, isOffered: isStaff },
];

const focusMain = () => document.querySelector('main')?.focus({ preventScroll: true });

function Lock() {
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  const onSubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!field.current) return;
    signIn(field.current.value);
    field.current.value = '';
  };
  return html`<main class="lock"><form id="lock" class="card" onSubmit=${onSubmit}>
    <h1>Enter the password</h1>
    <p>
      On one of the building's computers, run <code>sudo lanradio qr</code> for a QR code to scan, or <code>sudo lanradio key page
    </code> for the password.
      If you started lanradio by hand, leave out <code>sudo</code>.</p>
    <input id="password" ref=${field} type="password" autocomplete="current-password" placeholder="Password"
      aria-label="Web page password" required />
    ${
      state.lock === 'wrong' &&
      html`<p id="wrong" class="note" role="alert">
        The password is wrong or has changed. It has 16 letters and digits, and is not the six-word passphrase that the computers use.
      </p>`
    }
    <button class="pill filled">Open</button>
    ${state.role && button(null, 'Continue without it', () => signIn(''), { class: 'plain' })}
  </form></main>`;
}

const openStations = () =>
  openSheet('Rooms', 'Choose the rooms to show and to add music to.', () =>
    usedStations().map(station => {
      const label = dotted(stationLabel(station.name), station.on_air ? station.title : 'nothing is playing');
      return item(station === shownStation() ? 'check' : 'room', label, () => chooseStation(station.name));
    }),
  );

function topBar() {
  const [place, text = '', name] = state.route;
  const isSearching = place === 'search';
  const rooms = stationLabel(shownStation()?.name ?? null);
  const hasOthers = usedStations().some(station => station !== shownStation());
  const onSubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    // Puts a phone's keyboard away.
    focusMain();
  };
  return html`<header id="top">
    ${
      (isSearching || (place === 'library' && name) || (place === 'settings' && text)) && iconButton('back', 'Back', goBack, { id: 'back' })
    }
    <form role="search" onSubmit=${onSubmit}>
      ${icon('search')}
      <input id="search" type="search" placeholder="Search music" aria-label="Search the library" autocomplete="off" autocapitalize="off"
        spellcheck=${false}
        enterkeyhint="search" value=${isSearching ? text : ''}
        onInput=${withValue(text => (state.route[0] === 'search' ? replace : go)('search', text))} />
    </form>
    ${hasOthers && button('room', rooms, openStations, { id: 'station', 'aria-label': `Rooms: ${rooms}`, 'aria-haspopup': 'dialog' })}
  </header>`;
}

/** Lets files and folders be dropped anywhere on the page. */
function DropZone() {
  const [isOver, setOver] = useState(false);
  useEffect(() => {
    const hasFiles = (/** @type {DragEvent} */ event) => state.mayUpload && Boolean(event.dataTransfer?.types.includes('Files'));
    document.ondragover = event => {
      if (hasFiles(event)) event.preventDefault();
      setOver(hasFiles(event));
    };
    document.ondragleave = event => event.relatedTarget || setOver(false);
    document.ondrop = event => {
      setOver(false);
      if (!event.dataTransfer || !hasFiles(event)) return;
      event.preventDefault();
      addDropped(event.dataTransfer, linkTo(...state.route) !== linkTo('settings', 'music'));
    };
  }, []);
  return isOver && html`<div class="drop">Drop music here to add it</div>`;
}

/**
 * The space bar pauses, unless it belongs to a control.
 * @param {KeyboardEvent} event
 */
function handleKey(event) {
  const isFree = event.target instanceof Element && event.target.matches('body, main, a');
  if (event.key !== ' ' || event.repeat || !isFree || state.sheet || state.lock || !isStaff() || !playingOf(shownQueue())) return;
  event.preventDefault();
  togglePause();
}

export function App() {
  useEffect(() => {
    document.onkeydown = handleKey;
  }, []);
  // Uploads to the queue show on the Playing tab.
  const lastUpload = state.uploads[state.uploads.length - 1];
  useEffect(() => {
    if (lastUpload?.isQueued && lastUpload.stage.match(/waiting|sending/) && state.route[0] !== 'playing') go('playing');
  }, [lastUpload]);
  // A keyboard keeps its place in the page when the focused link or row disappears.
  useEffect(() => {
    if (state.role && document.activeElement === document.body) focusMain();
  }, [state.route, state.sheet]);
  // A page that plays stays open when its node is gone, and can load no modules after that.
  useEffect(() => {
    if (state.listening) for (const tab of [timetable, settings]) tab.load();
  }, [Boolean(state.listening)]);
  if (state.lock) return html`<${Lock} />`;
  const tabs = TABS.filter(tab => state.role && (tab.isOffered?.() ?? true));
  const current = state.route[0] === 'search' ? null : (tabs.find(tab => tab.id === state.route[0]) ?? tabs[0]);
  return html`${topBar()}
    <nav id="tabs" aria-label="Tabs">
      <span class="brand">${icon('radio')}<span>${state.site.name ?? 'lanradio'}</span></span>
      ${tabs.map(
        tab => html`<a href=${linkTo(tab.id)} aria-current=${tab === current ? 'page' : null}>${icon(tab.symbol)}${tab.label}</a>`,
      )}
    </nav>
    <main tabindex="-1">
      <div class="banners">
        ${alarmBanner()}
        ${state.outage && html`<p id="outage" class="note banner" role="alert">${state.outage}</p>`}
        ${announcementBanner()}
      </div>
      ${problemBanner()}
      ${state.role ? html`<${current?.view ?? Search} />` : html`<p class="hint pending">Loading…</p>`}
    </main>
    <${MiniPlayer} />
    ${toast()}
    <${Sheet} />
    <${DropZone} />`;
}
