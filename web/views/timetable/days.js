// Special days: their list and their form.

/** @import { Schedule, SpecialDay } from '../../model/timetable/types.js' */

import { isStaff, state } from '../../model/store.js';
import { dotted } from '../../model/text.js';
import { dayName, deviceDate, fullDate } from '../../model/timetable/dates.js';
import { dayTypesOf, readSchedule, removeDays, saveDays, silence } from '../../model/timetable/schedule.js';
import { daysInWords, formatDates, parseDates, parseWeekdays, typeName } from '../../model/timetable/when.js';
import { html, useState } from '../../vendor.js';
import { input, select, useFields } from '../fields.js';
import { button, empty } from '../parts.js';
import { Form, item, openSheet, openSheetOf } from '../sheet.js';
import { chip, chipGroup, dateRange, NEW_TYPE, weekdayChips } from './fields.js';
import { openCalendarImport } from './imports.js';
import { entry, LongList } from './rules.js';

/** @param {Schedule} schedule */
const typeOptions = schedule => dayTypesOf(schedule).map(type => [type, typeName(type)]);

/**
 * Says what a type does, since a type without rules is silent.
 * @param {Schedule} schedule
 * @param {string} type
 */
function effectOf(schedule, type) {
  if (type === 'normal') return 'The normal rules apply, even within a holiday.';
  const hasRules = schedule.rules.some(rule => rule.enabled && rule.when.startsWith(`${type} `));
  return hasRules
    ? 'The rules for this kind of day apply instead of the normal ones.'
    : 'The normal rules do not apply, and this kind of day has none of its own.';
}

/** @param {string} days */
const whenInWords = days => (parseDates(days) ? daysInWords(days) : `Every ${daysInWords(days)}`);

/** @param {{ schedule: Schedule, days: string, special?: SpecialDay }} props */
function DayForm({ schedule, days: proposed, special: opened }) {
  const [special, setSpecial] = useState(opened);
  const days = special?.days ?? proposed;
  const [isGone, setGone] = useState(false);
  const [draft, set] = useFields({
    isWeekly: !parseDates(days),
    from: '',
    to: '',
    ...parseDates(days),
    weekdays: parseWeekdays(days) ?? [],
    type: special?.type ?? 'holiday',
    newType: '',
    label: special?.label ?? '',
  });
  const { isWeekly, weekdays, type, newType, label } = draft;
  const submit = (/** @type {number} */ revision) => {
    if (isWeekly && !weekdays.length) throw new Error('Choose at least one weekday.');
    const edited = { type: type === NEW_TYPE ? newType.trim() : type, label: label.trim() };
    return saveDays(
      { days: isWeekly ? weekdays : [formatDates(draft)], ...edited, instead_of: isGone ? undefined : special?.id },
      revision,
    );
  };
  const reload = async () => {
    const present = (await readSchedule({ days: 1 })).special_days.find(({ id }) => id === special?.id);
    if (present) setSpecial(present);
    setGone(!present);
    return present ? dotted(present.label, whenInWords(present.days), typeName(present.type)) : null;
  };
  return html`<${Form} class="long" verb="Save" submit=${submit} revision=${opened && schedule.revision} reload=${reload}>
    ${chipGroup(
      'When',
      [chip('On dates', !isWeekly, () => set({ isWeekly: false })), chip('Every week', isWeekly, () => set({ isWeekly: true }))],
      'even',
    )}
    ${isWeekly ? weekdayChips(weekdays, weekdays => set({ weekdays })) : dateRange(draft, set)}
    ${select('Kind of day', type, type => set({ type }), 'type', [...typeOptions(schedule), [NEW_TYPE, 'Another kind…']])}
    ${
      type === NEW_TYPE &&
      input('One word for it, such as “sports”', newType, newType => set({ newType }), {
        name: 'new-type',
        required: true,
        autocapitalize: 'off',
      })
    }
    <small>${effectOf(schedule, type)}</small>
    ${input('Name (optional)', label, label => set({ label }), { name: 'label', placeholder: schedule.words.dayExample })}
  <//>`;
}

/**
 * @param {Schedule} schedule
 * @param {string} days
 */
export function openDay(schedule, days) {
  const special = schedule.special_days.find(special => special.days === days);
  openSheet(
    special ? 'Edit the special day' : 'New special day',
    '',
    () => html`<${DayForm} schedule=${schedule} days=${days} special=${special} />`,
  );
}

/** @param {Schedule} schedule */
const openNewDay = schedule =>
  openSheet('New special day', '', () => html`<${DayForm} schedule=${schedule} days=${schedule.today ?? deviceDate()} />`);

/** @param {SpecialDay} special */
const describe = ({ days, type, label }) => ({
  title: label || typeName(type),
  details: dotted(whenInWords(days), label && typeName(type)),
});

/** @param {string} id */
const openMenu = id =>
  openSheetOf(
    () => state.schedule?.special_days.find(special => special.id === id),
    special => ({ ...describe(special), content: state.schedule && menuItems(state.schedule, special) }),
  );

/**
 * @param {Schedule} schedule
 * @param {SpecialDay} special
 */
const menuItems = (schedule, special) => [
  item('edit', 'Edit', () => openDay(schedule, special.days)),
  item('remove', 'Remove', () => removeDays(special, schedule.revision)),
];

/** @param {{ schedule: Schedule }} props */
export function SpecialDays({ schedule }) {
  const today = schedule.today ?? '';
  const isPast = (/** @type {SpecialDay} */ { days }) => Boolean(parseDates(days)) && days.slice(-10) < today;
  const row = (/** @type {SpecialDay} */ special) => entry({ key: special.id, ...describe(special), open: () => openMenu(special.id) });
  const silentRow = (/** @type {string} */ date) =>
    entry({
      key: date,
      title: schedule.words.none,
      details: fullDate(date),
      open: () =>
        openSheet(schedule.words.none, dayName(date), () => item('loud', schedule.words.playAgain, () => silence(schedule, date, false))),
    });
  const [past, silent] = [schedule.special_days.filter(isPast).reverse(), schedule.silent_days.filter(date => date >= today)];
  return html`${
    isStaff() &&
    html`<div class="tools">
      ${button('add', 'Add a special day', () => openNewDay(schedule))}
      ${button('upload', 'Import', () => openCalendarImport(schedule), { 'aria-label': 'Import holidays' })}
    </div>`
  }
    <ul class="entries">${silent.map(silentRow)}</ul>
    <${LongList} id="special-days" items=${schedule.special_days.filter(special => !isPast(special))} row=${row} />
    ${past.length > 0 && html`<h2>Past</h2><${LongList} items=${past} row=${row} />`}
    ${
      !schedule.special_days.length &&
      !silent.length &&
      empty('calendar', 'No special days', 'On a holiday or another special day, the normal rules do not apply.')
    }`;
}
