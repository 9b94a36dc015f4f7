//! Formatting of what an import does, or would do, as text.

use super::tables::{self, count, line, table};
use crate::features::timetable::imports::{
    CalendarDoubt, CalendarImport, CalendarTitle, SheetImport,
};
use crate::features::timetable::report::{Done, Rule};
use lanradio_sys::terminal::sanitize;

/// The most dates and ranges that are listed beside a title.
const MAX_TITLE_DAYS: usize = 3;

/// How many rules a spreadsheet adds, keeps and removes.
pub(super) fn sheet_summary(edit: &Done) -> String {
    // A preview has no ids for the new rules.
    let new_ids = if edit.done { edit.added } else { 0 };
    let parts = [
        (edit.rules.len().saturating_sub(new_ids), "already there"),
        (edit.removed, removal(edit)),
        (
            edit.others,
            "not in the file, and kept (--replace-types removes those with the file's day types, and --replace all)",
        ),
    ];
    let parts = parts.iter().filter(|(rules, _)| *rules > 0);
    let parts = parts.map(|(rules, fate)| format!("; {rules} {fate}"));
    addition(edit, "rule") + &String::from_iter(parts)
}

/// The rules that a spreadsheet would add and remove, or those that it has removed.
pub(super) fn sheet(import: &SheetImport) -> String {
    if import.edit.done {
        return rules("removed:", &import.removed_rules);
    }
    paragraphs([
        rules("to add:", &import.added_rules),
        rules("to remove:", &import.removed_rules),
        import.side_effects.iter().map(|one| line(one)).collect(),
    ])
}

/// The question before `--replace` removes rules.
pub(super) fn question(removed: &[Rule]) -> String {
    let number = count(removed.len(), "rule");
    rules("These rules are not in the file:", removed)
        + "--replace-types would remove only those with the file's day types.\n"
        + &format!("Remove {number}?")
}

/// How many special days a calendar adds and removes.
pub(super) fn calendar_summary(import: &CalendarImport) -> String {
    let edit = &import.edit;
    let mut text = addition(edit, "special day");
    if edit.removed > 0 {
        text += &format!("; {} {}", edit.removed, removal(edit));
    }
    if import.known {
        text += &format!("; this replaces the last import of \"{}\"", import.calendar);
    }
    text
}

/// What becomes of each title, the school days that lose their bells, and the special days that are removed.
pub(super) fn calendar(import: &CalendarImport) -> String {
    let titles = import.titles.iter().map(title_row);
    let silenced = import.silenced.iter().map(|one| {
        let dates = Vec::from_iter(one.dates.iter().map(ToString::to_string)).join(", ");
        line(&format!(
            "  {} ({}): {dates}",
            titled(&one.label),
            one.r#type
        ))
    });
    let removed = import.removed_days.iter();
    let removed = removed.map(|day| {
        line(&format!(
            "  {} ({}): {}",
            titled(&day.label),
            day.r#type,
            day.days
        ))
    });
    let advice = "If school is open on any of them, import the file with --map \"TITLE=TYPE\" or --ignore TITLE.\n";
    paragraphs([
        unless_empty(&import.titles, || {
            table(["title", "becomes", "days"], titles)
        }),
        unless_empty(&import.silenced, || {
            line("school days that lose their bells:") + &String::from_iter(silenced) + advice
        }),
        unless_empty(&import.removed_days, || {
            line(&format!("{} from the last import:", removal(&import.edit)))
                + &String::from_iter(removed)
        }),
    ])
}

/// The question about an undecided title.
pub(super) fn holiday_question(title: &CalendarTitle) -> String {
    let days = days_of(title);
    sanitize(&format!(
        "Is \"{}\" ({days}) a holiday, without bells?",
        titled(&title.title)
    ))
}

/// The question that settles the meaning of a calendar's end dates.
pub(super) fn end_question(event: &CalendarDoubt) -> String {
    let date = event.date.strftime("%A %Y-%m-%d");
    let title = titled(&event.title);
    sanitize(&format!("Is {date} still part of \"{title}\"?"))
}

/// The question about an event that has only a start.
pub(super) fn last_day_question(event: &CalendarDoubt) -> String {
    let title = titled(&event.title);
    sanitize(&format!(
        "\"{title}\" begins on {} and has no end. What is its last day?",
        event.date
    ))
}

fn title_row(title: &CalendarTitle) -> [String; 3] {
    let fate = match &*title.r#type {
        _ if title.days.is_empty() => "left out".into(),
        _ if title.undecided => "undecided".into(),
        "ignore" => "ignored".into(),
        day_type if title.chosen => day_type.into(),
        day_type => format!("{day_type} (default)"),
    };
    [titled(&title.title).into(), fate, days_of(title)]
}

fn days_of(title: &CalendarTitle) -> String {
    let (listed, more) = title.days.split_at(title.days.len().min(MAX_TITLE_DAYS));
    let mut days = listed.join(", ");
    if !more.is_empty() {
        days += &format!(" and {} more", more.len());
    }
    days
}

fn titled(title: &str) -> &str {
    if title.is_empty() { "no title" } else { title }
}

fn addition(edit: &Done, noun: &str) -> String {
    let verb = if edit.done {
        "added"
    } else {
        "dry run: would add"
    };
    format!("{verb} {}", count(edit.added, noun))
}

fn removal(edit: &Done) -> &'static str {
    if edit.done { "removed" } else { "to remove" }
}

fn rules(heading: &str, rules: &[Rule]) -> String {
    unless_empty(rules, || line(heading) + &tables::rules(rules))
}

fn unless_empty<T>(items: &[T], text: impl FnOnce() -> String) -> String {
    if items.is_empty() {
        String::new()
    } else {
        text()
    }
}

fn paragraphs(texts: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(texts.into_iter().filter(|text| !text.is_empty())).join("\n")
}
