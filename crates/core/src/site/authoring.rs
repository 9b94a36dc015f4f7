//! Stamping and broadcasting of a [`Site`]'s own changes to the document.

use super::{Changes, Destination, Refusal, Site, Sleep, exchange, schema};
use lanradio_wire::site::{Field, Key};
use lanradio_wire::time::ClockMap;

impl Site {
    /// Writes defaults, which lose to any explicit choice.
    pub fn assume(&mut self, changes: Changes) {
        self.publish(&self.document.assumptions(changes, self.process));
    }

    /// Corrects existing fields, without overruling any edit that this node has not heard of.
    pub fn amend(&mut self, changes: Changes) {
        let changes = changes.into_iter();
        let fields = changes.filter_map(|(key, value)| self.document.amendment(key, value));
        self.publish(&fields.collect::<Vec<_>>());
    }

    /// The sleep of this node's speaker, and a number that changes whenever somebody sets its timer.
    pub fn sleep(&self) -> (Sleep, u64) {
        let Some(speaker) = &self.speaker else {
            return Default::default();
        };
        let row = speaker.row(&self.document);
        let edit = row.stamp(schema::SLEEP).map_or(0, |stamp| stamp.counter);
        (row.sleep(Some(self.process)), edit)
    }

    /// Records what has become of this speaker's sleep timer. A new timer that this node has not heard of prevails.
    pub fn amend_sleep(&mut self, sleep: Sleep) {
        let row = self.speaker.as_ref().map(|own| own.row(&self.document));
        if let Some(key) = row.and_then(|row| row.key(schema::SLEEP)) {
            self.amend(vec![(key, sleep.value(Some(self.process)))]);
        }
    }

    /// Sets the site's time, by which edits are stamped; `None` unless it is trusted.
    pub fn set_time(&mut self, time: Option<ClockMap>) {
        self.time = time;
    }

    /// The field of an edit that was made at this node, and that a concurrent edit has overruled lately.
    pub fn overruled_edit(&self) -> Option<&Key> {
        self.conflicts.overruled(&self.document, self.now)
    }

    /// Records a resident's speaker and station in the document, so that they stay listed while it is offline.
    pub(super) fn record(&mut self) {
        let station = self.flags.station.as_deref().unwrap_or_default();
        let mut changes = schema::record_station(&self.document, station);
        let mut defaults = Vec::new();
        if let Some(speaker) = &mut self.speaker {
            changes.extend(speaker.record(&self.document, &self.flags));
            defaults = speaker.defaults(&self.document);
        }
        // If the document is full, the speaker is listed only while it runs.
        let _ = self.write(changes);
        self.assume(defaults);
    }

    pub(super) fn stamp(&self, changes: Changes) -> Result<Vec<(Key, Field)>, Refusal> {
        self.document
            .stamp(changes, self.process, self.time_us())
            .ok_or(Refusal::Full)
    }

    /// The site's time in microseconds since 1970, if that is trusted.
    pub fn time_us(&self) -> Option<u64> {
        u64::try_from(self.time?.shown_us(self.now)).ok()
    }

    /// The id of this node's site, if it has one yet.
    pub fn id(&self) -> Option<u64> {
        self.presence.identity.map(|identity| identity.id)
    }

    /// Merges this node's own fields, and broadcasts them.
    pub(super) fn publish(&mut self, fields: &[(Key, Field)]) {
        self.merge(fields.iter().map(|(key, field)| (key, field)));
        for body in exchange::broadcast(fields, self.id()) {
            self.send(Destination::All, body);
        }
    }
}
