//! The `lanradio bridge` command, which forwards a station between two networks.
//!
//! The station may be on either network. Each side is a node with its own thread and, with a passphrase, its own gate.

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded};

use crate::api::local_networks::Named;
use crate::base::console::{Console, Status};
use crate::base::error::AppError;
use crate::features::station::participant::{BridgeSide, Role, Sources};
use crate::network::target::Target;
use crate::network::transport::{NetworkConfig, Transport};
use crate::reporting::notice::Notice;
use crate::runtime::config::NodeConfig;
use crate::runtime::driver::Driver;
use crate::sources::encoder::Encoding;
use lanradio_core::station::outlet::Bridged;
use lanradio_sys::system::power::WakeLock;
use lanradio_sys::wait::Waker;
use lanradio_sys::{interface, thread};

/// The capacity of the channel to the other side: ten seconds. Further messages are dropped, as a network would drop them.
const CHANNEL_MESSAGES: usize = 600;

/// A message from one side of the bridge to the other.
enum BridgeMessage {
    /// The sending side has its network, and this waker wakes it.
    Ready(Waker),
    Bridged(Bridged),
    Notice(Notice),
    Failed(AppError),
}

/// Runs until Ctrl-C, between the interface of `config` and the `other` one. On a computer with two networks, neither has to be named.
///
/// # Errors
/// If it is unclear which two interfaces are meant, or one of them cannot be used.
pub(crate) fn run(
    config: &NetworkConfig,
    other: Option<&str>,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let [first, second] = networks(config, other)?;
    let [first_side, second_side] = [&first, &second].map(|name| Named::Interface(name.clone()));
    let first = NetworkConfig {
        interface: Some(first),
        http: None,
        ..config.clone()
    };
    let second = NetworkConfig {
        interface: Some(second),
        events: None,
        // Only the first side asks the peers. Otherwise both sides could join the same station.
        peers: Vec::new(),
        ..first.clone()
    };
    let (to_first, at_first) = bounded(CHANNEL_MESSAGES);
    let (to_second, at_second) = bounded(CHANNEL_MESSAGES);
    let second_target = target.clone();
    thread::spawn("bridge", move || {
        if let Err(error) = run_side(
            &second,
            first_side,
            &second_target,
            &to_first,
            &at_second,
            &mut Forwarder(&to_first),
        ) {
            // This fails only if the first side has already ended.
            let _ = to_first.send(BridgeMessage::Failed(error));
        }
    })?;
    let _awake = WakeLock::acquire();
    run_side(&first, second_side, target, &to_second, &at_first, console)
}

fn networks(config: &NetworkConfig, other: Option<&str>) -> Result<[String; 2], AppError> {
    let group = config.group.ip();
    // An interface that does not exist yet keeps the name as given, and the bridge waits for it.
    let name = |wanted: &str| {
        interface::choose(group, Some(wanted))
            .map_or(wanted.to_owned(), |choice| choice.interface.name)
    };
    let mut names: Vec<String> = config
        .interface
        .as_deref()
        .into_iter()
        .chain(other)
        .map(name)
        .collect();
    if names.is_empty() {
        names.extend(
            interface::list()?
                .into_iter()
                .filter(|candidate| candidate.why_skipped(group).is_none())
                .map(|candidate| candidate.name),
        );
    }
    names.dedup();
    names.try_into().map_err(|_| AppError::Refused("a bridge needs exactly two networks; name them, as in --interface eth0 --to wlan0 (lanradio devices lists the interfaces)".into()))
}

fn run_side(
    config: &NetworkConfig,
    other_side: Named,
    target: &Target,
    to_other: &Sender<BridgeMessage>,
    messages: &Receiver<BridgeMessage>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let Some(mut transport) = Transport::await_network(config, target, None, console)? else {
        return Ok(());
    };
    transport.system.set_also_local(other_side);
    let clock = transport.system.clock;
    let waker = transport.system.waiter.waker();
    let node = NodeConfig::for_forwarding(false);
    let role = Role::Bridge(Box::new(BridgeSide::new(clock.now())));
    let mut driver = Driver::start(
        transport,
        node,
        role,
        Sources::for_uploads(Encoding::default()),
        None,
        console,
    )?;
    // This fails only if the other side has already ended.
    let _ = to_other.send(BridgeMessage::Ready(waker));
    let mut other: Option<Waker> = None;
    driver.begin();
    while !driver.services.participant.is_done() {
        driver.sleep();
        loop {
            match messages.try_recv() {
                Ok(BridgeMessage::Ready(waker)) => other = Some(waker),
                Ok(BridgeMessage::Bridged(bridged)) => driver
                    .services
                    .participant
                    .handle_bridged(bridged, clock.now()),
                Ok(BridgeMessage::Notice(notice)) => driver.report(&notice),
                Ok(BridgeMessage::Failed(error)) => return Err(error),
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => return Ok(()),
            }
        }
        driver.turn();
        for bridged in driver.bridged.drain(..) {
            if let Some(other) = &other {
                // A full channel drops the message.
                let _ = to_other.try_send(BridgeMessage::Bridged(bridged));
                other.wake();
            }
        }
    }
    driver.finish()
}

/// The second side's console, which forwards its lines to the first side. Lines are dropped if the channel is full.
struct Forwarder<'a>(&'a Sender<BridgeMessage>);

impl Console for Forwarder<'_> {
    fn note(&mut self, text: &str) {
        let _ = self
            .0
            .try_send(BridgeMessage::Notice(Notice::Note(text.into())));
    }

    fn detail(&mut self, _: &str) {}

    fn warn(&mut self, text: &str) {
        let _ = self
            .0
            .try_send(BridgeMessage::Notice(Notice::Warning(text.into())));
    }

    fn status(&mut self, _: &Status<'_>) {}

    fn finish(&mut self) {}
}
