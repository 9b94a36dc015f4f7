//! Announcements to chosen rooms, on a real sound server.

mod figures;
