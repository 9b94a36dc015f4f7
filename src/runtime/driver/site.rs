//! The node's part in its site: the site's datagrams and files, and the settings that it gives the speaker.

use std::collections::BTreeMap;

use super::Driver;
use super::config::{SiteOptions, SpeakerOptions};
use crate::error::AppError;
use crate::network::session::Session;
use crate::notice::{Merge, Notice};
use crate::station::participant::Role;
use crate::storage::folder::Folder;
use crate::storage::identity::{Identity, Label};
use crate::storage::site_file::SiteFile;
use crate::storage::{Storage, slots};
use lanradio_core::site::{self, Activity, Flags, Output, Settings, Site, SpeakerConfig};
use lanradio_core::station::Node;
use lanradio_sys::system::files::state_folder;
use lanradio_sys::system::interfaces::hardware_addresses;
use lanradio_sys::{host, random};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::site::{Body, Playback, ReleasedRoom, SpeakerId};

/// The driver's state for the [`Site`].
#[derive(Default)]
pub(super) struct SiteLink {
    pub(super) storage: Option<Storage>,
    file: Option<SiteFile>,
    /// The settings that were last applied to the speaker.
    pub(super) settings: Option<Settings>,
    /// The node has `--control guests`, and is still starting.
    pub(super) announces_guests: bool,
    /// The values that merges have replaced since the last tick.
    merge: Merge,
    /// The speakers that were last reported as online, with their names, and the site's revision then.
    online: (BTreeMap<SpeakerId, String>, u64),
}

/// Creates the node's part of the site. A resident node reads its files first.
pub(super) fn join(
    session: &Session,
    options: &SiteOptions,
    speaker: Option<&SpeakerOptions>,
    role: &Role,
) -> Result<(Site, SiteLink), AppError> {
    let name = session.config.name.as_deref();
    let station = session.target.station.name();
    let label = Label {
        command: String::from(if role.sends() { "send" } else { "listen" }),
        output: speaker
            .map(|speaker| speaker.output.clone())
            .unwrap_or_default(),
        name: if role.sends() { station } else { name }.map(Into::into),
    };
    let mut addresses = hardware_addresses();
    addresses.sort_by_key(|(interface, address)| (interface != session.interface(), *address));
    let addresses = addresses.into_iter().map(|(_, address)| address).collect();
    let identity = Identity::derive(label.clone(), options.is_resident, addresses);
    let can_move = speaker.is_some() && !role.sends();
    let config = site::Config {
        process: session.node,
        version: crate::version::VERSION,
        is_resident: options.is_resident,
        flags: Flags {
            host: host::name(),
            name: name.map(host::node_name),
            station: station.or((!can_move).then_some("")).map(host::node_name),
            room: options.room.clone(),
            max_volume: options.max_volume,
        },
        speaker: speaker.map(|speaker| SpeakerConfig {
            id: identity.speaker,
            volume: speaker.volume,
            is_volume_fixed: speaker.is_volume_fixed,
        }),
        seed: random::seed()?,
    };
    let now = session.clock.now();
    let mut site = Site::new(config, now);
    let mut link = SiteLink::default();
    if options.is_resident {
        let open = move || {
            state_folder().map_or_else(Folder::missing, |state| slots::claim(&state, &label))
        };
        let storage = link
            .storage
            .insert(Storage::start(open, session.waiter.waker())?);
        link.file = Some(SiteFile::open(storage, identity, &mut site, now)?);
    }
    Ok((site, link))
}

impl Driver<'_> {
    /// Handles the site's messages, the results of its disk work, and its deadlines.
    pub(super) fn run_site(&mut self) {
        let now = self.now();
        while let Some(message) = self.session.site.poll() {
            let from = message.from;
            let process = message.process;
            match message.body {
                Body::Resume(resume) => self.handle_resume(from, process, resume),
                Body::Clip(clip) => self.handle_clip(from, process, clip, message.arrived),
                Body::Time(time) => self.handle_time(from, process, time, message.arrived),
                body => {
                    if body == Body::Goodbye {
                        self.library.handle_goodbye(process);
                    }
                    if let Err(reason) = self.site.handle_message(from, process, body, now) {
                        self.participant.member.engine.refuse(reason);
                    }
                }
            }
        }
        if std::mem::take(&mut self.session.site.is_asked_by_stranger) {
            self.site.handle_stranger(now);
        }
        if let Some(file) = &mut self.link.file {
            file.poll(&mut self.site, now);
        }
        self.site.handle_timeout(now);
        self.flush_site();
    }

    /// Carries out all that the site has queued.
    pub(super) fn flush_site(&mut self) {
        while let Some(output) = self.session.send_for_site(&mut self.site) {
            match (output, &mut self.link.file) {
                (Output::Write(write), Some(file)) => {
                    file.write(write, &mut self.site, self.session.clock.now())
                }
                (Output::Settings(settings), _) => self.apply(settings),
                (Output::Replaced(change), _) => self.link.merge.push(change),
                (Output::Done(ticket, confirmation), _) => self.confirm(ticket, confirmation),
                (Output::Write(_) | Output::ToGroup { .. } | Output::ToNode(..), _) => {}
            }
        }
    }

    /// Updates this node's presence, and reports changes elsewhere in the site. Call it once a second.
    pub(super) fn tick_site(&mut self) {
        self.update_activity();
        // Force a new report: its song titles come from the directory, which has no revision.
        self.requests.published = None;
        self.report_rooms();
        if let Some(merge) = self.link.merge.take() {
            self.report(&Notice::Merged(merge));
        }
        while let Some(warning) = self.link.storage.as_ref().and_then(Storage::poll_warning) {
            self.report(&Notice::Warning(warning));
        }
    }

    /// Tells the site what this node's station is doing.
    pub(super) fn update_activity(&mut self) {
        let node = &self.participant.member.engine.node;
        self.site.set_activity(Activity {
            http_port: node.config().http_port,
            picked: self
                .session
                .target
                .station
                .name()
                .map(host::node_name)
                .unwrap_or_default(),
            playback: match node.followed_term().filter(|_| !self.tuner.is_moving()) {
                None => Playback::Waiting,
                Some(_) if node.plan().queue().is_paused() => Playback::Paused,
                Some(_) => Playback::Playing,
            },
            released: released_rooms(node),
            library: self.library.digest(),
            is_host: self.config.site.is_host(),
            clock: self.timetable.clock.offer(),
            sounds: self.timetable.sounds.digest(),
        });
    }

    /// Stores the last changes and says goodbye.
    pub(super) fn leave_site(&mut self) {
        let now = self.now();
        // The first wait is for a running write, and the second for what has changed meanwhile.
        for _ in 0..2 {
            self.site.handle_exit(now);
            self.flush_site();
            if let Some(file) = &mut self.link.file {
                file.finish(&mut self.site, now);
            }
        }
    }

    /// Gives the node and the speaker their settings.
    pub(super) fn apply(&mut self, settings: Settings) {
        let before = self.link.settings.replace(settings.clone());
        let speaker = settings.speaker;
        let engine = &mut self.participant.member.engine;
        let was_volume = engine.node.volume();
        engine
            .node
            .change_volume(speaker.volume, speaker.max_volume);
        engine.selector.set_delay(speaker.delay_us);
        if settings.name != self.session.name {
            self.session.name = host::node_name(&settings.name);
            engine.node.set_name(&self.session.name);
        }
        let has_new_volume = was_volume.is_some_and(|was| was != speaker.volume);
        if let Some(loudspeaker) = &mut self.speaker {
            loudspeaker.output.set_channel(speaker.channel);
            if has_new_volume {
                loudspeaker.set_volume(speaker.volume);
            }
            if before
                .as_ref()
                .is_some_and(|before| before.speaker.delay_us != speaker.delay_us)
            {
                loudspeaker.realign();
            }
        }
        if has_new_volume {
            self.report(&Notice::Volume(speaker.volume));
        }
        let shown = |settings: &Settings| {
            (
                settings.name.clone(),
                settings.speaker.delay_us,
                settings.speaker.channel,
            )
        };
        if before.is_some_and(|before| shown(&before) != shown(&settings)) {
            self.report(&Notice::Speaker(settings.clone()));
        }
        self.tune(settings.tuning);
    }

    /// Reports the speakers of other nodes that have come or gone.
    fn report_rooms(&mut self) {
        if self.link.online.1 == self.site.revision() {
            return;
        }
        let presences = self.site.neighbours().map(|node| &node.presence);
        let online: BTreeMap<_, _> = presences
            .filter_map(|presence| Some((presence.speaker?.id, presence.name.clone())))
            .collect();
        let (before, _) = std::mem::replace(
            &mut self.link.online,
            (online.clone(), self.site.revision()),
        );
        for (speakers, others, is_online) in [(&before, &online, false), (&online, &before, true)] {
            for (id, name) in speakers.iter().filter(|(id, _)| !others.contains_key(id)) {
                let id = *id;
                let name = name.clone();
                self.report(&Notice::Room {
                    id,
                    name,
                    is_online,
                });
            }
        }
    }
}

/// Whether a running speaker is tuned to this node's station.
pub(super) fn has_tuned_room(site: &Site) -> bool {
    let own = site.presence();
    let is_here = |station: &str| {
        own.station
            .as_deref()
            .is_some_and(|own| is_same_name(own, station))
    };
    let mut nodes = site.neighbours().map(|node| &node.presence).chain([own]);
    nodes.any(|node| node.speaker.is_some() && node.station.as_deref().is_some_and(is_here))
}

/// The listeners of older releases in this node's station. Of the nodes of the current release, only the one with the lowest id reports
/// them.
fn released_rooms(node: &Node) -> Vec<ReleasedRoom> {
    let peers = || node.roster().peers().filter(|(_, peer)| !peer.fell_silent);
    if peers().any(|(id, _)| id.is_current() && id < node.config().node) {
        return Vec::new();
    }
    // The first release reports no volume, so its listeners are known only by not sending.
    let sends = |id| {
        node.plan()
            .queue()
            .encoded()
            .any(|entry| entry.is_encoded_by(id))
    };
    peers()
        .filter(|(id, peer)| !id.is_current() && (peer.volume.is_some() || !sends(*id)))
        .map(|(node, peer)| ReleasedRoom {
            node,
            name: peer.name.clone(),
            volume: peer.volume,
        })
        .collect()
}
