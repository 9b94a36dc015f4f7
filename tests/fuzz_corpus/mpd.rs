//! The corpus of MPD commands.

use std::collections::BTreeSet;

use lanradio::server::mpd::protocol::{Command as MpdCommand, Conversation, Turn};

use crate::corpus::read;

/// Client sessions. The first byte of each seed is the size of the chunks in which it is delivered.
pub(crate) fn mpd_seeds() -> Vec<Vec<u8>> {
    let script = [
        "status\nplchanges 0\ncurrentsong\ndecoders\noutputs\nidle\nnoidle\nclose\n",
        "commands\nnotcommands\ntagtypes\nurlhandlers\nstats\nchannels\nlistplaylists\nlistpartitions\nreplay_gain_status\n",
        "binarylimit 262144\ntagtypes clear\ntagtypes enable Artist Title\npassword secret\npartition default\nclearerror\nping\n",
        "command_list_ok_begin\nclear\nadd \"a.opus\" +0\naddid a.opus 2\nplay \"3\"\nplayid 7\ncommand_list_end\n",
        "next\nprevious\npause 1\npause\nstop\nseek 0 41.5\nseekid 7 41\nseekcur +10\nseekcur -1.5\n",
        "delete 3:5\ndeleteid 7\nmove 0:2 4\nmoveid 7 -1\nswap 0 1\nswapid 7 8\nshuffle\nrandom 1\nrepeat 1\nsingle 0\n",
        "setvol 40\nvolume -5\ngetvol\nenableoutput 0\ndisableoutput 0\ntoggleoutput 1\nreadpicture a.opus 0\nalbumart a.opus 8192\nconsume 0\ncrossfade 3\n",
        "playlistinfo 0:100\nplaylistid 7\nplchangesposid 3 0:10\nplaylistfind artist Miles\nplaylistsearch any so\n",
        "lsinfo \"/\"\nlistall\nlistallinfo\nfind \"((artist == 'Miles Davis') AND (!(title contains_ci 'so')))\" sort -Title window 0:9\n",
        "search title so\nlist album group albumartist\nlist title \"(album starts_with \\\"K\\\")\"\ncount artist Miles group Album\n",
        "GET / HTTP/1.1\r\nhost: a\r\n\r\n",
        "idle player\nstatus\n",
        "command_list_begin\nidle\n",
        "find (title == 'a\nsticker get song a b\nplay 1 2\nlsinfo /etc\n",
        "findadd base a position +0\nsearchadd \"(title =~ '^so')\" sort Track\nsearchaddpl p modified-since 2026-01-01\nlistfiles a\nreadcomments a\nlistmounts\nupdate\nrescan a\nplaylist\n",
        "save p\nload p 1: 0\nlistplaylist p\nlistplaylistinfo p\nplaylistadd p a 0\nplaylistdelete p 0:2\nplaylistmove p 0 1\nplaylistclear p\nrename p q\nrm q\n",
    ];
    let cuts = [255, 1, 3, 7].into_iter().cycle();
    let seeds = cuts.zip(script);
    seeds
        .map(|(cut, script)| [&[cut], script.as_bytes()].concat())
        .collect()
}

#[test]
fn mpd_corpus_reaches_every_command_and_every_reason_to_disconnect() {
    let (mut reached, mut rude) = (BTreeSet::new(), BTreeSet::new());
    for input in read("mpd") {
        let mut conversation = Conversation::default();
        conversation.handle_bytes(&input[1..]);
        loop {
            match conversation.poll() {
                Ok(Some(Turn::Commands { lines, .. })) => {
                    let commands = lines.iter().map(|line| MpdCommand::read(line));
                    reached
                        .extend(commands.filter_map(|(name, read)| read.is_ok().then_some(name)));
                }
                Ok(Some(_)) => {}
                Ok(None) => break,
                Err(reason) => {
                    rude.insert(format!("{reason:?}"));
                    break;
                }
            }
        }
    }
    let missing: Vec<&str> = MpdCommand::names()
        .filter(|name| !reached.contains(name))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert_eq!(rude.len(), 3, "{rude:?}");
}
