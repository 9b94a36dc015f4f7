//! Every documented path of the releases 0.1.0 to 0.1.4. This file stops compiling if one of them goes away.
//!
//! Add to this list at each release, and never remove from it.

#![allow(unused_imports, reason = "naming the paths is the test")]

use lanradio::app::bridge::run as _;
use lanradio::app::console::{
    Audience as _, Console as _, Kind as _, Severity as _, Status as _, Trouble as _,
};
use lanradio::app::control::{
    Form as _, Status as _, dismiss as _, status as _, stop as _, stop_at as _,
};
use lanradio::app::describe::{of as _, run as _};
use lanradio::app::devices::run as _;
use lanradio::app::doctor::{Findings as _, run as _};
use lanradio::app::error::AppError as _;
use lanradio::app::key::{Action as _, run as _};
use lanradio::app::listen::{ListenConfig as _, Room as _, in_room as _, run as _};
use lanradio::app::output::{Output as _, OutputConfig as _};
use lanradio::app::page_address::find as _;
use lanradio::app::queue::{SeekTo as _, Wish as _, change as _, show as _};
use lanradio::app::relay::{Mount as _, run as _};
use lanradio::app::remotes::{Control as _, Remotes as _, ServerAt as _};
use lanradio::app::rooms::volume as _;
use lanradio::app::send::{
    Input as _, Options as _, Place as _, SendConfig as _, Speech as _, add as _, announce as _,
    run as _, run_with as _,
};
use lanradio::app::session::{CommonConfig as _, Left as _, Moved as _};
use lanradio::app::stations::run as _;
use lanradio::app::target::{Station as _, Target as _};
use lanradio::media::SAMPLE_RATE as _;
use lanradio::media::apart::{Apart as _, REACH as _, WINDOW as _, summary as _};
use lanradio::media::copied_track::CopiedTrack as _;
use lanradio::media::device_rate::{DELAY as _, DEVICE_RATES as _, DeviceRate as _};
use lanradio::media::downmix::{Downmix as _, MAX_CHANNELS as _};
use lanradio::media::library::{Kept as _, Library as _};
use lanradio::media::ogg_export::{OggChain as _, OggOpus as _};
use lanradio::media::opus::{
    BITRATE_KBPS as _, Decoder as _, Encoder as _, EncoderConfig as _, FRAME_SAMPLES as _,
    FRAME_VALUES as _, LONGEST_VALUES as _, LOOKAHEAD as _, MAX_COMPLEXITY as _,
    MAX_PACKET_BYTES as _, OpusError as _, sample_to_i16 as _,
};
use lanradio::media::picture::Picture as _;
use lanradio::media::resample::{RATES as _, Resampler as _, samples_at_48k as _};
use lanradio::media::source::{MAX_BAD_PACKETS as _, Source as _};
use lanradio::media::source_error::SourceError as _;
use lanradio::media::tags::{AllTags as _, MAX_TAG_BYTES as _, Tags as _, clean as _};
use lanradio::media::track::{
    BLOCK_PACKETS as _, Digest as _, MAX_FRAMES as _, PushError as _, Track as _,
};
use lanradio::media::track_encoder::{
    TrackEncoder as _, encoded_bytes_estimate as _, frames_of as _,
};
use lanradio::time::{ClockMap as _, Instant as _, is_plausible as _};
use lanradio::wire::block::{
    BLOCK_FRAMES as _, Block as _, BlockError as _, MAX_TRACK_FRAMES as _,
};
use lanradio::wire::command::{
    Change as _, Command as _, Done as _, Hush as _, Outcome as _, Refusal as _, Repeat as _,
};
use lanradio::wire::control::{
    BUFFER_MS as _, ControlError as _, EndReason as _, Heartbeat as _, Held as _, Hello as _,
    MAX_BYTES as _, MAX_NAME_BYTES as _, MAX_TEXT_BYTES as _, Message as _, RunInfo as _,
    State as _, TrackInfo as _, VERSION as _,
};
use lanradio::wire::directory::{
    Listing as _, Notice as _, directory_of as _, groups_of as _, is_same_name as _,
};
use lanradio::wire::election::{
    CLAIM_AFTER as _, Confirm as _, GRACE as _, LeadRequest as _, MAX_HEIRS as _, MAX_LEAP as _,
    MAX_QUORUM as _, Offer as _, Refusal as _, Round as _, SILENT_AFTER as _, Stale as _,
    Succession as _, TakeoverReadiness as _, VoteRequest as _, VoteResponse as _,
    is_number_leap as _,
};
use lanradio::wire::foreign::{ForeignError as _, ForeignPacket as _};
use lanradio::wire::ids::{
    FRAME as _, FRAME_MICROS as _, FRAME_TICKS as _, FrameIndex as _, NodeId as _, Numbering as _,
    PlanDigest as _, RtpTimestamp as _, Seq as _, ShortTerm as _, Slot as _, StationId as _,
    Term as _, TrackId as _,
};
use lanradio::wire::keys::{Key as _, Keyring as _, Password as _, Purpose as _};
use lanradio::wire::mdns::{Offer as _, Reaction as _, Records as _, Service as _};
use lanradio::wire::media::{
    Element as _, Flags as _, HEADER_BYTES as _, MAX_PACKET_BYTES as _, MAX_PAYLOAD_BYTES as _,
    MediaError as _, MediaPacket as _, PAYLOAD_TYPE as _,
};
use lanradio::wire::opus::{FramingError as _, GRAIN_SAMPLES as _, MAX_SAMPLES as _, samples as _};
use lanradio::wire::presence::{
    Absence as _, Goodbye as _, MAX_ABSENCES as _, Missing as _, Ping as _, Pong as _,
};
use lanradio::wire::probe::{Probe as _, Time as _};
use lanradio::wire::relay::{MAX_TARGET_BYTES as _, Relaying as _, cipher as _};
use lanradio::wire::repair::{MAX_NACKED as _, MAX_REPAIR_BYTES as _, Nack as _, Repair as _};
use lanradio::wire::report::{
    BURST_CLASSES as _, Bursts as _, COUNT_LIMIT as _, Lately as _, MAX_DRIFT_PPB as _,
    MAX_JITTER_US as _, MAX_REPAIR_US as _, MAX_SYNC_US as _, NodeReport as _, RepairTimes as _,
    Report as _, Timing as _, Totals as _,
};
use lanradio::wire::room::{
    Loudness as _, MAX_VOLUME as _, SetVolume as _, Volume as _, VolumeChange as _, together as _,
};
use lanradio::wire::rtcp::{
    MAX_CNAME_BYTES as _, RtcpError as _, Sent as _, bye as _, goodbyes as _, sender_report as _,
    sent as _,
};
use lanradio::wire::sap::{announcement as _, destinations as _};
use lanradio::wire::sdp::{Description as _, Edition as _};
use lanradio::wire::seal::{
    Content as _, Greeting as _, Opened as _, Route as _, SealError as _, greet as _,
    is_tagged as _, open as _, open_media as _, overhear as _, seal as _, unchecked as _,
};
use lanradio::wire::signature::{
    ANSWER_TAG as _, Signed as _, Signer as _, Verifier as _, sign as _,
};
use lanradio::wire::{Channel as _, at_port as _, clip as _};

// The further paths that the documentation of 0.1.3 shows. Release 0.1.4 added none.
use lanradio::app::doctor::devices::run as _;
use lanradio::media::library::WholeTrack as _;
use lanradio::media::picture::MAX_PICTURE_BYTES as _;
use lanradio::media::source::{Description as _, SourceError as _, Survey as _, Tags as _};
use lanradio::wire::mdns::{
    Message as _, PORT as _, Query as _, Request as _, Response as _, UniqueName as _,
};
use lanradio::wire::report::{BUFFER_MS as _, Cuts as _};
use lanradio::wire::room::Weight as _;
use lanradio::wire::subscription::{
    Cookie as _, Forwarded as _, Status as _, Subscribe as _, Subscription as _,
};
use lanradio::wire::time::{ClockMap as _, Instant as _, is_plausible as _};
use lanradio::wire::{
    FRAME as _, FRAME_MICROS as _, FrameIndex as _, NodeId as _, PlanDigest as _,
    RtpTimestamp as _, Seq as _, Slot as _, StationId as _, Term as _, TrackId as _,
};
