//! Clients' edits of the site, from their request until the site has confirmed them.
//!
//! A client may repeat a request, so each edit has a number, and the latest ones are remembered.

use std::collections::{BTreeMap, VecDeque};

use super::request::EditSite;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use lanradio_core::site::{Change, Confirmation, Edit, Guard, Site};
use lanradio_wire::time::Instant;

/// The ticket of an edit that no client waits for.
pub(crate) const NO_TICKET: u64 = 0;
/// How many edits are remembered, so that a repeated request is executed only once.
const MAX_REMEMBERED: usize = 64;

/// The edits of one service. `E` is what that service remembers of an edit's effect, and `R` its response.
pub(crate) struct Edits<E, R> {
    /// The edits that wait for confirmation, by ticket. The site limits how many there are.
    waiting: BTreeMap<u64, (E, Reply<R>)>,
    next_ticket: u64,
    recent: VecDeque<Remembered<E>>,
}

struct Remembered<E> {
    number: u64,
    ticket: u64,
    effect: E,
    /// `None` until the site has confirmed it.
    confirmation: Option<Confirmation>,
}

impl<E: Clone, R: Send + 'static> Edits<E, R> {
    /// Tickets count up from `first_ticket`. Each service needs a range of its own.
    pub(crate) fn new(first_ticket: u64) -> Edits<E, R> {
        Edits {
            waiting: BTreeMap::new(),
            next_ticket: first_ticket,
            recent: VecDeque::new(),
        }
    }

    /// The result for a repeated request; `None` unless an edit with this number has been confirmed.
    pub(crate) fn repeated(&self, number: u64) -> Option<(E, Confirmation)> {
        let known = self.recent.iter().find(|known| known.number == number)?;
        Some((known.effect.clone(), known.confirmation?))
    }

    /// Applies an edit to `site`, or passes its refusal to the client. A request that repeats a waiting one takes its place.
    pub(crate) fn apply(
        &mut self,
        site: &mut Site,
        request: EditSite,
        effect: E,
        reply: Reply<R>,
        now: Instant,
    ) {
        if let Some(waiting) = self.waiting_reply(request.number) {
            return std::mem::replace(waiting, reply).refuse(RequestError::TooManyCommands);
        }
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        let guard = Guard {
            command: Some(request.number),
            ..request.guard
        };
        if let Err(refusal) = site.handle_guarded_edit(ticket, request.edit, guard, now) {
            return reply.refuse(refusal.into());
        }
        if self.recent.len() >= MAX_REMEMBERED {
            self.recent.pop_front();
        }
        self.recent.push_back(Remembered {
            number: request.number,
            ticket,
            effect: effect.clone(),
            confirmation: None,
        });
        self.waiting.insert(ticket, (effect, reply));
    }

    /// Refuses a request that has failed its service's checks, unless another node has carried it out already. A removal, for example,
    /// fails the second time. Such a request is confirmed with `effect`.
    pub(crate) fn refuse_unless_made(
        &mut self,
        site: &mut Site,
        (number, effect): (u64, E),
        error: RequestError,
        reply: Reply<R>,
        now: Instant,
    ) {
        let is_waiting = self.waiting_reply(number).is_some();
        if !is_waiting && Change::of_command(site.document(), number).is_none() {
            return reply.refuse(error);
        }
        let nothing = EditSite::new(number, Edit::Write(Vec::new()));
        self.apply(site, nothing, effect, reply, now);
    }

    /// Passes an error to the client of an edit that no disk has taken, if the ticket is one of these. If it asks again, the site decides anew.
    pub(crate) fn refuse(&mut self, ticket: u64, error: &RequestError) {
        self.recent.retain(|known| known.ticket != ticket);
        if let Some((_, reply)) = self.waiting.remove(&ticket) {
            reply.refuse(error.clone());
        }
    }

    /// Takes the site's confirmation, and returns the edit's effect and client if the ticket is one of these.
    pub(crate) fn confirm(
        &mut self,
        ticket: u64,
        confirmation: Confirmation,
    ) -> Option<(E, Reply<R>)> {
        if let Some(known) = self.recent.iter_mut().find(|known| known.ticket == ticket) {
            known.confirmation = Some(confirmation);
        }
        self.waiting.remove(&ticket)
    }

    fn waiting_reply(&mut self, number: u64) -> Option<&mut Reply<R>> {
        let known = self.recent.iter().find(|known| known.number == number)?;
        self.waiting.get_mut(&known.ticket).map(|(_, reply)| reply)
    }
}
