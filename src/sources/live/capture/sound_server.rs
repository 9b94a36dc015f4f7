//! Capture of what this computer plays, through PulseAudio or PipeWire.
//!
//! ALSA does not list monitor sources, so this module uses the sound server's own tools. Programs play into a null sink, and its monitor is
//! sent. If the user makes that sink the default, a listener on this computer would feed the station back into itself. lanradio's own
//! streams are therefore moved off the sink as soon as they appear.

use std::io::{BufRead, BufReader, ErrorKind, Read};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use super::{CaptureSender, Captured};
use crate::output::device::{desktop, sound};
use crate::sources::live::sample_format::SampleFormat;
use lanradio_media::SAMPLE_RATE;
use lanradio_sys::thread;

/// The name of the null sink, which is also the name of the input that records it.
pub const SINK: &str = desktop::CAPTURE_SINK;
const NO_SERVER: &str =
    "this input needs PipeWire or PulseAudio, with pactl and parec (package pulseaudio-utils)";

fn tool(program: &str, args: &[&str]) -> Command {
    let mut command = Command::new(program);
    command
        .args(args)
        .env("LC_ALL", "C")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    command
}

/// Runs `pactl` and returns its output, or `None` if it fails.
fn pactl(args: &[&str]) -> Option<String> {
    let output = tool("pactl", args)
        .output()
        .ok()
        .filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Lists the index and name of every sink or source. `kind` is `sinks` or `sources`.
fn list(kind: &str) -> Vec<(String, String)> {
    let row = |line: &str| {
        let mut columns = line.split('\t').map(str::to_owned);
        columns.next().zip(columns.next())
    };
    pactl(&["list", "short", kind])
        .unwrap_or_default()
        .lines()
        .filter_map(row)
        .collect()
}

/// The names of the sound server's sources. The list is empty if there is no server.
pub fn sources() -> Vec<String> {
    list("sources").into_iter().map(|(_, name)| name).collect()
}

/// Finds the sound server's source with this name, if there is one.
///
/// # Errors
/// If this program `plays`, and the source monitors the sink that it plays on.
pub(super) fn find(name: &str, plays: bool) -> Result<Option<String>, String> {
    let default = |variable, command| std::env::var(variable).ok().or_else(|| pactl(&[command]));
    let source = if name == sound::DEFAULT && plays {
        default("PULSE_SOURCE", "get-default-source")
    } else {
        Some(name.to_owned())
    };
    let monitored = source
        .as_deref()
        .and_then(|source| source.strip_suffix(".monitor"));
    if plays
        && monitored.is_some()
        && monitored == default("PULSE_SINK", "get-default-sink").as_deref()
    {
        return Err(format!(
            "--input {name} would record this computer's own output (--listen) and cause a growing echo; use --input {SINK} to send what other programs play"
        ));
    }
    Ok((name != sound::DEFAULT)
        .then(sources)
        .into_iter()
        .flatten()
        .find(|source| source == name))
}

/// Records a source a `period` at a time, until the receiver is dropped.
pub(super) fn record(source: &str, period: Duration, to: &CaptureSender) -> Result<(), String> {
    let gone = || format!("the input {source} is gone");
    // PipeWire would record the default source in place of a missing one.
    let exists = if source.strip_suffix(".monitor") == Some(SINK) {
        make_sink()
    } else {
        sources().iter().any(|name| name == source)
    };
    if !exists {
        return Err(gone());
    }
    let device = format!("--device={source}");
    let rate = format!("--rate={SAMPLE_RATE}");
    let latency = format!("--latency-msec={}", period.as_millis());
    let args = [
        &device,
        &rate,
        "--raw",
        "--format=s16le",
        "--channels=2",
        &latency,
        "--client-name=lanradio",
    ];
    let mut parec = Tool(tool("parec", &args).spawn().map_err(|_| NO_SERVER)?);
    let samples = parec.0.stdout.take().ok_or(NO_SERVER)?;
    // If a source goes away, the server moves the recording to another one, which may be a microphone. So stop `parec` instead.
    let source = source.to_owned();
    let mut parec = Some(parec);
    let _watch = watch(move || _ = parec.take_if(|_| !sources().contains(&source)))?;
    if forward(samples, to) {
        Err(gone())
    } else {
        Ok(())
    }
}

/// Forwards the output of `parec` until it ends. Returns false if the receiver is dropped before that.
fn forward(mut recording: impl Read, to: &CaptureSender) -> bool {
    let mut bytes = [0; 4_096];
    let mut held = Vec::new();
    let mut opened = Some(Captured::Opened(SAMPLE_RATE));
    loop {
        match recording.read(&mut bytes) {
            Ok(count @ 1..) => held.extend_from_slice(&bytes[..count]),
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            _ => return true,
        }
        let whole = held.len() - held.len() % SampleFormat::S16.pair_bytes();
        let samples = SampleFormat::S16.decode(&held[..whole]).collect();
        held.drain(..whole);
        if !(opened.take().is_none_or(|opened| to.send(opened)) && to.samples(samples)) {
            return false;
        }
    }
}

/// A child process that is killed when this is dropped.
struct Tool(Child);

impl Drop for Tool {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Calls `on_removal` whenever a source is removed, and keeps lanradio's own streams off the sink.
fn watch(mut on_removal: impl FnMut() + Send + 'static) -> Result<Tool, String> {
    let mut events = Tool(
        tool("pactl", &["subscribe"])
            .spawn()
            .map_err(|_| NO_SERVER)?,
    );
    let lines = BufReader::new(events.0.stdout.take().ok_or(NO_SERVER)?).lines();
    thread::spawn("sound server", move || {
        let loudspeaker = || pactl(&["get-default-sink"]).filter(|sink| sink != SINK);
        let mut usual = loudspeaker();
        move_own_streams(usual.as_deref());
        for line in lines.map_while(Result::ok) {
            if line.contains("'remove' on source #") {
                on_removal();
            } else if line.contains("on server") {
                usual = loudspeaker().or(usual);
            } else if line.contains("on sink-input") {
                move_own_streams(usual.as_deref());
            }
        }
    })
    .map_err(|error| error.to_string())?;
    Ok(events)
}

/// Moves lanradio's own streams off the null sink, and mutes those that cannot be moved.
///
/// The `usual` sink, the last real one that was the default, is tried first. Any other may be an HDMI socket without a loudspeaker.
fn move_own_streams(usual: Option<&str>) {
    let (ours, mut others): (Vec<_>, Vec<_>) = list("sinks")
        .into_iter()
        .partition(|(_, name)| name == SINK);
    others.sort_by_key(|(_, name)| Some(name.as_str()) != usual);
    let Some(on_ours) = ours.first().map(|(number, _)| format!("Sink: {number}")) else {
        return;
    };
    let streams = pactl(&["list", "sink-inputs"]).unwrap_or_default();
    for stream in streams.split("Sink Input #") {
        let mut lines = stream.lines().map(str::trim);
        let number = lines.next().unwrap_or_default();
        // Older releases do not name their streams. Both servers then name the program in brackets.
        let is_own =
            stream.contains("application.name = \"lanradio\"") || stream.contains("[lanradio]");
        if is_own && lines.any(|line| line == on_ours) {
            let is_moved = others
                .iter()
                .any(|(other, _)| pactl(&["move-sink-input", number, other]).is_some());
            if !is_moved && stream.contains("Mute: no") {
                pactl(&["set-sink-input-mute", number, "1"]);
            }
        }
    }
}

/// Creates the null sink unless it exists, and returns whether it exists now. A sink left by a killed sender is reused.
fn make_sink() -> bool {
    let args = [
        "load-module",
        "module-null-sink",
        "sink_name=lanradio",
        "sink_properties=device.description=lanradio",
        "rate=48000",
        "norewinds=1",
    ];
    // Old servers do not know the last argument.
    list("sinks").iter().any(|(_, name)| name == SINK)
        || pactl(&args).or_else(|| pactl(&args[..5])).is_some()
}

/// The null sink. Dropping this removes it, and programs return to the loudspeaker.
pub(super) struct Sink;

impl Sink {
    pub(super) fn open() -> Result<Sink, String> {
        if make_sink() {
            Ok(Sink)
        } else {
            Err(NO_SERVER.into())
        }
    }

    pub(super) fn monitor(&self) -> String {
        format!("{SINK}.monitor")
    }
}

impl Drop for Sink {
    fn drop(&mut self) {
        let modules = pactl(&["list", "short", "modules"]).unwrap_or_default();
        for module in modules.lines().filter(|line| {
            line.contains("sink_name=lanradio sink_properties=device.description=lanradio")
        }) {
            pactl(&[
                "unload-module",
                module.split('\t').next().unwrap_or_default(),
            ]);
        }
    }
}
