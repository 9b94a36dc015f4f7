//! The table within a file: its header, the meaning of its columns, and which rows are only titles or notes.

use std::collections::BTreeSet;

use super::cells::{is_am_or_pm, is_sound, not_an_entry};
use super::days::{self, DayText, Unreadable};
use super::grid::{Row, column_letters};
use super::headings::{Column, declares_24_hours, is_vague, without_24h};
use super::layout::{
    ONE_TABLE, check_one_table, has_time, header_index, is_comment, is_time, undated_time,
};
use super::times::{ClockStyle, Entry, mentions_time};
use crate::days::{DayType, Weekdays};
use crate::refusal::{Refusal, quoted};

/// The maximum number of lines that a warning lists.
const LISTED_LINES: usize = 8;
/// In a column of times, a text of up to this length with a digit in it is a mistyped time, and not a title.
const TYPO_CHARS: usize = 8;
const REMEDY_FOR_TEXT: &str = "give it one of the headings start, end, days, day type, sound, rooms and label, or the heading notes to ignore it";

/// The rows that hold rules, and the meaning of their cells.
#[derive(Debug)]
pub(super) struct Table<'a> {
    pub(super) header: Option<&'a Row>,
    pub(super) columns: Vec<Column>,
    pub(super) rows: Vec<&'a Row>,
    /// The columns that neither their headings nor their values explain.
    unknown: Vec<usize>,
}

impl<'a> Table<'a> {
    pub(super) fn find(
        all: &'a [Row],
        ignores_unknown: bool,
        warnings: &mut Vec<String>,
    ) -> Result<Table<'a>, Refusal> {
        check_one_table(all)?;
        let at = header_index(all);
        let header = at.map(|at| &all[at]);
        let (titles, rest) = all.split_at(at.map_or(0, |at| at + 1));
        // Printed lists repeat their header on every page.
        let rest = rest
            .iter()
            .filter(|row| header.is_none_or(|header| header.cells != row.cells));
        let (mut skipped, rest): (Vec<&Row>, Vec<&Row>) = rest.partition(|row| is_comment(row));
        let end = rest
            .iter()
            .rposition(|row| has_time(row))
            .map_or(0, |last| last + 1);
        let start = match header {
            Some(_) => 0,
            None => rest.iter().position(|row| has_time(row)).unwrap_or(0),
        };
        let mut table = Table {
            header,
            columns: Vec::new(),
            rows: rest[start..end].to_vec(),
            unknown: Vec::new(),
        };
        // An export of an empty timetable is refused too, so that no mistake can replace all rules with none.
        if table.rows.is_empty() {
            return Err(no_times(&rest, header));
        }
        table.name_columns(warnings)?;
        // Without a column of AM and PM, or that of a weekday, the rules would be wrong.
        let is_needed = |at: &usize| {
            table.values(*at).any(is_am_or_pm)
                || (0..7).any(|day| days::abbreviates(table.heading(*at), day))
        };
        if table
            .unknown
            .iter()
            .any(|at| !ignores_unknown || is_needed(at))
        {
            return Err(table.refuse_unknown());
        }
        for row in titles {
            Table::check_title(row)?;
        }
        // A date and a time above the header may be a rule after all.
        skipped.extend(titles.iter().filter(|row| has_time(row)));
        for row in rest[..start].iter().chain(&rest[end..]) {
            table.check_note(row)?;
            skipped.push(row);
        }
        warnings.extend(skipped_warning(&skipped));
        Ok(table)
    }

    /// The cell of `row` in the first column of this kind; empty if there is none.
    pub(super) fn cell(&self, row: &'a Row, column: &Column) -> &'a str {
        let at = self.columns.iter().position(|kind| kind == column);
        at.map_or("", |at| row.cell(at))
    }

    pub(super) fn heading(&self, at: usize) -> &str {
        self.header.map_or("", |header| header.cell(at))
    }

    /// The headings of the unknown columns, or else their letters.
    pub(super) fn unknown_columns(&self) -> Vec<String> {
        let name = |at: &usize| match self.heading(*at) {
            "" => column_letters(*at),
            heading => heading.to_owned(),
        };
        self.unknown.iter().map(name).collect()
    }

    /// Whether a row has nothing but a title, which may be in a column of times.
    pub(super) fn is_title(&self, row: &Row) -> bool {
        let mut cells = row.filled();
        let (Some(cell), None) = (cells.next(), cells.next()) else {
            return false;
        };
        let has_word = cell
            .split(|c: char| !c.is_alphabetic())
            .any(|word| word.len() > 3);
        // In a plain list of times, `Monday 25:00` is a faulty time.
        has_word && !is_time(cell) && (self.columns.len() > 1 || !mentions_time(cell))
    }

    pub(super) fn style(&self) -> ClockStyle {
        let columns = || (0..self.columns.len()).filter(|at| self.columns[*at].can_hold_times());
        let mut entries = columns()
            .flat_map(|at| self.values(at))
            .filter_map(Entry::parse);
        if columns().any(|at| declares_24_hours(self.heading(at))) {
            ClockStyle::Declared
        } else if entries.any(|entry| {
            entry
                .end
                .into_iter()
                .chain([entry.start])
                .any(|clock| clock.is_24_hour())
        }) {
            ClockStyle::Has24Hours
        } else {
            ClockStyle::Unknown
        }
    }

    /// The cells of a column that are not empty.
    fn values(&self, at: usize) -> impl Iterator<Item = &'a str> {
        self.rows
            .iter()
            .map(move |row| row.cell(at))
            .filter(|cell| !cell.is_empty())
    }

    /// Whether at least half of a column's values pass a test. The others are refused later, each with its own line.
    fn is_mostly(&self, at: usize, test: impl Fn(&str) -> bool) -> bool {
        let passed = self.values(at).filter(|cell| test(cell)).count();
        passed > 0 && 2 * passed >= self.values(at).count()
    }

    fn name_columns(&mut self, warnings: &mut Vec<String>) -> Result<(), Refusal> {
        let width = self
            .rows
            .iter()
            .map(|row| row.cells.len())
            .max()
            .unwrap_or(0);
        let mut named = self
            .header
            .map_or(Vec::new(), |header| Column::all_named(&header.cells));
        named.resize(width.max(named.len()), None);
        self.find_start(&mut named);
        for at in 0..named.len() {
            let column = named[at]
                .clone()
                .or_else(|| self.infer(at, &named, warnings));
            if column.is_none() {
                self.unknown.push(at);
            }
            let column = column.unwrap_or(Column::Ignored);
            let can_repeat = matches!(column, Column::Label | Column::Notes | Column::Ignored);
            if let Some(first) = self
                .columns
                .iter()
                .position(|other| *other == column && !can_repeat)
            {
                return Err(self.refuse_repeated(first, at, &named));
            }
            self.columns.push(column.clone());
            named[at] = Some(column);
        }
        let has_label = self.columns.contains(&Column::Label);
        for at in 0..self.columns.len() {
            match self.columns[at] {
                _ if self.unknown.contains(&at) => {}
                Column::Label if self.heading(at) != "label" && self.is_mostly(at, is_time) => {
                    warnings.push(format!(
                        "The times in {} are taken for names, and do not ring.",
                        self.name(at)
                    ));
                }
                Column::Notes if !has_label => self.columns[at] = Column::Label,
                Column::Notes | Column::Ignored if self.values(at).next().is_some() => {
                    warnings.push(format!("The import ignores {}.", self.name(at)));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Corrects the kinds of columns where the start times are not under the heading that says so.
    fn find_start(&self, named: &mut [Option<Column>]) {
        let timed = Vec::from_iter((0..named.len()).filter(|at| self.is_mostly(*at, is_time)));
        let may_be_spans = named.iter().flatten().any(|column| {
            matches!(
                column,
                Column::Start | Column::Play | Column::Volume | Column::Every
            )
        });
        // "Period" may head times, "Date" dates with times, and "Salida" the only times.
        let starts = Vec::from_iter(timed.iter().filter(|at| match named[**at] {
            Some(Column::Start | Column::Label | Column::Days | Column::DayType) => true,
            Some(Column::End) => timed.len() == 1 && !may_be_spans,
            _ => false,
        }));
        // In "Hora, Inicio, Fin", the first column numbers the lessons.
        for (at, column) in named.iter_mut().enumerate() {
            if *column == Some(Column::Start)
                && !starts.is_empty()
                && !self.values(at).any(mentions_time)
            {
                *column = Some(Column::Label);
            }
        }
        if !named.contains(&Some(Column::Start)) {
            for at in starts {
                named[*at] = Some(Column::Start);
            }
        }
    }

    /// Refuses all unknown columns at once.
    fn refuse_unknown(&self) -> Refusal {
        let first_row = |at: usize| {
            let filled = self.rows.iter().find(|row| !row.cell(at).is_empty());
            *filled.unwrap_or(&self.rows[0])
        };
        let named = Vec::from_iter(self.columns.iter().cloned().map(Some));
        let example =
            |at: usize| format!("{} with {}", self.name(at), quoted(first_row(at).cell(at)));
        let (times, texts): (Vec<usize>, Vec<usize>) = self
            .unknown
            .iter()
            .partition(|at| self.is_mostly(**at, is_time));
        let groups = [
            (texts, REMEDY_FOR_TEXT.into()),
            (times, remedy_for_times(&named)),
        ];
        let reasons = groups.into_iter().filter_map(|(columns, remedy)| {
            let examples = Vec::from_iter(columns.into_iter().map(example));
            Some(match examples.split_last()? {
                (only, []) => format!("what {only} means; {remedy}"),
                (last, others) => format!(
                    "what {} and {last} mean; for each, {remedy}",
                    others.join(", ")
                ),
            })
        });
        let reasons = Vec::from_iter(reasons).join(". It is also unclear ");
        let first = self.unknown[0];
        let header = self.header.filter(|_| !self.heading(first).is_empty());
        header
            .unwrap_or(first_row(first))
            .refuse(format_args!("it is unclear {reasons}"))
    }

    /// Refuses two columns of the same kind. `named` has the kinds of all columns.
    fn refuse_repeated(&self, first: usize, second: usize, named: &[Option<Column>]) -> Refusal {
        let times = Vec::from_iter(
            named
                .iter()
                .flatten()
                .filter(|column| column.can_hold_times()),
        );
        let repeats_times = (1..times.len()).any(|at| times[..at].contains(&times[at]));
        let remedy = if repeats_times {
            format!("if they belong to two tables, {ONE_TABLE}")
        } else {
            "delete one of them".into()
        };
        self.header.unwrap_or(self.rows[0]).refuse(format_args!(
            "columns {} and {}, with the heading {}, mean the same; {remedy}",
            column_letters(first),
            column_letters(second),
            quoted(self.heading(second))
        ))
    }

    /// Refuses a column such as "Friday" beside "Regular", unless `default_days` leave Friday out. The author means it as an exception,
    /// but both columns would ring.
    pub(super) fn check_overlapping_days(&self, default_days: &str) -> Result<(), Refusal> {
        if self.columns.contains(&Column::Start) {
            return Ok(());
        }
        let normal_columns = || {
            self.columns.iter().enumerate().filter_map(|(at, column)| {
                let Column::On(DayText { day_type, days }) = column else {
                    return None;
                };
                let is_normal = day_type
                    .as_deref()
                    .is_none_or(|name| name == DayType::normal().as_str());
                is_normal.then_some((at, days.as_deref()))
            })
        };
        let regular = normal_columns().find_map(|(at, days)| days.is_none().then_some(at));
        let exception =
            normal_columns().find_map(|(at, days)| may_overlap(days?, default_days).then_some(at));
        match (regular, exception) {
            (Some(regular), Some(exception)) => {
                Err(self.header.unwrap_or(self.rows[0]).refuse(format_args!(
                    "{} may include the days of {}; put the days in both headings, such as Mon-Thu and Fri",
                    self.name(regular),
                    self.name(exception)
                )))
            }
            _ => Ok(()),
        }
    }

    /// Infers the kind of a column from its values, if its heading is not recognised.
    fn infer(
        &self,
        at: usize,
        named: &[Option<Column>],
        warnings: &mut Vec<String>,
    ) -> Option<Column> {
        if self.values(at).next().is_none() {
            return Some(Column::Ignored);
        }
        let lacks = |column: Column| !named.contains(&Some(column));
        let is_unnamed = is_vague(self.heading(at));
        let is_days = |cell: &str| days::read(cell) != Err(Unreadable::Unknown);
        let distinct = BTreeSet::from_iter(self.values(at)).len();
        if self.is_mostly(at, is_time) {
            let is_first = !named.iter().flatten().any(Column::can_hold_times);
            if is_first && !is_unnamed {
                warnings.push(format!("The import reads {} as the times.", self.name(at)));
            }
            let is_end = self.header.is_none() && lacks(Column::End);
            is_first
                .then_some(Column::Start)
                .or(is_end.then_some(Column::End))
                .or_else(|| new_day_type(self.heading(at), named))
        } else if self.is_mostly(at, is_days) {
            (is_unnamed && lacks(Column::Days)).then_some(Column::Days)
        } else if self.is_mostly(at, is_sound) {
            (is_unnamed && lacks(Column::Sound)).then_some(Column::Sound)
        } else if self.values(at).any(is_am_or_pm) {
            None
        } else if is_unnamed && !lacks(Column::Label) && self.is_row_number(at) {
            Some(Column::Ignored)
        } else if is_unnamed && lacks(Column::Label) && 2 * distinct > self.rows.len() {
            // Rooms and day types repeat, while most labels differ.
            warnings.push(format!(
                "The import reads {} as labels. If it holds something else, give it a heading such as \"rooms\".",
                self.name(at)
            ));
            Some(Column::Label)
        } else {
            None
        }
    }

    fn is_row_number(&self, at: usize) -> bool {
        let numbers: Option<Vec<u32>> = self
            .rows
            .iter()
            .map(|row| row.cell(at).parse().ok())
            .collect();
        numbers.is_some_and(|numbers| numbers.is_sorted_by(|a, b| a < b) && numbers[0] <= 1)
    }

    /// Names a column for a message: by its heading, or else by its letter.
    fn name(&self, at: usize) -> String {
        match self.heading(at) {
            "" => format!("column {}", column_letters(at)),
            heading => format!("the column {}", quoted(heading)),
        }
    }

    fn time_cells(&self, row: &'a Row) -> impl Iterator<Item = &'a str> {
        let cells = self.columns.iter().zip(&row.cells);
        cells.filter_map(|(column, cell)| column.can_hold_times().then_some(&**cell))
    }

    /// Refuses a rule above the header.
    fn check_title(row: &Row) -> Result<(), Refusal> {
        match undated_time(row).filter(|_| !is_comment(row)) {
            Some(cell) => Err(row.refuse(format_args!(
                "the time {} is above the header; start the line with \"# \" if it is a title, or else move it below the header",
                quoted(cell)
            ))),
            None => Ok(()),
        }
    }

    /// Refuses a row without a valid time that may nevertheless be meant as a rule.
    fn check_note(&self, row: &'a Row) -> Result<(), Refusal> {
        let first = row.filled().next().unwrap_or_default().to_lowercase();
        if first.starts_with("note") || first.starts_with('*') {
            return Ok(());
        }
        let is_typo = |cell: &&str| {
            // The errors of formulas, such as #REF!, start with a hash.
            cell.contains(|c: char| c.is_ascii_digit() || c == '#')
                && cell.chars().count() <= TYPO_CHARS
        };
        let typo = self.time_cells(row).find(is_typo);
        match typo.or_else(|| row.filled().find(|cell| mentions_time(cell))) {
            Some(cell) => Err(row.refuse(format_args!(
                "{}, or start the line with \"# \" if it is a note",
                not_an_entry(cell)
            ))),
            None => Ok(()),
        }
    }
}

/// Reads the unknown heading of a column of times as a day type, if the other times are under day types too.
fn new_day_type(heading: &str, named: &[Option<Column>]) -> Option<Column> {
    let name = days::day_type(without_24h(heading));
    (has_only_day_types(named) && name.parse::<DayType>().is_ok()).then_some(Column::On(DayText {
        day_type: Some(name),
        days: None,
    }))
}

/// Whether all columns of times are headed by day types.
fn has_only_day_types(named: &[Option<Column>]) -> bool {
    let mut times = named
        .iter()
        .flatten()
        .filter(|column| column.can_hold_times());
    times.all(|column| matches!(column, Column::On(days) if days.day_type.is_some()))
}

/// The remedy for a column of times whose heading is not recognised. It offers only the headings that fit beside the others.
fn remedy_for_times(named: &[Option<Column>]) -> String {
    let rename = if has_only_day_types(named) {
        "rename it to a day type, such as Late Start, or to notes to ignore it"
    } else if !named.contains(&Some(Column::Start)) {
        "rename it to its weekdays, or to notes to ignore it"
    } else if !named.contains(&Some(Column::End)) {
        "give it the heading end if it ends the periods, or notes to ignore it"
    } else {
        "give it the heading notes to ignore it"
    };
    format!("{rename}. If it belongs to a second table, {ONE_TABLE}")
}

/// The refusal of a file without any valid time. It names the first cell that was probably meant as one.
fn no_times(rows: &[&Row], header: Option<&Row>) -> Refusal {
    let columns = header.map_or(Vec::new(), |header| Column::all_named(&header.cells));
    let start = columns
        .iter()
        .position(|column| *column == Some(Column::Start));
    let is_attempt =
        |cell: &&str| mentions_time(cell) || cell.starts_with(|c: char| c.is_ascii_digit());
    let refusal = rows.iter().find_map(|row| {
        let cell = match start {
            Some(start) => Some(row.cell(start)).filter(|cell| !cell.is_empty())?,
            None => row.filled().find(is_attempt)?,
        };
        Some(row.refuse(not_an_entry(cell)))
    });
    refusal.unwrap_or_else(|| {
        Refusal::Invalid("the file has no times; write one on each line, like 08:05".into())
    })
}

fn skipped_warning(rows: &[&Row]) -> Option<String> {
    let lines = BTreeSet::from_iter(rows.iter().map(|row| row.line));
    let listed: Vec<String> = lines
        .iter()
        .take(LISTED_LINES)
        .map(usize::to_string)
        .collect();
    let more = if lines.len() > LISTED_LINES {
        " and more"
    } else {
        ""
    };
    match rows {
        [] => None,
        [row] => Some(format!(
            "Line {} is skipped as a title or note: {}.",
            row.line,
            quoted(row.filled().next()?)
        )),
        _ => Some(format!(
            "Lines {}{more} are skipped as titles or notes.",
            listed.join(", ")
        )),
    }
}

/// False only for two sets of weekdays with no day in common.
fn may_overlap(one: &str, other: &str) -> bool {
    match (one.parse::<Weekdays>(), other.parse()) {
        (Ok(one), Ok(other)) => one.overlaps(other),
        _ => true,
    }
}
