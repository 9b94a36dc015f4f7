//! Local checks of `doctor`: interfaces, socket buffers, sound device, clock and disk.

use std::time::Duration;

use super::finding::Findings;
use crate::error::AppError;
use crate::node::session::{CommonConfig, Session};
use crate::output::device::sound;
use crate::output::room_memory::RoomMemory;
use crate::output::writer::OutputConfig;
use crate::sources::upload::spool::Spool;
use lanradio_core::station::multicast_health::Link;
use lanradio_sys::clock::{Clock, Trust};
use lanradio_sys::sockets::RECEIVE_BUFFER_BYTES;
use lanradio_sys::system::files;
use lanradio_sys::{interface, thread};
use lanradio_wire::site::time::Source;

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
                    findings.ok(CHECK, format!("{name} is used, as set by --interface"))
                }
                _ if choice.interface.loopback => findings.problem(
                    CHECK,
                    "there is no network: lanradio reaches only this computer",
                    "connect this computer to the same network as the others, or choose an interface with --interface",
                ),
                _ => findings.ok(
                    CHECK,
                    format!("{name} is used: the system routes the group there, or no other interface is suitable"),
                ),
            }
        }
        Err(error) => findings.problem(
            CHECK,
            error.to_string(),
            "set the correct interface in lanradio.conf: interface = NAME",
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
                format!("{other} is suitable, but is not used"),
                &format!("if the other computers are on that network, use --interface {name}"),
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
        true => findings.ok("buffers", format!("receive buffers are {got} KiB")),
        false => findings.note(
            "buffers",
            format!("the kernel limits receive buffers to {got} KiB instead of {asked}; that is enough unless this computer stalls or is flooded"),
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
        findings.ok(CHECK, "no sound device is needed with this --output");
        return Ok(());
    };
    let (tell, told) = crossbeam_channel::bounded(1);
    thread::spawn("sound", move || {
        _ = tell.send(sound::rate(&choice).map(|hz| (hz, sound::is_muted(&choice))))
    })?;
    let device = format!("the sound device {name}");
    match told.recv_timeout(SOUND_TIMEOUT) {
        Ok(Ok((_, true))) => findings.problem(CHECK, format!("{device} is muted, or turned all the way down"), "turn it up in the sound settings, or with alsamixer"),
        Ok(Ok((48_000, _))) => findings.ok(CHECK, format!("{device} is available, at 48000 Hz")),
        Ok(Ok((hz, _))) => findings.note(
            CHECK,
            format!("{device} runs at {hz} Hz, so the music is resampled"),
            "if it sounds dull, set it to 48000 Hz in the sound settings",
        ),
        Ok(Err(error)) if error.is_busy() && is_playing_here => findings.note(CHECK, error.to_string(), "that program may be `lanradio listen`; if the listener has no sound, close other players"),
        Ok(Err(error)) if error.is_busy() => findings.problem(CHECK, error.to_string(), "close that program, or choose another device with --output"),
        Ok(Err(error)) => findings.problem(
            CHECK,
            error.to_string(),
            "plug it in, or choose another device with --output (see `lanradio devices`); if this computer needs no sound, use --output null",
        ),
        Err(_) => findings.problem(CHECK, format!("{device} does not respond"), "restart the sound server, or this computer"),
    }
    if RoomMemory::of_user(name)
        .recall()
        .is_some_and(|volume| volume.is_silent())
    {
        findings.problem(
            CHECK,
            "this room is muted in lanradio",
            "turn it up on the web page, or with `lanradio volume ROOM 50`",
        );
    }
    Ok(())
}

pub(super) fn clock(findings: &mut Findings) {
    let clock = Clock::new();
    let says = format!("the clock says {}", clock.wall_local());
    match clock.is_set() {
        true => findings.ok("clock", format!("{says}, and {}", source_of(clock))),
        false => findings.problem(
            "clock",
            format!(
                "{says}: the music and the passphrase still work, but the times in logs are wrong"
            ),
            "set the clock, or turn on network time (timedatectl set-ntp true)",
        ),
    }
}

/// What `--clock auto` finds.
fn source_of(clock: Clock) -> &'static str {
    match Trust::find(clock) {
        Source::Ntp => "has network time",
        Source::Battery | Source::Staff => "counts as a battery clock",
        Source::Untrusted => {
            "has neither network time nor a battery, so a timetable would not trust it"
        }
    }
}

pub(super) fn disk(findings: &mut Findings) {
    const CHECK: &str = "disk";
    match Spool::new(Some(SONG_BYTES), SONG_BYTES) {
        Ok(_) => findings.ok(CHECK, "the disk has room for uploaded songs"),
        Err(error) => findings.problem(
            CHECK,
            format!("songs cannot be uploaded to this computer: {error}"),
            "free some disk space, or set TMPDIR to another folder",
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
                "the disk that holds {} is full, so volume settings cannot be saved",
                state.display()
            ),
            "free some space on that disk",
        );
    }
}
