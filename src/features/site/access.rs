//! The rules of access that depend on the site or on a request's contents. Each request's type names the permission that it needs.

use std::net::IpAddr;

use super::at_station::ForwardCall;
use super::request::SiteCall;
use crate::api::access::{Caller, Role};
use crate::api::calls::AnyCall;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::features::library::request::{Choice, Enqueue, When, Withdraw};
use crate::features::library::service::SiteLibrary;
use lanradio_core::site::{Edit, SavedEdit, Site};

/// Whether a node runs on the caller's computer. Without a passphrase, such a computer may control all stations, and passes on the commands of its
/// clients.
pub(crate) fn runs_node(caller: Caller, site: &Site) -> bool {
    let computer = caller.computer();
    site.all_neighbours()
        .any(|node| Some(node.addr.ip()) == computer)
}

/// Refuses a request that names an internet address. With a passphrase, ffmpeg may be given that address, and follows its links unchecked.
pub(crate) fn refuse_addresses(call: &mut AnyCall) -> Result<(), RequestError> {
    if names_address(call) {
        Err(RequestError::Forbidden(
            "only clients with the password can give addresses; sign in with it first",
        ))
    } else {
        Ok(())
    }
}

/// Refuses guest networks after which no phone could take them back: those that contain one of the `needed` addresses, which are this
/// computer's and the client's. With a passphrase, the password always works.
pub(crate) fn refuse_lockout(call: &mut AnyCall, needed: [IpAddr; 2]) -> Result<(), RequestError> {
    if let Some(SiteCall::EditSite(call)) = call.as_mut_of()
        && let Some(own) = call
            .request
            .edit
            .guest_networks()
            .into_iter()
            .find(|network| needed.iter().any(|address| network.contains(*address)))
    {
        let why = format!(
            "{own} cannot be a guest network, because the staff use it, and without a passphrase no phone on it could change anything \
            again; leave it out, or set a passphrase first"
        );
        return Err(RequestError::new(ErrorCode::Conflict, why));
    }
    Ok(())
}

/// Turns a choice of music into a wish, and limits a withdrawal to own wishes, if the client at `from` is a guest.
///
/// # Errors
/// If a guest asks for more than a song, or for a new station.
pub(crate) fn restrict_guest(
    call: &mut AnyCall,
    from: IpAddr,
    role: impl Fn() -> Role,
    library: &SiteLibrary,
    site: &Site,
) -> Result<(), RequestError> {
    if let Some(enqueue) = call.request_mut::<Enqueue>()
        && role() == Role::Guest
    {
        make_wish(enqueue, from, library, site)?;
        if let Some(ForwardCall {
            station: Some(station),
            ..
        }) = call.as_mut_of()
            && site.view().station(station).is_none()
        {
            return Err(RequestError::Forbidden(
                "guests cannot start a new station; choose one that exists",
            ));
        }
    }
    if let Some(withdraw) = call.request_mut::<Withdraw>()
        && role() == Role::Guest
    {
        withdraw.guest = Some(tag_of(from));
    }
    Ok(())
}

/// The tag by which a guest's wishes are recognised: a hash of the guest's address. It is never 0, which is the staff's tag.
pub(crate) fn tag_of(guest: IpAddr) -> u32 {
    let hash = blake3::hash(guest.to_string().as_bytes());
    u32::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at])).max(1)
}

/// Restricts a guest's request to a single song, and tags it.
fn make_wish(
    enqueue: &mut Enqueue,
    guest: IpAddr,
    library: &SiteLibrary,
    site: &Site,
) -> Result<(), RequestError> {
    const ONE_SONG: RequestError = RequestError::Forbidden(
        "guests can wish for one song at a time; choose a song from the library",
    );
    match &enqueue.choice {
        Choice::Songs(songs) if songs.len() == 1 => {}
        Choice::Find(_) => {
            let mut songs = enqueue.choice.songs(&library.catalog(), &site.saved())?;
            songs.truncate(1);
            enqueue.choice = Choice::Songs(songs);
        }
        _ => return Err(ONE_SONG),
    }
    enqueue.when = When::Wish;
    enqueue.keep_wishes = false;
    enqueue.repeat = false;
    enqueue.interlude = false;
    enqueue.guest = Some(tag_of(guest));
    Ok(())
}

fn names_address(call: &mut AnyCall) -> bool {
    if let Some(enqueue) = call.request_mut::<Enqueue>() {
        matches!(enqueue.choice, Choice::Address(_))
    } else if let Some(SiteCall::EditSite(call)) = call.as_mut_of() {
        matches!(
            call.request.edit,
            Edit::Saved(SavedEdit::SaveRadio(..) | SavedEdit::ChangeRadio(..)) | Edit::Import(_)
        )
    } else {
        false
    }
}
