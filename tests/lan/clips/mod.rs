//! Announcements to chosen rooms, between network namespaces and on a real sound server.

pub(crate) mod devices;
mod figures;
mod rooms;
