//! The node as a pure state machine, which decides what is on air, when, and which node sends it.
//!
//! * [`clock`]: the station clock as an affine map of the local one
//! * [`queue`]: the songs in play order, and the operations that change them
//! * [`timeline`]: which frame of which song is due when
//! * [`plan`]: the queue and the timeline together, identified by a digest; [`plan_error`]: why a received one is rejected
//! * [`planner`]: the leader's changes to the plan; [`supplier`]: a node's own songs
//! * [`replication`]: copying the plan and the packets
//! * [`mix`]: voices and fades over the music, and live sound
//! * [`pacing`]: which frames fall due now
//! * [`arrival_clock`]: when the leader's next frame should arrive
//! * [`frame_history`]: which frames were recently on air
//! * [`roster`]: the other nodes, and the order of heirs; [`attendance`]: which listeners are missing
//! * [`directory`]: which stations are on air, and where
//! * [`multicast_health`]: whether multicast reaches this node well; [`delivery`]: unicast where it does not
//! * [`random`]: a seeded generator, for random waits
//! * [`repair`]: requests for lost frames, and their retransmission
//! * [`relays`]: which node relays the station to a server; [`outlet`]: the sending side of a bridge
//! * `election`: candidacy and votes; `contest`: which of two leaders stays; `reporting`: when health reports are sent
//! * `plausibility`: checks on a leader's messages; `rejections`: counters and warnings for rejected ones
//! * `budget`: a rate limit; `flaws`: deliberate faults for the simulator
//! * [`node`]: one node: founding, following, covering, claiming, leading, the end
//!
//! Nothing here uses a socket, thread, clock, file or random source: `now` is an argument, and actions are return values.

pub mod arrival_clock;
pub mod attendance;
pub mod budget;
pub mod clock;
pub(crate) mod contest;
pub mod delivery;
pub mod directory;
mod election;
mod flaws;
pub mod frame_history;
pub mod mix;
pub mod multicast_health;
pub mod node;
pub mod outlet;
pub mod pacing;
pub mod plan;
pub mod plan_error;
pub mod planner;
mod plausibility;
pub mod queue;
pub mod random;
mod rejections;
pub mod relays;
pub mod repair;
pub mod replication;
mod reporting;
pub mod roster;
mod stopped;
pub mod supplier;
pub mod timeline;

pub use lanradio_wire::frames::Frames;
pub use node::{Config, Event, Node, NodeOutput};
