// The icons, as paths on a grid of 24 units.

import { html } from '../vendor.js';

const SPEAKER = 'M4 9.5v5h3.5L12 18.5v-13L7.5 9.5z';
const PATHS = {
  play: 'M8 5.5v13l10.5-6.5z',
  pause: 'M7 6h2.5v12H7zM14.5 6H17v12h-2.5z',
  previous: 'M18 6v12L9 12zM6 6v12',
  skip: 'M6 6v12l9-6zM18 6v12',
  shuffle: 'M3 7h3c5 0 6 10 11 10h3M3 17h3c2 0 3.3-1.6 4.5-3.6M13.5 10.3C14.5 8.4 15.5 7 17 7h3M18 4l3 3-3 3M18 14l3 3-3 3',
  repeat: 'M4 11V9a3 3 0 0 1 3-3h13M17 3l3 3-3 3M20 13v2a3 3 0 0 1-3 3H4M7 21l-3-3 3-3',
  next: 'M4 4.5v6l5-3zM13 7.5h7M4 14.5h16M4 19.5h16',
  end: 'M4 5h16M4 10h16M4 17h7M17.5 14v6M14.5 17h6',
  loud: `${SPEAKER}M15.5 9a4.2 4.2 0 0 1 0 6M18 6.5a7.8 7.8 0 0 1 0 11`,
  muted: `${SPEAKER}M16 9.5l5 5M21 9.5l-5 5`,
  radio: 'M12 11.5v1M8.5 15.5a5 5 0 0 1 0-7M15.5 15.5a5 5 0 0 0 0-7M5.5 18.5a9.2 9.2 0 0 1 0-13M18.5 18.5a9.2 9.2 0 0 0 0-13',
  song: 'M9 18V6l10-2v12M9 18a2.5 2.5 0 1 1 0-.1M19 16a2.5 2.5 0 1 1 0-.1',
  album: 'M21 12a9 9 0 1 1 0-.1M14 12a2 2 0 1 1 0-.1',
  artist: 'M16 8a4 4 0 1 1 0-.1M4.5 20.5c1-7 14-7 15 0',
  folder: 'M3 6h6l2 2.5h10V19H3z',
  playlist: 'M4 6h10M4 11h10M4 16h5M18 17V6l3 1M18 17a2.5 2.5 0 1 1 0-.1',
  library: 'M5 4v16M10 4v16M14.5 5l5 15',
  room: 'M6 3h12v18H6zM15 14.5a3 3 0 1 1 0-.1M12 7v.1',
  search: 'M17 10.5a6.5 6.5 0 1 1 0-.1M15.5 15.5L20 20',
  wish: 'M12 20C1 13 3 5 8 5c2 0 3.3 1 4 2.5C12.7 6 14 5 16 5c5 0 7 8-4 15z',
  headphones: 'M4 14v-2a8 8 0 0 1 16 0v2M4 14h3v6H4zM17 14h3v6h-3z',
  upload: 'M12 15V4M7.5 8.5L12 4l4.5 4.5M4 15v5h16v-5',
  code: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h2v2M20 14v6h-6',
  key: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  off: 'M12 3v8M7 6a8 8 0 1 0 10 0',
  undo: 'M8 5L4 9l4 4M4 9h10a5 5 0 0 1 0 10h-3',
  edit: 'M4 20l1-5L16 4l4 4L9 19z',
  remove: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  add: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6L6 18',
  check: 'M5 12.5l4.5 4.5L19 7',
  back: 'M15 5l-7 7 7 7',
  forward: 'M9 5l7 7-7 7',
  download: 'M12 4v11M7.5 10.5L12 15l4.5-4.5M4 15v5h16v-5',
  calendar: 'M4 6h16v14H4zM4 10.5h16M8.5 3.5V7M15.5 3.5V7',
  clock: 'M21 12a9 9 0 1 1 0-.1M12 7v5l3 2',
  moon: 'M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10z',
  alarm: 'M12 4l9 16H3zM12 10.5v4M12 17.2v.1',
  settings: 'M4 7h9M17 7h3M4 17h3M11 17h9M17 7a2 2 0 1 1 0-.1M11 17a2 2 0 1 1 0-.1',
  up: 'M6 15l6-6 6 6',
  down: 'M6 9l6 6 6-6',
  grip: 'M6 9.5h12M6 14.5h12',
  more: 'M6 12a.8.8 0 1 1 0-.1M12.8 12a.8.8 0 1 1 0-.1M19.6 12a.8.8 0 1 1 0-.1',
};
const SOLID = ['play', 'pause', 'previous', 'skip'];

/** @typedef {keyof typeof PATHS} Icon */

/** @param {Icon} name */
export const icon = name =>
  html`<svg viewBox="0 0 24 24" aria-hidden="true" class=${SOLID.includes(name) ? 'solid' : ''}><path d=${PATHS[name]} /></svg>`;
