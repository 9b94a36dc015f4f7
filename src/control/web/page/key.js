// Authentication for stations with a passphrase. Each request is signed with a password that never leaves the browser.

/** `none`, `needed`, or `optional` where guests are let in. */
const KEY = '{{key}}';

const utf8 = text => new TextEncoder().encode(text);
const hex = bytes => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');
const randomId = () => hex(crypto.getRandomValues(new Uint8Array(8)));

let password = '';

/** Keeps it for the next visit, if the browser lets a page keep anything. Without one, takes that of the last visit. */
function setPassword(typed) {
  password = (typed ?? '').toLowerCase().replace(/[\s-]/g, '').replace(/o/g, '0').replace(/[il]/g, '1');
  try {
    if (password) localStorage.setItem('password', password); else password = localStorage.getItem('password') ?? '';
  } catch { /* it is asked for again the next time */ }
}

/** The address to ask for in place of `path`; it is good once. Without `body`, the signature leaves that open. */
async function signed(method, path, body) {
  if (KEY === 'none' || !password) return path;
  const nonce = await (await fetch('/nonce', { cache: 'no-store' })).text();
  const { pathname, search } = new URL(path, location);
  const hash = body === undefined ? '' : hex(blake3(utf8(body)));
  const target = `${pathname}${search ? `${search}&` : '?'}signature=${nonce}.${randomId()}.${hash}`;
  return `${target}.${hex(blake3(utf8(`${method} ${target}`), blake3(utf8(password))))}`;
}

/** Whether the node lets this page in. If not, the password is asked for. */
async function isLetIn() {
  const isLocked = KEY === 'needed' && (await fetch(await signed('GET', '/api/v1/rooms'), { cache: 'no-store' })).status === 401;
  $('lock').hidden = !isLocked;
  $('wrong').hidden = !isLocked || !password;
  document.querySelector('main').hidden = isLocked;
  return !isLocked;
}

$('lock').onsubmit = event => {
  event.preventDefault();
  setPassword($('password').value);
  $('password').value = '';
  listen();
};
