//! The examples at the top of each command's help.

pub(in crate::cli) const EXAMPLES: &str = "\
Examples:
  lanradio send song.flac      play a song to everybody on this network
  lanradio listen              play it on each of the other computers
";
pub(in crate::cli) const SEND_EXAMPLES: &str = "\
Examples:
  lanradio send first.mp3 second.flac      two songs, one after the other
  lanradio send --loop Music/              all music in a folder, on repeat
  lanradio send https://ADDRESS            internet radio
  lanradio send --input default            the microphone
";
pub(in crate::cli) const ADD_EXAMPLES: &str = "\
Examples:
  lanradio add song.mp3                    at the end of the queue
  lanradio add --next song.mp3             after the current song
  lanradio add --find 'take five'          from the library
";
pub(in crate::cli) const SEARCH_EXAMPLES: &str = "\
Examples:
  lanradio search edith                    songs by Édith Piaf, among others
  lanradio search --json blue rondo        for scripts
";
pub(in crate::cli) const LIBRARY_EXAMPLES: &str = "\
Examples:
  lanradio listen --library ~/Music        offer a folder to the whole building
  lanradio library                         list the folders of all computers
  lanradio library rescan                  find new files now, instead of within a minute
";
pub(in crate::cli) const PLAYLIST_EXAMPLES: &str = "\
Examples:
  lanradio playlist save Morning           save the queue
  lanradio playlist add Morning take five  add a song from the library
  lanradio playlist play Morning --loop    play it now, on repeat
";
pub(in crate::cli) const RADIO_EXAMPLES: &str = "\
Examples:
  lanradio radio add Jazz https://ADDRESS  save an internet radio
  lanradio radio play Jazz --station bar   play it now
";
pub(in crate::cli) const VOLUME_EXAMPLES: &str = "\
Examples:
  lanradio volume                          show the volume of each room
  lanradio volume kitchen 40               or +10, -10, mute, unmute
  lanradio volume -10                      turn all rooms down
";
pub(in crate::cli) const LISTEN_EXAMPLES: &str = "\
Examples:
  lanradio listen                          play whatever is on air, now and later
  lanradio listen -o USB --volume 50%      on another sound device, at half volume
  lanradio listen -o heard.wav --once      record what is on air, then exit
  lanradio listen -o - | aplay -f cd -r 48000     play through another program
";
pub(in crate::cli) const STATUS_EXAMPLES: &str = "\
Examples:
  lanradio status                          the current song, the listeners and their health
  lanradio status -v                       with all statistics
  lanradio status --json | jq .playing     for scripts
";
pub(in crate::cli) const KEY_EXAMPLES: &str = "\
Examples:
  lanradio key                             on the first computer: create a six-word passphrase
  lanradio key enter                       on every other computer: enter that passphrase
";
pub(in crate::cli) const SDP_EXAMPLES: &str = "\
Examples:
  lanradio sdp > station.sdp && ffplay -protocol_whitelist file,rtp,udp station.sdp
  lanradio sdp --group 239.255.1.2:6000
";
pub(in crate::cli) const ROOMS_EXAMPLES: &str = "\
Examples:
  lanradio rooms                           all rooms, also while nothing is on air
  lanradio rooms rename pi-2 Terrace       or delay Terrace 30ms, channel Terrace mono
  lanradio rooms remove Cellar             forget a room that is offline
";
pub(in crate::cli) const TUNE_EXAMPLES: &str = "\
Examples:
  lanradio tune Terrace jazz               play what lanradio send --station jazz sends
  lanradio tune Terrace -                  play the unnamed station
  lanradio tune Terrace off                play nothing
  lanradio tune Terrace jazz --temporary   return at the next opening or closing time
";
pub(in crate::cli) const SITE_EXAMPLES: &str = "\
Examples:
  lanradio site export site.json           back up the rooms, stations and settings
  lanradio site import site.json           restore them
  sudo lanradio site reset                 before this computer moves to another building
";
