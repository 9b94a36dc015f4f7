//! Command lines for ffmpeg 4 and later, with the limits on what it may open and use.
//!
//! ffmpeg recognises a format by its content, and some formats name other files or addresses: HLS, DASH, concat scripts and image
//! sequences. Only formats that contain their own audio are therefore allowed, and only the protocol of the input. MOV's references to other
//! files are off by default.
//!
//! Files and secret addresses reach ffmpeg through its standard input. A file name thus cannot be mistaken for an option or a protocol, and
//! a password does not show in the process list.

use std::ffi::OsString;
use std::io;
use std::ops::Range;
use std::process::{Command, Stdio};
use std::time::Duration;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

use lanradio_sys::process::{Limits, remove_own_variables};
use lanradio_sys::shares::WatchedFile;
use lanradio_sys::system::process::{REOPENS_STDIN, STDIN_PATH};

/// The demuxers for files and streams. MP3 and the formats without a header are left out, because ffmpeg finds them in arbitrary data and
/// would play noise.
const FORMATS: &str = "aac,ac3,ac4,aiff,amr,ape,asf,au,avi,caf,dsf,dss,dts,dtshd,eac3,flac,flv,iff,ilbc,ircam,live_flv,loas,matroska,mlp,\
                       mov,mpc,mpc8,mpeg,mpegts,nsv,nut,ogg,oma,qcp,rm,shn,sox,spdif,tak,truehd,tta,voc,w64,wav,wv,xwma";
/// The demuxers for an HLS playlist and its segments (RFC 8216, section 3).
const HLS_FORMATS: &str = "hls,mpegts,mov,aac,ac3,eac3,mp3,webvtt";
/// `crypto` decrypts segments, which it fetches with the other protocols.
const HLS_PROTOCOLS: &str = "pipe,http,https,httpproxy,tcp,tls,crypto";

/// Mono is kept for its gain tags, and 44.1 kHz is kept so that our resampler can join the tracks of an album. The downmix cannot clip.
const FILTER: &str =
    "aresample=rematrix_maxval=1,aformat=sample_rates=44100|48000:channel_layouts=mono|stereo";

/// Audio as WAV, without tags.
const WAV_OUTPUT: &str =
    "-vn -sn -dn -map_metadata -1 -map_chapters -1 -c:a pcm_f32le -f wav pipe:1";
/// Decoding begins this long before a start, so that the decoder and the resampler have settled.
const RUN_UP: Duration = Duration::from_secs(2);

/// The longer side of a picture that is shrunk. It fills a phone's screen, and even noise then takes less than 1 MiB.
const SHRUNK_PIXELS: u32 = 900;

/// Audio needs less than a tenth of this, but ffmpeg also decodes the first picture of a film.
const MEMORY_BYTES: u64 = 512 << 20;
/// Enough to decode many hours on a small computer.
const UPLOAD_CPU: Duration = Duration::from_mins(30);
/// Enough to load ffmpeg from a slow SD card on a busy computer.
const TIMEOUT: Duration = Duration::from_secs(20);
/// A live playlist gains a segment every few seconds, or at worst every 30.
const HLS_TIMEOUT: Duration = Duration::from_secs(45);

/// The origin of a file. In either case, ffmpeg can open nothing but that file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trust {
    /// The user of this computer named it.
    Named,
    /// It came over the network, so ffmpeg's processor time is limited too.
    Uploaded,
}

/// What is known about the container of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Container {
    /// ffmpeg has to recognise it.
    Any,
    /// Bare AAC frames.
    Adts,
}

/// A command and its limits.
#[derive(Debug)]
pub(super) struct Invocation {
    pub(super) command: Command,
    pub(super) limits: Limits,
    /// How long ffmpeg may produce nothing while it has input.
    pub(super) timeout: Duration,
}

/// Decodes the bytes `content` of a file, from `start` on.
pub(super) fn file(
    file: &WatchedFile,
    content: &Range<u64>,
    trust: Trust,
    start: Duration,
) -> io::Result<Invocation> {
    // An input option seeks, and an output option decodes and discards.
    let sought = Duration::from_secs(start.saturating_sub(RUN_UP).as_secs());
    let option =
        |time: Duration| (!time.is_zero()).then(|| format!("-ss {:.6}", time.as_secs_f64()));
    let mut invocation = Invocation::reading(file, content, trust, [option(sought)])?;
    if let Some(option) = option(start - sought) {
        invocation.add(&option);
    }
    Ok(invocation.writing_sound())
}

/// Decodes excerpts of a file, which begin at `starts`, as one sound.
pub(super) fn excerpts(
    file: &WatchedFile,
    content: &Range<u64>,
    trust: Trust,
    starts: &[Duration],
    length: Duration,
) -> io::Result<Invocation> {
    // Each excerpt is an input. Only Linux gives them their own positions in standard input, and Windows opens a named file by its path.
    if !REOPENS_STDIN && (STDIN_PATH.is_some() || trust == Trust::Uploaded) {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let options = starts.iter().map(|start| {
        let (start, length) = (start.as_secs_f64(), length.as_secs_f64());
        Some(format!(
            "-threads 1 -probesize 32768 -ss {start:.3} -t {length:.3}"
        ))
    });
    let mut invocation = Invocation::reading(file, content, trust, options)?;
    let count = starts.len();
    let filters: String = (0..count)
        .map(|input| format!("[{input}:a:0]{FILTER}[e{input}];"))
        .collect();
    let excerpts: String = (0..count).map(|input| format!("[e{input}]")).collect();
    invocation.add(&format!(
        "-filter_complex_threads 1 -filter_complex {filters}{excerpts}concat=n={count}:v=0:a=1 {WAV_OUTPUT}"
    ));
    Ok(invocation)
}

/// Extracts the picture that is stream number `stream` of a file.
pub(super) fn artwork(
    file: &WatchedFile,
    content: &Range<u64>,
    trust: Trust,
    stream: u32,
) -> io::Result<Invocation> {
    let mut invocation = Invocation::reading(file, content, trust, [None])?;
    invocation.add(&format!(
        "-map 0:{stream} -c copy -frames:v 1 -f image2pipe pipe:1"
    ));
    Ok(invocation)
}

/// Turns the picture that is written to its standard input into a JPEG of `SHRUNK_PIXELS`.
pub(super) fn shrink(media_type: &str) -> Invocation {
    let format = format!("{}_pipe", media_type.trim_start_matches("image/"));
    let mut invocation = Invocation::new();
    invocation.allow("pipe", &format);
    invocation.add(&format!(
        "-f {format} -i pipe:0 -vf scale={SHRUNK_PIXELS}:{SHRUNK_PIXELS}:force_original_aspect_ratio=decrease -frames:v 1 \
         -c:v mjpeg -pix_fmt yuvj420p -q:v 4 -threads 1 -f image2pipe pipe:1"
    ));
    invocation
}

/// Decodes what is written to its standard input.
pub(super) fn stream(container: Container) -> Invocation {
    let mut invocation = Invocation::new();
    invocation.allow("pipe", FORMATS);
    if container == Container::Adts {
        invocation.add("-f aac");
    }
    // The default is 5 s, which would delay a live stream.
    invocation.add("-analyzeduration 1000000 -i pipe:0");
    invocation.writing_sound()
}

/// Lists the options of the HLS demuxer.
pub(super) fn hls_help() -> Invocation {
    let mut invocation = Invocation::new();
    invocation.add("-h demuxer=hls");
    invocation
}

/// Decodes an HLS stream. Returns the command, and the bytes for its standard input. `help` is the output of [`hls_help`].
///
/// If `is_secret`, the address is kept out of the arguments, provided that this version of ffmpeg allows it.
pub(super) fn hls(
    address: &str,
    is_secret: bool,
    proxy: Option<&str>,
    help: &str,
) -> (Invocation, Vec<u8>) {
    const SPACES: &AsciiSet = &CONTROLS.add(b' ');
    let address = utf8_percent_encode(address, SPACES).to_string();
    let mut invocation = Invocation::new();
    invocation.timeout = HLS_TIMEOUT;
    invocation.allow(HLS_PROTOCOLS, HLS_FORMATS);
    invocation.add("-rw_timeout 10000000 -analyzeduration 2000000 -f hls");
    // Many stations name their segments without the usual extensions. The lists above give the same protection.
    if help.contains("-extension_picky") {
        invocation.add("-extension_picky 0");
    }
    if help.contains("-seg_max_retry") {
        invocation.add("-seg_max_retry 2");
    }
    // ffmpeg uses this variable for HTTPS too.
    if let Some(proxy) = proxy {
        invocation.command.env("http_proxy", proxy);
    }
    // The address goes into a master playlist of our own. That needs ffmpeg 4.3, which this option identifies.
    if is_secret && help.contains("-m3u8_hold_counters") {
        invocation.add("-i pipe:0");
        let playlist = format!("#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\n{address}\n");
        (invocation.writing_sound(), playlist.into_bytes())
    } else {
        invocation.command.args(["-i", &address]);
        (invocation.writing_sound(), Vec::new())
    }
}

impl Invocation {
    fn new() -> Invocation {
        let mut command = Command::new("ffmpeg");
        remove_own_variables(&mut command);
        command
            .env_remove("FFREPORT")
            .env_remove("http_proxy")
            .env("AV_LOG_FORCE_NOCOLOR", "1")
            // Some builds link OpenBLAS, which otherwise reserves 128 MiB for each core.
            .env("OPENBLAS_NUM_THREADS", "1")
            .stdin(Stdio::piped());
        let mut invocation = Invocation {
            command,
            limits: Limits {
                memory_bytes: MEMORY_BYTES,
                cpu: None,
            },
            timeout: TIMEOUT,
        };
        invocation.add("-nostdin -hide_banner -nostats -loglevel repeat+level+info");
        // Each thread's stack counts as memory. macOS enforces only the limit for a single allocation.
        invocation.add(&format!(
            "-max_alloc {} -filter_threads 1 -threads 1",
            MEMORY_BYTES / 2
        ));
        invocation
    }

    /// A command that reads a file's `content` once for each of the `inputs`, with that input's options.
    fn reading(
        file: &WatchedFile,
        content: &Range<u64>,
        trust: Trust,
        inputs: impl IntoIterator<Item = Option<String>>,
    ) -> io::Result<Invocation> {
        let mut invocation = Invocation::new();
        invocation.command.stdin(file.open_unwatched()?);
        invocation.limits.cpu = (trust == Trust::Uploaded).then_some(UPLOAD_CPU);
        let (protocol, location) = match (STDIN_PATH, trust) {
            (Some(stdin), _) => ("file", stdin.into()),
            (None, Trust::Named) => ("file", std::path::absolute(file.path())?.into_os_string()),
            // Windows lets no other program open our temporary files. This protocol needs ffmpeg 6.
            (None, Trust::Uploaded) => ("fd", OsString::new()),
        };
        let (protocols, prefix) = match content {
            Range { start: 0, .. } => (protocol.into(), String::new()),
            Range { start, end } => (
                format!("subfile,{protocol}"),
                format!("subfile,,start,{start},end,{end},,:"),
            ),
        };
        let mut input = OsString::from(format!("{prefix}{protocol}:"));
        input.push(location);
        for options in inputs {
            invocation.allow(&protocols, FORMATS);
            if let Some(options) = options {
                invocation.add(&options);
            }
            invocation.command.arg("-i").arg(&input);
        }
        Ok(invocation)
    }

    fn allow(&mut self, protocols: &str, formats: &str) {
        self.add(&format!(
            "-protocol_whitelist {protocols} -format_whitelist {formats}"
        ));
    }

    /// Adds the output: the best audio track as WAV, without tags.
    fn writing_sound(mut self) -> Invocation {
        self.add(&format!("-af {FILTER} {WAV_OUTPUT}"));
        self
    }

    /// Adds arguments that are separated by spaces. Users' text must not pass through here.
    fn add(&mut self, arguments: &str) {
        self.command.args(arguments.split(' '));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hls_address_and_proxy_stay_out_of_the_arguments() {
        let address = "http://a:secret@h/a b\n/etc/x";
        let proxy = "http://b:secret@p:3128";
        let (invocation, playlist) = hls(address, true, Some(proxy), "-m3u8_hold_counters");
        let mut arguments = invocation.command.get_args();
        assert!(arguments.all(|word| !word.to_string_lossy().contains("secret")));
        assert!(playlist.ends_with(b"\nhttp://a:secret@h/a%20b%0A/etc/x\n"));
        let mut variables = invocation.command.get_envs();
        assert!(variables.any(|pair| pair == ("http_proxy".as_ref(), Some(proxy.as_ref()))));
    }

    #[test]
    fn only_uploads_have_a_limit_on_processor_time() {
        let path = WatchedFile::new(&std::env::current_exe().unwrap());
        let cpu = |trust| {
            file(&path, &(0..1), trust, Duration::ZERO)
                .unwrap()
                .limits
                .cpu
        };
        assert_eq!(cpu(Trust::Named), None);
        assert_eq!(cpu(Trust::Uploaded), Some(UPLOAD_CPU));
    }
}
