//! The table within a file: its header, and which rows are only titles or notes.

use std::collections::BTreeSet;

use super::cells::{is_am_or_pm, not_an_entry};
use super::days;
use super::grid::{Row, column_letters};
use super::headings::{Column, declares_24_hours};
use super::layout::{check_one_table, has_time, header_index, is_comment, is_time, undated_time};
use super::times::{ClockStyle, Entry, mentions_time};
use crate::refusal::{Refusal, quoted};

/// The maximum number of lines that a warning lists.
const LISTED_LINES: usize = 8;
/// In a column of times, a text of up to this length with a digit in it is a mistyped time, and not a title.
const TYPO_CHARS: usize = 8;

/// The rows that hold rules, and the meaning of their cells.
#[derive(Debug)]
pub(super) struct Table<'a> {
    pub(super) header: Option<&'a Row>,
    pub(super) columns: Vec<Column>,
    pub(super) rows: Vec<&'a Row>,
    /// The columns that neither their headings nor their values explain.
    pub(super) unknown: Vec<usize>,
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
    pub(super) fn values(&self, at: usize) -> impl Iterator<Item = &'a str> {
        self.rows
            .iter()
            .map(move |row| row.cell(at))
            .filter(|cell| !cell.is_empty())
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
        Refusal::invalid("the file has no times; write one on each line, like 08:05")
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
