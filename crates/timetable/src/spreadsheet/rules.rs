//! Conversion of a table's rows to rules.

use std::collections::BTreeSet;

use super::afternoon::{Afternoons, Source};
use super::cells::{
    UNNAMED_STATION, day_text, is_blank, means_all_rooms, not_a_time, not_an_entry, rooms, switch,
    volume,
};
use super::days::{self, ANY_TYPE, DayText};
use super::grid::Row;
use super::headings::Column;
use super::layout::{ONE_TABLE, is_time};
use super::table::Table;
use super::times::Entry;
use crate::days::DayType;
use crate::refusal::{Refusal, quoted};
use crate::rule::{Action, Rule, join_pairs};
use crate::table::{BUILT_IN_SOUNDS, MAX_RULES};
use crate::when::format_time;

/// The default days for a row that names none, since most files come from schools.
const SCHOOL_DAYS: &str = "mon-fri";

/// The values for rows that do not specify their own, and the treatment of unknown columns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Defaults {
    /// The days, as in a rule: `mon-fri` or `short mon-fri`.
    pub days: Option<String>,
    /// The name of the sound.
    pub sound: Option<String>,
    /// The rooms.
    pub rooms: Vec<String>,
    /// Whether columns whose meaning is unknown are left out. Otherwise the file is refused.
    pub ignores_unknown: bool,
}

/// Reads all rows. Each rule comes with its line.
pub(super) fn read(
    table: &Table,
    defaults: &Defaults,
    warnings: &mut Vec<String>,
) -> Result<Vec<(usize, Rule)>, Refusal> {
    let default_days = default_days(defaults)?;
    table.check_overlapping_days(default_days.days.as_deref().unwrap_or(SCHOOL_DAYS))?;
    let mut reader = Reader {
        table,
        defaults,
        default_days,
        afternoons: Afternoons::new(table.style()),
        has_seen_days: false,
        has_seen_type: false,
        found: Vec::new(),
        warnings: BTreeSet::new(),
    };
    for row in &table.rows {
        reader.read_row(row).map_err(|reason| row.refuse(reason))?;
        // Allow twice the limit, because half of the rules may be period ends that duplicate a start.
        if reader.found.len() > 2 * MAX_RULES {
            break;
        }
    }
    let mut rules = without_double_ends(reader.found);
    join_pairs(&mut rules, |_| true);
    if let Some((line, _)) = rules.get(MAX_RULES) {
        return Err(Refusal::full(format!(
            "line {line}: the file has more than {MAX_RULES} rules; combine days, as in mon-fri, or use day types instead of dates"
        )));
    }
    warnings.extend(reader.afternoons.warnings());
    warnings.extend(reader.warnings);
    Ok(rules)
}

/// A rule, and the line that it comes from.
struct Found {
    line: usize,
    rule: Rule,
    /// Whether it rings the end of a period.
    is_end: bool,
}

/// Reads rows in order. Its errors are reasons, to which the caller adds the line.
struct Reader<'a> {
    table: &'a Table<'a>,
    defaults: &'a Defaults,
    default_days: DayText,
    afternoons: Afternoons,
    has_seen_days: bool,
    has_seen_type: bool,
    found: Vec<Found>,
    warnings: BTreeSet<String>,
}

impl<'a> Reader<'a> {
    fn read_row(&mut self, row: &'a Row) -> Result<(), String> {
        let table = self.table;
        let is_marked = table.columns.contains(&Column::Start);
        let mut entries = Vec::new();
        let mut marks = Vec::new();
        for (at, column) in table.columns.iter().enumerate() {
            // A cell that is merged across several days applies to each of them.
            let cell = match column {
                Column::On(_) => row.merged_cell(at),
                _ => row.cell(at),
            };
            match column {
                _ if is_blank(cell) || table.is_title(row) => {}
                Column::On(_) if is_marked && is_time(cell) => {
                    return Err(format!(
                        "{} under {} is a time, where a mark such as x belongs; if it is in a second table, {ONE_TABLE}",
                        quoted(cell),
                        quoted(table.heading(at))
                    ));
                }
                Column::On(days) if is_marked => {
                    marks.extend(switch(cell, table.heading(at))?.then_some(days));
                }
                Column::On(days) => entries.push((self.entry(row, cell)?, Some(days))),
                Column::Start => entries.push((self.entry(row, cell)?, None)),
                _ => {}
            }
        }
        if entries.is_empty() {
            return Err(format!(
                "the row with {} has no start time; add one, or delete the row. If it is the title of a section, {ONE_TABLE}",
                quoted(row.filled().next().unwrap_or_default())
            ));
        }
        let has_marks = is_marked
            && table
                .columns
                .iter()
                .any(|column| matches!(column, Column::On(_)));
        if has_marks && marks.is_empty() {
            return Err("no day is marked; put an x under its days, or delete the row".into());
        }
        for ((mut entry, source), heading) in entries {
            let mut named: Vec<DayText> = heading.into_iter().cloned().collect();
            named.extend(entry.days.as_deref().map(day_text).transpose()?);
            named.extend(joined(&marks)?);
            let days = self.days(row, named)?;
            self.afternoons.settle(&mut entry, &days, source)?;
            self.add(row, &days.to_string(), &entry)?;
        }
        Ok(())
    }

    /// Reads the times of a row whose start is in `cell`, as they are written.
    fn entry(&self, row: &'a Row, cell: &'a str) -> Result<(Entry, Source<'a>), String> {
        let mut entry = Entry::parse(cell).ok_or_else(|| not_an_entry(cell))?;
        let mut end_cell = self.table.cell(row, &Column::End);
        if is_blank(end_cell) {
            end_cell = cell;
        } else {
            let end = Entry::parse(end_cell).ok_or_else(|| not_a_time(end_cell))?;
            if end.days.is_some() || end.end.is_some() || end.every.is_some() || entry.end.is_some()
            {
                return Err(format!(
                    "{} and {} are more than a start and an end; write one time in each cell",
                    quoted(cell),
                    quoted(end_cell)
                ));
            }
            entry.end = Some(end.start);
        }
        let every = self.table.cell(row, &Column::Every);
        entry.every = entry.every.or((!is_blank(every)).then(|| every.to_owned()));
        let source = Source {
            line: row.line,
            start_cell: cell,
            end_cell,
        };
        Ok((entry, source))
    }

    /// The days of a row, with the defaults filled in. `named` holds the days that its times and marks name.
    fn days(&mut self, row: &'a Row, mut named: Vec<DayText>) -> Result<DayText, String> {
        let [days_cell, type_cell] =
            [Column::Days, Column::DayType].map(|column| self.table.cell(row, &column));
        if !is_blank(days_cell) {
            named.push(day_text(days_cell)?);
        }
        if !is_blank(type_cell) {
            let name = days::day_type(type_cell);
            if name != ANY_TYPE {
                name.parse::<DayType>()
                    .map_err(|refusal| refusal.to_string())?;
            }
            named.push(DayText {
                day_type: Some(name),
                days: None,
            });
        }
        let own = DayText {
            day_type: only(named.iter().filter_map(|text| text.day_type.as_ref()))?,
            days: only(named.iter().filter_map(|text| text.days.as_ref()))?,
        };
        // A merged cell is saved as its text in the first row, and as empty cells in the others.
        let has_days_column = self.table.columns.contains(&Column::Days);
        let has_no_days = has_days_column && named.is_empty() && self.defaults.days.is_none();
        let is_merged = self.has_seen_days && own.days.is_none() && is_blank(days_cell);
        if has_no_days || is_merged {
            return Err(
                "the days are missing; fill them in on every row, without merged cells".into(),
            );
        }
        if self.has_seen_type && own.day_type.is_none() && !own.has_dates() {
            return Err("the day type is missing; fill it in on every row, with \"normal\" for ordinary days".into());
        }
        self.has_seen_days |= !is_blank(days_cell);
        self.has_seen_type |= !is_blank(type_cell);
        let default_type = self
            .default_days
            .day_type
            .clone()
            .filter(|_| !own.has_dates());
        let day_type = own.day_type.or(default_type);
        let days = own.days.or(self.default_days.days.clone());
        // The default also applies with a day type, because a range of exam days often includes a weekend.
        let days = days.unwrap_or_else(|| {
            self.warn("Rows without days apply from Monday to Friday. To change that, add a column \"days\".");
            SCHOOL_DAYS.into()
        });
        if let Some(name) = &day_type
            && days::built_in_type(name).is_none()
        {
            self.warn(&format!(
                "Rules of the day type {} apply only on the days that are given this type.",
                quoted(name)
            ));
        }
        Ok(DayText {
            day_type,
            days: Some(days),
        })
    }

    /// Adds the rule of an entry, or two if it is a period with a bell at either end.
    fn add(&mut self, row: &'a Row, days: &str, entry: &Entry) -> Result<(), String> {
        let action = self.action(row)?;
        let start = format_time(entry.start.time);
        let label = self.label(row);
        let times = match (entry.end.map(|end| end.time), &entry.every) {
            (None, None) => start,
            (None, Some(_)) => return Err("a row with \"every\" needs an end time; add one".into()),
            (Some(end), Some(every)) => format!("{start}-{} every {every}", format_time(end)),
            (Some(end), None) if !matches!(action, Action::Announce(_)) => {
                format!("{start}-{}", format_time(end))
            }
            (Some(end), None) if end < entry.start.time => {
                return Err(format!(
                    "the end {} is before the start {start}; correct one of them",
                    format_time(end)
                ));
            }
            (Some(end), None) => {
                let first = self.rule(row, &format!("{days} {start}"), action.clone(), &label)?;
                let when = format!("{days} {}", format_time(end));
                let end_label = format!("{label} (end)");
                let end_label = end_label.trim_start_matches(" (end)");
                let last = self
                    .rule(row, &when, action.clone(), end_label)
                    .or_else(|_| self.rule(row, &when, action, &label))?;
                self.push(row, first, false);
                self.push(row, last, true);
                return Ok(());
            }
        };
        let rule = self.rule(row, &format!("{days} {times}"), action, &label)?;
        self.push(row, rule, false);
        Ok(())
    }

    fn push(&mut self, row: &Row, rule: Rule, is_end: bool) {
        let line = row.line;
        self.found.push(Found { line, rule, is_end });
    }

    fn rule(
        &mut self,
        row: &'a Row,
        when: &str,
        action: Action,
        label: &str,
    ) -> Result<Rule, String> {
        let when = when
            .parse()
            .map_err(|refusal: Refusal| refusal.to_string())?;
        let mut rule = Rule::new(when, action).with_typed_kind();
        rule.label = label.to_owned();
        let percent = self.table.cell(row, &Column::Volume);
        if rule.music().is_some() && !percent.is_empty() {
            rule.music_volume = Some(volume(percent)?);
        }
        let ramp = Some(self.table.cell(row, &Column::Ramp)).filter(|cell| !is_blank(cell));
        rule.ramp = ramp
            .map(str::parse)
            .transpose()
            .map_err(|refusal: Refusal| refusal.to_string())?;
        rule.station = match self.table.cell(row, &Column::Station) {
            "" => None,
            UNNAMED_STATION => Some(String::new()),
            station => Some(station.to_owned()),
        };
        let takes_rooms = rule.station.is_none() && !matches!(rule.action, Action::Play { .. });
        rule.rooms = match self.table.cell(row, &Column::Rooms) {
            cell if is_blank(cell) && takes_rooms => {
                if self.defaults.rooms.is_empty() && self.table.columns.contains(&Column::Rooms) {
                    self.warn("Rows with an empty cell for the rooms apply to all rooms.");
                }
                self.defaults.rooms.clone()
            }
            cell if is_blank(cell) || means_all_rooms(cell) => Vec::new(),
            cell => rooms(cell),
        };
        let enabled = self.table.cell(row, &Column::Enabled);
        if enabled.is_empty() && self.table.columns.contains(&Column::Enabled) {
            self.warn(
                "Rows with an empty cell for \"enabled\" are enabled. Write \"no\" to disable one.",
            );
        }
        rule.is_enabled = enabled.is_empty() || switch(enabled, "enabled")?;
        rule.check().map_err(|refusal| refusal.to_string())?;
        Ok(rule)
    }

    fn action(&self, row: &'a Row) -> Result<Action, String> {
        let cell = |column| self.table.cell(row, &column);
        let is_state = |column: &Column| matches!(column, Column::Play | Column::Volume);
        let has_states = self.table.columns.iter().any(is_state);
        let shuffle = switch(cell(Column::Shuffle), "shuffle")?;
        match [Column::Sound, Column::Play, Column::Volume].map(cell) {
            ["", "", ""] if has_states && self.defaults.sound.is_none() => {
                Err("the row has no sound, music or volume; fill in one of them".into())
            }
            ["", "", ""] => {
                let sound = self.defaults.sound.as_deref();
                Ok(Action::Announce(
                    sound.unwrap_or(BUILT_IN_SOUNDS[0]).to_owned(),
                ))
            }
            [sound, "", ""] => Ok(Action::Announce(sound.to_owned())),
            ["", "", percent] => volume(percent).map(Action::Volume),
            ["", music, _] => Ok(Action::Play {
                music: music.to_owned(),
                shuffle,
            }),
            _ => Err("only one of sound and play can be filled in, and a sound has no volume; write a row for each".into()),
        }
    }

    /// Joins the labels of a row. A bare number is prefixed with its heading, as in "Period 1".
    fn label(&self, row: &Row) -> String {
        let columns = self.table.columns.iter().enumerate();
        let columns =
            columns.filter(|(at, column)| **column == Column::Label && !row.cell(*at).is_empty());
        let parts = columns.map(|(at, _)| {
            let (heading, cell) = (self.table.heading(at), row.cell(at));
            let needs_heading = cell.parse::<u8>().is_ok()
                && !heading.is_empty()
                && !heading.eq_ignore_ascii_case("label");
            if needs_heading {
                format!("{heading} {cell}")
            } else {
                cell.to_owned()
            }
        });
        Vec::from_iter(parts).join(", ")
    }

    fn warn(&mut self, warning: &str) {
        self.warnings.insert(warning.to_owned());
    }
}

/// Parses the user's default days. Unlike a cell, they may start with a custom day type.
fn default_days(defaults: &Defaults) -> Result<DayText, Refusal> {
    let Some(text) = defaults.days.as_deref().map(str::trim) else {
        return Ok(DayText::default());
    };
    let with_own_type = |reason| {
        let (first, rest) = text.split_once(' ').unwrap_or((text, ""));
        let days = match days::read(rest) {
            _ if first.parse::<DayType>().is_err() => return Err(reason),
            _ if rest.is_empty() => None,
            Ok(DayText {
                day_type: None,
                days,
            }) => days,
            _ => return Err(reason),
        };
        let day_type = Some(days::day_type(first));
        Ok(DayText { day_type, days })
    };
    day_text(text)
        .or_else(with_own_type)
        .map_err(Refusal::invalid)
}

/// The marked weekdays of a row as one list.
fn joined(marks: &[&DayText]) -> Result<Option<DayText>, String> {
    match marks {
        [] => Ok(None),
        [only] => Ok(Some((*only).clone())),
        _ if marks
            .iter()
            .any(|mark| mark.day_type.is_some() || mark.has_dates()) =>
        {
            Err(
                "only weekdays can be marked together; write a row for each day type or date"
                    .into(),
            )
        }
        _ => Ok(Some(DayText {
            day_type: None,
            days: Some(Vec::from_iter(marks.iter().filter_map(|mark| mark.days.clone())).join(",")),
        })),
    }
}

/// The value that several columns give, or an error if they disagree.
fn only<'a>(mut values: impl Iterator<Item = &'a String>) -> Result<Option<String>, String> {
    let first = values.next();
    match (first, values.find(|other| Some(*other) != first)) {
        (Some(first), Some(other)) => Err(format!(
            "the row has both {} and {}; keep one of them",
            quoted(first),
            quoted(other)
        )),
        _ => Ok(first.cloned()),
    }
}

/// Leaves out the end of a period if another row rings the same bell, as the start of the next period does.
fn without_double_ends(found: Vec<Found>) -> Vec<(usize, Rule)> {
    let key = |rule: &Rule| {
        let Rule {
            when,
            action,
            rooms,
            station,
            is_enabled,
            ..
        } = rule.clone();
        (when, action, rooms, station, is_enabled)
    };
    let starts = found.iter().filter(|found| !found.is_end);
    let mut rung: BTreeSet<_> = starts.map(|found| key(&found.rule)).collect();
    let kept = found
        .into_iter()
        .filter(|found| !found.is_end || rung.insert(key(&found.rule)));
    kept.map(|found| (found.line, found.rule)).collect()
}
