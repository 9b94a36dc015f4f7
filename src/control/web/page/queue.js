// The list of upcoming songs. Commands name songs by id, so two people who edit the queue at once do not mix them up.

/** So many songs are shown at first. */
const SHOWN = 50;
/** With more than so many there is a field to find one. */
const MANY = 15;

let shownAtMost = SHOWN;
/** The song whose buttons are shown. */
let opened = null;

/** What comes, in its order. Where the queue begins again, that stands before the song that plays. */
function coming({ songs }) {
  const next = songs.findIndex(song => song.state === 'playing') + 1;
  return [...songs.slice(next), ...songs.slice(0, next)].filter(song => song.state === 'waiting');
}

/** Gives a song this place among those that come. */
function moveTo(place, song) {
  const queue = wanted('queue');
  const others = coming(queue).filter(other => other.id !== song);
  // Where the queue begins again, the last one stands before the song that plays; else at the end.
  const playing = queue.songs.findIndex(({ state }) => state === 'playing');
  const beginsAgain = queue.songs.some(({ state }, n) => state === 'waiting' && n < playing);
  const before = others[place]?.id ?? (beginsAgain ? queue.songs[playing].id : undefined);
  ask('move', { song, before }, queue => {
    const from = queue.songs.findIndex(other => other.id === song);
    const songs = queue.songs.filter(other => other.id !== song);
    const to = before ? songs.findIndex(other => other.id === before) : songs.length;
    if (from < 0 || to < 0 || (from === to && queue.songs[from].state === 'waiting')) return false;
    songs.splice(to, 0, { ...queue.songs[from], state: 'waiting' });
    queue.songs = songs;
    return true;
  });
}

/** Asks for a queue without some songs. */
function askWithout(isGone, command, about) {
  ask(command, about, queue => {
    const songs = queue.songs.filter(song => !isGone(song));
    const isOther = songs.length < queue.songs.length;
    queue.songs = songs;
    return isOther;
  });
}

const placeOf = song => coming(wanted('queue')).findIndex(other => other.id === song);
/** Buttons for every song, by label. */
const PLAY_ACTIONS = {
  'Play now': song => askInstead('play', { song }, playingOf(wanted('queue'))?.id, song),
  'Play next': song => moveTo(0, song),
};
/** Buttons for an upcoming song. */
const ACTIONS = {
  ...PLAY_ACTIONS,
  'Up': song => moveTo(Math.max(0, placeOf(song) - 1), song),
  'Down': song => moveTo(placeOf(song) + 1, song),
  'Remove': (song, row) => {
    (row.nextElementSibling ?? row.previousElementSibling)?.querySelector('button').focus();
    askWithout(({ id }) => id === song, 'remove', { song });
  },
};

function makeSong({ id }) {
  const words = make('span', { className: 'wide' }, make('b'), make('span', { className: 'soft small' }));
  const onclick = () => {
    opened = opened === id ? null : id;
    show('queue');
  };
  return make('li', {}, make('button', { type: 'button', className: 'song', onclick }, words, make('span', { className: 'soft small number' })));
}

function showSong(row, song) {
  const isOpen = song.id === opened;
  const isChanging = isPending(wish => wish.about.song === song.id);
  // There may be thousands, and most stay as they are.
  const looks = [song.title, song.artist, song.duration_ms, song.state, isOpen, isChanging].join('\n');
  if (row.looks === looks) return;
  row.looks = looks;
  const [button, actions] = row.children;
  setText(button.querySelector('b'), song.title || 'Untitled');
  setText(button.querySelector('.wide .soft'), song.artist);
  setText(button.lastElementChild, song.duration_ms === null ? '' : time(song.duration_ms));
  button.classList.toggle('pending', isChanging);
  button.setAttribute('aria-expanded', isOpen);
  if (actions && !isOpen) actions.remove();
  if (actions || !isOpen) return;
  const names = Object.keys(song.state === 'waiting' ? ACTIONS : PLAY_ACTIONS);
  const buttons = names.map(name => make('button', { type: 'button', onclick: () => ACTIONS[name](song.id, row) }, name));
  row.append(make('div', { className: 'actions', role: 'group', 'aria-label': song.title }, ...buttons));
}

function showQueue(queue) {
  const all = coming(queue);
  const words = $('find').value.toLowerCase().split(/\s+/).filter(Boolean);
  const isFound = ({ title, artist, album }) => words.every(word => `${title} ${artist} ${album ?? ''}`.toLowerCase().includes(word));
  const found = all.filter(isFound);
  const played = queue.songs.filter(song => song.state === 'played').reverse();
  setText($('count'), all.length ? all.length.toLocaleString('en') : '');
  $('find').hidden = all.length <= MANY && !words.length;
  fill($('songs'), found.slice(0, shownAtMost), makeSong, showSong);
  const after = queue.repeat === 'all' ? 'Then the queue repeats.' : all.length ? '' : 'No more songs in the queue.';
  setText($('after'), words.length && !found.length ? 'No songs found.' : after);
  $('more').hidden = found.length <= shownAtMost;
  $('clear').hidden = !all.length;
  $('clear').classList.toggle('pending', isPending(wish => wish.command === 'clear'));
  $('before').hidden = !played.length;
  fill($('played'), $('before').open ? played : [], makeSong, showSong);
}

$('find').oninput = $('before').ontoggle = () => show('queue');
$('more').onclick = () => {
  shownAtMost *= 4;
  show('queue');
};
/** It cannot be taken back, so it takes two clicks. */
$('clear').onclick = () => {
  const button = $('clear');
  const setArmed = isArmed => {
    button.isArmed = isArmed;
    setText(button, isArmed ? 'Remove all upcoming songs?' : 'Clear');
  };
  clearTimeout(button.timer);
  setArmed(!button.isArmed);
  if (button.isArmed) button.timer = setTimeout(setArmed, 5000, false);
  else askWithout(song => song.state === 'waiting', 'clear');
};
