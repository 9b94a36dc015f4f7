// The frame of the page: the search field, the tabs and the mini player, or else the password form.

/** @import { Icon } from './icons.js' */

import { chooseStation, signIn } from '../model/events.js';
import { language, t } from '../model/language.js';
import { playingOf, shownQueue, togglePause } from '../model/queue.js';
import { go, goBack, linkTo, replace } from '../model/route.js';
import { client } from '../model/session.js';
import { shownStation, stationLabel, usedStations } from '../model/stations.js';
import { isGuest, isStaff, state, update } from '../model/store.js';
import { dotted } from '../model/text.js';
import { addDropped } from '../model/uploads.js';
import { html, useEffect, useRef, useState } from '../vendor.js';
import { alarmBanner } from './alarm.js';
import { announcementBanner } from './announce.js';
import { icon } from './icons.js';
import { settings, timetable } from './lazy.js';
import { Library } from './library.js';
import { button, iconButton, withValue } from './parts.js';
import { MiniPlayer } from './player.js';
import { Playing } from './playing.js';
import { problemBanner, tabNotes } from './problems.js';
import { Rooms } from './rooms.js';
import { Search } from './search-results.js';
import { item, openSheet, Sheet, toast } from './sheet.js';

/** @type {() => { id: string, label: string, symbol: Icon, view: () => unknown, isOffered?: () => boolean }[]} */
const allTabs = () => [
  { id: 'playing', label: t('Playing'), symbol: 'song', view: Playing },
  { id: 'library', label: t('Library'), symbol: 'library', view: Library },
  { id: 'rooms', label: t('Rooms'), symbol: 'room', view: Rooms, isOffered: () => !isGuest() },
  { id: 'timetable', label: 'Timetable', symbol: 'calendar', view: timetable.View, isOffered: () => !isGuest() },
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
    <h1>${t('Enter the password')}</h1>
    <p>${t('Only staff have the password.')} ${!state.role && t('Wishes are off. This page opens when the staff turn them on.')}</p>
    <p lang="en">
      Whoever set up the building’s computers can show you the password there, or a QR code that signs you in.
    </p>
    <input id="password" ref=${field} type="password" autocomplete="current-password" placeholder=${t('Password')}
      aria-label=${t('Password')} required />
    ${
      state.lock === 'wrong' &&
      html`<p id="wrong" lang="en" class="note" role="alert">
        The password is wrong or has changed. It has 16 letters and digits, and is not the six-word passphrase that the computers use.
      </p>`
    }
    <button class="pill filled">${t('Open')}</button>
    ${state.role && button(null, t('Continue without it'), () => signIn(''), { class: 'plain' })}
  </form>${toast()}</main>`;
}

/** Says why this device sees nothing. Staff need the address to enter its network in the settings. */
const outside = () => html`<main class="lock"><div id="outside" class="card" lang="en">
  <h1>Join the music’s Wi-Fi</h1>
  <p>This device is on another network (${client.address}). The staff can admit that network under Settings, “Guest networks”.</p>
  ${state.hasPassphrase && button('key', t('Staff sign-in'), () => update({ lock: 'wanted' }), { class: 'plain' })}
</div></main>`;

const openStations = () =>
  openSheet(t('Rooms'), t('Choose the rooms to show and to add music to.'), () =>
    usedStations().map(station => {
      const label = dotted(stationLabel(station.name), station.on_air ? station.title : t('Nothing is playing'));
      return item(station === shownStation() ? 'check' : 'room', label, () => chooseStation(station.name));
    }),
  );

const isSubview = () => Boolean((state.route[0] === 'library' && state.route[2]) || (state.route[0] === 'settings' && state.route[1]));

function topBar() {
  const [place, text = ''] = state.route;
  const isSearching = place === 'search';
  const rooms = stationLabel(shownStation()?.name ?? null);
  const hasOthers = usedStations().some(station => station !== shownStation());
  const onSubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    // Puts a phone's keyboard away.
    focusMain();
  };
  return html`<header id="top">
    ${(isSearching || isSubview()) && iconButton('back', t('Back'), goBack, { id: 'back' })}
    <form role="search" onSubmit=${onSubmit}>
      ${icon('search')}
      <input id="search" type="search" placeholder=${t('Search music')} aria-label=${t('Search music')}
        autocomplete="off" autocapitalize="off" spellcheck=${false}
        enterkeyhint="search" value=${isSearching ? text : ''}
        onInput=${withValue(text => (state.route[0] === 'search' ? replace : go)('search', text))} />
    </form>
    ${hasOthers && button('room', rooms, openStations, { id: 'station', 'aria-label': `${t('Rooms')}: ${rooms}`, 'aria-haspopup': 'dialog' })}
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
  return isOver && html`<div class="drop">${t('Drop music here to add it')}</div>`;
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
    if (state.listening && !isGuest()) for (const tab of [timetable, settings]) tab.load();
  }, [Boolean(state.listening), state.role]);
  useEffect(() => {
    document.documentElement.lang = language();
  }, [language()]);
  if (state.lock) return html`<${Lock} />`;
  if (!state.mayRead) return outside();
  const tabs = allTabs().filter(tab => state.role && (tab.isOffered?.() ?? true));
  const current = state.route[0] === 'search' ? null : (tabs.find(tab => tab.id === state.route[0]) ?? tabs[0]);
  return html`${topBar()}
    <nav id="tabs" aria-label=${t('Tabs')}>
      <span class="brand">${icon('radio')}<span>${state.site.name ?? 'lanradio'}</span></span>
      ${tabs.map(
        tab => html`<a href=${linkTo(tab.id)} aria-current=${tab === current ? 'page' : null}>${icon(tab.symbol)}${tab.label}</a>`,
      )}
    </nav>
    <main tabindex="-1">
      <div class="banners">
        ${!state.sheet && alarmBanner()}
        ${state.outage && html`<p id="outage" class="note banner" role="alert">${state.outage}</p>`}
        ${announcementBanner()}
      </div>
      ${problemBanner()}
      ${current && !isSubview() && tabNotes(current.id)}
      ${state.role ? html`<${current?.view ?? Search} />` : html`<p class="hint pending">${t('Loading…')}</p>`}
    </main>
    <${MiniPlayer} isHidden=${!state.role || current?.id === 'playing'} />
    ${toast()}
    <${Sheet}>${alarmBanner()}<//>
    <${DropZone} />`;
}
