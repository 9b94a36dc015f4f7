//! The site's service: it stores the document, answers the requests about it, and reports what changes elsewhere in the building.
//!
//! The replicated document itself is a [`Site`], which all services share.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use super::edits::{Edits, NO_TICKET};
use super::introduction::Introduction;
use super::keeping::{Keeper, backup_name};
use super::report::Report;
use super::request::{EditSite, Joined, RecentChange, RecentChanges, SiteCall, Undone};
use crate::api::access::Caller;
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::api::request::{Call, Done, PreparedResponse, Reply};
use crate::api::role::Me;

use crate::reporting::notice::{Merge, Notice};
use lanradio_core::site::{
    Change, Confirmation, Document, Edit, GuestMode, Origin, Replacement, Saved, SavedEdit, Site,
    logins,
};
use lanradio_timetable::{Action, MusicKind, Timetable};
use lanradio_wire::directory::is_same_name;
use lanradio_wire::keys::Keyring;
use lanradio_wire::site::{Identity, Key, SpeakerId, Value};
use lanradio_wire::time::Instant;

/// What the service needs from the rest of the node.
pub(crate) enum Output {
    Notice(Notice),
    /// Publish the site's state, then answer.
    Respond(PreparedResponse),
    /// Respond with the site's report, to which the other services contribute.
    Report(Reply<Report>),
    /// Respond with this client's role, which depends on the station's members.
    Role(Caller, Reply<Me>),
}

/// This node's duties towards its site.
pub(crate) struct SiteService {
    pub(crate) keeper: Keeper,
    /// Each undo is remembered with the words for what it takes back.
    edits: Edits<String, Undone>,
    /// This node's `--control`.
    control: Control,
    /// The node has `--control guests`, and is still starting.
    announces_guests: bool,
    /// The values that merges have replaced since the last tick.
    merge: Merge,
    /// The speakers that were last reported as online, with their names.
    online: BTreeMap<SpeakerId, String>,
    /// The site's revision at that time.
    online_revision: u64,
    /// `None` unless the node follows a leader that takes part in a site.
    introduction: Option<Introduction>,
    outputs: VecDeque<Output>,
}

impl SiteService {
    /// A host leaves the setting for guests to the node that started it.
    pub(crate) fn start(
        site: &mut Site,
        keeper: Keeper,
        control: Control,
        is_host: bool,
        now: Instant,
    ) -> SiteService {
        let mut service = SiteService {
            keeper,
            edits: Edits::new(NO_TICKET + 1),
            control,
            announces_guests: control == Control::Guests && !is_host,
            merge: Merge::default(),
            online: BTreeMap::new(),
            online_revision: 0,
            introduction: None,
            outputs: VecDeque::new(),
        };
        service.announce_guests(site, now);
        service
    }

    /// What clients that are not members may do here.
    ///
    /// The role of guests belongs to the site. A node with `--control guests` turns it on for all, so that one node without the flag does
    /// not let everybody skip songs.
    pub(crate) fn control(&self, site: &Site) -> Control {
        if site.guests().is_on {
            Control::Guests
        } else {
            self.control
        }
    }

    /// Handles the request of `caller`.
    pub(crate) fn handle_call(
        &mut self,
        call: SiteCall,
        caller: Caller,
        site: &mut Site,
        now: Instant,
    ) {
        match call {
            SiteCall::GetSite(call) => self.outputs.push_back(Output::Report(call.reply)),
            SiteCall::ExportSite(call) => call.respond(|request| {
                let keys = site.keys().filter(|_| !request.is_sealed);
                Ok(backup_values(
                    site.document(),
                    site.presence().identity,
                    keys,
                ))
            }),
            SiteCall::EditSite(Call { request, reply }) => {
                self.handle_edit(request, reply, site, now);
            }
            SiteCall::GetChanges(call) => call.respond(|_| Ok(recent_changes(site.document()))),
            SiteCall::UndoChange(Call { request, reply }) => {
                if let Some(result) = self.edits.repeated(request.number) {
                    return reply.send(Ok(undone(result)));
                }
                let undone = Change::undone_by(site.document(), request.number);
                match Change::find(site.document(), undone.or(request.change)) {
                    Ok((id, change)) => {
                        let undo = EditSite::new(request.number, Edit::Undo(id));
                        self.edits.apply(site, undo, change.what, reply, now);
                    }
                    Err(refusal) => reply.refuse(refusal.into()),
                }
            }
            SiteCall::JoinSite(call) => call.respond(|_| {
                let backup = backup_name(site.document());
                site.join_other_site(now)?;
                Ok(Joined { done: true, backup })
            }),
            SiteCall::GetSaved(call) => call.respond(|_| Ok(site.saved())),
            SiteCall::GetRole(call) => self.outputs.push_back(Output::Role(caller, call.reply)),
        }
    }

    /// Applies an edit once, and responds when the site has confirmed it.
    pub(crate) fn handle_edit(
        &mut self,
        mut request: EditSite,
        reply: Reply<Done>,
        site: &mut Site,
        now: Instant,
    ) {
        let reply = reply.map(|response: Undone| response.done);
        if let Some(result) = self.edits.repeated(request.number) {
            return reply.send(Ok(undone(result)));
        }
        if let Edit::Saved(edit) = &mut request.edit {
            edit.resolve_id(&site.saved());
        }
        match check_against_timetable(&mut request, site) {
            Ok(()) => self.edits.apply(site, request, String::new(), reply, now),
            Err(error) => {
                let made = (request.number, String::new());
                self.edits.refuse_unless_made(site, made, error, reply, now);
            }
        }
    }

    /// Answers the edit that has waited under `ticket`, if it is one of this service.
    pub(crate) fn handle_confirmation(&mut self, ticket: u64, confirmation: Confirmation) {
        if let Some((what, reply)) = self.edits.confirm(ticket, confirmation) {
            let response = reply.prepare(Ok(undone((what, confirmation))));
            self.outputs.push_back(Output::Respond(response));
        }
    }

    /// Refuses the edit that has waited under `ticket`, if it is one of this service.
    pub(crate) fn handle_refusal(&mut self, ticket: u64, error: &RequestError) {
        self.edits.refuse(ticket, error);
    }

    /// Notes a value that a merge has replaced.
    pub(crate) fn handle_replaced(&mut self, change: Replacement) {
        self.merge.push(change);
    }

    /// Makes sure that the site knows the leader at this address, which the node follows.
    pub(crate) fn handle_leader(
        &mut self,
        leader: Option<SocketAddr>,
        site: &mut Site,
        now: Instant,
    ) {
        self.introduction
            .take_if(|known| Some(known.leader) != leader);
        if let Some(leader) = leader {
            let introduction = self
                .introduction
                .get_or_insert_with(|| Introduction::new(leader, now));
            introduction.handle_timeout(site, now);
        }
    }

    /// Takes the results of the disk work, and handles the site's deadlines.
    pub(crate) fn handle_timeout(&mut self, site: &mut Site, now: Instant) {
        let warning = self.keeper.poll(site, now).map(Notice::Warning);
        self.outputs.extend(warning.map(Output::Notice));
        site.handle_timeout(now);
    }

    /// Reports changes elsewhere in the site. Call it once a second.
    pub(crate) fn handle_tick(&mut self, site: &mut Site, now: Instant) {
        self.report_rooms(site);
        if let Some(merge) = self.merge.take() {
            self.outputs
                .push_back(Output::Notice(Notice::Merged(merge)));
        }
        self.announce_guests(site, now);
    }

    pub(crate) fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Turns the setting for guests on, during the start-up of a node with `--control guests`.
    fn announce_guests(&mut self, site: &mut Site, now: Instant) {
        if self.announces_guests && !site.guests().is_on {
            // If the site refuses the edit, the flag still applies to this node.
            let mode = if site.guests().may_upload {
                GuestMode::WishesAndUploads
            } else {
                GuestMode::Wishes
            };
            let _ = site.write(mode.changes());
        }
        self.announces_guests &= !site.is_settled(now);
    }

    /// Reports the speakers of other nodes that have come or gone.
    fn report_rooms(&mut self, site: &Site) {
        if self.online_revision == site.revision() {
            return;
        }
        self.online_revision = site.revision();
        let presences = site.neighbours().map(|node| &node.presence);
        let online =
            presences.filter_map(|presence| Some((presence.speaker?.id, presence.name.clone())));
        let before = std::mem::replace(&mut self.online, online.collect());
        for (speakers, others, is_online) in [
            (&before, &self.online, false),
            (&self.online, &before, true),
        ] {
            for (id, name) in speakers.iter().filter(|(id, _)| !others.contains_key(id)) {
                self.outputs.push_back(Output::Notice(Notice::Room {
                    id: *id,
                    name: name.clone(),
                    is_online,
                }));
            }
        }
    }
}

/// The values for a backup of a site. The radios' logins are opened as far as `keys` allow.
pub(crate) fn backup_values(
    document: &Document,
    identity: Option<Identity>,
    keys: Option<&Keyring>,
) -> Vec<(Key, Value)> {
    let mut values = [
        Timetable::backup(document),
        Origin::backup(document, identity),
    ]
    .concat();
    for (_, address) in Saved::radios_in_backup(&mut values) {
        *address = logins::open(address, keys);
    }
    values
}

/// A sentence for each rule that plays the playlist or radio whose name the edit takes away. Rules follow only a renamed playlist.
fn orphaned_rules(edit: &Edit, document: &Document) -> Vec<String> {
    let (kind, name) = match edit {
        Edit::Saved(SavedEdit::DeletePlaylist(name)) => (MusicKind::Playlist, name),
        Edit::Saved(SavedEdit::DeleteRadio(name)) => (MusicKind::Radio, name),
        Edit::Saved(SavedEdit::ChangeRadio(name, new)) if !is_same_name(name, &new.name) => {
            (MusicKind::Radio, name)
        }
        _ => return Vec::new(),
    };
    let rules = Timetable::of(document, |_| None).rules.into_iter();
    let users = rules.filter(|rule| {
        matches!(&rule.action, Action::Play { music, .. } if is_same_name(music, name))
            && rule.music_kind.is_none_or(|own| own == kind)
    });
    users
        .map(|rule| format!("The timetable’s rule for {} loses its music.", rule.when))
        .collect()
}

/// Checks what an edit does to the timetable, and binds the rules of an imported backup.
fn check_against_timetable(request: &mut EditSite, site: &Site) -> Result<(), RequestError> {
    if let Edit::Import(values) = &mut request.edit {
        Timetable::check_backup(site.document(), values)?;
        Timetable::bind_backup(site.document(), values);
    }
    if request.guard.asks_first {
        let orphans = orphaned_rules(&request.edit, site.document());
        request.guard.check_side_effects(orphans)?;
    }
    Ok(())
}

fn recent_changes(document: &Document) -> RecentChanges {
    let changes = Change::recent(document).map(|(id, change, undone_by)| RecentChange {
        change: id,
        what: change.what,
        undone_by,
    });
    let changes = changes.collect();
    RecentChanges { changes }
}

fn undone((undone, confirmation): (String, Confirmation)) -> Undone {
    let done = confirmation.into();
    Undone { done, undone }
}
