// BLAKE3, written from its specification. Browsers offer their own cryptography only to HTTPS pages.

/** 32 bytes of `bytes`; with `key` (32 bytes), the keyed hash. */
export function blake3(bytes, key) {
  const IV = [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19];
  const PERMUTATION = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8];
  const LANES = [
    [0, 4, 8, 12],
    [1, 5, 9, 13],
    [2, 6, 10, 14],
    [3, 7, 11, 15],
    [0, 5, 10, 15],
    [1, 6, 11, 12],
    [2, 7, 8, 13],
    [3, 4, 9, 14],
  ];
  const [CHUNK_START, CHUNK_END, PARENT, ROOT, KEYED] = [1, 2, 4, 8, 16];
  const [BLOCK, CHUNK] = [64, 1024];

  const words = (part, length) =>
    Array.from({ length }, (_, n) => part[4 * n] | (part[4 * n + 1] << 8) | (part[4 * n + 2] << 16) | (part[4 * n + 3] << 24));
  const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));
  const first = key ? words(key, 8) : IV;

  function compress(chain, message, counter, length, flags) {
    const v = Uint32Array.of(...chain, ...IV.slice(0, 4), counter, 0, length, flags | (key ? KEYED : 0));
    for (let round = 0; round < 7; round++) {
      LANES.forEach(([a, b, c, d], lane) =>
        [
          [16, 12],
          [8, 7],
        ].forEach(([far, near], half) => {
          v[a] += v[b] + message[2 * lane + half];
          v[d] = rotate(v[d] ^ v[a], far);
          v[c] += v[d];
          v[b] = rotate(v[b] ^ v[c], near);
        }),
      );
      message = PERMUTATION.map(n => message[n]);
    }
    return IV.map((_, n) => v[n] ^ v[n + 8]);
  }

  function tree(from, to, root) {
    if (to - from > CHUNK) {
      const middle = from + 2 ** (31 - Math.clz32(to - from - 1));
      return compress(first, [...tree(from, middle, 0), ...tree(middle, to, 0)], 0, BLOCK, PARENT | root);
    }
    let chain = first;
    for (let at = from; at === from || at < to; at += BLOCK) {
      const block = bytes.slice(at, at + BLOCK);
      const flags = (at === from ? CHUNK_START : 0) | (at + BLOCK >= to ? CHUNK_END | root : 0);
      chain = compress(chain, words(block, 16), from / CHUNK, block.length, flags);
    }
    return chain;
  }

  return Uint8Array.from(tree(0, bytes.length, ROOT).flatMap(word => [word, word >> 8, word >> 16, word >> 24]));
}
