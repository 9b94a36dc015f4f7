//! Downloads of tracks and files, and uploads of songs.

use super::*;
use lanradio_wire::asset::Asset;

/// A node that responds to each request for frames with `run(from)`.
fn frames(mut run: impl FnMut(u64) -> FrameRun + Send) -> impl FnMut(MockCall) + Send {
    move |call| match call {
        MockCall::Station(StationCall::GetFrames(call)) => {
            call.respond(|request| Ok(run(request.from)))
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_growing_track_is_sent_as_it_grows_until_it_is_complete() {
    let mut asked = 0;
    let server = serve(
        SHORT,
        frames(move |from| {
            asked += 1;
            // Every second time there is nothing new.
            let new = if asked % 2 == 1 { 10 } else { 0 };
            FrameRun {
                bytes: vec![from as u8; new],
                next: from + new as u64,
                is_last: from + new as u64 >= 50,
            }
        }),
    );
    let path = format!("/tracks/{}", "0".repeat(32));
    let response = ask(&server, &path, None).unwrap();
    let expected: Vec<u8> = [0, 10, 20, 30, 40]
        .into_iter()
        .flat_map(|from| [from; 10])
        .collect();
    assert_eq!(response, expected);
    let once = ask(&server, &format!("{path}?once&from=3"), None).unwrap();
    assert!(once.len() <= 10);
}

#[test]
fn response_over_the_size_limit_is_rejected() {
    let server = serve(
        Limits::default(),
        frames(|from| FrameRun {
            bytes: vec![1; 1_000],
            next: from + 1,
            is_last: false,
        }),
    );
    let endless = ask(&server, &format!("/tracks/{}", "0".repeat(32)), None);
    assert!(
        matches!(
            endless,
            Err(FetchError::TooLong {
                limit_bytes: 5_000,
                ..
            })
        ),
        "{endless:?}"
    );
}

#[test]
fn upload_reaches_the_node_whole_and_progress_is_reported_line_by_line() {
    let id = TrackId([0xab; 16]);
    let song = Progress::Queued {
        id,
        title: "a song".into(),
        artist: String::new(),
        duration_ms: None,
    };
    let server = serve(Limits::default(), move |call| {
        if let MockCall::Station(StationCall::AddUpload(Call {
            request: AddUpload(upload),
            ..
        })) = &call
        {
            let bytes = std::fs::read(upload.file.path()).unwrap();
            if bytes != [7; 1_000_000] {
                let error = format!("{} bytes", bytes.len());
                upload.reply.send(Progress::Failed { error });
            }
            assert_eq!(upload.name, "a song.mp3");
            assert_eq!(
                upload.place,
                Place::Queue(queue::Place::Before(EntryId(id.0)))
            );
            upload.reply.send(song.clone());
            upload.reply.send(Progress::Safe {
                safe_on: 2,
                damage: None,
            });
        }
        accept(call);
    });
    let song = [7; 1_000_000];
    let query = format!("before={id}");
    for request in [
        format!("PUT /a%20song.mp3?{query}"),
        format!("PUT /api/v1/songs/a%20song.mp3?{query}"),
        format!("POST /api/v1/songs?name=a+song.mp3&{query}"),
    ] {
        let length = format!("{request} HTTP/1.1\ncontent-length: {}", song.len());
        let response = String::from_utf8(read_all(&begin(&server, &length, &song))).unwrap();
        let queued = format!(r#"{{"id":"{id}","title":"a song","artist":"","duration_ms":null}}"#);
        assert!(
            response.starts_with("HTTP/1.1 200"),
            "{request}: {response}"
        );
        assert!(
            response.contains(&queued) && response.contains(r#"{"safe_on":2}"#),
            "{response}"
        );
    }
    let empty = begin(&server, "PUT /a.mp3 HTTP/1.1\ncontent-length: 0", b"");
    assert_eq!(refusal_of(&read_all(&empty)).0, 400);
}

#[test]
#[ignore = "slow"]
fn oversized_or_stalled_upload_is_refused_and_frees_its_slot() {
    let (given, taken) = crossbeam_channel::unbounded();
    let limits = Limits {
        connections: 64,
        people: 64,
        ..SHORT
    };
    let server = serve(limits, move |call| {
        if let MockCall::Station(StationCall::AddUpload(_)) = call {
            given.send(()).unwrap();
        }
        accept(call);
    });
    let most = SHORT.file_bytes;
    let put = |length: u64| format!("PUT /a.mp3 HTTP/1.1\ncontent-length: {length}");
    // An oversized upload is refused before its first byte, and the error also reaches a client that keeps sending.
    for body in [0, 3_000_000] {
        let long = begin(&server, &put(most * 4), &vec![7; body]);
        let (status, why) = refusal_of(&read_all(&long));
        assert!(status == 413 && why.contains("upload limit"), "{why}");
    }
    let endless = begin(
        &server,
        "PUT /a.mp3 HTTP/1.1\ntransfer-encoding: chunked",
        b"",
    );
    let chunk = [&b"3e8\r\n"[..], &[7; 1_000], b"\r\n"].concat();
    let sent = (0..10_000).take_while(|_| (&endless).write_all(&chunk).is_ok());
    assert!(sent.count() * 1_000 > most as usize);
    assert_eq!(refusal_of(&read_all(&endless)).0, 413);
    let form = "POST /api/v1/songs HTTP/1.1\ncontent-type: multipart/form-data\ncontent-length: 1";
    assert_eq!(refusal_of(&read_all(&begin(&server, form, b"7"))).0, 415);
    let halves: Vec<TcpStream> = (0..SHORT.uploads)
        .map(|_| begin(&server, &put(100), b"half"))
        .collect();
    for half in &halves {
        assert_eq!(refusal_of(&read_all(half)).0, 408);
    }
    assert!(taken.is_empty(), "half a song");
    // The node accepts this upload but never reports its progress.
    let whole = begin(&server, &put(4), b"song");
    assert_eq!(refusal_of(&read_all(&whole)).0, 503);
    assert_eq!(taken.len(), 1);
}

#[test]
#[ignore = "slow"]
fn download_of_a_track_that_stops_growing_is_aborted() {
    let server = serve(
        SHORT,
        frames(|from| {
            let new = if from == 0 { 10 } else { 0 };
            FrameRun {
                bytes: vec![1; new],
                next: from + new as u64,
                is_last: false,
            }
        }),
    );
    let broken = ask(&server, &format!("/tracks/{}", "0".repeat(32)), None);
    assert!(
        matches!(broken, Err(FetchError::Failed { .. })),
        "{broken:?}"
    );
}

#[test]
fn file_is_assembled_from_pieces_and_aborted_if_one_is_lost() {
    let track = TrackId([3; 16]);
    for lost_at in [u64::MAX, 60] {
        let mut pieces = frames(move |first| {
            let until = 120.min(first + 20);
            let mut bytes = Vec::new();
            let packets = (first..until).map(|_| &[0xfcu8, 1, 2][..]).collect();
            if first < lost_at {
                Block {
                    asset: Asset::Audio(track),
                    first,
                    packets,
                }
                .write(&mut bytes);
            }
            FrameRun {
                bytes,
                next: until,
                is_last: until == 120,
            }
        });
        let server = serve(SHORT, move |call| match call {
            MockCall::Station(StationCall::GetFile(call)) => call.reply.send(Ok(TrackFile {
                title: "a title".into(),
                artist: String::new(),
                parts: vec![(Asset::Audio(track), 0..90), (Asset::Audio(track), 90..120)],
            })),
            call => pieces(call),
        });
        let file = ask(&server, &format!("/tracks/{track}.opus"), None);
        if lost_at < 120 {
            assert!(matches!(file, Err(FetchError::Failed { .. })), "{file:?}");
            continue;
        }
        let mut reader = ogg::PacketReader::new(std::io::Cursor::new(file.unwrap()));
        let mut packets = Vec::new();
        while let Some(packet) = reader.read_packet().unwrap() {
            packets.push((packet.data.clone(), packet.last_in_stream()));
        }
        assert_eq!(packets.len(), 2 + 120);
        assert!(packets[0].0.starts_with(b"OpusHead") && packets[1].0.ends_with(b"TITLE=a title"));
        assert!(packets[2..].iter().all(|(data, _)| data == &[0xfc, 1, 2]));
        assert!(
            packets
                .iter()
                .rev()
                .map(|(_, last)| *last)
                .eq((0..122).map(|n| n == 0))
        );
    }
}
