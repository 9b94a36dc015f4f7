//! Diagnosis of firewalls, switches and other computers from the results of the network probe.

use std::net::SocketAddr;
use std::time::Duration;

use serde_json::json;

use super::finding::Findings;
use super::rooms::Rooms;
use super::site;
use super::sounding::{Node, Sounding};
use super::stream::Stream;
use crate::control::neighbours::is_neighbour;
use crate::monitor::health_details::{clock, of_ms};
use crate::node::http_client::{self, FetchError};
use crate::node::session::Session;
use lanradio_core::station::multicast_health::Link;
use lanradio_sys::sockets::ports;
use lanradio_sys::system::sockets::has_old_querier;
use lanradio_wire::at_port;

/// Repair makes up for twice this share of packets, in per cent; with less in reserve a bad minute is heard.
const BAD_LOSS: f64 = 5.0;
/// A buffer should last for so many slow round trips: a repair may need several.
const ROUND_TRIPS: u32 = 5;
/// The buffer of a station that is not on air.
const USUAL_BUFFER: Duration = Duration::from_millis(500);
/// With fewer pings or frames nothing can be said.
const ENOUGH: usize = 8;
/// Clocks that differ by more make logs hard to compare.
const APART: Duration = Duration::from_secs(60);
const TCP_TIMEOUT: Duration = Duration::from_secs(1);
const TCP_TRIES: usize = 3;

const SWITCH: &str = "on the access point, turn off client isolation and multicast filters; on a switch with IGMP snooping, turn on the querier";
const FILTER: &str = "on the access point, turn off multicast filters";
const DTIM: &str = "on the access point, set the DTIM interval to 1, or turn on multicast-to-unicast conversion; or turn off Wi-Fi power saving on this computer";
const WEAK: &str = "on Wi-Fi, move closer to the access point, use 5 GHz, turn off power saving, or use Ethernet; on Ethernet, try another cable";

pub(super) fn judge(
    sounding: &Sounding,
    rooms: &Rooms,
    session: &Session,
    findings: &mut Findings,
) {
    if session.sockets.interface().link(session.group.ip()) != Link::There {
        return; // that was found, and explains all the rest
    }
    let has_multicast = !session.sockets.interface().lacks_multicast();
    let has_querier = has_multicast && querier(sounding, session, findings);
    if has_multicast && !session.hears_itself {
        findings.problem(
            "firewall",
            "this computer does not receive its own multicast packets: its firewall drops them",
            &let_in("udp", session),
        );
    }
    let has_strangers = site::strangers(session, findings);
    if sounding.nodes.is_empty() && !has_strangers {
        let start = format!(
            "run `lanradio listen` or `lanradio doctor` on another computer. If lanradio is already running there, check that computer's firewall, and name it with --peer HOST; {SWITCH}"
        );
        let tell = if session.sockets.interface().loopback {
            Findings::note
        } else {
            Findings::problem
        };
        tell(
            findings,
            "others",
            "no other computer answers: either none is running lanradio, or the network drops multicast and broadcast",
            &session.other_stations().unwrap_or(start),
        );
    }
    if let Some(stream) = &sounding.stream {
        music(stream, session, findings);
    }
    let buffer = sounding
        .stream
        .as_ref()
        .map_or(USUAL_BUFFER, |stream| stream.buffer);
    for (at, node) in sounding
        .nodes
        .iter()
        .filter(|(_, node)| node.pings >= ENOUGH)
    {
        let other = Other {
            who: format!("{} ({})", node.name, at.ip()),
            at: *at,
            node,
            delivery: rooms.delivery_at(*at),
            is_responder: session.responders().contains(at),
            has_querier,
            session,
        };
        if node.has_left(sounding.ended) {
            findings.note(
                "others",
                format!("{} left during the test", other.who),
                "if that is unexpected, run `lanradio doctor` again",
            );
        } else if !other.is_of_first_release(findings) {
            other.ways(findings);
            other.quality(buffer, findings);
            other.differences(findings);
        }
    }
}

/// Returns whether there is a querier.
fn querier(sounding: &Sounding, session: &Session, findings: &mut Findings) -> bool {
    let interface = session.sockets.interface();
    let is_there =
        sounding.querier == Some(true) || session.group.is_ipv4() && has_old_querier(interface);
    if is_there {
        findings.ok(
            "querier",
            "there is a querier, so switches keep track of which computers listen",
        );
    } else if !interface.loopback {
        let text = match sounding.querier {
            Some(_) => "no querier was heard; a querier sends a query only about every two minutes",
            None => "cannot check for a querier: that needs root on Linux",
        };
        let remedy = "if multicast stops after a few minutes, check with `sudo -E lanradio doctor --duration 130s`, and turn on the router's IGMP querier";
        findings.note("querier", text, remedy);
    }
    is_there
}

/// Whether a leader was found that can send by unicast: only such leaders answer queries.
fn offers_unicast(session: &Session) -> bool {
    session.search.leaders_of_group().next().is_some()
}

fn is_unicast_only(session: &Session) -> bool {
    let mut leaders = session.search.leaders_of_group();
    leaders.any(|(_, here)| here.is_unicast_only)
}

fn music(stream: &Stream, session: &Session, findings: &mut Findings) {
    let (sent, arrived) = stream.frames();
    if is_unicast_only(session) {
        return findings.ok(
            "delivery",
            "the station sends its music only by unicast (--unicast)",
        );
    }
    if sent < ENOUGH {
        return;
    }
    let instead = match offers_unicast(session) {
        true => "; a room here gets the music by unicast instead",
        false => "",
    };
    let text = format!("{arrived} of {sent} audio packets arrived by multicast");
    match loss_percent(sent, arrived) {
        _ if arrived == 0 => {
            let text = format!(
                "the sender's heartbeats arrive, but no music does: a firewall drops UDP port {}{instead}",
                session.group.port()
            );
            findings.problem("firewall", text, &let_in("udp", session));
        }
        loss if loss > BAD_LOSS => findings.problem(
            "loss",
            format!("{text}: a loss of {loss:.0} %{instead}"),
            WEAK,
        ),
        _ => findings.ok("loss", text),
    }
    if let Some(interval) = stream.burst_interval() {
        let text = format!(
            "multicast arrives in bursts every {} ms, as from an access point that holds it for sleeping devices",
            interval.as_millis()
        );
        match 2 * interval > stream.buffer {
            true => findings.problem("bursts", text + instead, DTIM),
            false => findings.note("bursts", text, DTIM),
        }
    }
}

/// Another node, as it is judged.
struct Other<'a> {
    who: String,
    at: SocketAddr,
    node: &'a Node,
    /// How it gets its sound, if the leader says.
    delivery: Option<&'a str>,
    /// It answers queries, so it can subscribe to a station that starts later.
    is_responder: bool,
    has_querier: bool,
    session: &'a Session,
}

impl Other<'_> {
    /// Knocks at its TCP port. The first release does not know the path, nor does it answer pings.
    fn is_of_first_release(&self, findings: &mut Findings) -> bool {
        let (who, port) = (&self.who, self.node.http_port);
        if port == 0 || self.session.signals.stop_asked() {
            return false;
        }
        let mut tries = (0..TCP_TRIES)
            .map(|_| http_client::nonce(self.session.home(), at_port(self.at, port), TCP_TIMEOUT));
        match tries.find(|answer| !matches!(answer, Err(FetchError::Failed { .. }))) {
            Some(Err(FetchError::Refused { status: 404, .. })) => {
                findings.problem(
                    "version",
                    format!("{who} runs an older version of lanradio, which `doctor` cannot test"),
                    "update lanradio on that computer",
                );
                return true;
            }
            Some(_) => {}
            None => {
                let text = format!(
                    "{who} does not answer on TCP port {port}: a firewall prevents other computers from copying its music"
                );
                findings.problem(
                    "firewall",
                    text,
                    &format!("on that computer, {}", let_in("tcp", self.session)),
                );
            }
        }
        false
    }

    fn ways(&self, findings: &mut Findings) {
        let (who, inbound, outbound) = (&self.who, self.node.inbound, self.node.outbound);
        let firewall = let_in("udp", self.session);
        if self.node.pong.is_none() {
            let text = format!(
                "packets from {who} arrive here, but it receives nothing from this computer, by multicast or unicast"
            );
            return findings.problem("firewall", text, &format!("on that computer, {firewall}"));
        }
        let ways = [
            (inbound.multicast, "multicast", "from", "on this computer"),
            (outbound.multicast, "multicast", "to", "on that computer"),
            (inbound.unicast, "unicast", "from", "on this computer"),
            (outbound.unicast, "unicast", "to", "on that computer"),
        ];
        for (_, way, direction, end) in ways.iter().filter(|(works, ..)| !works) {
            let text = format!("{way} {direction} {who} does not arrive");
            let firewall = format!("{end}, {firewall}");
            match inbound.unicast && outbound.unicast {
                true => self.missing_multicast(&text, &firewall, findings),
                false => findings.problem(
                    way,
                    text,
                    &format!("{firewall}. If it has no firewall: {SWITCH}"),
                ),
            }
        }
        if ways.iter().all(|(works, ..)| *works) {
            findings.ok(
                "others",
                format!("{who} is reachable in both directions, by multicast and unicast"),
            );
        }
    }

    /// Reports that multicast fails in one direction, although unicast works in both.
    fn missing_multicast(&self, text: &str, firewall: &str, findings: &mut Findings) {
        let session = self.session;
        let text = match offers_unicast(session) || self.is_responder {
            true => format!("{text}, but unicast does, and makes up for it"),
            false => text.to_owned(),
        };
        let expected = [
            (
                session.sockets.interface().lacks_multicast(),
                "this interface carries no multicast",
            ),
            (
                !is_neighbour(self.at.ip()) && session.config.ttl == 1,
                "that computer is behind a router",
            ),
            (is_unicast_only(session), "the station runs with --unicast"),
        ];
        match expected.into_iter().find(|(applies, _)| *applies) {
            Some((_, why)) => findings.note(
                "multicast",
                text,
                &format!("nothing needs to change: {why}"),
            ),
            None => {
                let network = if self.has_querier { FILTER } else { SWITCH };
                let remedy = format!("{network}. If that does not help: {firewall}");
                findings.problem("multicast", text, &remedy);
            }
        }
    }

    fn quality(&self, buffer: Duration, findings: &mut Findings) {
        let (who, node) = (&self.who, self.node);
        let mut times: Vec<f64> = node
            .round_trips
            .values()
            .map(|time| time.as_secs_f64() * 1e3)
            .collect();
        let steps = times.windows(2).map(|pair| (pair[1] - pair[0]).abs());
        let jitter = steps.fold(0.0, |sum, step| sum + step) / (times.len().max(2) - 1) as f64;
        times.sort_by(f64::total_cmp);
        let [median, slow] =
            [50, 90].map(|percent| times.get(times.len() * percent / 100).copied());
        // Another doctor leaves when its own time is over.
        let loss = (node.http_port != 0).then(|| loss_percent(node.pings, times.len()));
        findings.nodes.push(json!({
            "name": node.name, "addr": self.at.to_string(), "in": node.inbound, "out": node.outbound, "delivery": self.delivery,
            "loss_percent": loss, "round_trip_ms": median, "jitter_ms": median.map(|_| jitter),
            "version": node.pong.as_ref().map(|(pong, _)| &pong.version),
        }));
        let (Some(median), Some(slow)) = (median, slow) else {
            return;
        };
        if let Some(loss) = loss {
            let text = format!("round-trip loss to {who} is {loss:.0} %");
            match loss > 2.0 * BAD_LOSS {
                true => findings.problem("loss", text, WEAK),
                false => findings.ok("loss", text),
            }
        }
        let text = format!(
            "round-trip delay to {who} is {}, with a jitter of {}",
            of_ms(median),
            of_ms(jitter)
        );
        let needed = Duration::from_secs_f64(slow / 1e3) * ROUND_TRIPS;
        match needed > buffer {
            true => findings.problem(
                "delay",
                text,
                &format!(
                    "send with --buffer {}ms; {WEAK}",
                    needed.as_millis().next_multiple_of(100).min(5_000)
                ),
            ),
            false => findings.ok("delay", text),
        }
    }

    fn differences(&self, findings: &mut Findings) {
        let (who, here, version) = (&self.who, self.session.clock, crate::version::VERSION);
        let Some((pong, at)) = &self.node.pong else {
            return;
        };
        if crate::version::release_of(&pong.version) != crate::version::release_of(version) {
            findings.problem(
                "version",
                format!(
                    "{who} runs version {} of lanradio, but this computer runs {version}",
                    pong.version
                ),
                "update the older one",
            );
        }
        let theirs = pong.wall_s.saturating_add(here.now().since(*at).as_secs());
        let apart = Duration::from_secs(theirs.abs_diff(here.wall_seconds()));
        if apart > APART && here.is_set() {
            let by = match apart.as_secs() / 86_400 {
                0 | 1 => clock(apart),
                days => format!("{days} days"),
            };
            findings.note(
                "clock",
                format!("the clock of {who} differs by {by}; this does not affect the music"),
                "for correct times in logs and in the timetable, turn on network time (NTP) on both computers",
            );
        }
    }
}

fn loss_percent(sent: usize, arrived: usize) -> f64 {
    sent.saturating_sub(arrived) as f64 * 100.0 / sent.max(1) as f64
}

/// How the station's ports are opened, in the words of each firewall.
fn let_in(protocol: &str, session: &Session) -> String {
    let (first, last) = (session.group.port(), ports::last(session.group.port()));
    format!(
        "open the firewall: sudo ufw allow {first}:{last}/{protocol}; or sudo firewall-cmd --permanent --add-port={first}-{last}/{protocol}, then \
         reload firewalld; or in nftables: {protocol} dport {first}-{last} accept; or on Windows: allow lanradio on private networks, and mark this network as private"
    )
}
