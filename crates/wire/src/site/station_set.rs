//! A set of stations that fits into a beacon, however many there are.

use minicbor::{Decode, Encode};

/// A Bloom filter of station names, with one of 32 bits for each. It may claim a station that it was not given, but never loses one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct StationSet(#[n(0)] u32);

impl StationSet {
    /// The set of the stations with these names. The unnamed station's name is empty.
    pub fn of<'a>(names: impl IntoIterator<Item = &'a str>) -> StationSet {
        StationSet(names.into_iter().fold(0, |bits, name| bits | bit_of(name)))
    }

    /// Whether the station may be in the set. Case is ignored.
    pub fn may_contain(self, name: &str) -> bool {
        self.0 & bit_of(name) != 0
    }

    /// Whether it has no station.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

fn bit_of(name: &str) -> u32 {
    1 << (blake3::hash(name.to_lowercase().as_bytes()).as_bytes()[0] % 32)
}
