//! One node's copy of the site document, and shorthands for building rules.

use jiff::Timestamp;
use jiff::tz::TimeZone;

use lanradio_core::site::{Changes, Document};
use lanradio_timetable::{Action, Edit, Effect, Refusal, Rule, SpecialDay, Timetable};
use lanradio_wire::NodeId;
use lanradio_wire::site::{Field, Key};

#[derive(Clone)]
pub(crate) struct Site {
    pub(crate) document: Document,
    pub(crate) now: Option<Timestamp>,
    pub(crate) author: u64,
    edits: u64,
}

impl Site {
    pub(crate) fn empty() -> Site {
        Site {
            document: Document::default(),
            now: Some(at("2027-03-01T06:00Z")),
            author: 1,
            edits: 0,
        }
    }

    pub(crate) fn new(zone: &str, rules: impl IntoIterator<Item = Rule>) -> Site {
        let mut site = Site::empty();
        site.edit(Edit::Zone(TimeZone::get(zone).unwrap())).unwrap();
        site.add(rules, false).unwrap();
        site
    }

    pub(crate) fn table(&self) -> Timetable {
        Timetable::of(&self.document, |name| TimeZone::get(name).ok())
    }

    pub(crate) fn edit(&mut self, edit: Edit) -> Result<Effect, Refusal> {
        self.edits += 1;
        let seed = self.author << 32 | self.edits;
        let effect = edit.effect(&self.table(), &self.document, self.now, seed)?;
        let assumed = self
            .document
            .assumptions(effect.assumed.clone(), NodeId(self.author));
        self.put(assumed);
        self.write(effect.changes.clone());
        Ok(effect)
    }

    pub(crate) fn write(&mut self, changes: Changes) {
        let time_us = self.now.map(|now| now.as_microsecond() as u64);
        let fields = self.document.stamp(changes, NodeId(self.author), time_us);
        self.put(fields.unwrap());
    }

    pub(crate) fn put(&mut self, fields: Vec<(Key, Field)>) {
        for (key, field) in fields {
            self.document.merge(&key, &field);
        }
    }

    pub(crate) fn add(
        &mut self,
        rules: impl IntoIterator<Item = Rule>,
        replaces: bool,
    ) -> Result<Effect, Refusal> {
        let rules = Vec::from_iter(rules);
        self.edit(Edit::AddRules {
            rules,
            replaces,
            zone: None,
        })
    }

    pub(crate) fn assign(&mut self, day_type: &str, days: &str) {
        self.edit(Edit::AssignDays(vec![special(day_type, days)]))
            .unwrap();
    }

    /// A copy of the document for a node on the other side of a partition.
    pub(crate) fn fork(&self) -> Site {
        Site {
            author: self.author + 1,
            ..self.clone()
        }
    }

    pub(crate) fn merge(&mut self, other: &Site) {
        for (key, field) in other.document.fields() {
            self.document.merge(key, field);
        }
    }
}

pub(crate) fn at(text: &str) -> Timestamp {
    text.parse().unwrap()
}

pub(crate) fn bell(when: &str) -> Rule {
    Rule::new(when.parse().unwrap(), Action::Announce("bell".into()))
}

pub(crate) fn volume(when: &str) -> Rule {
    Rule::new(when.parse().unwrap(), Action::Volume(30))
}

pub(crate) fn special(day_type: &str, days: &str) -> SpecialDay {
    SpecialDay {
        days: days.parse().unwrap(),
        day_type: day_type.parse().unwrap(),
        label: String::new(),
    }
}
