//! Parsers for flag values.
//!
//! Each error gives an example of a valid value.

use std::ffi::{OsStr, OsString};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use crate::api::remotes::ServerAt;
use crate::features::station::commands::queue::SeekTo;
use crate::output::device::sound::DeviceChoice;
use crate::output::writer::OutputConfig;
use lanradio_core::wording::check_length;
use lanradio_sys::system::files;
use lanradio_wire::control::MAX_NAME_BYTES;
use lanradio_wire::room::{MAX_VOLUME, VolumeChange};
use lanradio_wire::search::is_remote_host;

/// The default multicast group (administratively scoped, RFC 2365).
pub const DEFAULT_GROUP: &str = "239.255.77.77:5004";
const DEFAULT_PORT: u16 = 5004;

/// Parses `--output`.
///
/// # Errors
/// If the name or path is empty, the file is not a WAV file, or a device name is not valid UTF-8.
pub fn output(text: OsString) -> Result<OutputConfig, String> {
    match text.as_encoded_bytes() {
        b"default" => Ok(OutputConfig::Device(DeviceChoice::Default)),
        b"" => Err("the value is empty; use default, null, file:PATH.wav or -".into()),
        b"null" => Ok(OutputConfig::Null),
        b"-" => Ok(OutputConfig::Stdout),
        b"file:" => Err("file: needs a path, such as file:heard.wav".into()),
        bytes => match bytes.strip_prefix(b"file:") {
            // Not every path is UTF-8.
            Some(path) => Ok(OutputConfig::File(files::path_of(path))),
            // Accept a bare path too, since no device name ends in `.wav`.
            None if ends_in(&text, &["wav"]) => Ok(OutputConfig::File(text.into())),
            None if ends_in(&text, OTHER_RECORDINGS) => Err(
                "lanradio records only WAV files; use -o heard.wav and convert the file afterwards"
                    .into(),
            ),
            None => match text.into_string() {
                Ok(name) => Ok(OutputConfig::Device(DeviceChoice::Named(name))),
                Err(_) => Err("a device name must be valid UTF-8 (see `lanradio devices`)".into()),
            },
        },
    }
}

/// Extensions of formats that users may try to record to. No device name ends in one.
const OTHER_RECORDINGS: &[&str] = &["mp3", "flac", "ogg", "opus", "m4a", "aac", "aiff"];

fn ends_in(text: &OsStr, endings: &[&str]) -> bool {
    let ending = Path::new(text).extension().unwrap_or_default();
    endings
        .iter()
        .any(|known| ending.eq_ignore_ascii_case(known))
}

/// Splits `1.5 s`, `1,5s` or `50%` into the number and its unit in lower case.
fn number(text: &str) -> Option<(f64, String)> {
    let text = text.trim().replace(',', ".");
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.');
    let (number, unit) = text.split_at(end.unwrap_or(text.len()));
    Some((number.parse().ok()?, unit.trim().to_lowercase()))
}

/// Parses the arguments of `volume`: a room, a volume, or both.
///
/// # Errors
/// If the second word is not a volume, or a single number is out of range.
pub fn room_volume(words: &[String]) -> Result<(Option<&str>, Option<VolumeChange>), String> {
    match words {
        [] => Ok((None, None)),
        [word] => Ok(match volume_change(word) {
            Some(change) => (None, Some(change)),
            None if number(word).is_some() => {
                return Err(format!("'{word}' is not a volume; use 0 to {MAX_VOLUME}"));
            }
            None => (Some(word), None),
        }),
        [room, word, ..] => match volume_change(word) {
            Some(change) => Ok((Some(room), Some(change))),
            None => Err(format!(
                "'{word}' is not a volume; use a value such as 40, +10, -10, mute or unmute"
            )),
        },
    }
}

fn volume_change(word: &str) -> Option<VolumeChange> {
    let number = word.trim_end_matches('%').trim_end();
    match word {
        "mute" => Some(VolumeChange::Mute(true)),
        "unmute" => Some(VolumeChange::Mute(false)),
        _ if word.starts_with(['+', '-']) => {
            let by = number.parse::<i16>().ok()?;
            (by.unsigned_abs() <= MAX_VOLUME).then_some(VolumeChange::By(by))
        }
        _ => {
            let percent = number.parse::<u16>().ok()?;
            (percent <= MAX_VOLUME).then_some(VolumeChange::To(percent))
        }
    }
}

/// Parses a position in a song: `90`, `1:30`, `1:02:03`, `+30`, `-0:10`, `+10s`.
///
/// # Errors
/// If the text is not a time.
pub fn seek(text: &str) -> Result<SeekTo, String> {
    let text = text.trim();
    let later = text.strip_prefix('+').map(|time| (Some(1), time));
    let earlier = text.strip_prefix(['-', '−']).map(|time| (Some(-1), time));
    let (sign, time) = later.or(earlier).unwrap_or((None, text));
    let wrong =
        || format!("'{text}' is not a position in a song; use a value such as 1:30, +30 or -10");
    let ms = if time.contains(':') {
        clock_ms(time).ok_or_else(wrong)?
    } else {
        duration_in(time, "s").map_err(|_| wrong())?.as_millis() as u64
    };
    Ok(match sign {
        None => SeekTo::At(ms),
        Some(sign) => SeekTo::By(sign * ms as i64),
    })
}

/// Parses `1:30` or `1:02:03` into milliseconds.
fn clock_ms(text: &str) -> Option<u64> {
    let parts: Vec<&str> = text.split(':').collect();
    let is_valid = parts.len() <= 3 && parts.iter().all(|part| (1..=3).contains(&part.len()));
    let mut seconds = 0;
    for part in parts {
        seconds = seconds * 60 + part.parse::<u64>().ok()?;
    }
    is_valid.then_some(seconds * 1_000)
}

/// Parses a duration such as `250ms`, `1.5 s` or `2min`. A bare number is in `unit`.
fn duration_in(text: &str, unit: &str) -> Result<Duration, String> {
    duration_within(text, text, unit)
}

/// Parses the duration `part` of `text`. Errors quote all of `text`.
fn duration_within(text: &str, part: &str, unit: &str) -> Result<Duration, String> {
    let wrong = || format!("'{text}' is not a duration; use a value such as 250ms or 1.5s");
    let (number, written) = number(part).ok_or_else(wrong)?;
    let written = if written.is_empty() { unit } else { &written };
    let seconds = match written {
        "us" | "µs" => number / 1e6,
        "ms" | "msec" => number / 1e3,
        "s" | "sec" | "second" | "seconds" => number,
        "m" | "min" | "minute" | "minutes" => number * 60.0,
        "h" | "hour" | "hours" => number * 3600.0,
        _ => return Err(wrong()),
    };
    if seconds > 31_536_000.0 {
        return Err(format!("'{text}' is longer than a year"));
    }
    Ok(Duration::from_micros((seconds * 1e6).round() as u64))
}

/// Parses `--timeout` and other durations. A bare number is in seconds.
///
/// # Errors
/// If the number is missing or negative, the unit is unknown, or the duration exceeds a year.
pub fn duration(text: &str) -> Result<Duration, String> {
    duration_in(text, "s")
}

/// Parses `--delay` into microseconds. It may be negative, and a bare number is in milliseconds.
///
/// # Errors
/// As for [`duration`], and if the delay is outside -5s to 5s.
pub fn delay_us(text: &str) -> Result<i64, String> {
    let (sign, size) = match text.strip_prefix(['-', '−']) {
        Some(size) => (-1, size),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    let delay = duration_within(text, size, "ms")?;
    if delay > *BUFFERS.end() {
        return Err(format!("'{text}' is out of range: -5s to 5s"));
    }
    Ok(sign * delay.as_micros() as i64)
}

/// The value of `--buffer`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Buffer {
    /// Adapts to the network. Only `listen` accepts it.
    Auto,
    /// A fixed length.
    Fixed(Duration),
}

/// The valid buffer lengths.
const BUFFERS: RangeInclusive<Duration> = Duration::from_millis(20)..=Duration::from_secs(5);

/// Parses `--buffer`: `auto`, or 20ms to 5s.
///
/// # Errors
/// As for [`buffer_limit`].
pub fn buffer(text: &str) -> Result<Buffer, String> {
    match text.trim() {
        auto if auto.eq_ignore_ascii_case("auto") => Ok(Buffer::Auto),
        text => buffer_limit(text).map(Buffer::Fixed),
    }
}

/// Parses `--min-buffer` and `--max-buffer`: 20ms to 5s. A bare number takes the unit that puts it in range, so `500` and `0.5` both mean
/// 500ms.
///
/// # Errors
/// As for [`duration`], and if the length is out of range.
pub fn buffer_limit(text: &str) -> Result<Duration, String> {
    let in_range = |unit| duration_in(text, unit).map(|buffer| (buffer, BUFFERS.contains(&buffer)));
    match (in_range("ms")?, in_range("s")?) {
        ((buffer, true), _) | (_, (buffer, true)) => Ok(buffer),
        _ => Err(format!("'{text}' is out of range: 20ms to 5s")),
    }
}

/// Parses `--volume`: per cent from 0 to 200, as `50`, `50%` or `0.5`.
///
/// # Errors
/// If the text is not a volume in that range.
pub fn volume(text: &str) -> Result<u16, String> {
    let wrong = || format!("'{text}' is not a volume; use 0 to 200 percent, such as 50%");
    let percent = match number(text).ok_or_else(wrong)? {
        (part, unit) if unit.is_empty() && text.contains(['.', ',']) && part <= 1.0 => part * 100.0,
        (percent, unit) if matches!(unit.as_str(), "" | "%" | "percent") => percent,
        _ => return Err(wrong()),
    };
    if percent > 200.0 {
        return Err(wrong());
    }
    Ok(percent.round() as u16)
}

/// Parses `--bitrate`: 6 to 510 kbit/s, as `128` or `128k`.
///
/// # Errors
/// If the text is not a bitrate in that range.
pub fn bitrate(text: &str) -> Result<u32, String> {
    let wrong = || format!("'{text}' is not a bitrate; use 6 to 510 kbit/s, such as 128");
    match number(text).ok_or_else(wrong)? {
        (kbps, unit)
            if matches!(unit.as_str(), "" | "k" | "kbps" | "kbit/s")
                && (6.0..=510.0).contains(&kbps) =>
        {
            Ok(kbps.round() as u32)
        }
        _ => Err(wrong()),
    }
}

/// Parses `--live-threshold`: a level below full scale, as `-55` or `-55dB`.
///
/// # Errors
/// If the text is not a negative level down to -120 dBFS.
pub fn threshold(text: &str) -> Result<f32, String> {
    let magnitude = text.trim().strip_prefix(['-', '−']);
    match magnitude.and_then(number) {
        Some((below @ ..=120.0, unit)) if matches!(unit.as_str(), "" | "db" | "dbfs") => {
            Ok(-below as f32)
        }
        _ => Err(format!(
            "'{text}' is not a level; use a negative number down to -120 dBFS, such as -55"
        )),
    }
}

/// Parses `--group`: a multicast address, with or without a port.
///
/// # Errors
/// If the text is not a multicast address that leaves this computer, or the port is odd or out of range.
pub fn group(text: &str) -> Result<SocketAddr, String> {
    let bare = text
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'))
        .unwrap_or(text);
    let group = match (text.parse::<SocketAddr>(), bare.parse::<IpAddr>()) {
        (Ok(group), _) => group,
        (_, Ok(address)) => SocketAddr::new(address, DEFAULT_PORT),
        _ => {
            return Err(format!(
                "'{text}' is not an address; use a value such as 239.1.2.3 or {DEFAULT_GROUP}"
            ));
        }
    };
    let link_scope_needs_zone = matches!(group.ip(), IpAddr::V6(ip) if is_interface_local(ip));
    if !group.ip().is_multicast() || link_scope_needs_zone {
        return Err(format!(
            "{} is not a multicast address that reaches other computers; choose one that begins with 239, such as 239.1.2.3",
            group.ip()
        ));
    }
    if !(1024..=65532).contains(&group.port()) || group.port() % 2 == 1 {
        return Err(format!(
            "a station cannot use port {}; choose an even number from 1024 to 65532, such as {DEFAULT_PORT}",
            group.port()
        ));
    }
    Ok(group)
}

/// Scopes 0 and 1 never leave the machine (RFC 4291 section 2.7).
fn is_interface_local(address: Ipv6Addr) -> bool {
    address.octets()[1] & 0x0f <= 1
}

/// Parses `--cache`: a size such as `512MiB`. A bare number is in MiB.
///
/// # Errors
/// If the number is missing, the unit is unknown, or the size is below a megabyte.
pub fn size(text: &str) -> Result<u64, String> {
    let wrong = || format!("'{text}' is not a size; use a value such as 512MiB or 1GB");
    let (number, unit) = number(text).ok_or_else(wrong)?;
    let factor = match unit.as_str() {
        "kib" | "k" => 1u64 << 10,
        "" | "mib" | "m" => 1 << 20,
        "gib" | "g" => 1 << 30,
        "kb" => 1_000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        _ => return Err(wrong()),
    };
    let bytes = (number * factor as f64) as u64;
    if bytes < 1_000_000 {
        return Err(format!(
            "'{text}' holds less than a minute of music; choose 1MiB or more"
        ));
    }
    Ok(bytes)
}

/// Parses `--name`.
///
/// # Errors
/// If the name is empty or longer than 64 bytes.
pub fn name(text: &str) -> Result<String, String> {
    if text.is_empty() {
        return Err("the name is empty; enter one".into());
    }
    check_length("the name", text, MAX_NAME_BYTES)?;
    Ok(text.into())
}

/// Parses `--station`: a name, stripped of surrounding whitespace and unprintable characters.
///
/// # Errors
/// As for [`name`].
pub fn station(text: &str) -> Result<String, String> {
    name(lanradio_sys::terminal::sanitize(text).trim())
}

/// Parses `--page` and `--mpd`: an address with a port, `on` or `off`.
///
/// # Errors
/// If the text is none of these.
pub fn server(text: &str) -> Result<ServerAt, String> {
    let word = text.to_lowercase();
    match text.parse() {
        _ if matches!(&*word, "off" | "no" | "false" | "0") => Ok(ServerAt::Off),
        _ if matches!(&*word, "on" | "yes" | "true" | "1") => Ok(ServerAt::OwnPort),
        Ok(addr) => Ok(ServerAt::Address(addr)),
        Err(_) => Err(format!(
            "'{text}' is not an address with a port; use on, off or a value such as 0.0.0.0:8080"
        )),
    }
}

/// Parses `--http-name`: a host name, without scheme or port.
///
/// # Errors
/// If the text is not a plain host name.
pub fn http_name(text: &str) -> Result<String, String> {
    let is_name = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    if !text.is_empty() && text.chars().all(is_name) {
        Ok(text.trim_end_matches('.').into())
    } else {
        Err(format!(
            "'{text}' is not a host name; use a value such as radio.example.org"
        ))
    }
}

/// Parses `--peer`: a host name, or an IP address with optional brackets and zone. The zone is always that of the interface in use.
///
/// # Errors
/// If the text has a port, is a URL, or is not the address of a single host.
pub fn peer(text: &str) -> Result<String, String> {
    let text = text.trim();
    let bare = text
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'));
    let bare = bare.unwrap_or(text);
    let address = bare.split_once('%').map_or(bare, |(address, _)| address);
    let is_label = |label: &str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
        (1..=63).contains(&label.len()) && label.chars().all(is_allowed)
    };
    // The resolver would read a mistyped address such as 192.168.1 as 192.168.0.1.
    let is_name = text
        .strip_suffix('.')
        .unwrap_or(text)
        .split('.')
        .all(is_label)
        && !text.chars().all(|c| c.is_ascii_digit() || c == '.');
    match address.parse::<IpAddr>() {
        Ok(address) if is_remote_host(address) || address.is_loopback() => Ok(address.to_string()),
        Err(_) if is_name => Ok(text.into()),
        _ => Err(format!(
            "'{text}' is not the name or address of a computer; use a value such as kitchen.local or 192.168.1.20, without a port"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peer_is_a_name_or_one_computers_address() {
        for (text, host) in [
            (" kitchen.local.", "kitchen.local."),
            ("10.0.0.1", "10.0.0.1"),
            ("[fd77::1]", "fd77::1"),
            ("fe80::1%eth0", "fe80::1"),
        ] {
            assert_eq!(peer(text).as_deref(), Ok(host));
        }
        let wrong = " a..b a:5004 10.0.0.1:5004 http://a 192.168.1 1.2.3.256 239.1.1.1 0.0.0.0 255.255.255.255";
        for text in wrong.split(' ') {
            assert!(peer(text).unwrap_err().contains("without a port"), "{text}");
        }
    }

    #[test]
    fn a_volume_may_have_a_room() {
        let read = |line: &str| {
            let words: Vec<String> = line.split_whitespace().map(Into::into).collect();
            let read = room_volume(&words);
            read.map(|(room, change)| (room.map(str::to_owned), change))
        };
        let room = |name: &str| Some(name.to_owned());
        let table = [
            ("", (None, None)),
            ("40", (None, Some(VolumeChange::To(40)))),
            ("40%", (None, Some(VolumeChange::To(40)))),
            ("-10", (None, Some(VolumeChange::By(-10)))),
            ("kitchen", (room("kitchen"), None)),
            ("kitchen +5", (room("kitchen"), Some(VolumeChange::By(5)))),
            ("bar mute", (room("bar"), Some(VolumeChange::Mute(true)))),
        ];
        for (line, expected) in table {
            assert_eq!(read(line), Ok(expected), "{line}");
        }
        assert!(read("bar loud").is_err() && read("bar 201").is_err() && read("250").is_err());
    }

    #[test]
    fn seek_positions_are_read_as_people_write_them() {
        let table = [
            ("90", SeekTo::At(90_000)),
            ("1:30", SeekTo::At(90_000)),
            ("1:02:03", SeekTo::At(3_723_000)),
            ("+30", SeekTo::By(30_000)),
            ("-0:10", SeekTo::By(-10_000)),
            ("−10", SeekTo::By(-10_000)),
            ("+1.5 s", SeekTo::By(1_500)),
        ];
        for (text, expected) in table {
            assert_eq!(seek(text), Ok(expected), "{text}");
        }
        for text in ["", "+", "middle", "1:", ":30", "1:2:3:4", "1:-5", "--5"] {
            assert!(seek(text).is_err(), "{text}");
        }
    }

    #[test]
    fn durations_are_read_as_people_write_them() {
        let table = [
            ("250ms", 250_000),
            ("250 ms", 250_000),
            ("1.5s", 1_500_000),
            ("1,5 Sec", 1_500_000),
            ("2m", 120_000_000),
            ("2 minutes", 120_000_000),
            ("0s", 0),
            ("3", 3_000_000),
        ];
        for (text, micros) in table {
            let read = duration(text).map(|duration| duration.as_micros());
            assert_eq!(read, Ok(micros), "{text}");
        }
        for text in ["", "s", "1.5.2s", "-1s", "1e3s", "1d", "soon", "99999999h"] {
            assert!(duration(text).is_err(), "{text}");
        }
        for (text, us) in [
            ("10", 10_000),
            ("-20", -20_000),
            ("−0.5ms", -500),
            ("1s", 1_000_000),
        ] {
            assert_eq!(delay_us(text), Ok(us), "{text}");
        }
    }

    #[test]
    fn volume_is_in_per_cent_however_it_is_written() {
        let table = [
            ("0", Some(0)),
            ("1", Some(1)),
            ("50", Some(50)),
            ("50%", Some(50)),
            ("50 %", Some(50)),
            ("0.5", Some(50)),
            (".5", Some(50)),
            ("0,75", Some(75)),
            ("1.0", Some(100)),
            ("0.5%", Some(1)),
            ("200", Some(200)),
            ("201", None),
            ("-1", None),
            ("half", None),
            ("50dB", None),
            ("", None),
        ];
        for (text, percent) in table {
            assert_eq!(volume(text).ok(), percent, "{text}");
        }
    }

    #[test]
    fn bitrates_and_sizes_may_have_their_unit() {
        for (text, kbps) in [
            ("128", Some(128)),
            ("96k", Some(96)),
            ("160 kbit/s", Some(160)),
            ("5", None),
            ("511", None),
            ("128M", None),
        ] {
            assert_eq!(bitrate(text).ok(), kbps, "{text}");
        }
        for (text, bytes) in [
            ("512MiB", Some(512 << 20)),
            ("512", Some(512 << 20)),
            ("512 mb", Some(512_000_000)),
            ("0.5G", Some(512 << 20)),
            ("100kB", None),
            ("much", None),
        ] {
            assert_eq!(size(text).ok(), bytes, "{text}");
        }
    }

    #[test]
    fn output_is_a_device_unless_it_is_written_otherwise() {
        let named = |name: &str| OutputConfig::Device(DeviceChoice::Named(name.into()));
        let table = [
            ("default", Some(OutputConfig::Device(DeviceChoice::Default))),
            ("null", Some(OutputConfig::Null)),
            ("-", Some(OutputConfig::Stdout)),
            ("file:a.wav", Some(OutputConfig::File("a.wav".into()))),
            ("/tmp/a.WAV", Some(OutputConfig::File("/tmp/a.WAV".into()))),
            ("hw:CARD=PCH", Some(named("hw:CARD=PCH"))),
            ("Default", Some(named("Default"))),
            ("file:", None),
            ("song.mp3", None),
            ("", None),
        ];
        for (text, expected) in table {
            assert_eq!(output(text.into()).ok(), expected, "{text}");
        }
    }

    #[test]
    fn buffer_is_from_20_ms_to_5_s_or_auto() {
        let fixed = |ms| Some(Buffer::Fixed(Duration::from_millis(ms)));
        let table = [
            ("20ms", fixed(20)),
            ("5s", fixed(5_000)),
            ("500", fixed(500)),
            ("500 ms", fixed(500)),
            ("5000", fixed(5_000)),
            ("0.5", fixed(500)),
            ("1", fixed(1_000)),
            ("auto", Some(Buffer::Auto)),
            ("Auto", Some(Buffer::Auto)),
            ("19ms", None),
            ("5.1s", None),
            ("19", None),
            ("5001", None),
            ("0", None),
            ("", None),
        ];
        for (text, expected) in table {
            assert_eq!(buffer(text).ok(), expected, "{text}");
        }
        assert!(buffer_limit("auto").is_err());
    }

    #[test]
    fn group_is_multicast_with_an_even_port() {
        let table = [
            ("239.1.2.3", Ok("239.1.2.3:5004")),
            ("239.1.2.3:6000", Ok("239.1.2.3:6000")),
            ("ff15::1", Ok("[ff15::1]:5004")),
            ("[ff15::1]", Ok("[ff15::1]:5004")),
            ("[ff15::1]:65532", Ok("[ff15::1]:65532")),
            ("239.1.2.3:6001", Err(())),
            ("239.1.2.3:65534", Err(())),
            ("239.1.2.3:1022", Err(())),
            ("10.0.0.1", Err(())),
            ("[fe80::1]:5004", Err(())),
            ("ff01::1", Err(())),
            ("music", Err(())),
        ];
        for (text, expected) in table {
            assert_eq!(
                group(text).map(|g| g.to_string()).map_err(drop),
                expected.map(String::from),
                "{text}"
            );
        }
    }
}
