//! The MPD server's responses, compared with those of the real MPD on the same folder.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::net::UnixStream;

use testkit::{Process, Studio, TIMEOUT, require, wait_until};

/// A path and its tags. File names sort differently from track numbers, and artists differently by byte and by letter.
const SONGS: [(&str, &str); 8] = [
    ("top.flac", "title=Top"),
    ("abba/x.flac", "title=X;artist=abba"),
    ("Ann/it's \"single\".flac", "title=Single;artist=Ann"),
    (
        "Ann/Blue/b.flac",
        "title=Zed;artist=Ann;album=Blue;track=1;date=1999;genre=Jazz",
    ),
    (
        "Ann/Blue/a.flac",
        "title=Éclair;artist=Ann;album=Blue;track=02/10;date=1999;genre=Jazz",
    ),
    (
        "Ann/Blue/10.flac",
        "title=apple;artist=Ann;album=Blue;track=10;date=1999;genre=Jazz",
    ),
    (
        "Mix/CD1/1.flac",
        "title=One;artist=Édith;album=Mix;album_artist=Various;track=1;disc=1",
    ),
    (
        "Mix/CD2/1.flac",
        "title=Two;artist=bob;album=Mix;album_artist=Various;track=1;disc=2",
    ),
];

/// The commands sent to both servers, in order. A `;` separates the commands of a list.
const COMMANDS: &str = r#"
stats
lsinfo
lsinfo Ann
lsinfo Ann/Blue
lsinfo "Ann/it's \"single\".flac"
lsinfo nowhere
listall
listall Ann
listall top.flac
listallinfo Mix
listfiles Mix/CD1
list artist
list albumartist
list albumartistsort
list albumsort
list track
list composer
list album Ann
list album group albumartist group date
list title "(genre == 'Jazz')" group track
list file base Ann
list title group album group album
count artist Ann
count artist nobody
count group artist
count "(date == '1999')" group album
find album Blue
find album blue
find album ""
find albumartist Ann track 2
find file top.flac
find base Ann
find base nowhere
find modified-since 1
find "(modified-since '2200-01-01')"
find "(track == '1')" sort albumartistsort
find "((artist != 'Ann') AND (!(base 'Mix')))"
find "(title =~ '^Z')"
find "(base '')" sort artist
find base Ann sort -track window 0:3
find base Ann sort title
find colour red
search any ÉDITH
search any flac
search file ann/b
search track 1
search "(album == 'blu')"
search "(album contains 'BLU')" window 1:
readpicture top.flac 0
readpicture nothing 0
albumart top.flac 0
tagtypes clear;tagtypes enable Title Track;tagtypes;lsinfo Ann/Blue
stop;clear;playlistinfo;currentsong
add Ann/Blue;addid top.flac;add top.flac;add nothing;add abba
addid Ann
addid top.flac 99
addid abba/x.flac 1;addid Mix/CD2/1.flac 2;add Mix/CD1 1
findadd album Mix position 0
searchadd artist ann sort -title window 0:1
playlistinfo
playlistfind file top.flac
move 0:2 3;delete 4;swap 0 5;playlist
save first;listplaylists;listplaylist first
save first
playlistadd second Ann;playlistadd second top.flac;playlistadd second abba/x.flac 1
playlistadd second top.flac 99
playlistadd second nothing
playlistdelete second 2:4;playlistmove second 0 2;listplaylistinfo second
playlistdelete second 9
playlistmove second 0 9
searchaddpl third artist BOB;listplaylist third
rename second third
rename nothing fourth
rm first;rm third;rename second fourth;lsinfo
load nothing
clear;load fourth;load fourth 1:3 0;playlistinfo
playlistclear fourth;listplaylist fourth
clear;add /;playlist
play 2;currentsong;addid top.flac +0;add abba +1;playlistinfo 2:6
"#;

/// The keys whose values cannot agree, and those that lanradio leaves out.
const VARYING: [&str; 5] = ["Id", "Last-Modified", "uptime", "db_update", "playtime"];
const MISSING: [&str; 2] = ["Format", "size"];

struct Connection<S>(BufReader<S>);

impl<S: Read + Write> Connection<S> {
    fn new(stream: S) -> Connection<S> {
        let mut connection = Connection(BufReader::new(stream));
        assert!(connection.line().starts_with("OK MPD 0.23."));
        connection
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        assert!(
            self.0.read_line(&mut line).unwrap() > 0,
            "the server has hung up"
        );
        line.trim_end().into()
    }

    /// The response as records, each with its lines sorted: MPD lists a song's tags in the order in which the file has them.
    fn ask(&mut self, commands: &str) -> Vec<Vec<String>> {
        let list = format!(
            "command_list_ok_begin\n{}\ncommand_list_end\n",
            commands.replace(';', "\n")
        );
        self.0.get_mut().write_all(list.as_bytes()).unwrap();
        let (mut records, mut is_in_song) = (vec![Vec::new()], false);
        loop {
            let line = self.line();
            let key = line.split(':').next().unwrap();
            if key == "OK" || key.starts_with("ACK") {
                // Compare an error's code and command, but not its wording.
                records.push(vec![line.split('}').next().unwrap().into()]);
                return records;
            }
            if ["file", "directory", "playlist", "list_OK"].contains(&key)
                || !is_in_song && commands != "stats"
            {
                records.push(Vec::new());
                is_in_song = key == "file";
            }
            let record = records.last_mut().unwrap();
            let varies = VARYING.contains(&key)
                && !commands.starts_with("count")
                && !(is_in_song && key == "Last-Modified");
            record.extend(
                (!MISSING.contains(&key)).then(|| if varies { key.into() } else { line.clone() }),
            );
            record.sort();
        }
    }
}

fn make_music(studio: &Studio) {
    let mut ffmpeg = studio.program("ffmpeg");
    ffmpeg.args([
        "-nostdin",
        "-v",
        "error",
        "-f",
        "lavfi",
        "-i",
        "anullsrc=r=8000:cl=mono:d=300.6",
    ]);
    for (path, tags) in SONGS {
        let path = studio.path("music").join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        ffmpeg
            .args(tags.split(';').flat_map(|tag| ["-metadata", tag]))
            .arg(path);
    }
    testkit::run(&mut ffmpeg);
}

/// Starts MPD on a Unix socket, without sound and without zeroconf.
fn start_mpd(studio: &Studio) -> Process {
    fs::create_dir(studio.path("playlists")).unwrap();
    let paths = [
        ("music_directory", "music"),
        ("playlist_directory", "playlists"),
        ("db_file", "mpd.db"),
        ("bind_to_address", "mpd.socket"),
    ];
    let paths = paths.map(|(setting, name)| format!("{setting} {:?}\n", studio.path(name)));
    let config = paths.concat()
        + "zeroconf_enabled \"no\"\naudio_output {\ntype \"null\"\nname \"null\"\n}\n";
    fs::write(studio.path("mpd.conf"), config).unwrap();
    let mut mpd = studio.program("mpd");
    mpd.args(["--no-daemon", "mpd.conf"]);
    let mpd = Process::spawn(mpd);
    wait_until("MPD listens", || {
        UnixStream::connect(studio.path("mpd.socket")).is_ok()
    });
    mpd
}

#[test]
fn responses_are_those_of_the_real_mpd() {
    require("mpd");
    require("ffmpeg");
    let studio = Studio::new();
    make_music(&studio);
    let _mpd = start_mpd(&studio);
    let at = format!("127.0.0.1:{}", studio.port + 3);
    let sender = studio.start(&format!("send music --complexity 0 --mpd {at} --events -"));
    sender.wait_event("track");
    let (theirs, ours) = (
        UnixStream::connect(studio.path("mpd.socket")).unwrap(),
        TcpStream::connect(at).unwrap(),
    );
    theirs.set_read_timeout(Some(TIMEOUT)).unwrap();
    ours.set_read_timeout(Some(TIMEOUT)).unwrap();
    let (mut theirs, mut ours) = (Connection::new(theirs), Connection::new(ours));
    wait_until("both have read the folder", || {
        let is_ready = |lines: String| lines.contains("songs: 8") && !lines.contains("updating_db");
        [theirs.ask("stats;status"), ours.ask("stats;status")]
            .iter()
            .all(|records| is_ready(records.concat().concat()))
    });
    let mut differences = String::new();
    for commands in COMMANDS.trim().lines() {
        let (expected, got) = (theirs.ask(commands), ours.ask(commands));
        if expected != got {
            differences += &format!("{commands}\n  MPD:      {expected:?}\n  lanradio: {got:?}\n");
        }
    }
    assert!(differences.is_empty(), "{differences}");
}
