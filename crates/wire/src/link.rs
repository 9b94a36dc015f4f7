//! Link state of a network interface, which the system layer reports to the protocol.

/// The state of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// The interface is usable.
    There,
    /// It is up, but its cable is unplugged or no access point is connected.
    NoCarrier,
    /// It is administratively down.
    SwitchedOff,
    /// It has no address of the group's IP version.
    NoAddress,
    /// No interface has that name.
    Gone,
}
