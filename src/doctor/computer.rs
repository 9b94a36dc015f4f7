//! What can be wrong with this computer alone?

use std::time::Duration;

use super::finding::Findings;
use crate::error::AppError;
use crate::node::session::{CommonConfig, Session};
use crate::output::device::sound;
use crate::output::room_memory::RoomMemory;
use crate::output::writer::OutputConfig;
use crate::sources::upload::spool::Spool;
use lanradio_core::station::multicast_health::Link;
use lanradio_sys::clock::Clock;
use lanradio_sys::sockets::RECEIVE_BUFFER_BYTES;
use lanradio_sys::system::files;
use lanradio_sys::{interface, thread};

/// A sound server that takes longer hangs.
const SOUND_TIMEOUT: Duration = Duration::from_secs(5);
/// A song that somebody might send.
const SONG_BYTES: u64 = 16 << 20;

pub(super) fn interfaces(config: &CommonConfig, findings: &mut Findings) -> Result<(), AppError> {
    const CHECK: &str = "interface";
    let (group, is_chosen) = (config.group.ip(), config.interface.is_some());
    let choice = interface::choose(group, config.interface.as_deref());
    match &choice {
        Ok(choice) => {
            let name = format!("{} ({})", choice.interface.name, choice.source);
            match choice.interface.link(group) {
                Link::SwitchedOff => findings.problem(
                    CHECK,
                    format!("{name} is switched off"),
                    "switch it on in the network settings",
                ),
                Link::NoCarrier => findings.problem(
                    CHECK,
                    format!("{name} has no carrier"),
                    "plug the cable in, or join the Wi-Fi",
                ),
                _ if is_chosen => {
                    findings.ok(CHECK, format!("{name} is used, as --interface says"))
                }
                _ if choice.interface.loopback => findings.problem(
                    CHECK,
                    "there is no network: lanradio reaches only this computer",
                    "connect it to the network of the others, or choose one with --interface",
                ),
                _ => findings.ok(
                    CHECK,
                    format!("{name} is used: the system's route leads there, or no other would do"),
                ),
            }
        }
        Err(error) => findings.problem(
            CHECK,
            error.to_string(),
            "write the right one into lanradio.conf: interface = NAME",
        ),
    }
    let used = choice.ok().map(|choice| choice.interface.index);
    for other in interface::list()?
        .iter()
        .filter(|other| Some(other.index) != used && !other.loopback)
    {
        let name = &other.name;
        match other.why_skipped(group) {
            Some(why) => findings.ok(CHECK, format!("{name} is not used: {why}")),
            None => findings.note(
                CHECK,
                format!("{other} would do, and is not used"),
                &format!("if the others are there: --interface {name}"),
            ),
        }
    }
    Ok(())
}

pub(super) fn buffers(session: &Session, findings: &mut Findings) {
    let (got, asked) = (
        session.sockets.receive_buffer_bytes() >> 10,
        RECEIVE_BUFFER_BYTES >> 10,
    );
    match got >= asked {
        true => findings.ok("buffers", format!("receive buffers have {got} KiB")),
        false => findings.note(
            "buffers",
            format!("the kernel gives receive buffers of {got} KiB, not {asked}: enough, unless this computer stalls or is flooded"),
            &format!("on Linux: sudo sysctl net.core.rmem_max={RECEIVE_BUFFER_BYTES}"),
        ),
    }
}

pub(super) fn sound(
    output: &OutputConfig,
    is_playing_here: bool,
    findings: &mut Findings,
) -> Result<(), AppError> {
    const CHECK: &str = "sound";
    let (OutputConfig::Device(choice), Some(name)) = (output.clone(), output.name()) else {
        findings.ok(CHECK, "no sound device is wanted here");
        return Ok(());
    };
    let (tell, told) = crossbeam_channel::bounded(1);
    thread::spawn("sound", move || {
        _ = tell.send(sound::rate(&choice).map(|hz| (hz, sound::is_muted(&choice))))
    })?;
    let device = format!("the sound device {name}");
    match told.recv_timeout(SOUND_TIMEOUT) {
        Ok(Ok((_, true))) => findings.problem(CHECK, format!("{device} is muted, or turned all the way down"), "turn it up in the sound settings, or with alsamixer"),
        Ok(Ok((48_000, _))) => findings.ok(CHECK, format!("{device} is there, at 48000 Hz")),
        Ok(Ok((hz, _))) => findings.note(
            CHECK,
            format!("{device} has a rate of {hz} Hz, so the music is converted"),
            "if it sounds dull, set it to 48000 Hz in the sound settings",
        ),
        Ok(Err(error)) if error.is_busy() && is_playing_here => findings.note(CHECK, error.to_string(), "that may be lanradio listen; if it has no sound, close other players"),
        Ok(Err(error)) if error.is_busy() => findings.problem(CHECK, error.to_string(), "close that program, or choose another device with --output"),
        Ok(Err(error)) => findings.problem(
            CHECK,
            error.to_string(),
            "plug it in, or choose one of lanradio devices with --output; where nothing is to be heard, --output null",
        ),
        Err(_) => findings.problem(CHECK, format!("{device} does not answer"), "restart the sound server, or this computer"),
    }
    if RoomMemory::of_user(name)
        .recall()
        .is_some_and(|volume| volume.is_muted || volume.percent == 0)
    {
        findings.problem(
            CHECK,
            "this room is muted in lanradio",
            "turn it up on the page, or with lanradio volume ROOM 50",
        );
    }
    Ok(())
}

pub(super) fn clock(findings: &mut Findings) {
    let clock = Clock::new();
    let says = format!("the clock says {}", clock.wall_local());
    match clock.is_set() {
        true => findings.ok("clock", says),
        false => findings.problem(
            "clock",
            format!(
                "{says}: music and passphrase work all the same, but the times in logs are wrong"
            ),
            "set it, or switch on network time (timedatectl set-ntp true)",
        ),
    }
}

pub(super) fn disk(findings: &mut Findings) {
    const CHECK: &str = "disk";
    match Spool::new(Some(SONG_BYTES), SONG_BYTES) {
        Ok(_) => findings.ok(CHECK, "the disk has room for songs from phones"),
        Err(error) => findings.problem(
            CHECK,
            format!("no song can be added here: {error}"),
            "delete files there, or set TMPDIR to another folder",
        ),
    }
    let state = files::state_folder().unwrap_or_default();
    if state
        .ancestors()
        .find_map(|folder| files::free_bytes(folder).ok())
        == Some(0)
    {
        findings.problem(
            CHECK,
            format!(
                "the disk of {} is full: volumes are not remembered",
                state.display()
            ),
            "delete files there",
        );
    }
}
