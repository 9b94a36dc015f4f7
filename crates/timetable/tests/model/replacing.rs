//! Imports of rules that replace only their own day types.

use crate::site::{Site, bell};
use lanradio_timetable::{Edit, Replace, Rule, RuleChanges};

const RULES: [&str; 7] = [
    "mon-fri 08:00",
    "short mon-fri 08:10",
    "short fri 12:00",
    "exam 13:00",
    "any daily 14:00",
    "2027-06-01 15:00",
    "2027-06-02 16:00",
];

fn whens<'a>(rules: impl IntoIterator<Item = &'a Rule>) -> Vec<String> {
    rules
        .into_iter()
        .map(|rule| rule.when.to_string())
        .collect()
}

#[test]
fn only_the_day_types_in_the_file_are_replaced() {
    for (file, removed) in [
        (&["short 09:00"][..], &RULES[1..3]),
        (&["short mon-fri 08:10"], &RULES[2..3]),
        (&["sat 09:00", "short fri 12:00"], &RULES[0..2]),
        (&["any sun 09:00"], &RULES[4..5]),
        (&["2027-06-01 09:00"], &RULES[5..6]),
        (&["sports 09:00"], &[]),
        (&[], &[]),
    ] {
        let mut site = Site::new("UTC", RULES.map(bell));
        let before = site.table();
        let rules = Vec::from_iter(file.iter().map(|when| bell(when)));
        let preview = RuleChanges::new(&before, &rules, Replace::Types).unwrap();
        assert_eq!(whens(preview.removed), removed, "{file:?}");
        let added = preview.added.len();

        let effect = site.edit(Edit::ReplaceTypes { rules, zone: None }).unwrap();
        assert_eq!((effect.added, effect.removed), (added, removed.len()));
        let after = site.table().rules;
        let lost = before.rules.iter().filter(|old| !after.contains(old));
        assert_eq!(whens(lost), removed, "{file:?}");
        assert_eq!(after.len(), RULES.len() + added - removed.len());
    }
}
