//! The features, each with its service, requests, routes and commands.
//!
//! A feature imports only those below it in this list, and `runtime::services` wires them together.
//!
//! * `outlets`: the HTTP stream and Icecast
//! * `problems`: the site's list of problems
//! * `backup`: the site's backup, with its songs and sounds
//! * `timetable`: bells, scheduled music, the alarm and the site's clock
//! * `announce`: announcements, and clips for chosen rooms
//! * `saved`: playlists and radios
//! * `station`: a node's part in its station
//! * `site`: rooms and stations, with their report and edits
//! * `library`: scanning folders, copying indexes, and remote files
//! * `resident`: the stored queue and the song cache

pub mod announce;
pub(crate) mod backup;
pub mod library;
pub mod outlets;
pub(crate) mod problems;
pub(crate) mod resident;
pub(crate) mod saved;
pub mod site;
pub mod station;
pub mod timetable;
