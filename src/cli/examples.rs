//! The examples at the top of each command's help.

/// Explanations start in the same column everywhere, so that they do not read as further arguments.
const MIN_WIDTH: usize = 30;

/// Lays out the examples of an action. Each has the words after `lanradio`, and an explanation that may be empty.
pub(super) fn examples(rows: &[(&str, &str)]) -> String {
    let explained = rows.iter().filter(|(_, effect)| !effect.is_empty());
    let widths = explained.map(|(words, _)| words.chars().count());
    let width = widths.fold(MIN_WIDTH, usize::max);
    let mut text = String::from("Examples:\n");
    for (words, effect) in rows {
        text += format!("  lanradio {words:width$}  {effect}").trim_end();
        text.push('\n');
    }
    text
}

pub(super) const EXAMPLES: &str = "\
Examples:
  lanradio listen              on each room's computer: play what is sent
  lanradio send Music/         on any computer: send a folder to the rooms
  lanradio qr                  open the web page on a phone, to control it all
";
pub(super) const SEND_EXAMPLES: &str = "\
Examples:
  lanradio send first.mp3 second.flac      two songs, one after the other
  lanradio send --loop Music/              a whole folder, on repeat
  lanradio send https://ADDRESS            internet radio
  lanradio send --input default            the microphone
";
pub(super) const ADD_EXAMPLES: &str = "\
Examples:
  lanradio add song.mp3                    at the end of the queue
  lanradio add --next song.mp3             after the current song
  lanradio add --find \"take five\"          from the library
";
pub(super) const SEARCH_EXAMPLES: &str = "\
Examples:
  lanradio search edith                    finds Édith Piaf, among others
  lanradio search --json blue rondo        for scripts
";
pub(super) const LIBRARY_EXAMPLES: &str = "\
Examples:
  lanradio listen --library Music/         add a folder to the library
  lanradio library                         list all computers' folders
  lanradio library rescan                  look for new files now
";
pub(super) const PLAYLIST_EXAMPLES: &str = "\
Examples:
  lanradio playlist                        list the playlists
  lanradio playlist save Morning           save the queue
  lanradio playlist add Morning take five  add a song from the library
  lanradio playlist play Morning --loop    play it now, on repeat
";
pub(super) const RADIO_EXAMPLES: &str = "\
Examples:
  lanradio radio                           list the radios
  lanradio radio add Jazz https://ADDRESS  save an internet radio
  lanradio radio play Jazz --station bar   play it now
";
pub(super) const VOLUME_EXAMPLES: &str = "\
Examples:
  lanradio volume                          show the volume of each room
  lanradio volume kitchen 40               or +10, -10, mute, unmute
  lanradio volume -10                      turn all rooms down
";
pub(super) const LISTEN_EXAMPLES: &str = "\
Examples:
  lanradio listen --name Kitchen           play whatever is sent, now and later
  lanradio listen -o USB --volume 50%      on a USB sound card, at half volume
  lanradio listen -o heard.wav --once      record the music, then exit
  lanradio listen -o - | aplay -f cd -r 48000
";
pub(super) const STATUS_EXAMPLES: &str = "\
Examples:
  lanradio status                          the song, and each room's health
  lanradio status -v                       with all statistics
  lanradio status --json | jq .playing     for scripts
";
pub(super) const KEY_EXAMPLES: &str = "\
Examples:
  lanradio key                             on the first computer: create it
  lanradio key enter                       on every other computer: enter it
";
pub(super) const SDP_EXAMPLES: &str = "\
Examples:
  lanradio sdp > station.sdp
  ffplay -protocol_whitelist \"file,rtp,udp\" station.sdp
  lanradio sdp --group 239.255.1.2:6000
";
pub(super) const ROOMS_EXAMPLES: &str = "\
Examples:
  lanradio rooms                           list the rooms
  lanradio rooms rename pi-2 Terrace       give a room a name
  lanradio rooms delay Terrace 30ms        make it play later
  lanradio rooms remove Cellar             forget a room that is offline
";
pub(super) const SLEEP_EXAMPLES: &str = "\
Examples:
  lanradio sleep 30m --room Bedroom   fade out there in half an hour
  lanradio sleep off --room Bedroom   cancel the timer, or wake the room
";

pub(super) const TUNE_EXAMPLES: &str = "\
Examples:
  lanradio tune Terrace jazz               play the station jazz
  lanradio tune Terrace -                  play the main station
  lanradio tune Terrace off                play nothing
  lanradio tune Terrace jazz --temporary   until the next opening or closing
";
pub(super) const SITE_EXAMPLES: &str = "\
Examples:
  lanradio site guests wishes              guests can only search and wish
  lanradio site max-volume 80              no room plays louder than 80 %
  lanradio site export site.json           back up the rooms and settings
";
pub(super) const SCHEDULE_EXAMPLES: &str = "\
Examples:
  lanradio schedule                        the rules, and what comes next
  lanradio schedule add \"mon-fri 08:00\" --announce bell
  lanradio schedule add \"daily 08:00-23:00\" --play Jazz --shuffle
  lanradio schedule day holiday 2027-12-23..2028-01-06
";
pub(super) const ALARM_EXAMPLES: &str = "\
Examples:
  lanradio alarm siren                     repeat the built-in siren
  lanradio alarm lockdown.mp3 --volume 80  repeat a recording
  lanradio alarm --clear                   end the alarm
";
pub(super) const ANNOUNCE_EXAMPLES: &str = "\
Examples:
  lanradio announce --chime closing.mp3    a recording of up to a minute
  lanradio announce --input                speak, then press Ctrl-C
  espeak-ng --stdout \"Lunch is ready\" | lanradio announce -
  lanradio announce --room Kitchen --room Hall bell.mp3
  lanradio announce --everywhere bell.mp3  in the rooms of all stations
  lanradio announce --cancel               stop a wrong announcement
";
