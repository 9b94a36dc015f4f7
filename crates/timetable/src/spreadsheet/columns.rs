//! The meaning of a table's columns, from their headings or else their values.

use std::collections::BTreeSet;

use super::cells::{is_am_or_pm, is_sound};
use super::days::{self, DayText, Unreadable};
use super::grid::column_letters;
use super::headings::{Column, is_vague, without_24h};
use super::layout::{ONE_TABLE, is_time};
use super::table::Table;
use super::times::mentions_time;
use crate::days::{DayType, Weekdays};
use crate::refusal::{Refusal, quoted};

const REMEDY_FOR_TEXT: &str = "give it one of the headings start, end, days, day type, sound, rooms and label, or the heading notes to ignore it";

impl Table<'_> {
    /// Whether at least half of a column's values pass a test. The others are refused later, each with its own line.
    fn is_mostly(&self, at: usize, test: impl Fn(&str) -> bool) -> bool {
        let passed = self.values(at).filter(|cell| test(cell)).count();
        passed > 0 && 2 * passed >= self.values(at).count()
    }

    /// Gives each column its kind, and records those that remain unknown.
    pub(super) fn name_columns(&mut self, warnings: &mut Vec<String>) -> Result<(), Refusal> {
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
    pub(super) fn refuse_unknown(&self) -> Refusal {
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

/// False only for two sets of weekdays with no day in common.
fn may_overlap(one: &str, other: &str) -> bool {
    match (one.parse::<Weekdays>(), other.parse()) {
        (Ok(one), Ok(other)) => one.overlaps(other),
        _ => true,
    }
}
