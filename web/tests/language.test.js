// The guests' languages.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { browserLanguage, LANGUAGES, loadLanguage, refusalText, t } from '../model/language.js';
import { update } from '../model/store.js';
import { siteTime, songCount } from '../model/text.js';

/** The English texts that the page passes to `t`. */
function usedTexts() {
  const web = new URL('../', import.meta.url);
  const names = readdirSync(web, { recursive: true, encoding: 'utf8' }).filter(name => /^(model|views)\/.*\.js$/.test(name));
  const source = names.map(name => readFileSync(new URL(name, web), 'utf8')).join();
  assert.equal(source.match(/(?<!function )\bt\((?!\s*').*/g), null, 'a text is not a literal');
  return [...new Set([...source.matchAll(/\bt\(\s*'([^']*)'/g)].map(match => match[1]))].sort();
}

/** @param {string[]} languages */
async function beGuest(...languages) {
  Object.assign(navigator, { languages });
  update({ role: 'guest' });
  assert.ok(await loadLanguage(browserLanguage()));
}

for (const code of Object.keys(LANGUAGES).filter(code => code !== 'en')) {
  test(`${code} has exactly the page's texts, with their values`, async () => {
    const { texts } = await import(`../languages/${code}.js`);
    const valuesOf = (/** @type {string} */ text) => text.match(/\{\w+\}/g)?.sort();
    assert.deepEqual(Object.keys(texts).sort(), usedTexts());
    for (const [english, entry] of Object.entries(texts)) {
      const forms = typeof entry === 'string' ? { other: entry } : entry;
      assert.ok(forms.other, english);
      for (const form of Object.values(forms)) assert.deepEqual(valuesOf(form), valuesOf(english), form);
    }
  });
}

test('guests read the first language that the page has, and staff English', async () => {
  await beGuest('ja', 'es-MX', 'en');
  assert.equal(t('Wish for {name}', { name: '$& {name}' }), 'Pedir $& {name}');
  update({ role: 'staff' });
  assert.equal(t('Library'), 'Library');
  await beGuest('ja', 'en-US@posix');
  assert.deepEqual([0, 1].map(songCount), ['0 songs', '1 song']);
});

test('plurals, numbers and times follow the language', async () => {
  await beGuest('fr');
  assert.deepEqual([0, 2].map(songCount), ['0 titre', '2 titres']);
  await beGuest('de-DE');
  assert.equal(songCount(1200), '1.200 Lieder');
  assert.equal(siteTime('2020-03-05T17:00:00+09:00'), '17:00');
  assert.match(siteTime('2097-03-05T08:00:00-06:00'), /^Di.*5\. März.*08:00$/);
  await beGuest('en-US');
  assert.match(siteTime('2020-03-05T17:00:00+09:00'), /^5:00\sPM$/);
});

test('a refusal is translated by its code', async () => {
  await beGuest('de');
  assert.equal(refusalText('queue_full', 'reworded'), 'Die Warteschlange ist voll.');
  assert.match(refusalText('of_a_later_release', 'reason'), /^Das hat nicht geklappt/);
  update({ role: 'staff' });
  assert.equal(refusalText('queue_full', 'reason'), 'reason');
});
