//! lanradio with other programs on the loopback interface: MPD clients, a shell with job control, `stty`.

mod mpd;
mod terminal;
