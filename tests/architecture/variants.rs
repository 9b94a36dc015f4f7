//! The variants of the enums that nodes send to each other, which belong to the protocol's number.
//!
//! A node cannot skip a variant that it does not know. It drops the message, or, if the enum is optional, misreads it: an unknown reason
//! for refusing a vote could become no refusal at all.

use std::collections::BTreeMap;

use lanradio_wire::protocol::PROTOCOL;
use proc_macro2::{TokenStream, TokenTree};

use crate::sources;

/// The protocol that `VARIANTS` describes.
const RECORDED_PROTOCOL: u8 = 3;

/// The numbers of each enum's variants. They change only together with `RECORDED_PROTOCOL`.
const VARIANTS: &[(&str, &str)] = &[
    ("core::station::queue::entry::Loss", "0 1"),
    ("core::station::queue::entry::Turn", "0 1 2"),
    ("core::station::queue::history::EditKind", "0 1 2"),
    (
        "core::station::queue::op::Op",
        "0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21",
    ),
    ("core::station::queue::op::Place", "0 1 2 3 4 5 6"),
    ("core::station::queue::op::Presence", "0 1 2"),
    ("core::station::queue::op::RequestId", "0 1"),
    ("core::station::queue::snapshot::Item", "0 1 2 3 4"),
    ("core::station::queue::state::Cursor", "0 1 2"),
    ("core::station::queue::state::Pause", "0 1"),
    ("core::station::queue::tombstones::Cause", "0 1 2"),
    ("core::station::replication::update::CatchUp", "0 1 2"),
    ("core::station::timeline::Source", "0 1 2"),
    ("wire::asset::Asset", "0 1 2"),
    ("wire::asset::Joint", "0 1 2"),
    (
        "wire::command::Change",
        "0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20",
    ),
    ("wire::command::Refusal", "0 1 2 4 5 6 7 8 9 10"),
    ("wire::command::Repeat", "0 1 2"),
    ("wire::command::UndoTarget", "0 1"),
    ("wire::control::EndReason", "0 1 2 3"),
    ("wire::control::State", "0 1 2"),
    ("wire::directory::song::Current", "0 1"),
    ("wire::election::Refusal", "0 1 2 3 4 5 6"),
    ("wire::election::Round", "0 1"),
    ("wire::site::Route", "0 1 2"),
    ("wire::site::Storage", "0 1 2"),
    ("wire::site::clip::Outcome", "0 1 2 3 4"),
    ("wire::site::clip::Plan", "0 1 2"),
    ("wire::site::clip::Sound", "0 1 2"),
    ("wire::site::clip::State", "0 1"),
    ("wire::site::field::Value", "0 1 2"),
    ("wire::site::presence::Channel", "0 1 2 3"),
    ("wire::site::presence::Playback", "0 1 2"),
    ("wire::site::time::Source", "0 1 2 3"),
    ("wire::subscription::Status", "0 1 2"),
];

/// The enums that may grow within a protocol, because a reader handles an unknown variant explicitly.
const EXTENSIBLE: &[&str] = &[
    // An unknown message is counted and dropped.
    "wire::control::Message",
    "wire::directory::Notice",
    "wire::search::SearchMessage",
    "wire::site::Body",
    "wire::site::clip::Message",
    "wire::site::resume::Message",
    "wire::site::time::Message",
    // An unknown cause is read as `Cause::Unknown`.
    "wire::site::fault::Cause",
];

#[test]
fn variants_change_only_with_the_protocol_number() {
    let mut declared = BTreeMap::new();
    for file in sources().iter().filter(|file| file.text.contains("Decode")) {
        let path = file.path.with_extension("");
        let parts = path.iter().map(|part| part.to_str().unwrap());
        let module = Vec::from_iter(parts.filter(|part| !["crates", "src", "mod"].contains(part)));
        for (name, numbers) in decoded_enums(file.text.parse().unwrap()) {
            declared.insert(format!("{}::{name}", module.join("::")), numbers);
        }
    }
    for name in EXTENSIBLE {
        assert!(declared.remove(*name).is_some(), "there is no {name}");
    }
    assert_eq!(
        PROTOCOL, RECORDED_PROTOCOL,
        "record the new protocol's variants: {declared:#?}"
    );
    for (name, recorded) in VARIANTS {
        let numbers = declared.remove(*name);
        assert_eq!(
            numbers.expect(name),
            *recorded,
            "other nodes of protocol {PROTOCOL} would misread {name}, so raise `PROTOCOL`"
        );
    }
    assert!(declared.is_empty(), "record these new enums: {declared:#?}");
}

#[test]
fn variants_are_found_but_not_their_fields_or_other_enums() {
    let code = "
        #[derive(Debug)] enum Local { A }
        #[derive(Decode)] struct Record { #[n(9)] a: u8 }
        enum Plain { A }
        mod inner {
            /// A comment.
            #[derive(Clone, minicbor::Decode)] #[cbor(flat)]
            pub(super) enum Sent { #[default] #[n(0)] A(#[n(7)] u8), #[cbor(n(2))] B { #[n(8)] c: u8 }, #[b(1)] C }
        }
        #[cfg(test)] mod tests { #[derive(Decode)] enum Later { #[n(0)] A } }";
    let expected = [("Sent".to_owned(), "0 1 2".to_owned())];
    assert_eq!(decoded_enums(code.parse().unwrap()), expected);
}

/// The enums outside test modules that derive `Decode`, each with the numbers of its variants.
fn decoded_enums(code: TokenStream) -> Vec<(String, String)> {
    use TokenTree::{Group, Ident};

    let trees = Vec::from_iter(code);
    let mut found = Vec::new();
    let mut derives_decode = false;
    for at in 0..trees.len() {
        match &trees[at..] {
            [Group(attribute), ..] if attribute.to_string().starts_with("[derive") => {
                derives_decode |= attribute.to_string().contains("Decode");
            }
            [Ident(keyword), ..] if keyword == "struct" => derives_decode = false,
            [Ident(keyword), Ident(name), rest @ ..] if keyword == "enum" && derives_decode => {
                derives_decode = false;
                let body = rest.iter().find_map(|tree| match tree {
                    Group(body) => Some(body.stream()),
                    _ => None,
                });
                found.push((name.to_string(), variant_numbers(body.unwrap())));
            }
            [Ident(keyword), Ident(name), Group(body), ..]
                if keyword == "mod" && name != "tests" =>
            {
                found.extend(decoded_enums(body.stream()));
            }
            _ => {}
        }
    }
    found
}

/// The numbers in the attributes of an enum's variants, in rising order.
fn variant_numbers(body: TokenStream) -> String {
    let number_in = |tree: TokenTree| {
        let text = tree.to_string().replace(' ', "");
        let starts = ["[n(", "[b(", "[cbor(n(", "[cbor(b("];
        let rest = starts.iter().find_map(|start| text.strip_prefix(start))?;
        rest.split_once(')')?.0.parse::<u32>().ok()
    };
    let mut numbers = Vec::from_iter(body.into_iter().filter_map(number_in));
    numbers.sort_unstable();
    Vec::from_iter(numbers.iter().map(u32::to_string)).join(" ")
}
