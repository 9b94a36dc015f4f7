// Volume controls for the rooms, designed so that a slip never causes a sudden jump.

/** Nobody turns it up further than this here; a terminal can. */
const MOST = 100;

const isAudible = room => typeof room.volume_percent === 'number';
const isAll = room => room.id === 'all';

/** All rooms as one: as loud as the loudest of them. None if there are no two. `all` holds what was asked for and is still pending. */
function together(rooms, all) {
  const there = rooms.filter(room => isAudible(room) && !room.isGone);
  if (there.length < 2) return [];
  const volume_percent = Math.max(...there.map(room => room.volume_percent));
  return [{ id: 'all', name: 'All rooms', volume_percent, muted: there.every(room => room.muted), ...all }];
}

function shownRooms({ rooms, all }) {
  return [...together(rooms, all), ...rooms.filter(isAudible)];
}

/** Asks for `change` in a room: `volume_percent` or `muted`. */
function turn(id, about, change) {
  const key = Object.keys(change)[0];
  ask('volume', { room: id, ...about }, state => {
    const isOther = state.rooms.some(room => room.id === id && room[key] !== change[key]);
    state.rooms = state.rooms.map(room => room.id === id ? { ...room, ...change } : room);
    return isOther;
  });
}

/** The same for all rooms together. The node keeps the balance, so each room's row waits for the result. */
function turnAll(about, change) {
  const key = Object.keys(change)[0];
  ask('volume', { all: true, ...about }, state => {
    const isOther = together(state.rooms, state.all).some(all => all[key] !== change[key]);
    state.all = { ...state.all, ...change };
    return isOther;
  });
}

/** Moving a slider unmutes it. Rooms that were muted on their own stay muted. */
function setVolume(room, percent) {
  if (!isAll(room)) return turn(room.id, { percent }, { volume_percent: percent });
  if (shownRooms(wanted('rooms')).find(isAll)?.muted) setMuted(room, false);
  turnAll({ percent }, { volume_percent: percent });
}

function setMuted(room, muted) {
  if (isAll(room)) turnAll({ muted }, { muted }); else turn(room.id, { muted }, { muted });
}

function makeRoom({ id }) {
  const current = () => shownRooms(wanted('rooms')).find(room => room.id === id);
  const slider = make('input', { type: 'range', min: 0, max: MOST });
  const box = make('span', { className: 'slider' }, slider);
  turnable(box, slider, current);
  const mute = make('button', { type: 'button', onclick: () => setMuted(current(), !current().muted) }, makeIcon('loud'));
  const names = make('div', { className: 'names' }, make('span', { className: 'wide' }), make('span', { className: 'soft small delivery' }),
    make('span', { className: 'soft small number' }));
  return make('li', { className: 'room' }, mute, make('div', { className: 'wide' }, names, box));
}

/**
 * The volume follows a finger by as much as that moves, wherever it was put down, and a touch alone is one small step: nobody gets to full
 * volume by a slip. The slider itself only takes keys.
 */
function turnable(box, slider, current) {
  const [step, still, thumb] = [5, 4, 20];
  let hold = null;
  const turnTo = value => {
    slider.value = value;
    setVolume(hold.room, Number(slider.value));
  };
  box.onpointerdown = event => {
    if (event.button !== 0 || slider.disabled) return;
    hold = { x: event.clientX, room: current(), isMoved: false };
    box.setPointerCapture(event.pointerId);
    slider.focus({ preventScroll: true });
  };
  box.onpointermove = event => {
    const moved = event.clientX - hold?.x;
    if (!hold || (!hold.isMoved && Math.abs(moved) < still)) return;
    hold.isMoved = true;
    turnTo(hold.room.volume_percent + moved / (box.clientWidth - thumb) * slider.max);
  };
  box.onpointerup = event => {
    if (hold && !hold.isMoved) {
      const { left, width } = box.getBoundingClientRect();
      const volume = hold.room.volume_percent;
      const away = event.clientX - (left + thumb / 2 + volume / slider.max * (width - thumb));
      if (Math.abs(away) > thumb / 2) turnTo(volume + Math.sign(away) * step);
    }
    hold = null;
  };
  box.onpointercancel = () => { hold = null; };
  slider.oninput = () => setVolume(current(), Number(slider.value));
}

function showRoom(row, room) {
  const [mute, slider] = [row.querySelector('button'), row.querySelector('input')];
  const { name, volume_percent: percent, muted, isGone = false } = room;
  const words = isGone ? 'offline' : muted ? 'muted' : `${percent} %`;
  setText(row.querySelector('.names .wide'), name);
  setText(row.querySelector('.delivery'), isGone ? '' : room.delivery ?? '');
  setText(row.querySelector('.number'), room.suffers && !isGone ? `dropouts · ${words}` : words);
  row.querySelector('.number').classList.toggle('pending', isPending(wish => wish.lane === room.id));
  slider.max = Math.max(MOST, percent);
  slider.value = percent;
  slider.style.setProperty('--share', percent / slider.max);
  slider.setAttribute('aria-label', `Volume, ${name}`);
  slider.setAttribute('aria-valuetext', muted ? `${percent} %, muted` : `${percent} %`);
  slider.disabled = mute.disabled = isGone;
  row.classList.toggle('muted', Boolean(muted));
  row.classList.toggle('gone', isGone);
  setIcon(mute, muted ? 'silent' : 'loud');
  mute.title = muted ? 'Unmute' : 'Mute';
  mute.setAttribute('aria-label', `${mute.title}, ${name}`);
}

function showRooms(state) {
  const shown = shownRooms(state);
  $('nobody').hidden = shown.length > 0;
  fill($('room-list'), shown, makeRoom, showRoom);
  showAddress(state.rooms.find(room => room.is_here)?.page ?? location.origin);
}

/** Where others open this page: its node knows an address that is good for phones. */
function showAddress(page) {
  const [link, picture] = [$('share').querySelector('a'), $('share').querySelector('img')];
  const { origin, host } = new URL(page);
  if (link.textContent === origin) return;
  Object.assign(link, { href: origin, textContent: origin });
  picture.src = `/qr.svg?address=${host}`;
}
