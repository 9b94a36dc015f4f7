//! The Debian package on emulated computers with the real kernel, ALSA and systemd, and the mock sound cards of `cards.c`.
//!
//! `make test-box` builds the package and the disk images, and then runs these tests. Each test has a script in `guest/`, which fails if
//! something is wrong inside the machine. What the cards have played is judged here.

mod machine;
mod recording;
mod services;
mod sound;
