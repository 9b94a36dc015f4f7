//! The corpora of media packets and RTCP.

use std::collections::BTreeSet;

use lanradio::wire::foreign::ForeignPacket;
use lanradio::wire::ids::Numbering;
use lanradio::wire::media::{Flags, HEADER_BYTES, MAX_PAYLOAD_BYTES, MediaPacket};
use lanradio::wire::rtcp;
use lanradio::wire::{FrameIndex, NodeId, PlanDigest, RtpTimestamp, Slot, StationId, Term};

use crate::corpus::read;

pub(crate) fn media_seeds() -> Vec<Vec<u8>> {
    let numbering = Numbering::of(StationId(7));
    let packet = |payload: &[u8], flags| {
        let term = Term {
            counter: 1,
            leader: NodeId(0x0102_0304_0506_0708),
        };
        let belongs = (term.short(), PlanDigest(0x00ab_cdef), flags);
        let mut bytes = Vec::new();
        MediaPacket::place(
            &numbering,
            FrameIndex(70_000),
            Slot(70_010),
            false,
            belongs,
            payload,
        )
        .write(&mut bytes);
        bytes
    };
    let good = packet(&[0xfc, 1, 2, 3], Flags::default());
    let with = |at: usize, value: u8| {
        let mut bytes = good.clone();
        bytes[at] = value;
        bytes
    };
    vec![
        good.clone(),
        packet(&[0xfc; 300], Flags::COVER.with(Flags::LAST_OF_TRACK)),
        packet(&[0xfc; MAX_PAYLOAD_BYTES], Flags::SOLO.with(Flags::SILENCE)),
        good[..20].to_vec(),
        with(0, 0x50),
        [with(0, 0xb0), vec![0]].concat(),
        [with(0, 0xb0), vec![0, 2]].concat(),
        with(1, 97),
        with(12, 0x10),
        with(32, 0x43),
        with(33, 4),
        with(14, 0xff),
        good[..HEADER_BYTES].to_vec(),
        // Packets of other programs: two frames in one packet, frame lengths with padding, another codec, and invalid Opus.
        foreign(0x80, 0xe1, &[0xfd, 1, 2, 3, 4]),
        foreign(0xa0, 0x7f, &[0xff, 0xc2, 2, 1, 7, 8, 9, 0, 0, 0, 2]),
        foreign(0x80, 0, &[1, 2, 3]),
        foreign(0x80, 0x60, &[0xff, 0x3f, 1]),
    ]
}

/// An RTP packet without lanradio's header extension.
fn foreign(first: u8, second: u8, payload: &[u8]) -> Vec<u8> {
    let header = [first, second, 0, 1, 0, 0, 0, 2, 0, 0, 0, 9];
    [&header[..], payload].concat()
}

pub(crate) fn rtcp_seeds() -> Vec<Vec<u8>> {
    let report = rtcp::sender_report(StationId(7), 5_000_000, RtpTimestamp(960), 7, 900, "name");
    let bye = rtcp::bye(StationId(7), "name");
    let with = |at: usize, value: u8| {
        let mut bytes = report.clone();
        bytes[at] = value;
        bytes
    };
    vec![
        report.clone(),
        [&report[..], &bye].concat(),
        vec![0x82, 203, 0, 2, 0, 0, 0, 7, 0, 0, 0, 9],
        bye,
        vec![],
        with(0, 0x40),
        report[..20].to_vec(),
        with(0, 0xa0),
        with(0, 0x9f),
    ]
}

#[test]
fn media_corpus_reaches_every_error_and_accepted_packets() {
    let reached: BTreeSet<&str> = read("media")
        .iter()
        .map(|bytes| MediaPacket::parse(bytes).map_or_else(|error| error.reason(), |_| "accepted"))
        .collect();
    let all = [
        "accepted",
        "extension",
        "foreign",
        "padding",
        "payload",
        "payload_type",
        "protocol",
        "truncated",
        "version",
    ];
    assert_eq!(reached, BTreeSet::from(all));
}

#[test]
fn media_corpus_reaches_foreign_streams_that_play_and_those_that_do_not() {
    let reached: BTreeSet<&str> = read("media")
        .iter()
        .filter(|bytes| MediaPacket::parse(bytes).is_err_and(|error| error.reason() == "foreign"))
        .map(|bytes| ForeignPacket::parse(bytes).map_or_else(|error| error.reason(), |_| "plays"))
        .collect();
    let all = ["foreign_opus", "foreign_payload_type", "plays"];
    assert_eq!(reached, BTreeSet::from(all));
}

#[test]
fn rtcp_corpus_reaches_every_error_and_goodbyes() {
    let reached: BTreeSet<&str> = read("rtcp")
        .iter()
        .map(|bytes| match rtcp::goodbyes(bytes) {
            Ok(sources) if sources.is_empty() => "report",
            Ok(_) => "goodbye",
            Err(error) => error.reason(),
        })
        .collect();
    let all = [
        "goodbye",
        "report",
        "rtcp_malformed",
        "rtcp_padding",
        "rtcp_truncated",
        "rtcp_version",
    ];
    assert_eq!(reached, BTreeSet::from(all));
}
