//! The `doctor` command: diagnoses this computer and its network, and suggests remedies.
//!
//! * `computer`: interfaces, buffers, sound device, clock and disk
//! * `rooms`: how each room gets its sound and which buffer the rooms need, according to the leader
//! * `site`: passphrases, and the site's list of problems
//! * `timetable`: the site's time
//! * `probe`: multicast and unicast pings, and the paths by which replies arrive
//! * `stream`: loss and bursts of the music
//! * `others`: whether any other computer answers, and whether one should
//! * `network`: what those results imply about firewalls, switches and the other computers
//!
//! The command does not join the station, plays nothing, and reads no firewall rules. It judges only by the packets that arrive.

mod computer;
pub mod devices;
mod finding;
mod network;
mod others;
mod probe;
mod rooms;
mod site;
mod sound_device;
mod stream;
mod timetable;

use std::time::Duration;

use crate::api::endpoint::Timeout;
use crate::base::console::Console;
use crate::base::error::AppError;
use crate::features::site::commands::survey::Survey;
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::output::writer::OutputConfig;
pub use finding::Findings;
use lanradio_sys::sockets::Join;
use lanradio_sys::system::advice;
use rooms::Rooms;
use sound_device::Listeners;

/// Checks this computer and its sound device `output`, and probes the network for `duration`. As for `listen`, the site's
/// choice replaces the default device.
///
/// # Errors
/// If a basic resource such as a thread is unavailable. An unusable interface or group is a finding, not an error.
pub fn run(
    config: &NetworkConfig,
    target: &Target,
    output: &OutputConfig,
    duration: Duration,
    console: &mut dyn Console,
) -> Result<Findings, AppError> {
    let mut findings = Findings::default();
    computer::interfaces(config, &mut findings)?;
    let mut listeners = Listeners::default();
    // Unicast queries are meant for a node that runs on this computer.
    let join = Join {
        host: false,
        ..Join::ALL
    };
    match Transport::begin(config, target, join, console) {
        Ok(mut transport) => {
            findings.ok(
                "membership",
                format!(
                    "joined the group {} on {}",
                    transport.group,
                    transport.interface()
                ),
            );
            computer::buffers(&transport, &mut findings);
            console.note(&format!("testing the network for {duration:?}"));
            let rooms = Rooms::fetch(&mut transport, console);
            let probe = probe::run(&mut transport, &rooms, duration)?;
            let own = transport.system.sockets.local_addr().ip();
            rooms.report(&mut findings);
            let client = &mut CommandClient::new(&mut transport, console);
            let survey = Survey::take(client, Timeout::Ordinary);
            network::judge(
                &probe,
                &rooms,
                &survey.report,
                client.transport,
                &mut findings,
            );
            site::judge(&survey, &probe, client.transport, &mut findings);
            timetable::judge(client, &mut findings);
            listeners = Listeners::at(own, &probe, &survey.report);
        }
        Err(AppError::Interface(_)) => {} // already reported by `computer::interfaces`
        Err(AppError::Sockets(error)) => {
            findings.problem("membership", error.to_string(), advice::NO_MEMBERSHIP);
        }
        Err(error) => return Err(error),
    }
    sound_device::check(output, &listeners, &mut findings)?;
    computer::clock(&mut findings);
    computer::disk(&mut findings);
    Ok(findings)
}
