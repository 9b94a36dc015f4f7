//! The list of sound devices that this computer offers to its site.
//!
//! Listing opens no device, so it does not disturb the sound. It can block for as long as a sound server hangs, so it runs on a thread.

use crossbeam_channel::{Sender, bounded};
use serde::{Deserialize, Serialize};

use super::sound;
use crate::api::code::ErrorCode;
use crate::api::error::RequestError;
use crate::api::request::Reply;
use crate::base::device_names::{self as names, Offered};
use lanradio_core::wording::Wording;
use lanradio_sys::terminal::sanitize;
use lanradio_sys::thread;

/// The most requests that wait for the thread.
const MAX_WAITING: usize = 8;

/// A sound device that can be chosen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "SoundDevice"))]
pub struct Device {
    /// Its id, which stays the same across reboots.
    pub id: String,
    /// Its name, for people.
    pub name: String,
}

/// The thread that lists the devices. It starts with the first request.
#[derive(Default)]
pub(crate) struct Lister(Option<Sender<Reply<Vec<Device>>>>);

impl Lister {
    /// Answers `reply` with the devices that are present now.
    pub(crate) fn list(&mut self, reply: Reply<Vec<Device>>) {
        let requests = match self.0.take().map_or_else(start, Ok) {
            Ok(requests) => self.0.insert(requests),
            Err(error) => return reply.refuse(error),
        };
        if let Err(full) = requests.try_send(reply) {
            full.into_inner().refuse(RequestError::TooManyRequests);
        }
    }
}

fn start() -> Result<Sender<Reply<Vec<Device>>>, RequestError> {
    let (requests, waiting) = bounded::<Reply<Vec<Device>>>(MAX_WAITING);
    let started = thread::spawn("device list", move || {
        for reply in waiting {
            reply.send(devices());
        }
    });
    started.map_err(|error| RequestError::System(error.to_string()))?;
    Ok(requests)
}

fn devices() -> Result<Vec<Device>, RequestError> {
    let all = sound::list().map_err(|error| {
        RequestError::new(
            ErrorCode::Unavailable,
            Wording::with_command(
                format!("cannot list the sound devices: {error}"),
                "; run lanradio doctor on that computer",
            ),
        )
    })?;
    let device = |Offered { id, name, .. }| Device {
        id,
        name: sanitize(&name),
    };
    Ok(names::offer(&all).into_iter().map(device).collect())
}
