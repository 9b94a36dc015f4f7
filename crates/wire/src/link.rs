//! Link state of a network interface, which the system layer reports to the protocol.

/// The state of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// As it should be.
    There,
    /// Switched on, but the cable is out, or no access point is there.
    NoCarrier,
    /// Switched off.
    SwitchedOff,
    /// It has no address of the group's family.
    NoAddress,
    /// There is none of that name.
    Gone,
}
