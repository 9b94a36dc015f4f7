//! The `lanradio bridge` command, which forwards a station between two networks.
//!
//! The station may be on either network. Each side has its own thread, which is a member of the station that it hears (`engine::inlet`) and
//! acts as the leader for the station that the other side hears (`station::outlet`). With a passphrase, each side has its own gate.

use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, TryRecvError, bounded};

use crate::console::{Console, Status};
use crate::error::AppError;
use crate::node::member::{Member, MemberConfig};
use crate::node::session::{CommonConfig, Session};
use crate::node::target::Target;
use crate::sources::upload::temporary_node;
use lanradio_core::station::node::Output;
use lanradio_core::station::outlet::{Crossing, Outlet};
use lanradio_sys::sockets::Join;
use lanradio_sys::wait::Waker;
use lanradio_sys::{interface, system, thread};
use lanradio_wire::Channel;
use lanradio_wire::control::Message;

const SECOND: Duration = Duration::from_secs(1);
/// What may wait for the other side: ten seconds. More is dropped, as a network would.
const WAITING: usize = 600;

/// What one side tells the other.
enum Word {
    /// It has its network, and is woken by this.
    Ready(Waker),
    Crossing(Crossing),
    Note(String),
    Warning(String),
    Failed(AppError),
}

/// Runs until Ctrl-C, between the interface of `config` and the `other` one. On a computer with two networks, neither has to be named.
///
/// # Errors
/// If it is not clear which two are meant, or one of them cannot be used.
pub fn run(
    config: &CommonConfig,
    other: Option<&str>,
    target: &Target,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let [first, second] = networks(config, other)?.map(Some);
    let first = CommonConfig {
        interface: first,
        http: None,
        ..config.clone()
    };
    let second = CommonConfig {
        interface: second,
        events: None,
        ..first.clone()
    };
    let ((to_first, at_first), (to_second, at_second), its_target) =
        (bounded(WAITING), bounded(WAITING), target.clone());
    thread::spawn("bridge", move || {
        if let Err(error) = side(
            &second,
            &its_target,
            &to_first,
            &at_second,
            &mut Words(&to_first),
        ) {
            let _first_has_ended = to_first.send(Word::Failed(error));
        }
    })?;
    system::awake(|| side(&first, target, &to_second, &at_first, console))
}

fn networks(config: &CommonConfig, other: Option<&str>) -> Result<[String; 2], AppError> {
    let group = config.group.ip();
    // One that is not there yet is waited for.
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
                .filter(|one| one.why_skipped(group).is_none())
                .map(|one| one.name),
        );
    }
    names.dedup();
    names.try_into().map_err(|_| AppError::Refused("a bridge needs exactly two networks; name them, as in --interface eth0 --to wlan0 (lanradio devices lists the interfaces)".into()))
}

fn side(
    config: &CommonConfig,
    target: &Target,
    to_other: &Sender<Word>,
    words: &Receiver<Word>,
    console: &mut dyn Console,
) -> Result<(), AppError> {
    let Some(mut session) = Session::await_network(config, target, Join::ALL, None, console)?
    else {
        return Ok(());
    };
    let mut member = Member::start(
        &MemberConfig::passing_on(config, false, temporary_node::add),
        &mut session,
        console,
    )?;
    let _other_has_ended = to_other.send(Word::Ready(session.waiter.waker()));
    let clock = session.clock;
    let (mut outlet, mut other, mut next_second, mut carried) =
        (Outlet::new(clock.now()), None::<Waker>, clock.now(), None);
    while !session.signals.stop_asked() {
        let deadlines = [member.engine.poll_timeout(), outlet.poll_timeout()];
        session.wait(
            deadlines.into_iter().flatten().fold(next_second, Ord::min),
            true,
        );
        let own = session.sockets.local_addr();
        session.drain(|datagram| {
            let Ok(datagram) = datagram else { return };
            let message = matches!(datagram.channel, Channel::Control | Channel::Unicast)
                .then(|| Message::parse(datagram.bytes).ok())
                .flatten();
            if let Some(message) = &message {
                outlet.handle_control((datagram.from, own), message, datagram.arrived, clock.now());
            }
            if let (Some(crossing), Some(other)) = (
                member.engine.handle_at_bridge(
                    &datagram,
                    message,
                    &mut member.library,
                    clock.now(),
                ),
                &other,
            ) {
                let _dropped_if_full = to_other.try_send(Word::Crossing(crossing));
                other.wake();
            }
        });
        loop {
            match words.try_recv() {
                Ok(Word::Ready(waker)) => other = Some(waker),
                Ok(Word::Crossing(crossing)) => outlet.handle_crossing(crossing, clock.now()),
                Ok(Word::Note(text)) => console.note(&text),
                Ok(Word::Warning(text)) => session.warn(console, &text),
                Ok(Word::Failed(error)) => return Err(error),
                Err(TryRecvError::Empty) => break,
                Err(TryRecvError::Disconnected) => return Ok(()),
            }
        }
        speak(&mut outlet, &mut session);
        member.turn(&mut session, console);
        while member.act(&mut session, console).is_some() {}
        if clock.now() >= next_second {
            next_second = clock.now() + SECOND;
            session.look_after(console);
            member.look_after(&mut session, console);
            if std::mem::replace(&mut carried, outlet.carries(clock.now())) != carried {
                console.note(&in_words(carried, session.interface()));
            }
        }
    }
    Ok(())
}

fn speak(outlet: &mut Outlet, session: &mut Session) {
    outlet.handle_timeout(session.clock.now());
    while let Some(output) = outlet.poll_output() {
        // The member tells of a network that is gone.
        match output {
            Output::Media(frame) => _ = session.send_media(frame.to_bytes()),
            Output::Rtcp(bytes) => _ = session.send_rtcp(bytes),
            Output::Control { to: None, message } => _ = session.send_control(&message),
            Output::Control {
                to: Some(to),
                message,
            } => session.send_to(to, &message),
            _ => {}
        }
    }
}

fn in_words(carries: Option<bool>, network: &str) -> String {
    match carries {
        Some(true) => format!("forwarding the station to {network}"),
        Some(false) => format!("standing by: {network} already has a station or another bridge"),
        None => format!("no station to forward to {network}"),
    }
}

/// The second side speaks through the first one.
struct Words<'a>(&'a Sender<Word>);

impl Console for Words<'_> {
    fn note(&mut self, text: &str) {
        let _dropped_if_full = self.0.try_send(Word::Note(text.into()));
    }

    fn detail(&mut self, _: &str) {}

    fn warn(&mut self, text: &str) {
        let _dropped_if_full = self.0.try_send(Word::Warning(text.into()));
    }

    fn status(&mut self, _: &Status<'_>) {}

    fn finish(&mut self) {}
}
