// The forms that import a spreadsheet or a calendar. Each shows what it will do as soon as a file is chosen.

/** @import { View } from '../../vendor.js' */
/** @import { CalendarImport, CalendarTitle, Rule, Schedule, SheetImport } from '../../model/timetable/types.js' */

import { state } from '../../model/store.js';
import { count, dotted, isSameName, warningsOf } from '../../model/text.js';
import { dateSpan } from '../../model/timetable/dates.js';
import { IGNORE, importCalendar, importRules, previewCalendar, previewRules } from '../../model/timetable/imports.js';
import { dayTypesOf } from '../../model/timetable/schedule.js';
import { capital, daysInWords, typeName, WEEKDAYS } from '../../model/timetable/when.js';
import { html, useRef } from '../../vendor.js';
import { checkbox, fileField, input, select, useFields } from '../fields.js';
import { useLoad } from '../loading.js';
import { withValue, words } from '../parts.js';
import { Form, openSheet } from '../sheet.js';
import { NEW_TYPE, SoundField, weekdayChips } from './fields.js';
import { describe, entry, LongList } from './rules.js';

const SHEET_FILES = '.xlsx,.csv,.tsv,.txt,text/csv,application/vnd.openxmlformats-officedocument.spreadsheetml.sheet';
/** The node's own defaults. The sound is not sent, because a node that is given one also rings it in rows that lack their music. */
const DEFAULTS = { weekdays: WEEKDAYS.slice(0, 5), announce: 'bell' };
const REPLACING = [
  ['', 'Keep them all'],
  ['replace_types', 'Replace those for the kinds of day in the file'],
  ['replace', 'Replace them all'],
];
const ENDS = [
  ['', 'Choose…'],
  ['included', 'The last day of its event'],
  ['excluded', 'The day after its event'],
];
const UNCHOSEN = { choices: /** @type {Map<string, string>} */ (new Map()), typed: /** @type {string[]} */ ([]), ends: '', lastDay: '' };

/**
 * Loads a preview, and again whenever the form or the site changes.
 * A file's last preview stays after an error, because it may hold the field to correct.
 * @template T
 * @param {File | null} file
 * @param {unknown[]} fields
 * @param {(file: File) => Promise<T>} load
 * @returns {{ preview: T | null, status: View, isRefused: boolean, reload: () => void }}
 */
function usePreview(file, fields, load) {
  const { value, reload } = useLoad(
    file ? 'preview' : '',
    [file, state.site.revision, ...fields],
    async () =>
      file &&
      load(file).then(
        preview => ({ file, preview, error: '' }),
        error => ({ file, preview: null, error: String(error.message) }),
      ),
  );
  const last = useRef(value);
  if (value?.preview) last.current = value;
  const isCurrent = Boolean(file) && value?.file === file;
  const error = isCurrent && value?.error;
  return {
    preview: file && last.current?.file === file ? last.current.preview : null,
    status: error
      ? html`<p class="note alert" role="alert">${error}</p>`
      : file && !isCurrent && html`<p class="hint pending">Reading the file…</p>`,
    isRefused: Boolean(error),
    reload,
  };
}

/**
 * @param {string} id
 * @param {string} heading
 * @param {string[]} lines
 */
const note = (id, heading, lines) =>
  lines.length > 0 &&
  html`<div id=${id} class="note stack">
    <b>${heading}</b>${lines.map(line => html`<span class="words">${line}</span>`)}
  </div>`;

/** @param {{ warnings: string[], side_effects: string[] }} preview */
const notesOf = preview => [
  note('side-effects', 'This also changes', preview.side_effects),
  note('import-warnings', 'Please check', warningsOf(preview).map(capital)),
];

/**
 * @param {string} id
 * @param {string} verb
 * @param {Rule[]} rules
 */
const ruleList = (id, verb, rules) =>
  rules.length > 0 &&
  html`<b>${count(rules.length, 'rule')} to ${verb}</b>
    <${LongList} id=${id} items=${rules} row=${(/** @type {Rule} */ rule) => entry({ key: JSON.stringify(rule), ...describe(rule) })} />`;

/** @param {SheetImport} preview */
const sheetPreview = preview => html`
  <p id="import-summary" class="note" role="status">${dotted(
    count(preview.added, 'new rule'),
    preview.rules.length > 0 && `${preview.rules.length} already there`,
    preview.removed > 0 && `${preview.removed} to remove`,
    preview.others > 0 && `${count(preview.others, 'other')} kept`,
  )}</p>
  ${notesOf(preview)}
  ${ruleList('removed-rules', 'remove', preview.removed_rules)}
  ${ruleList('added-rules', 'add', preview.added_rules)}`;

/**
 * @param {string[]} columns
 * @param {boolean} areIgnored
 * @param {(areIgnored: boolean) => unknown} set
 */
const unknownColumns = (columns, areIgnored, set) =>
  columns.length > 0 &&
  html`<div id="unknown-columns" class="note">
    ${words(
      `${count(columns.length, 'unknown column')}: ${columns.map(name => `“${name}”`).join(', ')}`,
      'To use a column, give it one of the headings start, end, days, day type, sound, rooms and label, and choose the file again.',
    )}
    ${checkbox(columns.length > 1 ? 'Ignore these columns' : 'Ignore this column', areIgnored, set, { required: true })}
  </div>`;

/** @param {{ schedule: Schedule }} props */
function SheetForm({ schedule }) {
  const [{ file, weekdays, announce, replace, ignoresUnknown }, set] = useFields({
    file: /** @type {File | null} */ (null),
    ...DEFAULTS,
    replace: '',
    ignoresUnknown: false,
  });
  const days = weekdays.join();
  const sheetOf = (/** @type {File} */ file) => {
    if (!days) throw new Error('Choose at least one weekday.');
    return { file, replace, days, ignoresUnknown, ...(announce !== DEFAULTS.announce && { announce }) };
  };
  const { preview, status, isRefused, reload } = usePreview(file, [days, announce, replace], async file => previewRules(sheetOf(file)));
  return html`<${Form} class="long" verb="Import" submit=${(/** @type {number} */ revision) => (isRefused ? reload() : file && importRules(sheetOf(file), revision))}>
    ${fileField('Spreadsheet (.xlsx or CSV)', file, file => set({ file, ignoresUnknown: false }), SHEET_FILES)}
    ${unknownColumns(preview?.unknown_columns ?? [], ignoresUnknown, ignoresUnknown => set({ ignoresUnknown }))}
    <small>A column of times is enough. Rows that name no days or no sound get these:</small>
    ${weekdayChips(weekdays, weekdays => set({ weekdays }))}
    <${SoundField} sounds=${schedule.sounds} value=${announce} set=${(/** @type {string} */ announce) => set({ announce })} />
    ${
      schedule.rules.length > 0 &&
      select(`The ${count(schedule.rules.length, 'existing rule')}`, replace, replace => set({ replace }), 'replace', REPLACING)
    }
    ${status || (preview && sheetPreview(preview))}
  <//>`;
}

/**
 * The first and the last of some dates and ranges, as in "12 times, 1 Feb – 28 Jun 2027".
 * @param {string[]} days
 */
function rangeOf(days) {
  const dates = days.flatMap(range => range.split('..')).sort();
  return `${days.length > 1 ? `${count(days.length, 'time')}, ` : ''}${dateSpan(dates[0], dates[dates.length - 1])}`;
}

/** @param {string} title */
const titled = title => title || 'No title';

/**
 * The changes that belong to no title's row: other days that lose their bells, and days that the calendar no longer has.
 * @param {Schedule} schedule
 * @param {CalendarImport} preview
 */
const changedDays = (schedule, preview) => [
  note(
    'silenced-days',
    `These days also lose their ${schedule.words.one}s`,
    preview.silenced
      .filter(({ label }) => !preview.titles.some(({ title }) => isSameName(title, label)))
      .map(({ label, dates }) => `${titled(label)}: ${rangeOf(dates)}`),
  ),
  note(
    'removed-days',
    'These days of the last import are removed',
    preview.removed_days.map(({ label, days }) => `${titled(label)}: ${daysInWords(days)}`),
  ),
];

/**
 * The questions about the ends of events. A preview no longer has a question that is answered, but its field stays.
 * @param {CalendarImport} preview
 * @param {{ ends: string, lastDay: string }} answers
 * @param {(answers: { ends?: string, lastDay: string }) => unknown} set
 */
const endFields = ({ unclear_end: unclear, missing_end: missing }, { ends, lastDay }, set) => [
  unclear &&
    html`<p id="unclear-end" class="note">
      The calendar does not say whether ${daysInWords(unclear.date)} is still part of “${titled(unclear.title)}”.
    </p>`,
  (unclear || ends) && select('In this calendar, an end date is', ends, ends => set({ ends, lastDay: '' }), 'ends', ENDS),
  missing && html`<p id="missing-end" class="note">“${titled(missing.title)}” begins on ${daysInWords(missing.date)} and has no end.</p>`,
  (missing || lastDay) &&
    input('Last day of the last event', lastDay, lastDay => set({ lastDay }), { name: 'last-day', type: 'date', required: true }),
];

/** @param {{ schedule: Schedule }} props */
function CalendarForm({ schedule }) {
  const [{ file, type, name, ends, lastDay, choices, typed }, set] = useFields({
    file: /** @type {File | null} */ (null),
    type: '',
    name: '',
    ...UNCHOSEN,
  });
  const calendarOf = (/** @type {File} */ file) => ({ file, type, name, ends, lastDay, choices });
  const { preview, status, isRefused, reload } = usePreview(file, [type, name, ends, lastDay, choices], file =>
    previewCalendar(calendarOf(file)),
  );
  const types = new Set([...dayTypesOf(schedule), ...(preview?.titles.map(title => title.type) ?? [])]);
  const options = [...[...types].filter(type => type !== IGNORE).map(type => [type, typeName(type)]), [IGNORE, 'Ignore']];
  // The node keeps the default of the calendar's last import, unless that would make holidays.
  const lastType = preview && preview.type !== 'holiday' && !type ? preview.type : '';
  const row = (/** @type {CalendarTitle} */ { title, type, undecided, days }) => {
    if (!days.length) return html`<li key=${title}>${words(titled(title), 'Left out')}</li>`;
    const isTyped = typed.includes(title);
    const withChoice = (/** @type {string} */ choice) => new Map(choices).set(title, choice);
    const choose = (/** @type {string} */ choice) =>
      set(
        choice === NEW_TYPE
          ? { choices: withChoice(''), typed: [...typed, title] }
          : { choices: withChoice(choice), typed: typed.filter(other => other !== title) },
      );
    const lost = preview?.silenced.flatMap(({ label, dates }) => (isSameName(label, title) ? dates : [])).length ?? 0;
    const condition = undecided ? ' if it is a holiday' : '';
    const effect = lost > 0 && html`<span class="effect">${schedule.words.none} on ${count(lost, 'day')}${condition}</span>`;
    return html`<li key=${title}>
      <div class="choice">
        ${words(titled(title), [rangeOf(days), effect])}
        <select name="title:${title}" aria-label=${titled(title)} required
          value=${isTyped ? NEW_TYPE : (choices.get(title) ?? (undecided ? '' : type))} onChange=${withValue(choose)}>
          <option value="" disabled hidden>Choose…</option>
          ${[...options, [NEW_TYPE, 'Another kind…']].map(([value, text]) => html`<option key=${value} value=${value}>${text}</option>`)}
        </select>
      </div>
      ${
        isTyped &&
        input('One word for it, such as “a-day”', choices.get(title) ?? '', word => set({ choices: withChoice(word) }), {
          name: `new-type:${title}`,
          required: true,
          autocapitalize: 'off',
        })
      }
    </li>`;
  };
  return html`<${Form} class="long" verb="Import"
    submit=${(/** @type {number} */ revision) => (isRefused ? reload() : file && importCalendar(calendarOf(file), revision))}>
    ${fileField('Calendar file (ICS)', file, file => set({ file, ...UNCHOSEN }), '.ics,text/calendar')}
    ${select(
      'Unless you choose otherwise, its events become',
      type || lastType,
      type => set({ type }),
      'type',
      lastType ? options : [['', 'Choose for each title'], ...options],
    )}
    ${status}
    ${
      preview &&
      html`<small>Choose Ignore for events on ordinary days. The site remembers your choices.</small>
        <${LongList} id="titles" items=${preview.titles} row=${row} />
        ${endFields(preview, { ends, lastDay }, set)}
        ${changedDays(schedule, preview)}
        ${notesOf(preview)}
        ${input('Name of the calendar (optional)', name, name => set({ name }), { name: 'calendar', placeholder: preview.calendar })}
        <small id="earlier-import">${
          preview.known
            ? `This replaces the last import of “${preview.calendar}”. To keep both, enter another name.`
            : 'The site has not imported this calendar before. To replace another one, enter its name.'
        }</small>`
    }
  <//>`;
}

/** @param {Schedule} schedule */
export const openSheetImport = schedule => openSheet('Import rules', '', () => html`<${SheetForm} schedule=${schedule} />`);

/** @param {Schedule} schedule */
export const openCalendarImport = schedule => openSheet('Import holidays', '', () => html`<${CalendarForm} schedule=${schedule} />`);
