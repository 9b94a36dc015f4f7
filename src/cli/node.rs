//! The commands that run a node (`send`, `add`, `announce` and `listen`), and the translation of their flags into its configuration.
//!
//! Each calls `target` only after it has checked its files, because deriving the keys is slow, and may ask for the passphrase.

use std::time::Duration;

use super::args::{
    AddArgs, AnnounceArgs, CommonArgs, EncoderArgs, ListenArgs, LoudnessArgs, OrderArgs,
    RemoteArgs, ResidentArgs, SendArgs,
};
use super::music::{self, fallback, find_music};
use super::settings::Source;
use super::values::Buffer;
use crate::api::remotes::{Control, Remotes, ServerAt};
use crate::base::console::{Console, NoConsole};
use crate::base::error::AppError;
use crate::features::announce::commands as announce;
use crate::features::library::offer::{LibraryOptions, Offer};
use crate::features::station::commands::audience;
use crate::features::station::demands::{Demand, Flag};
use crate::network::client::CommandClient;
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::output::room::VolumeSettings;
use crate::runtime::commands::listen;
use crate::runtime::commands::send::{self, Place, Task};
use crate::runtime::config::{DEFAULT_BUFFER, SiteOptions};
use crate::sources::encoder::Encoding;
use crate::sources::live::capture::Input;
use crate::sources::live::config::LiveConfig;
use crate::sources::song_list::Songs;
use crate::sources::voice::{Speech, Voice};
use lanradio_core::playout::player::BufferChoice;
use lanradio_media::opus::EncoderConfig;
use lanradio_sys::sockets::Join;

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
    let fallback = fallback(args, console)?;
    let (items, awaited) = music::to_send(args, console)?;
    let offer = music::offer(args, items.iter().chain(&fallback), console)?;
    let settings = send::Settings {
        songs: Songs {
            files: items,
            awaited,
            fallback,
            folders: music::watched_folders(&args.files),
            fallback_folders: music::watched_folders(order.fallback.as_slice()),
            is_looped: args.r#loop,
            is_shuffled: args.shuffle,
            ..Songs::default()
        },
        live: live(order, source),
        replaces: args.replace,
        listen: args.listen.then(|| volume(&args.remotes)),
        remotes: remotes(&args.remotes, &args.encoder.loudness),
        is_unicast_only: args.unicast,
        demands: send_demands(args, source),
        amplifier: args.amplifier.config(),
        site: SiteOptions {
            library: LibraryOptions::Own(offer),
            allows_private_addresses: args.offer.allow_private_addresses,
            ..site_options(&args.remotes, &args.residence)
        },
        ..send_settings(Task::Send, &args.encoder, &args.common, source)
    };
    send::run(settings, &target()?, console)
}

/// Runs `add` with files.
pub(super) fn add(
    args: &AddArgs,
    place: Place,
    target: impl FnOnce() -> Result<Target, AppError>,
    source: &dyn Fn(&str) -> Source,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let place = if args.now { Place::Next } else { place };
    let mut settings = send_settings(Task::Add(place), &args.encoder, &args.common, source);
    settings.songs.files = find_music(&args.files, console)?;
    settings.songs.plays_now = args.now;
    let target = target()?;
    send::run(settings, &target, console)?;
    // The music has been added, so a failure here is no failure of the command.
    if let Ok(mut transport) = side_transport(&args.common, &target) {
        let client = &mut CommandClient::new(&mut transport, console);
        if let Some(rooms) = audience::fetch_after_adding(client) {
            client.note(&format!("the music plays {rooms}"));
        }
    }
    Ok(())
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
    let chimes = args.chime;
    if let Some(address) = args.address(source("everywhere") > source("room")) {
        let network = network_config(&args.common);
        let open = || Voice::open(&speech, chimes, encoding(&args.encoder));
        return announce::run(&network, &target()?, &address, (&speech, open), console);
    }
    let task = Task::Announce { speech, chimes };
    let settings = send_settings(task, &args.encoder, &args.common, source);
    send::run(settings, &target()?, console)
}

/// Runs `listen`.
pub(super) fn listen(
    args: &ListenArgs,
    target: impl FnOnce() -> Result<Target, AppError>,
    source: &dyn Fn(&str) -> Source,
    console: &mut dyn Console,
) -> Result<(), AppError> {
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
        ..site_options(&args.remotes, &args.residence)
    };
    let settings = listen::Settings {
        network: network_config(&args.common),
        output: args.output.clone(),
        volume: VolumeSettings {
            percent: args.volume,
            ignores_stored: source("volume") > Source::Default,
            ..volume(&args.remotes)
        },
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
        bitrate_kbps: args.bitrate,
        amplifier: args.amplifier.config(),
        remotes: remotes(&args.remotes, &args.loudness),
        site,
    };
    listen::run(settings, &target()?, console)
}

/// The configuration that all commands share.
pub(super) fn network_config(args: &CommonArgs) -> NetworkConfig {
    NetworkConfig {
        group: args.group,
        interface: args.interface.clone(),
        ttl: args.ttl,
        name: args.name.clone(),
        events: args.events.clone(),
        http: args.http,
        quorum: args.quorum,
        peers: args.peer.clone(),
    }
}

/// A transport through which to ask the site before or after a command. It prints nothing, and leaves the event file alone.
pub(super) fn side_transport(args: &CommonArgs, target: &Target) -> Result<Transport, AppError> {
    let config = NetworkConfig {
        events: None,
        ..network_config(args)
    };
    Transport::begin(&config, target, Join::CONTROL, &mut NoConsole)
}

/// The live input of `send`. Of `--input` and `--live`, the one from the stronger source counts.
pub(super) fn live(args: &OrderArgs, source: &dyn Fn(&str) -> Source) -> Option<LiveConfig> {
    let (input, channel) = match &args.input {
        Some(name) if source("input") > source("live") => {
            (Input::Device(name.clone()), args.input_channel)
        }
        _ => (
            Input::Pipe(args.live.clone()?, args.live_rate),
            Default::default(),
        ),
    };
    Some(LiveConfig {
        input,
        format: args.live_format,
        channel,
        idle: args.live_idle,
        threshold_dbfs: args.live_threshold,
    })
}

/// The limits of `--buffer auto`.
pub(super) fn buffer_limits(args: &ListenArgs) -> (Duration, Duration) {
    (
        args.min_buffer.unwrap_or(MIN_BUFFER),
        args.max_buffer.unwrap_or(MAX_BUFFER),
    )
}

/// The volume of a room without `--volume`.
fn volume(args: &RemoteArgs) -> VolumeSettings {
    VolumeSettings {
        percent: 100,
        max_percent: args.max_volume.unwrap_or(lanradio_wire::room::MAX_VOLUME),
        remembers: true,
        ignores_stored: false,
    }
}

fn site_options(remotes: &RemoteArgs, residence: &ResidentArgs) -> SiteOptions {
    SiteOptions {
        is_resident: residence.resident,
        clock: residence.clock.source(),
        disk_cache_bytes: residence.disk_cache,
        max_volume: remotes.max_volume,
        ..SiteOptions::default()
    }
}

fn encoding(args: &EncoderArgs) -> Encoding {
    Encoding {
        config: EncoderConfig {
            bitrate_kbps: args.bitrate,
            complexity: args.complexity,
        },
        levels: !args.loudness.no_loudness,
        has_fallback: false,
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

/// The shared flags that concern the whole station, with their ids. The quorum comes first, so that a command that fails for it has
/// changed nothing.
fn station_flags(common: &CommonArgs) -> impl Iterator<Item = (&'static str, Flag)> {
    let quorum = common.quorum.map(|quorum| ("quorum", Flag::Quorum(quorum)));
    let buffer = common.buffer.map(|buffer| match buffer {
        Buffer::Fixed(buffer) => ("buffer", Flag::Buffer(buffer)),
        Buffer::Auto => ("buffer", Flag::ForListener("--buffer auto")),
    });
    quorum.into_iter().chain(buffer)
}

/// What `send` asks of its station. Only a typed flag can end the command, and none ends a resident, which is a service.
fn send_demands(args: &SendArgs, source: &dyn Fn(&str) -> Source) -> Vec<Demand> {
    let has_idle_amplifier = !args.listen && args.amplifier.config().is_some();
    let is_required = |id| source(id) == Source::Typed && !args.residence.resident;
    station_flags(&args.common)
        .chain(args.unicast.then_some(("unicast", Flag::Unicast)))
        .chain(has_idle_amplifier.then_some(("amplifier", Flag::ForListener("--amplifier"))))
        .map(|(id, flag)| Demand::new(flag, is_required(id)))
        .collect()
}

/// The settings from the flags that `send`, `add` and `announce` share.
fn send_settings(
    task: Task,
    encoder: &EncoderArgs,
    common: &CommonArgs,
    source: &dyn Fn(&str) -> Source,
) -> send::Settings {
    // A stored buffer may be meant for this computer's room, and a passing command must not give it to a running station.
    let demands = station_flags(common).filter_map(|(id, flag)| {
        let is_typed = source(id) == Source::Typed;
        (is_typed || matches!(flag, Flag::Quorum(_))).then(|| Demand::new(flag, is_typed))
    });
    send::Settings {
        task,
        network: network_config(common),
        encoding: encoding(encoder),
        buffer: match common.buffer {
            Some(Buffer::Fixed(buffer)) => buffer,
            Some(Buffer::Auto) | None => DEFAULT_BUFFER,
        },
        songs: Songs::default(),
        live: None,
        replaces: false,
        is_unicast_only: false,
        demands: demands.collect(),
        listen: None,
        amplifier: None,
        remotes: Remotes::default(),
        site: SiteOptions::default(),
    }
}
