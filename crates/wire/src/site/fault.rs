//! The faults that only a node itself can observe, which its beacons carry to the rest of the site.

use serde::{Deserialize, Serialize};

/// The most faults in a beacon. With that many of the longest, it still fits one datagram.
pub const MAX_FAULTS: usize = 8;
/// The subject of [`Cause::Dropouts`] that are not the network's fault. It is a subject because 0.1.3 would not recognise a new cause.
pub const AT_THE_DEVICE: &str = "device";
/// The subject of [`Cause::CannotStore`] if the files are only in memory. It is a subject for the same reason.
pub const IN_MEMORY: &str = "memory";
/// The subject of [`Cause::SongsUnavailable`] if no song can play.
pub const ALL_SONGS: &str = "all";

/// Something that is wrong at a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// What is wrong.
    pub cause: Cause,
    /// The name of the thing that the cause refers to, or nothing. It is at most as long as a node's name.
    pub subject: String,
    /// The age of the node's process when the fault began, in seconds. Unlike a time of day, that needs no trusted clock.
    pub began_s: u32,
}

/// The kinds of fault. A beacon that cannot hold all faults has the first in this order. New variants go before the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Cause {
    /// Its sound device is missing or broken.
    NoDevice,
    /// Its station is playing, but it gets no sound.
    NoSignal,
    /// Its sound keeps having gaps. The subject is [`AT_THE_DEVICE`] if no frame was missing.
    Dropouts,
    /// The radio with this name does not answer it.
    RadioUnreachable,
    /// The station that it leads has songs to play, but keeps waiting for their frames.
    StationWaiting,
    /// The station that it leads has songs that cannot be played. The subject is [`ALL_SONGS`] if it is silent because of that.
    SongsUnavailable,
    /// The music of the rule with this id is due, but has not started.
    MusicCannotStart,
    /// Its disk is full.
    DiskFull,
    /// Its disk is read-only.
    DiskReadOnly,
    /// Its disk hangs, or fails in another way.
    DiskFailing,
    /// Its disk works, but it lacks a folder or the permission for its files, or they are of a newer release, or [`IN_MEMORY`].
    CannotStore,
    /// Its library folder with this name does not respond.
    FolderHangs,
    /// An edit of this setting was made here, and has lost to one whose author did not know it.
    EditOverruled,
    /// The listener with this name has vanished from the station that it leads.
    ListenerLost,
    /// The listener with this name reports no sound to it. Older releases have no other way to report that.
    ListenerSilent,
    /// One of its bells has rung before its time, and will not ring again. The subject is the interval between the two.
    BellRangEarly,
    /// It cannot switch its amplifier. The subject is `on` or `off`.
    AmplifierFails,
    /// Its desktop's output is muted.
    SinkMuted,
    /// Its stream is muted in its desktop's mixer.
    StreamMuted,
    /// It plays late, because its sound device needs a longer buffer. The subject is that buffer, as in `700ms`.
    SlowDevice,
    /// It plays late, because it has a buffer of its own. The subject is the buffer that would do for all rooms.
    OwnBuffer,
    /// It has no leader, and hears fewer nodes than its station's quorum.
    NoQuorum,
    /// The quorum of the station that it leads is no majority. The subject is the smallest majority.
    QuorumTooLow,
    /// It has been muted or at 0 % through a bell or an opening time.
    LeftMuted,
    /// It leads standbys on other computers, and none has ever connected to it.
    Unreachable,
    /// Its copies do not grow, because it cannot connect to the node with this name.
    CannotConnect,
    /// Its copies do not grow, although it can connect to the node with this name.
    CopyStalled,
    /// It plays, but does not know the station clock well enough to be in step.
    ClockUncertain,
    /// A cause that only a later release knows. It is never sent.
    #[serde(other)]
    Unknown,
}
