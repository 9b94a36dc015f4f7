//! This node's own speaker: it follows its row of the document, and a resident one keeps that row up to date.

use super::document::{Changes, Document};
use super::schema::{Flags, MUTED, Row, Settings, VOLUME};
use lanradio_wire::NodeId;
use lanradio_wire::room::Volume;
use lanradio_wire::site::{SpeakerId, Stamp};

/// What a speaker starts with.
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
    /// `None` if it is resident.
    process: Option<String>,
    volume: Volume,
    /// The stamps of the volume and the mute switch that were last applied. Other ways of changing the volume bypass the document, so only
    /// a new stamp counts as a command.
    applied: [Option<Stamp>; 2],
    /// The document may not have the current volume.
    owes_volume: bool,
}

impl OwnSpeaker {
    pub(super) fn new(config: SpeakerConfig, process: NodeId, is_resident: bool) -> OwnSpeaker {
        OwnSpeaker {
            config,
            process: (!is_resident).then(|| process.to_string()),
            volume: config.volume,
            applied: [None; 2],
            owes_volume: true,
        }
    }

    pub(super) fn id(&self) -> SpeakerId {
        self.config.id
    }

    pub(super) fn set_id(&mut self, id: SpeakerId) {
        (self.config.id, self.applied, self.owes_volume) = (id, [None; 2], true);
    }

    /// The volume was changed by a key, or by the station's protocol.
    pub(super) fn handle_volume(&mut self, volume: Volume) {
        self.owes_volume |= std::mem::replace(&mut self.volume, volume) != volume;
    }

    /// Follows the document. Until the site `is_settled`, changes of a resident's row are old ones that are only just arriving.
    pub(super) fn follow(
        &mut self,
        document: &Document,
        flags: &Flags,
        is_settled: bool,
    ) -> Settings {
        let row = self.row(document);
        let stamps = [VOLUME, MUTED].map(|column| row.stamp(column));
        let is_overruled = self.config.is_volume_fixed && self.process.is_none() && !is_settled;
        if std::mem::replace(&mut self.applied, stamps) != stamps && !is_overruled {
            self.volume = row.volume(self.volume);
        }
        let settings = row.settings(flags, self.volume);
        self.volume = settings.speaker.volume;
        settings
    }

    /// What a resident has to write to its row.
    pub(super) fn record(&mut self, document: &Document, flags: &Flags) -> Changes {
        if self.process.is_some() {
            return Vec::new();
        }
        let row = self.row(document);
        let mut changes = row.record_flags(flags);
        // A row that was removed while this speaker was cut off has lost its volume too.
        if std::mem::take(&mut self.owes_volume) || !changes.is_empty() {
            changes.extend(row.record_volume(self.volume));
        }
        changes
    }

    fn row<'a>(&self, document: &'a Document) -> Row<'a> {
        match &self.process {
            Some(process) => Row::of_visitor(document, self.id(), process),
            None => Row::of_resident(document, self.id()),
        }
    }
}
