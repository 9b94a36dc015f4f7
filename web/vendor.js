// The code that is served unchanged and is not checked: Preact 11.3.1 and htm 3.1.1 from npm, and BLAKE3. vendor.d.ts has its types.

import htm from './htm.min.js';
import { h } from './preact.min.js';

export { blake3 } from './blake3.js';
export { useEffect, useLayoutEffect, useRef, useState } from './preact-hooks.min.js';
export { render } from './preact.min.js';
export const html = htm.bind(h);
