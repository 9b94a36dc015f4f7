//! The state of the list of songs that a sender was started with.

use crate::station::queue::ListId;

/// A sender's list, which outlives its stations. The songs themselves are not kept here.
#[derive(Debug)]
pub(super) struct OwnList {
    id: ListId,
    state: State,
    /// Its songs are to replace those of senders that are gone.
    replaces_others: bool,
    /// Users have cleared or replaced it in a station that has ended.
    was_swept: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// More songs will come.
    Growing,
    /// No more songs are expected.
    Complete,
    /// It was cleared in a station that has ended, so the rest of it is not wanted anywhere.
    Cleared,
}

impl OwnList {
    pub(super) fn new(id: ListId, is_growing: bool) -> OwnList {
        let mut list = OwnList {
            id,
            state: State::Complete,
            replaces_others: false,
            was_swept: false,
        };
        list.set_growing(is_growing);
        list
    }

    pub(super) fn id(&self) -> ListId {
        self.id
    }

    /// Continues the list of a previous run, under that list's id.
    pub(super) fn resume(&mut self, id: ListId) {
        self.id = id;
    }

    pub(super) fn is_growing(&self) -> bool {
        self.state == State::Growing
    }

    /// Sets whether more songs will come, unless the list was cleared. Returns whether that has changed anything.
    pub(super) fn set_growing(&mut self, is_growing: bool) -> bool {
        let before = self.state;
        self.state = match before {
            State::Cleared => State::Cleared,
            _ if is_growing => State::Growing,
            _ => State::Complete,
        };
        self.state != before
    }

    pub(super) fn is_cleared(&self) -> bool {
        self.state == State::Cleared
    }

    /// Ends the list for good.
    pub(super) fn clear(&mut self) {
        self.state = State::Cleared;
    }

    pub(super) fn was_swept(&self) -> bool {
        self.was_swept
    }

    pub(super) fn set_swept(&mut self, was_swept: bool) {
        self.was_swept = was_swept;
    }

    pub(super) fn replaces_others(&self) -> bool {
        self.replaces_others
    }

    pub(super) fn set_replaces_others(&mut self, replaces_others: bool) {
        self.replaces_others = replaces_others;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complete_list_can_grow_again() {
        let mut list = OwnList::new(ListId(1), true);
        assert!(!list.set_growing(true));
        assert!(list.set_growing(false));
        assert!(list.set_growing(true));
        assert!(list.is_growing());
    }

    #[test]
    fn cleared_list_never_grows_again() {
        let mut list = OwnList::new(ListId(1), true);
        list.clear();
        assert!(!list.set_growing(false));
        assert!(!list.set_growing(true));
        assert!(list.is_cleared() && !list.is_growing());
    }
}
