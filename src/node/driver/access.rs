//! Authorisation of requests, and the site's setting for guests.
//!
//! The role of guests belongs to the site. A node with `--control guests` turns it on for all, so that one node without the flag does not
//! let everybody skip songs.

use std::net::IpAddr;

use super::Driver;
use super::site_requests::NO_TICKET;
use crate::api::access::{Caller, Role, Scope};
use crate::api::error::RequestError;
use crate::control::calls::{AnyCall, Envelope, ForwardCall, PickCall, SiteCall};
use crate::control::neighbours::is_neighbour;
use crate::control::remotes::Control;
use crate::library::request::{Choice, Enqueue, When};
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
        match call {
            AnyCall::Pick(PickCall::Enqueue(call)) if self.role(*caller) == Role::Guest => {
                self.make_wish(&mut call.request, from)
            }
            AnyCall::Forward(ForwardCall::EnqueueAt(call)) if self.role(*caller) == Role::Guest => {
                self.make_wish(&mut call.request.enqueue, from)?;
                match self.site.view().station(&call.request.station) {
                    Some(_) => Ok(()),
                    None => Err(RequestError::Forbidden(
                        "guests cannot start a new station; choose one that exists",
                    )),
                }
            }
            _ => Ok(()),
        }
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

fn names_address(call: &AnyCall) -> bool {
    let is_address = |enqueue: &Enqueue| matches!(enqueue.choice, Choice::Address(_));
    match call {
        AnyCall::Pick(PickCall::Enqueue(call)) => is_address(&call.request),
        AnyCall::Forward(ForwardCall::EnqueueAt(call)) => is_address(&call.request.enqueue),
        AnyCall::Site(SiteCall::EditSite(call)) => matches!(
            call.request.edit,
            Edit::Saved(SavedEdit::SaveRadio(..)) | Edit::Import(_)
        ),
        _ => false,
    }
}
