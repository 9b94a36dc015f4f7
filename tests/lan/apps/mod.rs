//! lanradio with other programs on the loopback interface: MPD clients, a shell with job control, `stty`.

mod comparison;
mod mpd;
mod terminal;
