//! Many lists of indexes in one allocation, such as the songs of each album.

use std::ops::Range;

#[derive(Debug, Default)]
pub(crate) struct Groups {
    members: Vec<u32>,
    /// Where each group starts in `members`, and where the last one ends.
    starts: Vec<u32>,
}

impl Groups {
    /// Builds `count` groups from `(group, member)` pairs. The members of a group keep their order.
    pub(crate) fn new(count: usize, pairs: &[(u32, u32)]) -> Groups {
        let mut starts = vec![0; count + 1];
        for (group, _) in pairs {
            starts[*group as usize] += 1;
        }
        for group in 1..=count {
            starts[group] += starts[group - 1];
        }
        let mut members = vec![0; pairs.len()];
        for (group, member) in pairs.iter().rev() {
            starts[*group as usize] -= 1;
            members[starts[*group as usize] as usize] = *member;
        }
        Groups { members, starts }
    }

    pub(crate) fn get(&self, group: u32) -> &[u32] {
        self.span(group as usize..group as usize + 1)
    }

    /// The members of neighbouring groups.
    pub(crate) fn span(&self, groups: Range<usize>) -> &[u32] {
        &self.members[self.starts[groups.start] as usize..self.starts[groups.end] as usize]
    }
}
