//! The kinds of row in a sheet: its header, its comments, and the start of a second table.
//!
//! Two tables are for different days, which only their titles tell. They are refused wherever they show, always with the same remedy.

use jiff::civil::Time;

use super::days;
use super::grid::Row;
use super::headings::Column;
use super::times::{Entry, mentions_time};
use crate::refusal::Refusal;

/// The remedy for several tables, whether they are beside or below each other.
pub(super) const ONE_TABLE: &str = "put all rows below one header, without titles between them, and fill in a column \"day type\" \
    (such as normal and short) or \"days\" (such as mon-thu and fri) on every row; or import each table from its own file, with the option for its days set to \"short mon-fri\" or the like";
/// The header must be within this many rows of the top.
const HEADER_ROWS: usize = 50;

/// The row with the most known headings. Failing that, a row of several cells directly above the first time.
pub(super) fn header_index(rows: &[Row]) -> Option<usize> {
    let score = |at: &usize| {
        let row = &rows[*at];
        let columns: Vec<Column> = row.filled().filter_map(Column::named).collect();
        let is_title = row.filled().count() == 1 && !columns.iter().any(Column::can_hold_times);
        if is_title || !is_text(row) {
            0
        } else {
            columns.len()
        }
    };
    let first_time = rows.iter().position(has_time);
    let last_time = rows.iter().rposition(has_time).unwrap_or(rows.len());
    // A single known word below the first time, such as "Friday", starts a section and is not a header.
    let is_header =
        |at: &usize| score(at) > usize::from(first_time.is_some_and(|first| first < *at));
    let best = (0..last_time.min(HEADER_ROWS))
        .rev()
        .filter(is_header)
        .max_by_key(score);
    best.or_else(|| {
        let above = first_time?.checked_sub(1)?;
        let row = &rows[above];
        let has_digits = row
            .filled()
            .any(|cell| cell.contains(|c: char| c.is_ascii_digit()));
        (row.filled().count() > 1 && !has_digits && !is_comment(row)).then_some(above)
    })
}

/// Refuses a second header below rules, unless it only repeats the first, as on the next page of a printed list.
pub(super) fn check_one_table(all: &[Row]) -> Result<(), Refusal> {
    let rows = Vec::from_iter(all.iter().filter(|row| !is_comment(row)));
    let end = rows.iter().rposition(|row| has_time(row)).unwrap_or(0);
    let mut header = None;
    let mut rules = 0;
    for (at, row) in rows[..end].iter().enumerate() {
        if undated_time(row).is_some() {
            rules += 1;
        } else if is_header(row) {
            match header {
                // A single time above the first header is more likely in a title.
                None if rules <= 1 => {
                    header = Some(row);
                    rules = 0;
                }
                Some(_) if rules == 0 => header = Some(row),
                Some(first)
                    if first.cells == row.cells && continues(row, rows[at - 1], rows[at + 1]) => {}
                _ => {
                    return Err(row.refuse(format_args!("a second table starts here; {ONE_TABLE}")));
                }
            }
        }
    }
    Ok(())
}

/// The first time in a row that has no date with it. A time with a date may only say when the sheet was printed.
pub(super) fn undated_time(row: &Row) -> Option<&str> {
    let has_date = |text: &str| days::read(text).is_ok_and(|days| days.has_dates());
    row.filled().find(|cell| {
        Entry::parse(cell).is_some_and(|entry| !entry.days.as_deref().is_some_and(has_date))
    })
}

pub(super) fn is_time(cell: &str) -> bool {
    Entry::parse(cell).is_some()
}

pub(super) fn has_time(row: &Row) -> bool {
    row.filled().any(is_time)
}

/// True if the row starts with `#` and then a space or a time. `#1` is a label, not a comment.
pub(super) fn is_comment(row: &Row) -> bool {
    let rest = row.cell(0).strip_prefix('#');
    rest.is_some_and(|rest| rest.starts_with(' ') || is_time(rest))
}

fn is_text(row: &Row) -> bool {
    !has_time(row) && !row.filled().any(mentions_time)
}

fn is_header(row: &Row) -> bool {
    let columns: Vec<Column> = row.filled().filter_map(Column::named).collect();
    let heads_times = columns.len() > 1 && columns.iter().any(Column::can_hold_times);
    (heads_times || columns == [Column::Start]) && is_text(row)
}

/// Whether the rows around a repeated header belong to one table: the time goes on, or they are for other days or rooms.
fn continues(header: &Row, above: &Row, below: &Row) -> bool {
    let first_time = |row: &Row| -> Option<Time> {
        let entry = row.filled().find_map(Entry::parse)?;
        Some(entry.start.by_day())
    };
    let differs = |(at, column): (usize, Option<Column>)| {
        let (one, other) = (above.cell(at), below.cell(at));
        match (column, Entry::parse(one), Entry::parse(other)) {
            (_, Some(one), Some(other)) => one.days != other.days,
            (
                Some(
                    Column::Days
                    | Column::DayType
                    | Column::On(_)
                    | Column::Rooms
                    | Column::Station,
                ),
                None,
                None,
            ) => one != other,
            _ => false,
        }
    };
    let mut columns = Column::all_named(&header.cells).into_iter().enumerate();
    let times = first_time(above).zip(first_time(below));
    times.is_some_and(|(earlier, later)| earlier < later || columns.any(differs))
}
