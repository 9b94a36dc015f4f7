//! The commands that run a node (`send`, `add`, `announce` and `listen`), and the translation of their flags into its configuration.
//!
//! Each calls `target` only after it has checked its files, because deriving the keys is slow, and may ask for the passphrase.

use std::time::Duration;

use super::args::{
    AddArgs, AnnounceArgs, CommonArgs, EncoderArgs, ListenArgs, LoudnessArgs, RemoteArgs,
    ResidentArgs, SendArgs,
};
use super::music::{self, fallback, find_music};
use super::settings::Source;
use super::values::Buffer;
use crate::announce::commands as announce;
use crate::api::remotes::{Control, Remotes, ServerAt};
use crate::console::Console;
use crate::error::AppError;
use crate::library::offer::{LibraryOptions, Offer};
use crate::network::session::CommonConfig;
use crate::network::target::Target;
use crate::runtime::commands::listen::{self, ListenConfig, Room};
use crate::runtime::commands::send::{self, Extras, Input, Options, Place, SendConfig, Speech};
use crate::runtime::config::SiteOptions;
use crate::sources::encoder::Encoding;
use crate::sources::voice::Voice;
use lanradio_core::playout::player::BufferChoice;
use lanradio_media::opus::EncoderConfig;

/// The station's buffer, unless the first sender chooses another.
const DEFAULT_BUFFER: Duration = Duration::from_millis(500);
/// The limits of `--buffer auto`, unless the listener chooses others.
const MIN_BUFFER: Duration = Duration::from_millis(60);
const MAX_BUFFER: Duration = Duration::from_secs(2);

/// Runs `send`.
pub(super) fn send(
    args: &SendArgs,
    target: impl FnOnce() -> Result<Target, AppError>,
    source: &dyn Fn(&str) -> Source,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let order = &args.order;
    let pipe = order
        .live
        .clone()
        .map(|path| Input::Pipe(path, order.live_rate));
    let device = order
        .input
        .clone()
        .filter(|_| source("input") > source("live"))
        .map(Input::Device);
    let options = Options {
        replaces: args.replace,
        live: device.or(pipe),
        room: room(&args.remotes, false),
        remotes: remotes(&args.remotes, &args.encoder.loudness),
        ..options(&args.encoder)
    };
    let fallback = fallback(args, console)?;
    let (items, awaited) = music::to_send(args, console)?;
    let offer = music::offer(args, items.iter().chain(&fallback), console)?;
    let extras = Extras {
        fallback,
        items,
        awaited,
        folders: music::watched_folders(&args.files),
        fallback_folders: music::watched_folders(order.fallback.as_slice()),
        is_shuffled: args.shuffle,
        live_format: order.live_format,
        live_idle: order.live_idle,
        is_unicast_only: args.unicast,
        amplifier: args.amplifier.config(),
        site: SiteOptions {
            library: LibraryOptions::Own(offer),
            allows_private_addresses: args.offer.allow_private_addresses,
            ..site_options(&args.remotes, &args.residence, source)
        },
    };
    let config = SendConfig {
        looped: args.r#loop,
        listens: args.listen,
        ..send_config(&args.encoder, &args.common)
    };
    send::run_with_extras(&config, &target()?, &options, extras, console)
}

/// Runs `add` with files.
pub(super) fn add(
    args: &AddArgs,
    place: Place,
    target: impl FnOnce() -> Result<Target, AppError>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let extras = Extras {
        items: find_music(&args.files, console)?,
        ..Extras::default()
    };
    send::add_with_extras(
        &send_config(&args.encoder, &args.common),
        &target()?,
        &options(&args.encoder),
        place,
        extras,
        console,
    )
}

/// Runs `announce`.
pub(super) fn announce(
    args: &AnnounceArgs,
    target: impl FnOnce() -> Result<Target, AppError>,
    source: &dyn Fn(&str) -> Source,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let speech = args.file.clone().map_or_else(
        || Speech::Microphone(args.input.clone().unwrap_or_default()),
        Speech::File,
    );
    let config = send_config(&args.encoder, &args.common);
    if let Some(address) = args.address(source("everywhere") > source("room")) {
        let encoding = Encoding {
            config: config.encoder,
            levels: options(&args.encoder).levels,
            has_fallback: false,
        };
        let open = || Voice::open(&speech, args.chime, encoding);
        let voice = (&speech, open);
        return announce::run(&config.common, &target()?, &address, voice, console);
    }
    send::announce(
        &config,
        &target()?,
        &options(&args.encoder),
        (&speech, args.chime),
        console,
    )
}

/// Runs `listen`.
pub(super) fn listen(
    args: &ListenArgs,
    target: impl FnOnce() -> Result<Target, AppError>,
    source: &dyn Fn(&str) -> Source,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let room = room(&args.remotes, source("volume") > Source::Default);
    let mut flags = args.room.0.clone();
    if source("output") > Source::Default {
        flags = listen::with_fixed_output(flags, &args.output);
    }
    let site = SiteOptions {
        room: flags,
        library: LibraryOptions::Own(Offer {
            folders: music::library_folders(&args.offer.library, console)?,
            upload_quota_bytes: args.residence.upload_quota,
            ..Offer::default()
        }),
        allows_private_addresses: args.offer.allow_private_addresses,
        ..site_options(&args.remotes, &args.residence, source)
    };
    listen::in_site(
        &listen_config(args),
        &target()?,
        room,
        site,
        args.amplifier.config(),
        &remotes(&args.remotes, &args.loudness),
        console,
    )
}

/// The configuration that all commands share.
pub(super) fn common_config(args: &CommonArgs) -> CommonConfig {
    CommonConfig {
        group: args.group,
        interface: args.interface.clone(),
        ttl: args.ttl,
        name: args.name.clone(),
        events: args.events.clone(),
        http: args.http,
        quorum: args.quorum,
    }
}

/// The limits of `--buffer auto`.
pub(super) fn buffer_limits(args: &ListenArgs) -> (Duration, Duration) {
    (
        args.min_buffer.unwrap_or(MIN_BUFFER),
        args.max_buffer.unwrap_or(MAX_BUFFER),
    )
}

fn room(args: &RemoteArgs, ignores_stored: bool) -> Room {
    Room {
        most: args.max_volume,
        remembers: true,
        ignores_stored,
    }
}

fn site_options(
    remotes: &RemoteArgs,
    residence: &ResidentArgs,
    source: &dyn Fn(&str) -> Source,
) -> SiteOptions {
    SiteOptions {
        is_resident: residence.resident,
        clock: residence.clock.source(),
        disk_cache_bytes: residence.disk_cache,
        max_volume: (source("max_volume") > Source::Default).then_some(remotes.max_volume),
        ..SiteOptions::default()
    }
}

fn options(args: &EncoderArgs) -> Options {
    Options {
        levels: !args.loudness.no_loudness,
        ..Options::default()
    }
}

fn remotes(args: &RemoteArgs, loudness: &LoudnessArgs) -> Remotes {
    Remotes {
        levels: !loudness.no_loudness,
        page: args.page.unwrap_or(ServerAt::OwnPort),
        names: args.http_name.clone(),
        mpd: args.mpd.unwrap_or_default(),
        control: match args.control.as_deref() {
            Some("everyone") => Control::Everyone,
            Some("guests") => Control::Guests,
            _ => Control::Key,
        },
    }
}

/// The settings that `send`, `add` and `announce` share. The music goes into [`Extras`].
fn send_config(encoder: &EncoderArgs, common: &CommonArgs) -> SendConfig {
    SendConfig {
        common: common_config(common),
        files: Vec::new(),
        looped: false,
        encoder: EncoderConfig {
            bitrate_kbps: encoder.bitrate,
            complexity: encoder.complexity,
        },
        buffer: match common.buffer {
            Some(Buffer::Fixed(buffer)) => buffer,
            Some(Buffer::Auto) | None => DEFAULT_BUFFER,
        },
        listens: false,
    }
}

fn listen_config(args: &ListenArgs) -> ListenConfig {
    ListenConfig {
        common: common_config(&args.common),
        output: args.output.clone(),
        volume: args.volume,
        once: args.once,
        timeout: args.timeout,
        buffer: match args.common.buffer {
            None => BufferChoice::Station,
            Some(Buffer::Fixed(buffer)) => BufferChoice::Fixed(buffer),
            Some(Buffer::Auto) => {
                let (min, max) = buffer_limits(args);
                BufferChoice::Auto { min, max }
            }
        },
        delay_us: args.room.0.delay_us(),
        standby: !args.no_standby,
        priority: args.priority,
        cache_bytes: args.cache,
    }
}
