// The list of upcoming songs. Commands name songs by id, so two people who edit the queue at once do not mix them up.

/** So many songs are shown at first. */
const SHOWN = 50;
/** The most songs that are shown. The search finds the others. */
const MOST_SHOWN = 4000;
/** With more than so many there is a field to find one. */
const MANY = 15;

/** For each reason why a song cannot play: its label, and how the summary counts it. */
const REASONS = {
  sender_gone: ['sender gone', 'whose sender is gone'],
  file_missing: ['file missing', 'whose file is missing'],
  no_copy: ['no copy', 'that no computer has a copy of'],
};

let shownAtMost = SHOWN;
/** The song whose buttons are shown. */
let opened = null;

/** The node's results for the search field. They are used when the page has only a part of the queue. */
let searched = null;

function searchSoon() {
  searchSoon.timer ??= setTimeout(async () => {
    const find = $('find').value.trim();
    const query = new URLSearchParams({ find, limit: shownAtMost + 1 });
    searched = find && told.queue.isPartial
      ? await signed('GET', `/api/v1/queue?${query}`).then(fetch).then(answer => answer.json()).then(queue => queue.songs, () => null)
      : null;
    searchSoon.timer = null;
    if (find !== $('find').value.trim()) searchSoon();
    if (find) show('queue');
  }, 250);
}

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
  const looks = [song.title, song.artist, song.duration_ms, song.state, song.unavailable, isOpen, isChanging].join('\n');
  if (row.looks === looks) return;
  row.looks = looks;
  const [button, actions] = row.children;
  setText(button.querySelector('b'), song.title || 'Untitled');
  const why = song.unavailable && `Unavailable: ${REASONS[song.unavailable][0]}`;
  setText(button.querySelector('.wide .soft'), [song.artist, why].filter(Boolean).join(' · '));
  button.classList.toggle('unavailable', Boolean(why));
  setText(button.lastElementChild, song.duration_ms === null ? '' : time(song.duration_ms));
  button.classList.toggle('pending', isChanging);
  button.setAttribute('aria-expanded', isOpen);
  if (actions && !isOpen) actions.remove();
  if (actions || !isOpen) return;
  // A search result from beyond the page's part of the queue has no known neighbours.
  const place = placeOf(song.id);
  const hasNeighbours = !told.queue.beyond || (place >= 0 && place < around - 2);
  const names = Object.keys(song.state === 'waiting' ? ACTIONS : PLAY_ACTIONS).filter(name => hasNeighbours || !['Up', 'Down'].includes(name));
  const buttons = names.map(name => make('button', { type: 'button', onclick: () => ACTIONS[name](song.id, row) }, name));
  row.append(make('div', { className: 'actions', role: 'group', 'aria-label': song.title }, ...buttons));
}

function showUnavailable(counts) {
  const number = count => count.toLocaleString('en');
  const reasons = Object.entries(REASONS).filter(([key]) => counts[key]).map(([key, [, why]]) => `${number(counts[key])} ${why}`);
  $('unavailable').hidden = !counts.songs;
  setText($('unavailable'), `${number(counts.songs)} ${counts.songs === 1 ? 'song is' : 'songs are'} unavailable: ${reasons.join(', ')}.`);
}

function showQueue(queue) {
  const all = coming(queue);
  const words = $('find').value.toLowerCase().split(/\s+/).filter(Boolean);
  const isFound = ({ title, artist, album }) => words.every(word => `${title} ${artist} ${album ?? ''}`.toLowerCase().includes(word));
  const found = (words.length && queue.isPartial && searched ? searched : all).filter(isFound);
  const count = all.length && all.length + queue.beyond;
  const played = queue.songs.filter(song => song.state === 'played').reverse();
  setText($('count'), count ? count.toLocaleString('en') : '');
  showUnavailable(queue.unavailable);
  $('find').hidden = all.length <= MANY && !words.length;
  fill($('songs'), found.slice(0, shownAtMost), makeSong, showSong);
  const after = count > shownAtMost && shownAtMost === MOST_SHOWN ? 'Use the search to find later songs.'
    : queue.repeat === 'all' ? 'Then the queue repeats.' : all.length ? '' : 'No more songs in the queue.';
  setText($('after'), words.length && !found.length ? 'No songs found.' : after);
  $('more').hidden = found.length <= shownAtMost || shownAtMost === MOST_SHOWN;
  $('clear').hidden = !all.length;
  $('clear').classList.toggle('pending', isPending(wish => wish.command === 'clear'));
  $('before').hidden = !played.length;
  fill($('played'), $('before').open ? played : [], makeSong, showSong);
}

$('before').ontoggle = () => show('queue');
$('find').oninput = () => {
  searchSoon();
  show('queue');
};
$('more').onclick = () => {
  shownAtMost = Math.min(shownAtMost * 4, MOST_SHOWN);
  if (around < shownAtMost + 2) {
    around = shownAtMost + 2;
    listen();
  }
  searchSoon();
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
