// The site's stations and rooms: what each station plays, and which station each room is tuned to.

/**
 * The parts of GET /api/v1/site that are shown here.
 * @typedef {{ name: string | null, on_air: boolean, paused: boolean, title: string, artist: string, page: string | null, is_here: boolean }} SiteStation
 * @typedef {{ id: string, name: string, online: boolean, station: string | null, off: boolean, movable: boolean,
 *   volume_percent: number | null, muted: boolean }} SiteRoom
 * @typedef {{ stations: SiteStation[], rooms: SiteRoom[] }} Site
 */

/** The option that turns a room off. The options for stations start with a colon, so no name is mistaken for it. */
const OFF_OPTION = 'off';
/** One tap changes a room's volume by this many percentage points. */
const VOLUME_STEP = 5;

/** @type {Site} */
let site = { stations: [], rooms: [] };

/** @param {string | null} name */
const stationLabel = name => name ?? 'Main';
/** Names that differ only in case are the same station. @param {string | null} name */
const stationOption = name => `:${(name ?? '').toLowerCase()}`;

/**
 * Sends a command, and marks `control` as pending until it is answered.
 * @param {HTMLElement} control
 * @param {string} command The path after /api/v1/.
 * @param {object} about
 */
async function commandSite(control, command, about = {}) {
  control.classList.add('pending');
  const problem = await send({ command, about: { ...about, id: randomId() }, since: now() });
  control.classList.remove('pending');
  if (problem) say(problem);
  showSite(site);
}

/**
 * The element of a row that has this class.
 * @param {HTMLElement} row
 * @param {string} name
 */
const partOf = (row, name) => /** @type {HTMLElement} */ (row.querySelector(`.${name}`));

function makeStationRow() {
  const text = make('div', { className: 'wide' }, make('b', { className: 'name' }), make('p', { className: 'playing soft small' }));
  const button = (/** @type {string} */ className, /** @type {string} */ icon) => make('button', { type: 'button', className }, makeIcon(icon));
  return make('li', {}, text, make('a', { className: 'open button small' }, 'Queue'), button('toggle', 'pause'), button('skip', 'next-one'));
}

/**
 * @param {HTMLElement} row
 * @param {SiteStation} station
 */
function showStationRow(row, station) {
  const label = stationLabel(station.name);
  const song = [station.title, station.artist].filter(Boolean).join(' · ');
  setText(partOf(row, 'name'), label);
  setText(partOf(row, 'playing'), !station.on_air ? 'not on air' : station.paused ? `paused · ${song}` : song);
  const link = partOf(row, 'open');
  link.hidden = station.is_here || !station.page;
  link.setAttribute('href', station.page ?? '');
  link.setAttribute('aria-label', `Queue of ${label}`);
  const toggle = station.paused ? ['toggle', 'resume', 'Resume'] : ['toggle', 'pause', 'Pause'];
  for (const [part, command, words] of [toggle, ['skip', 'next', 'Next song']]) {
    const button = partOf(row, part);
    button.hidden = !station.on_air || !station.page;
    button.setAttribute('aria-label', `${words}, ${label}`);
    button.onclick = () => commandSite(button, `stations/${encodeURIComponent(station.name ?? '-')}/${command}`);
  }
  setIcon(partOf(row, 'toggle'), station.paused ? 'play' : 'pause');
}

function makeTunerRow() {
  const text = make('div', { className: 'wide' }, make('span', { className: 'name' }), make('p', { className: 'state soft small number' }));
  const button = (/** @type {string} */ className, /** @type {string} */ sign) => make('button', { type: 'button', className }, sign);
  return make('li', {}, text, button('quieter', '−'), button('louder', '+'), make('select', { className: 'tuner' }));
}

/**
 * @param {HTMLElement} row
 * @param {SiteRoom} room
 */
function showTunerRow(row, room) {
  const volume = room.muted ? 'muted' : room.volume_percent === null ? '' : `${room.volume_percent}\u00a0%`;
  setText(partOf(row, 'name'), room.name);
  setText(partOf(row, 'state'), [room.online ? '' : 'offline', volume].filter(Boolean).join(' · '));
  for (const [part, words, by] of /** @type {const} */ ([['quieter', 'Quieter', -VOLUME_STEP], ['louder', 'Louder', VOLUME_STEP]])) {
    const button = /** @type {HTMLButtonElement} */ (partOf(row, part));
    button.disabled = room.volume_percent === null || (by > 0 && room.volume_percent + by > MOST);
    button.setAttribute('aria-label', `${words}, ${room.name}`);
    button.onclick = () => commandSite(button, 'site/volume', { room: room.id, by });
  }
  showTuner(/** @type {HTMLSelectElement} */ (partOf(row, 'tuner')), room);
}

/**
 * @param {HTMLSelectElement} select
 * @param {SiteRoom} room
 */
function showTuner(select, room) {
  const names = new Map([null, room.station, ...site.stations.map(station => station.name)].map(name => [stationOption(name), name]));
  const options = [...names].map(([id, name]) => ({ id, label: stationLabel(name) })).sort((one, other) => one.id.localeCompare(other.id));
  fill(select, [...options, { id: OFF_OPTION, label: 'Off' }], ({ id }) => make('option', { value: id }), (option, { label }) => setText(option, label));
  if (!select.classList.contains('pending')) select.value = room.off ? OFF_OPTION : stationOption(room.station);
  select.disabled = !room.movable;
  select.title = room.movable ? '' : 'This room has --station, also sends, or runs an earlier release';
  select.setAttribute('aria-label', `Station, ${room.name}`);
  select.onchange = () => {
    const choice = select.value === OFF_OPTION ? { off: true } : { station: names.get(select.value) ?? '' };
    return commandSite(select, 'site/tune', { room: room.id, ...choice });
  };
}

/** @param {Site} latest */
function showSite(latest) {
  site = latest;
  const stations = site.stations.map(station => ({ ...station, id: stationOption(station.name) }));
  $('site').hidden = site.rooms.length === 0 && stations.length < 2;
  fill($('station-list'), stations, makeStationRow, showStationRow);
  fill($('tuner-list'), site.rooms, makeTunerRow, showTunerRow);
}
