//! The faults that only a node itself can observe, which its beacons carry to the rest of the site.

use minicbor::{Decode, Decoder, Encode, decode};

/// The most faults in a beacon. With that many of the longest, it still fits one datagram.
pub const MAX_FAULTS: usize = 8;

/// Something that is wrong at a node.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct Fault {
    /// What is wrong.
    #[cbor(n(0), decode_with = "known_or_unknown")]
    pub cause: Cause,
    /// The name of the thing that the cause refers to, or nothing. It is at most as long as a node's name.
    #[n(1)]
    pub subject: String,
    /// The age of the node's process when the fault began, in seconds. Unlike a time of day, that needs no trusted clock.
    #[n(2)]
    pub began_s: u32,
}

/// The kinds of fault. A beacon that cannot hold all faults has the first in this order. A new cause takes the next free number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[cbor(index_only)]
pub enum Cause {
    /// Its sound device is missing or broken.
    #[n(0)]
    NoDevice,
    /// It keeps its sound device silent, because its computer sends what that device plays.
    #[n(1)]
    DeviceRecorded,
    /// Its station is playing, but it gets no sound.
    #[n(2)]
    NoSignal,
    /// Its sound keeps having gaps.
    #[n(3)]
    Dropouts,
    /// Its sound keeps having gaps, although no frame is missing.
    #[n(4)]
    DeviceDropouts,
    /// The radio with this name does not answer it.
    #[n(5)]
    RadioUnreachable,
    /// The station that it leads has songs to play, but keeps waiting for their frames.
    #[n(6)]
    StationWaiting,
    /// The station that it leads has songs that cannot be played.
    #[n(7)]
    SongsUnavailable,
    /// The station that it leads is silent, because none of its songs can be played.
    #[n(8)]
    AllSongsUnavailable,
    /// The music of the rule with this id is due, but has not started.
    #[n(9)]
    MusicCannotStart,
    /// Its disk is full.
    #[n(10)]
    DiskFull,
    /// Its disk is read-only.
    #[n(11)]
    DiskReadOnly,
    /// Its disk hangs, or fails in another way.
    #[n(12)]
    DiskFailing,
    /// Its disk works, but it lacks a folder or the permission for its files, or they are of a newer release.
    #[n(13)]
    CannotStore,
    /// It has a change of something saved, and every disk has failed before it had that change.
    #[n(37)]
    ChangeNotStored,
    /// Its files are only in memory.
    #[n(14)]
    StateInMemory,
    /// Other users can read its state directory.
    #[n(38)]
    StateNotPrivate,
    /// Its library folder with this name does not respond.
    #[n(15)]
    FolderHangs,
    /// An edit of this setting was made here, and has lost to one whose author did not know it.
    #[n(16)]
    EditOverruled,
    /// The listener with this name reports no sound to it. That covers a listener whose own beacons do not reach the site.
    #[n(18)]
    ListenerSilent,
    /// One of its bells has rung before its time, and will not ring again. The subject is the interval between the two.
    #[n(19)]
    BellRangEarly,
    /// It cannot switch its amplifier. The subject is `on` or `off`.
    #[n(20)]
    AmplifierFails,
    /// Its desktop's output is muted.
    #[n(21)]
    SinkMuted,
    /// Its stream is muted in its desktop's mixer.
    #[n(22)]
    StreamMuted,
    /// It plays late, because its sound device needs a longer buffer. The subject is that buffer, as in `700ms`.
    #[n(23)]
    SlowDevice,
    /// It plays late or early, because it has a buffer of its own. The subject is the buffer that would do for all rooms.
    #[n(24)]
    OwnBuffer,
    /// It has no leader, and hears fewer nodes than its station's quorum.
    #[n(25)]
    NoQuorum,
    /// The quorum of the station that it leads is no majority. The subject is the smallest majority.
    #[n(26)]
    QuorumTooLow,
    /// It has been muted or at 0 % through a bell or an opening time.
    #[n(27)]
    LeftMuted,
    /// It hears the node with this name, but cannot connect to it.
    #[n(29)]
    CannotConnect,
    /// Its copies do not grow, although it can connect to the node with this name.
    #[n(30)]
    CopyStalled,
    /// It plays, but does not know the station clock well enough to be in step.
    #[n(31)]
    ClockUncertain,
    /// It hears a computer with an older protocol. The subject is that computer's address.
    #[n(32)]
    OlderProtocol,
    /// It hears a computer with a newer protocol. The subject is that computer's address.
    #[n(33)]
    NewerProtocol,
    /// It has lately given up its site for this one. The subject is the name of the backup's file.
    #[n(34)]
    SiteGivenUp,

    /// Its station differs from one of its flags or settings. The subject is that flag, as in `--quorum 3`.
    #[n(35)]
    StationDiffers,
    /// It is a sender with a setting that applies only to a listener. The subject is that flag.
    #[n(36)]
    ListenerSetting,
    /// The listener with this name has vanished from the station that it leads. Many visitors may have, so this comes last.
    #[n(17)]
    ListenerLost,
    /// A cause that only a later release knows. It is never sent.
    #[n(255)]
    Unknown,
}

/// Decodes a cause. That of a later release must not make the whole beacon unreadable.
fn known_or_unknown<C>(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Cause, decode::Error> {
    match decoder.decode() {
        Err(error) if error.is_unknown_variant() => Ok(Cause::Unknown),
        result => result,
    }
}
