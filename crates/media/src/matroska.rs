//! Reader for the segment title of Matroska and WebM files.
//!
//! Video sites store the title outside the tags, where symphonia 0.6 parses it but does not expose it.

/// The elements on the way to it (RFC 9559, section 5.1).
const HEADER: u32 = 0x1A45_DFA3;
const SEGMENT: u32 = 0x1853_8067;
const INFO: u32 = 0x1549_A966;
const TITLE: u32 = 0x7BA9;

/// The title, if it is in the file's first bytes.
pub(super) fn title(head: &[u8]) -> Option<&str> {
    let (HEADER, _, rest) = element(head)? else {
        return None;
    };
    let segment = find(SEGMENT, rest)?;
    let title = find(TITLE, find(INFO, segment)?)?;
    std::str::from_utf8(title).ok()
}

/// The content of the first element of this kind.
fn find(kind: u32, mut level: &[u8]) -> Option<&[u8]> {
    loop {
        let (found, content, rest) = element(level)?;
        if found == kind {
            return Some(content);
        }
        level = rest;
    }
}

/// The first element: its kind, its content as far as it is here, and what comes after it.
fn element(bytes: &[u8]) -> Option<(u32, &[u8], &[u8])> {
    // The number of leading zeros says how many bytes a number has; in a kind they belong to it, in a length not.
    let kind_bytes = bytes.first()?.leading_zeros() as usize + 1;
    let (kind, bytes) = bytes
        .split_at_checked(kind_bytes)
        .filter(|_| kind_bytes <= 4)?;
    let length_bytes = bytes.first()?.leading_zeros() as usize + 1;
    let (length, bytes) = bytes
        .split_at_checked(length_bytes)
        .filter(|_| length_bytes <= 8)?;
    let number = |bytes: &[u8]| {
        bytes
            .iter()
            .fold(0, |sum, byte| sum << 8 | u64::from(*byte))
    };
    let length = number(length) & ((1 << (7 * length_bytes)) - 1);
    // One that is not known yet has all bits set, and goes on to the end.
    let here = usize::try_from(length)
        .unwrap_or(usize::MAX)
        .min(bytes.len());
    let (content, rest) = bytes.split_at(here);
    Some((number(kind) as u32, content, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn title_is_found_behind_other_elements_and_damage_has_none() {
        let file =
            b"\x1A\x45\xDF\xA3\x82xx\x18\x53\x80\x67\x01\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xEC\x81x\
            \x15\x49\xA9\x66\x8F\x2A\xD7\xB1\x81x\x7B\xA9\x87Ta ti\xC3\xB8";
        assert_eq!(title(file), Some("Ta tiø"));
        for length in 0..file.len() {
            let cut = title(&file[..length]);
            assert!(
                cut.is_none_or(|title| "Ta tiø".starts_with(title)),
                "{cut:?}"
            );
        }
        for at in 0..file.len() {
            let mut damaged = file.to_vec();
            damaged[at] = 0;
            let _ = title(&damaged);
        }
    }
}
