//! Authorisation of requests, and the site's setting for guests.
//!
//! The role of guests belongs to the site. A node with `--control guests` turns it on for all, so that one node without the flag does not
//! let everybody skip songs.

use std::net::IpAddr;

use super::Driver;
use super::site_requests::NO_TICKET;
use crate::api::access::{Caller, Role, Scope};
use crate::api::calls::{AnyCall, Envelope};
use crate::api::error::RequestError;
use crate::api::remotes::Control;
use crate::library::request::PickCall;
use crate::library::request::{Choice, Enqueue, When};
use crate::network::neighbours::is_neighbour;
use crate::site::request::{ForwardCall, SiteCall};
use lanradio_core::site::{Edit, SavedEdit};

impl Driver<'_> {
    /// Checks that the client may make this request, and turns a guest's choice into a wish.
    ///
    /// # Errors
    /// If the client lacks permission.
    pub(super) fn authorise(
        &mut self,
        Envelope { caller, call }: &mut Envelope,
    ) -> Result<(), RequestError> {
        let from = caller.addr.ip();
        let has_passphrase = self.session.target.passphrase.is_some();
        // Without a passphrase, a computer that runs a node may control all stations, and passes on the commands of its clients.
        caller.has_key |= !has_passphrase
            && call.scope() == Scope::Site
            && self.site.neighbours().any(|node| node.addr.ip() == from);
        self.apply_control();
        let member = &self.participant.member;
        member.authorise(
            *caller,
            call.permission(),
            || is_neighbour(from),
            self.now(),
        )?;
        // With a passphrase, ffmpeg may be given an address, and follows its links unchecked.
        if has_passphrase && !caller.has_key && names_address(call) {
            return Err(RequestError::Forbidden(
                "only clients with the password can give addresses; lanradio qr shows it",
            ));
        }
        if let Some(PickCall::Enqueue(call)) = call.as_mut_of()
            && self.role(*caller) == Role::Guest
        {
            self.make_wish(&mut call.request, from)?;
        }
        if let Some(ForwardCall::EnqueueAt(call)) = call.as_mut_of()
            && self.role(*caller) == Role::Guest
        {
            self.make_wish(&mut call.request.enqueue, from)?;
            if self.site.view().station(&call.request.station).is_none() {
                return Err(RequestError::Forbidden(
                    "guests cannot start a new station; choose one that exists",
                ));
            }
        }
        Ok(())
    }

    /// The role of an authorised request's client.
    pub(super) fn role(&self, caller: Caller) -> Role {
        self.participant
            .member
            .role(caller, || is_neighbour(caller.addr.ip()), self.now())
    }

    /// Applies the site's setting for guests. During start-up, a node with `--control guests` turns the setting on.
    pub(super) fn follow_guests(&mut self) {
        let now = self.now();
        if self.link.announces_guests && !self.site.guests().is_on {
            // If the site refuses the edit, the flag still applies to this node.
            let _ = self.site.handle_edit(NO_TICKET, Edit::Guests(true), now);
        }
        self.link.announces_guests &= !self.site.is_settled(now);
        self.apply_control();
    }

    fn apply_control(&mut self) {
        let control = if self.site.guests().is_on {
            Control::Guests
        } else {
            self.config.remotes.control
        };
        self.participant.member.set_control(control);
        self.servers
            .handle
            .node
            .set_admits_guests(control != Control::Key);
    }

    /// Restricts a guest's request to a single song, and tags it with a hash of the guest's address.
    fn make_wish(&self, enqueue: &mut Enqueue, guest: IpAddr) -> Result<(), RequestError> {
        const ONE_SONG: RequestError = RequestError::Forbidden(
            "guests can wish for one song at a time; choose a song from the library",
        );
        match &enqueue.choice {
            Choice::Songs(songs) if songs.len() == 1 => {}
            Choice::Find(_) => {
                let mut songs = enqueue
                    .choice
                    .songs(&self.library.handle().catalog(), &self.site.saved())?;
                songs.truncate(1);
                enqueue.choice = Choice::Songs(songs);
            }
            _ => return Err(ONE_SONG),
        }
        let hash = blake3::hash(guest.to_string().as_bytes());
        let tag = u32::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]));
        enqueue.when = When::Wish;
        enqueue.repeat = false;
        enqueue.guest = Some(tag);
        Ok(())
    }
}

fn names_address(call: &mut AnyCall) -> bool {
    let is_address = |enqueue: &Enqueue| matches!(enqueue.choice, Choice::Address(_));
    if let Some(PickCall::Enqueue(call)) = call.as_mut_of() {
        is_address(&call.request)
    } else if let Some(ForwardCall::EnqueueAt(call)) = call.as_mut_of() {
        is_address(&call.request.enqueue)
    } else if let Some(SiteCall::EditSite(call)) = call.as_mut_of() {
        matches!(
            call.request.edit,
            Edit::Saved(SavedEdit::SaveRadio(..)) | Edit::Import(_)
        )
    } else {
        false
    }
}
