// The current song, its position and the playback controls.

const playingOf = queue => queue.songs.find(song => song.state === 'playing');

function positionOf(queue) {
  const passed = queue.paused ? 0 : now() - queue.at;
  return Math.min(queue.position_ms + passed, playingOf(queue)?.duration_ms ?? Infinity);
}

/** Another song plays from its beginning on; none if there is no such one. */
function turnTo(queue, id) {
  const at = queue.songs.findIndex(song => song.id === id);
  const stateOf = n => n === at ? 'playing' : n < at || at < 0 ? 'played' : 'waiting';
  queue.songs = queue.songs.map((song, n) => ({ ...song, state: stateOf(n) }));
  Object.assign(queue, { position_ms: 0, at: now() });
}

/** Asks for another song than the one that plays. It is fulfilled as soon as another one does; between them there may be none. */
function askInstead(command, about, from, to) {
  ask(command, about, queue => {
    const playing = playingOf(queue);
    if (playing && playing.id !== from) return false;
    turnTo(queue, to);
    return true;
  });
}

$('skip').onclick = () => {
  const queue = wanted('queue');
  const song = playingOf(queue).id;
  const next = coming(queue).find(song => !song.unavailable) ?? (queue.repeat === 'all' ? queue.songs[0] : undefined);
  askInstead('next', { song }, song, next?.id);
};
$('back').onclick = () => {
  const { songs } = wanted('queue');
  const at = songs.findIndex(song => song.state === 'playing');
  askInstead('previous', {}, songs[at].id, songs[Math.max(0, at - 1)].id);
};
$('toggle').onclick = () => {
  const queue = wanted('queue');
  const [paused, position_ms, at] = [!queue.paused, positionOf(queue), now()];
  ask(paused ? 'pause' : 'resume', {}, queue => {
    if (queue.paused === paused) return false;
    Object.assign(queue, { paused, position_ms, at });
    return true;
  });
};
$('mix').onclick = () => ask('shuffle');
$('again').onclick = () => {
  const mode = { off: 'all', all: 'one', one: 'off' }[wanted('queue').repeat];
  ask('repeat', { mode }, queue => {
    const isOther = queue.repeat !== mode;
    queue.repeat = mode;
    return isOther;
  });
};

/** Where the slider is held, in ms, until it is let go. */
let held = null;

$('seek').oninput = () => {
  held = $('seek').value * 1000;
  showPosition(wanted('queue'));
};
$('seek').onchange = () => {
  clearTimeout($('seek').timer);
  $('seek').timer = setTimeout(seek, 250, held); // keys change it many times
};

function seek(to_ms) {
  const since = now();
  held = null;
  ask('seek', { to_ms }, queue => {
    const position_ms = to_ms + (queue.paused ? 0 : now() - since);
    const isOther = Math.abs(positionOf(queue) - position_ms) > 2000;
    Object.assign(queue, { position_ms, at: now() });
    return isOther;
  });
}

function showPosition(queue) {
  const [song, slider] = [playingOf(queue), $('seek')];
  const position = held ?? (song ? positionOf(queue) : 0);
  const length = song?.duration_ms;
  slider.disabled = !length;
  slider.max = Math.floor((length ?? 1000) / 1000);
  if (held === null) slider.value = position / 1000;
  slider.style.setProperty('--share', length ? position / length : 0);
  slider.setAttribute('aria-valuetext', length ? `${time(position)} of ${time(length)}` : time(position));
  setText($('position'), song ? time(position) : '');
  setText($('length'), length ? time(length) : '');
}

function showNow(queue) {
  const song = playingOf(queue);
  const isStill = queue.paused || !song;
  setText($('title'), song ? song.title || 'Untitled' : 'Nothing is playing');
  setText($('artist'), song ? [song.artist, song.album].filter(Boolean).join(' · ') : 'Add music to start playing in every room.');
  document.title = song ? `${song.title} – lanradio` : 'lanradio';
  showCover(song);
  setIcon($('toggle'), isStill ? 'play' : 'pause');
  $('toggle').title = isStill ? 'Play' : 'Pause';
  $('toggle').disabled = $('skip').disabled = $('back').disabled = !song;
  $('mix').disabled = coming(queue).length < 2;
  setText($('again').lastElementChild, { off: 'Repeat', all: 'Repeat all', one: 'Repeat one' }[queue.repeat]);
  $('again').setAttribute('aria-pressed', queue.repeat !== 'off');
  const changed = {
    playing: ['next', 'previous', 'play'], toggle: ['pause', 'resume'], place: ['seek'], mix: ['shuffle'], again: ['repeat'],
  };
  for (const [id, commands] of Object.entries(changed)) {
    $(id).classList.toggle('pending', isPending(wish => commands.includes(wish.command)));
  }
  showPosition(queue);
}

/** The picture, or a colour of the song's own where there is none. */
async function showCover(song) {
  const [picture, cover] = [$('cover').querySelector('img'), song?.cover ?? ''];
  $('cover').style.setProperty('--hue', song ? parseInt(song.id.slice(-2), 16) * 47 % 360 : 24);
  if (picture.cover === cover) return;
  picture.cover = cover;
  picture.hidden = true;
  const address = cover && await signed('GET', cover).catch(() => '');
  if (picture.cover === cover) picture.src = address;
}
$('cover').querySelector('img').onload = event => { event.target.hidden = false; };

setInterval(() => { if (!document.hidden && held === null) showPosition(wanted('queue')); }, 500);
