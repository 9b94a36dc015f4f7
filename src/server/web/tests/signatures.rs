//! Signed requests and responses between nodes.

use super::*;

#[test]
#[ignore = "slow"]
fn a_full_queue_arrives_whole_with_and_without_a_signature() {
    let queue = Queue {
        songs: Songs::new(states(100_000, 3), song),
        ..Queue::default()
    };
    for passphrase in [
        None,
        Some(Passphrase::from(Keyring::from(Key::new([1; 32])))),
    ] {
        let queue = queue.clone();
        let server = serve_behind(
            passphrase.clone(),
            Limits::default(),
            move |call| match call {
                MockCall::Station(StationCall::GetQueue(call)) => {
                    call.reply.send(Ok(queue.clone()))
                }
                other => panic!("{other:?}"),
            },
        );
        let addr = server.local_addr();
        let job = Job {
            key: 1,
            addr,
            path: "/api/v1/queue".into(),
            body: None,
            limit_bytes: usize::MAX,
            timeout: TEST_TIMEOUT,
        };
        let home = Home {
            addr,
            media_port: u16::MAX,
        };
        let body = http_client::HttpClient::new(passphrase)
            .fetch(home, &job, u32::MAX)
            .unwrap();
        let read: Queue = serde_json::from_slice(&body).unwrap();
        assert_eq!(
            (read.songs.len(), &*read.songs[99_999].title),
            (100_000, "Song 99999")
        );
    }
}

#[test]
fn unsigned_response_and_tampered_request_body_are_rejected() {
    let key = Key::new([1; 32]);
    let passphrase = Some(Passphrase::from(Keyring::from(key.clone())));
    let [genuine, impostor] =
        [passphrase.clone(), None].map(|has| serve_behind(has, Limits::default(), accept));
    let home = Home {
        addr: genuine.local_addr(),
        media_port: u16::MAX,
    };
    let [taken, refused] = [&genuine, &impostor].map(|server| {
        let addr = server.local_addr();
        let body = Some(b"ours".to_vec());
        let job = Job {
            key: 1,
            addr,
            path: "/queue".into(),
            body,
            limit_bytes: 99,
            timeout: TEST_TIMEOUT,
        };
        http_client::HttpClient::new(passphrase.clone()).fetch(home, &job, u32::MAX)
    });
    assert_eq!(taken.unwrap(), br#"{"accepted":true}"#);
    assert!(
        refused
            .unwrap_err()
            .why()
            .contains("not signed with the passphrase")
    );

    let nonce = http_client::nonce(home, home.addr, TEST_TIMEOUT).unwrap();
    let (target, _) = sign(&key, home.addr, (nonce, 1), "/queue", Some(b"ours"));
    assert!(
        ask(&genuine, &target, Some(b"mine"))
            .unwrap_err()
            .why()
            .contains("does not match its signature")
    );
}
