// Upload of music files to the queue, one at a time.

/** What was chosen, in order. `state` is `waiting`, `sending`, `added` (the node knows what it is), `done` or `failed`. */
let uploads = [];
let chosen = 0;

const countUnsent = () => uploads.filter(({ state }) => state === 'waiting' || state === 'sending').length;

function add(files) {
  const added = files.map(file => ({ id: ++chosen, file, title: file.name, state: 'waiting', words: 'waiting', share: 0 }));
  uploads = [...uploads.filter(({ state }) => state !== 'done'), ...added];
  uploadNext();
}

function change(upload, changes) {
  Object.assign(upload, changes);
  uploadNext();
}

/** Begins with the next one if none is on its way. */
function uploadNext() {
  const isBusy = uploads.some(({ state }) => state === 'sending' || state === 'added');
  const next = uploads.find(({ state }) => state === 'waiting');
  if (next && !isBusy) upload(next);
  showUploads();
}

async function upload(one) {
  const request = new XMLHttpRequest(); // fetch tells no progress
  Object.assign(one, { state: 'sending', words: '0 %', share: 0, request });
  const path = `/api/v1/songs?name=${encodeURIComponent(one.file.name)}`;
  request.open('POST', await signed('POST', path).catch(() => path));
  if (!uploads.includes(one)) return; // cancelled meanwhile
  request.setRequestHeader('X-Lanradio', '1');
  request.upload.onprogress = ({ loaded, total }) => {
    const words = loaded < total ? `${Math.floor(loaded / total * 100)} %` : 'uploaded; processing…';
    change(one, { share: loaded / total, words });
  };
  request.onprogress = () => heed(one, request.responseText.replace(/[^\n]*$/, ''));
  request.onload = () => heed(one, request.responseText, request.status);
  request.onerror = () => {
    change(one, { state: 'failed', words: 'The connection was lost.' });
    findNode();
  };
  request.send(one.file);
}

/** The answer comes in lines: what the song is, and later how many other computers have it. `status` comes with its end. */
function heed(one, text, status) {
  let answer;
  try {
    answer = Object.assign({}, ...text.split('\n').filter(Boolean).map(line => JSON.parse(line)));
  } catch {
    answer = {};
  }
  const { id, title, duration_ms: length, safe_on: others, error } = answer;
  if (error || (status && !id)) return change(one, { state: 'failed', words: error ?? `The upload was rejected (HTTP ${status}).` });
  if (!id) return;
  const copies = others === 1 ? 'copied to one other computer' : `copied to ${others} other computers`;
  const safe = others === undefined ? 'copying to other computers…' : others ? copies : 'not copied to another computer yet';
  const words = `${length ? `${time(length)}, ` : ''}in the queue; ${safe}`;
  change(one, { state: status ? 'done' : 'added', title, words });
}

function drop(one) {
  one.request?.abort();
  uploads = uploads.filter(other => other !== one);
  uploadNext();
}

function makeUpload(one) {
  const words = make('div', { className: 'wide' }, make('div'), make('div', { className: 'soft small' }), make('progress'));
  const makeButton = (text, onclick) => {
    return make('button', { type: 'button', className: 'small', onclick, 'aria-label': `${text}: ${one.file.name}` }, text);
  };
  const again = makeButton('Try again', () => change(one, { state: 'waiting', words: 'waiting' }));
  return make('li', {}, words, again, makeButton('Cancel', () => drop(one)));
}

function showUploads() {
  fill($('uploads'), uploads, makeUpload, (row, one) => {
    const [words, again, cancel] = row.children;
    const [title, about, bar] = words.children;
    setText(title, one.title);
    about.setAttribute('aria-live', one.state === 'sending' ? 'off' : 'polite'); // not every per cent is worth a word
    setText(about, one.words);
    bar.hidden = one.state !== 'sending';
    if (one.share < 1) bar.value = one.share; else bar.removeAttribute('value');
    again.hidden = one.state !== 'failed';
    cancel.hidden = one.state === 'added' || one.state === 'done' || (one.state === 'sending' && one.share === 1);
  });
}

/** The files of something that was dropped. Folders have pictures and texts, too, which nobody means. */
async function filesOf(entry) {
  if (entry.isFile) return [await new Promise((found, failed) => entry.file(found, failed))];
  const [reader, files] = [entry.createReader(), []];
  for (;;) {
    const entries = await new Promise((read, failed) => reader.readEntries(read, failed));
    if (!entries.length) return files;
    entries.sort((one, other) => one.name.localeCompare(other.name, undefined, { numeric: true }));
    for (const inner of entries) {
      files.push(...(await filesOf(inner)).filter(({ type }) => !/^(image|text)\/|pdf$/.test(type)));
    }
  }
}

$('files').onchange = () => {
  add([...$('files').files]);
  $('files').value = '';
};

const setDropping = isDropping => document.body.classList.toggle('dropping', isDropping);
document.ondragover = event => {
  if (!event.dataTransfer.types.includes('Files')) return;
  event.preventDefault();
  setDropping(true);
};
document.ondragleave = event => { if (!event.relatedTarget) setDropping(false); };
document.ondrop = async event => {
  event.preventDefault();
  setDropping(false);
  const entries = [...event.dataTransfer.items].map(item => item.webkitGetAsEntry()).filter(Boolean);
  for (const entry of entries) add(await filesOf(entry));
};
