//! This node's own speaker: it follows its row of the document, and a resident one keeps that row up to date.

use super::Site;
use super::document::{Changes, Document};
use super::schema::{Flags, MUTED, RoomTunings, Row, Settings, VOLUME};
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{SpeakerId, Stamp};

/// A speaker's initial settings.
#[derive(Clone, Copy, Debug)]
pub struct SpeakerConfig {
    /// Its id.
    pub id: SpeakerId,
    /// Its volume, unless the site has one for it.
    pub volume: Volume,
    /// `--volume` was given, so it starts at that volume whatever the site says.
    pub is_volume_fixed: bool,
}

/// The speaker's state.
#[derive(Debug)]
pub(super) struct OwnSpeaker {
    config: SpeakerConfig,
    process: NodeId,
    is_resident: bool,
    is_id_doubtful: bool,
    /// The requested volume, before any limit. The order in which a volume and a limit arrive therefore does not matter.
    volume: Volume,
    /// The stamps of the volume and the mute switch that were last applied. A rule's volume reaches the document later, so only
    /// a new stamp counts as a command.
    applied: [Option<Stamp>; 2],
    /// The volume was chosen here, and the document may not have it.
    is_volume_unrecorded: bool,
}

impl Site {
    /// Gives this node's speaker the volume of a rule. Each room applies its rules itself, so that is no edit.
    pub fn handle_volume_rule(&mut self, percent: u16) {
        if let Some(speaker) = &mut self.speaker {
            let changes = speaker.handle_rule(percent, &self.document);
            // If the document is full, the volume still applies.
            let _ = self.write(changes);
            self.handle_change();
        }
    }

    /// The volume of this node's speaker before any limit, in per cent.
    pub fn own_volume(&self) -> Option<u16> {
        Some(self.speaker.as_ref()?.volume.percent)
    }

    /// A number for the edit by which a person has set the stored volume of this node's speaker, if one has.
    pub fn own_volume_edit(&self) -> Option<u64> {
        let row = self.speaker.as_ref()?.row(&self.document);
        Some(row.volume_edit()?.counter)
    }
}

impl OwnSpeaker {
    pub(super) fn new(config: SpeakerConfig, process: NodeId, is_resident: bool) -> OwnSpeaker {
        OwnSpeaker {
            config,
            process,
            is_resident,
            is_id_doubtful: false,
            volume: config.volume,
            applied: [None; 2],
            is_volume_unrecorded: config.is_volume_fixed,
        }
    }

    pub(super) fn id(&self) -> SpeakerId {
        self.config.id
    }

    pub(super) fn is_volume_fixed(&self) -> bool {
        self.config.is_volume_fixed
    }

    pub(super) fn set_id(&mut self, id: SpeakerId) {
        self.config.id = id;
        self.is_id_doubtful = false;
        if self.is_resident {
            self.applied = [None; 2];
            self.is_volume_unrecorded |= self.config.is_volume_fixed;
        }
    }

    pub(super) fn doubt_id(&mut self) {
        self.is_id_doubtful = true;
    }

    /// Takes the volume that a rule sets. Returns what a visitor has to write to its row, if it has one.
    pub(super) fn handle_rule(&mut self, percent: u16, document: &Document) -> Changes {
        self.volume.percent = percent;
        if self.is_resident {
            self.is_volume_unrecorded = true;
            return Vec::new();
        }
        self.row(document).record_volume(self.volume)
    }

    /// Derives the settings from the document. Until the site `is_settled`, `--volume` overrides a resident's stored volume, unless that
    /// was set for this process.
    pub(super) fn follow(
        &mut self,
        document: &Document,
        flags: &Flags,
        is_settled: bool,
    ) -> Settings {
        let row = self.row(document);
        let stamps = [VOLUME, MUTED].map(|column| row.stamp(column));
        let is_overruled = self.config.is_volume_fixed
            && self.is_resident
            && !is_settled
            && !row.has_volume_for(self.process);
        let applied = std::mem::replace(&mut self.applied, stamps);
        if is_overruled {
            self.is_volume_unrecorded |= applied != stamps;
        } else {
            let wanted = row.volume(self.volume);
            if applied[0] != stamps[0] {
                self.volume.percent = wanted.percent;
            }
            if applied[1] != stamps[1] {
                self.volume.is_muted = wanted.is_muted;
            }
        }
        let given = self
            .config
            .is_volume_fixed
            .then_some(self.config.volume.percent);
        let mut settings = row.settings(flags, self.volume, given, &RoomTunings::of(document));
        settings.speaker.is_id_doubtful = self.is_id_doubtful;
        settings
    }

    /// What a resident has to write to its row.
    pub(super) fn record(&mut self, document: &Document, flags: &Flags) -> Changes {
        if !self.is_resident {
            return Vec::new();
        }
        let row = self.row(document);
        let mut changes = row.record_flags(flags);
        // A row that an earlier release has removed has lost its volume too.
        if std::mem::take(&mut self.is_volume_unrecorded) || row.is_removed() {
            changes.extend(row.record_volume(self.volume));
        }
        changes
    }

    /// Defaults for the volume columns that a resident's row has never had.
    pub(super) fn defaults(&self, document: &Document) -> Changes {
        if !self.is_resident {
            return Vec::new();
        }
        let mut changes = self.row(document).record_volume(self.volume);
        changes.retain(|(key, _)| document.field(key).is_none());
        changes
    }

    pub(super) fn row<'a>(&self, document: &'a Document) -> Row<'a> {
        if self.is_resident {
            Row::of_resident(document, self.id())
        } else {
            Row::of_visitor(document, self.id(), self.process)
        }
    }
}
