//! Diagnosis of firewalls, switches and other computers from the results of the network probe.

use std::net::SocketAddr;
use std::time::Duration;

use serde_json::json;

use super::finding::Findings;
use super::others::{self, SWITCH_REMEDY};
use super::probe::{Node, Probe};
use super::rooms::Rooms;
use super::site;
use super::stream::Stream;
use crate::features::site::report::Report;
use crate::network::http_client::{self, FetchError};
use crate::network::neighbours::is_neighbour;
use crate::network::transport::Transport;
use crate::reporting::monitor::health_details::{clock, of_ms};
use lanradio_core::station::multicast_health::Link;
use lanradio_sys::system::advice;
use lanradio_sys::system::firewall;
use lanradio_sys::system::sockets::has_old_querier;
use lanradio_wire::at_port;

/// The highest acceptable packet loss, in per cent. Repair copes with twice as much, which leaves a margin for a bad minute.
const MAX_LOSS_PERCENT: f64 = 5.0;
/// The buffer should cover this many slow round trips, because a repair may need several.
const ROUND_TRIPS: u32 = 5;
/// The shortest buffer that a link is judged against. Whether a shorter one suffices is measured by the rooms themselves.
const USUAL_BUFFER: Duration = Duration::from_millis(500);
/// The fewest pings or frames from which a result is reported.
const MIN_SAMPLES: usize = 8;
/// Clocks that differ by more than this make logs hard to compare.
const MAX_CLOCK_OFFSET: Duration = Duration::from_secs(60);
const TCP_TIMEOUT: Duration = Duration::from_secs(1);
const TCP_TRIES: usize = 3;

const FILTER_REMEDY: &str = "on the access point, turn off multicast filters";
const DTIM_REMEDY: &str = "on the access point, set the DTIM interval to 1, or turn on multicast-to-unicast conversion; or turn off Wi-Fi power saving on this computer";
const UNICAST_REMEDY: &str = "unless a player such as VLC needs the multicast, run `lanradio site separate-streams on`, then stop the music and start it again";
const WEAK_LINK_REMEDY: &str = "on Wi-Fi, move closer to the access point, use 5 GHz, turn off power saving, or use Ethernet; on Ethernet, try another cable";

pub(super) fn judge(
    probe: &Probe,
    rooms: &Rooms,
    report: &Report,
    transport: &Transport,
    findings: &mut Findings,
) {
    if transport
        .system
        .sockets
        .interface()
        .link(transport.group.ip())
        != Link::There
    {
        return; // already reported, and every other check would fail because of it
    }
    let has_multicast = !transport.system.sockets.interface().lacks_multicast();
    let has_querier = has_multicast && querier(probe, transport, findings);
    if has_multicast && !transport.hears_itself {
        findings.problem(
            "firewall",
            "this computer does not receive its own multicast packets: its firewall drops them",
            &firewall::advice(transport.group.port()),
        );
    }
    let has_strangers = site::strangers(transport, findings);
    if !has_strangers {
        others::judge(probe, report, transport, findings);
    }
    if rooms.are_all_on_unicast() && !is_unicast_only(transport) {
        let text = "all rooms get their sound by unicast, but the station also sends it by multicast, which takes airtime on Wi-Fi";
        findings.note("delivery", text, UNICAST_REMEDY);
    }
    if let Some(stream) = &probe.stream {
        music(stream, transport, findings);
    }
    let buffer = probe
        .stream
        .as_ref()
        .map_or(USUAL_BUFFER, |stream| stream.buffer.max(USUAL_BUFFER));
    let mut problems = report.problems.iter();
    let is_firewalled = problems.any(|problem| site::blames_own_firewall(problem, probe));
    for (at, node) in probe
        .nodes
        .iter()
        .filter(|(_, node)| node.pings >= MIN_SAMPLES)
    {
        let other = Other {
            who: format!("{} ({})", node.name, at.ip()),
            at: *at,
            node,
            delivery: rooms.delivery_at(*at),
            is_responder: transport.responders().contains(at),
            has_querier,
            is_firewalled,
            transport,
        };
        if node.has_left(probe.ended) {
            findings.note(
                "others",
                format!("{} left during the test", other.who),
                "if that is unexpected, run `lanradio doctor` again",
            );
            continue;
        }
        other.check_tcp(findings);
        if others::is_another(at.ip(), transport) {
            other.check_paths(findings);
            other.check_quality(buffer, findings);
        }
        other.check_version_and_clock(findings);
    }
}

/// Reports whether the network has an IGMP or MLD querier, and returns true if so.
fn querier(probe: &Probe, transport: &Transport, findings: &mut Findings) -> bool {
    let interface = transport.system.sockets.interface();
    let is_there =
        probe.querier == Some(true) || transport.group.is_ipv4() && has_old_querier(interface);
    if is_there {
        findings.ok(
            "querier",
            "there is a querier, so switches keep track of which computers listen",
        );
    } else if !interface.loopback {
        let text = match probe.querier {
            Some(_) => "no querier was heard; a querier sends a query only about every two minutes",
            None => "cannot check for a querier: that needs root on Linux",
        };
        findings.note("querier", text, advice::NO_QUERIER);
    }
    is_there
}

/// Whether a leader was found that can send by unicast: only such leaders answer queries.
fn offers_unicast(transport: &Transport) -> bool {
    transport.search.leaders_of_group().next().is_some()
}

fn is_unicast_only(transport: &Transport) -> bool {
    let mut leaders = transport.search.leaders_of_group();
    leaders.any(|(_, here)| here.is_unicast_only)
}

fn music(stream: &Stream, transport: &Transport, findings: &mut Findings) {
    let (sent, arrived) = stream.frames();
    if is_unicast_only(transport) {
        return findings.ok("delivery", "the station sends its music only by unicast");
    }
    if sent < MIN_SAMPLES {
        return;
    }
    let instead = if offers_unicast(transport) {
        "; a room here gets the music by unicast instead"
    } else {
        ""
    };
    let text = format!("{arrived} of {sent} audio packets arrived by multicast");
    match loss_percent(sent, arrived) {
        _ if arrived == 0 => {
            let text = format!(
                "the sender's heartbeats arrive, but no music does: a firewall drops UDP port {}{instead}",
                transport.group.port()
            );
            findings.problem("firewall", text, &firewall::advice(transport.group.port()));
        }
        loss if loss > MAX_LOSS_PERCENT => findings.problem(
            "loss",
            format!("{text}: a loss of {loss:.0} %{instead}"),
            WEAK_LINK_REMEDY,
        ),
        _ => findings.ok("loss", text),
    }
    if let Some(interval) = stream.burst_interval() {
        let text = format!(
            "multicast arrives in bursts every {} ms, as from an access point that holds it for sleeping devices",
            interval.as_millis()
        );
        if 2 * interval > stream.buffer {
            findings.problem("bursts", text + instead, DTIM_REMEDY);
        } else {
            findings.note("bursts", text, DTIM_REMEDY);
        }
    }
}

/// Another node, with the context that its checks need.
struct Other<'a> {
    /// Its name and address, for messages.
    who: String,
    at: SocketAddr,
    node: &'a Node,
    /// How it receives audio, if the leader reports that.
    delivery: Option<&'a str>,
    /// It answers queries, so it can subscribe to a station that starts later.
    is_responder: bool,
    has_querier: bool,
    /// The site knows that this computer's firewall keeps connections out.
    is_firewalled: bool,
    transport: &'a Transport,
}

impl Other<'_> {
    /// Tests the node's TCP port.
    fn check_tcp(&self, findings: &mut Findings) {
        let who = &self.who;
        let port = self.node.http_port;
        if port == 0 || self.transport.system.signals.stop_asked() {
            return;
        }
        let mut tries = (0..TCP_TRIES).map(|_| {
            http_client::nonce(self.transport.home(), at_port(self.at, port), TCP_TIMEOUT)
        });
        if tries.all(|answer| matches!(answer, Err(FetchError::Failed { .. }))) {
            let text = format!(
                "{who} does not answer on TCP port {port}: a firewall prevents other computers from copying its music"
            );
            findings.problem(
                "firewall",
                text,
                &firewall::advice_for_another(self.transport.group.port()),
            );
        }
    }

    fn check_paths(&self, findings: &mut Findings) {
        let who = &self.who;
        let inbound = self.node.inbound;
        let outbound = self.node.outbound;
        let here = firewall::advice(self.transport.group.port());
        let there = firewall::advice_for_another(self.transport.group.port());
        if self.node.pong.is_none() {
            let text = format!(
                "packets from {who} arrive here, but it receives nothing from this computer, by multicast or unicast"
            );
            return findings.problem("firewall", text, &there);
        }
        let inwards = ("from", &here, self.is_firewalled);
        let outwards = ("to", &there, false);
        let paths = [
            (inbound.multicast, "multicast", inwards),
            (outbound.multicast, "multicast", outwards),
            (inbound.unicast, "unicast", inwards),
            (outbound.unicast, "unicast", outwards),
        ];
        for (_, protocol, (direction, firewall, is_blocked)) in
            paths.iter().filter(|(works, ..)| !works)
        {
            let text = format!("{protocol} {direction} {who} does not arrive");
            if inbound.unicast && outbound.unicast {
                self.missing_multicast(&text, firewall, *is_blocked, findings);
            } else {
                findings.problem(
                    protocol,
                    text,
                    &format!("{firewall}. If it has no firewall: {SWITCH_REMEDY}"),
                );
            }
        }
        if paths.iter().all(|(works, ..)| *works) && !self.is_firewalled {
            findings.ok(
                "others",
                format!("{who} is reachable in both directions, by multicast and unicast"),
            );
        }
    }

    /// Reports that multicast fails in one direction, although unicast works in both. `is_blocked` is true if the firewall at the
    /// receiving end is known to be closed.
    fn missing_multicast(
        &self,
        text: &str,
        firewall: &str,
        is_blocked: bool,
        findings: &mut Findings,
    ) {
        let transport = self.transport;
        let text = if offers_unicast(transport) || self.is_responder {
            format!("{text}, but unicast does, and makes up for it")
        } else {
            text.to_owned()
        };
        let expected = [
            (
                transport.system.sockets.interface().lacks_multicast(),
                "this interface carries no multicast",
            ),
            (
                !is_neighbour(self.at.ip()) && transport.config.ttl == 1,
                "that computer is behind a router",
            ),
            (
                is_unicast_only(transport),
                "the station sends only by unicast",
            ),
        ];
        match expected.into_iter().find(|(applies, _)| *applies) {
            Some((_, why)) => findings.note(
                "multicast",
                text,
                &format!("nothing needs to change: {why}"),
            ),
            None if is_blocked => findings.problem("multicast", text, firewall),
            None => {
                let network = if self.has_querier {
                    FILTER_REMEDY
                } else {
                    SWITCH_REMEDY
                };
                let remedy = format!("{network}. If that does not help: {firewall}");
                findings.problem("multicast", text, &remedy);
            }
        }
    }

    fn check_quality(&self, buffer: Duration, findings: &mut Findings) {
        let who = &self.who;
        let node = self.node;
        let mut times: Vec<f64> = node
            .round_trips
            .values()
            .map(|time| time.as_secs_f64() * 1e3)
            .collect();
        let steps = times
            .array_windows()
            .map(|[before, after]| (after - before).abs());
        let jitter = steps.fold(0.0, |sum, step| sum + step) / (times.len().max(2) - 1) as f64;
        times.sort_by(f64::total_cmp);
        let [median, slow] =
            [50, 90].map(|percent| times.get(times.len() * percent / 100).copied());
        let (pings, replies) = node.pings_and_replies();
        // Another `doctor` (which has no HTTP port) may exit during the test, so its missing replies are not loss.
        let loss = (node.http_port != 0).then(|| loss_percent(pings, replies));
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
            if loss > 2.0 * MAX_LOSS_PERCENT {
                findings.problem("loss", text, WEAK_LINK_REMEDY);
            } else {
                findings.ok("loss", text);
            }
        }
        let text = format!(
            "round-trip delay to {who} is {}, with a jitter of {}",
            of_ms(median),
            of_ms(jitter)
        );
        let needed = Duration::from_secs_f64(slow / 1e3) * ROUND_TRIPS;
        if needed > buffer {
            findings.problem(
                "delay",
                text,
                &format!(
                    "send with --buffer {}ms; {WEAK_LINK_REMEDY}",
                    needed.as_millis().next_multiple_of(100).min(5_000)
                ),
            );
        } else {
            findings.ok("delay", text);
        }
    }

    fn check_version_and_clock(&self, findings: &mut Findings) {
        let who = &self.who;
        let here = self.transport.system.clock;
        let version = crate::base::version::VERSION;
        let Some((pong, at)) = &self.node.pong else {
            return;
        };
        if crate::base::version::release_of(&pong.version)
            != crate::base::version::release_of(version)
        {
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
        if apart > MAX_CLOCK_OFFSET && here.is_set() {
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
