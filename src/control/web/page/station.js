// Connection to the node: its state, pending commands, and failover to another node.
//
// There are two topics, `queue` and `rooms`: the objects of GET /api/v1/queue and /api/v1/rooms, told anew whenever something in them
// changes. A wish is shown at once: as long as the node says otherwise, it is applied to what the node says.

const now = () => performance.now();
const sleep = ms => new Promise(done => setTimeout(done, ms));

/** For so many ms after its answer a wish is shown, though the node still says otherwise. */
const CONFIRMED_WITHIN = 3000;
/** For so many ms somebody is looked for who does it. */
const PERSISTS = 15000;
/** A node speaks every 5 s; after so many ms without a word it is looked after. */
const SILENT = 8000;
/** So many ms a node may take to show that it is there. */
const PROBE_TIMEOUT = 2000;

/** What the node said last. A position is as old as `at`. */
const told = {
  queue: { songs: [], position_ms: null, paused: false, repeat: 'off', announcements: 0, unavailable: { songs: 0 }, beyond: 0, at: now() },
  rooms: { rooms: [] },
};
const showTopic = {
  queue(queue) {
    showNow(queue);
    showQueue(queue);
    showAnnouncements(queue);
  },
  rooms: showRooms,
};
const show = topic => showTopic[topic](wanted(topic));

// --- Wishes ---

/** What was asked for and is not so yet, in order. `apply` changes what the node says, and answers whether that made a difference. */
let wishes = [];

function wanted(topic) {
  const state = { ...told[topic] };
  for (const wish of wishes) if (wish.topic === topic) wish.apply(state);
  return state;
}

/** Asks the node for something. Commands of a `lane` are sent one after the other: their order matters. */
function ask(command, about = {}, apply = () => false) {
  const [topic, lane] = command === 'volume' ? ['rooms', about.room ?? 'all'] : ['queue', 'queue'];
  // A slider passes many places. Of those that wait to be sent, only the last one counts.
  const isSame = wish => wish.lane === lane && !wish.isSent && 'percent' in wish.about && 'percent' in about;
  wishes = wishes.filter(wish => !isSame(wish));
  wishes.push({ topic, lane, command, about: { ...about, id: randomId() }, apply, since: now(), isSent: false, answeredAt: null });
  show(topic);
  sendNext(lane);
}

async function sendNext(lane) {
  const wish = wishes.find(wish => wish.lane === lane && wish.answeredAt === null);
  if (!wish || wish.isSent) return;
  wish.isSent = true;
  const problem = await send(wish);
  wish.answeredAt = now();
  if (problem) {
    wishes = wishes.filter(other => other !== wish);
    say(problem);
  }
  settle(wish.topic);
  setTimeout(settle, CONFIRMED_WITHIN, wish.topic);
  sendNext(lane);
}

/** Answers why it was not done; null if it was. Sent again, it has the same id, by which the station does it once. */
async function send({ command, about, since }) {
  while (now() - since < PERSISTS) {
    try {
      const body = JSON.stringify(about);
      const answer = await fetch(await signed('POST', `/api/v1/${command}`, body), {
        method: 'POST', headers: { 'Content-Type': 'application/json' }, body,
      });
      if (answer.status === 401) {
        location.reload(); // the station has got a passphrase, or another one
        return 'A password is now required.';
      }
      if (answer.status === 403 && KEY === 'optional') $('lock').hidden = false;
      return answer.ok ? null : (await answer.json()).error;
    } catch {
      await findNode();
    }
  }
  return 'The command failed because no computer responded. Try again.';
}

/** Lets go of the wishes that the node has fulfilled, or will not. */
function settle(topic) {
  const state = { ...told[topic] };
  wishes = wishes.filter(wish => {
    if (wish.topic !== topic || wish.answeredAt === null) return true;
    return wish.apply(state) && now() - wish.answeredAt < CONFIRMED_WITHIN;
  });
  show(topic);
}

const isPending = test => wishes.some(test);

// --- News ---

/** The node sends this many upcoming and played songs each; `beyond` counts the other upcoming ones. */
let around = 500;
let news = null;
let heardAt = now();

/** Listens for as long as somebody looks: a browser has few connections to a node, for all of its pages together. */
async function listen() {
  news?.close();
  if (document.hidden) return;
  heardAt = now();
  let events;
  try {
    if (!await isLetIn()) return;
    events = await signed('GET', `/api/v1/events?around=${around}&site`);
  } catch {
    return findNode();
  }
  news?.close();
  news = new EventSource(events);
  const on = (name, heed) => news.addEventListener(name, event => {
    heardAt = now();
    if (heed) heed(JSON.parse(event.data));
  });
  on('queue', queue => {
    const beyond = queue.waiting - queue.songs.filter(song => song.state === 'waiting').length;
    told.queue = { ...queue, beyond, isPartial: queue.total > queue.songs.length, at: now() };
    searchSoon();
    settle('queue');
  });
  on('rooms', ({ rooms }) => {
    // Those that have gone are still shown, unless they are back: who starts anew has another id.
    const names = new Set(rooms.map(room => room.name));
    const gone = told.rooms.rooms.filter(room => isAudible(room) && !names.has(room.name));
    told.rooms = { rooms: [...rooms, ...gone.map(room => ({ ...room, isGone: true }))] };
    settle('rooms');
  });
  on('site', showSite);
  on('alive');
  news.onerror = findNode;
}

// --- Another node ---

/** Any answer will do. It is asked for a picture, since browsers hide most other things of another address. */
const isThere = page => fetch(`${page.origin}/qr.svg?address=${page.host}`, {
  mode: 'no-cors', cache: 'no-store', signal: AbortSignal.timeout(PROBE_TIMEOUT),
});

let search = null;

/** Looks whether the node is still there. If it is not, the page goes on at the first other one that answers. */
function findNode() {
  search ??= goOn().finally(() => { search = null; });
  return search;
}

const nameHere = () => told.rooms.rooms.find(room => room.is_here)?.name ?? location.host;

async function goOn() {
  news?.close();
  const others = told.rooms.rooms.filter(room => room.page && !room.is_here && !room.isGone).map(room => new URL(room.page));
  let isLost = false;
  while (!await isThere(location).catch(() => null)) {
    const hope = others.length ? 'The music keeps playing. Looking for another computer…' : 'Waiting for it to come back…';
    if (!isLost) say(`${nameHere()} is not responding. ${hope}`, true);
    isLost = true;
    const found = await Promise.any(others.map(page => isThere(page).then(() => page))).catch(() => null);
    if (found) {
      location.replace(`${found.origin}/#instead,${countUnsent()}${here ? `,here=${$('earlier').value}` : ''}${password && `,key=${password}`}`);
      await new Promise(() => {});
    }
    await sleep(1000);
  }
  if (isLost) say('');
  setTimeout(listen, 500);
}

/** Takes what stands behind the #, which browsers send to nobody: the password, and that the page has come from a node that is gone. */
function greet() {
  const [sign, unsent] = location.hash.slice(1).split(',');
  setPassword(location.hash.match(/key=(\w+)/)?.[1]);
  history.replaceState(null, '', '/');
  if (sign !== 'instead') return;
  const lost = Number(unsent) > 0 ? ` Files not added yet: ${Number(unsent)}. Choose them again.` : '';
  say(`The computer that served this page went offline. Switched to another one.${lost}`);
}

/** A line at the edge of the page. It goes by itself, unless it is to stay. */
function say(text, stays = false) {
  clearTimeout(say.timer);
  $('line').textContent = text;
  if (!stays) say.timer = setTimeout(say, 8000, '', true);
}

document.addEventListener('visibilitychange', listen);
onhashchange = () => { greet(); listen(); };
setInterval(() => { if (!document.hidden && now() - heardAt > SILENT) findNode(); }, 1000);
/** The page has played at the node that is gone, and how much earlier. */
const wasListening = location.hash.match(/^#instead,\d+,here=(-?\d+)/);
greet();
listen();
