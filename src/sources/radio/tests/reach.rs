//! Addresses that have arrived over the network. A proxy on loopback stands in for the internet, so no packet leaves this computer.

use super::*;

/// Only the proxy ever sees this host.
const PUBLIC: &str = "http://11.0.0.1";

fn limited(address: &str) -> Item {
    Item {
        reach: Reach::from_network(false, false),
        ..item(address.into())
    }
}

/// Local servers are exempt from the proxy, so a gap in the check would show in their requests.
fn through(proxy: &Server, item: &Item) -> Tuner {
    let variables = [
        ("all_proxy", proxy.address.as_str()),
        ("no_proxy", "127.0.0.1,localhost"),
    ];
    tuner_with(item, &variables).0
}

#[test]
fn local_server_is_reached_only_if_the_node_allows_it() {
    let local = Server::new(|_, _, _| file(audio(0..2)));
    for host in [
        "127.0.0.1",
        "localhost",
        "2130706433",
        "0x7f.1",
        "[::ffff:127.0.0.1]",
    ] {
        let item = limited(&local.address.replace("127.0.0.1", host));
        assert!(matches!(error_of(&item), RadioError::Private(_)), "{host}");
    }
    assert!(local.requests.is_empty());
    let allowed = Item {
        reach: Reach::from_network(true, false),
        ..local.item(&["/"])
    };
    plays_only(&mut tuner(&allowed), &audio(0..2));
}

#[test]
fn redirects_playlists_mirrors_and_variants_do_not_lead_to_a_local_server() {
    let local = Server::new(|_, _, _| file(audio(0..2)));
    let inside = local.address.clone();
    let proxy = Server::new(
        move |target, _, _| match target.rsplit('/').next().unwrap() {
            "redirect" => redirect(&inside),
            "list.m3u" => file(format!("{inside}/a\n")),
            "master" => file(format!(
                "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\n{inside}/a\n"
            )),
            _ => missing(),
        },
    );
    for path in ["redirect", "list.m3u"] {
        let error = through(&proxy, &limited(&format!("{PUBLIC}/{path}"))).find_map(Result::err);
        assert!(matches!(error, Some(RadioError::Private(_))), "{path}");
    }
    let mirrored = Item {
        mirrors: [local.address.clone()].into(),
        ..limited(&format!("{PUBLIC}/gone"))
    };
    assert!(through(&proxy, &mirrored).all(|tuned| tuned.is_err()));
    let master = Item {
        reach: Reach::from_network(false, true),
        ..limited(&format!("{PUBLIC}/master"))
    };
    assert!(matches!(
        through(&proxy, &master).next(),
        Some(Ok(Tuned::Hls(..)))
    ));
    assert!(local.requests.is_empty());
}

#[test]
#[ignore = "slow"]
fn reconnection_is_checked_like_the_first_connection() {
    let local = Server::new(|_, _, _| reply(RADIO, audio(100..140)));
    let inside = local.address.clone();
    let proxy = Server::new(move |_, earlier, _| match earlier {
        0 => reply(RADIO, audio(0..20)),
        1 => redirect(&inside),
        _ => reply(RADIO, audio(15..40)),
    });
    plays(&mut through(&proxy, &limited(PUBLIC)), &audio(0..40));
    assert!(local.requests.is_empty());
}

#[test]
fn proxy_is_given_the_checked_address_and_never_a_local_one() {
    let proxy = Server::new(|_, _, _| reply("HTTP/1.1 403 Forbidden", ""));
    let fails = |address: &str| {
        let mut tuner = tuner_with(&limited(address), &[("all_proxy", &proxy.address)]).0;
        tuner.find_map(Result::err).unwrap()
    };
    assert!(matches!(fails(&proxy.address), RadioError::Private(_)));
    assert!(proxy.requests.is_empty());
    for (address, start) in [
        (
            "http://0xb000001/a",
            "GET http://11.0.0.1:80/a HTTP/1.1\nHost: 11.0.0.1\n",
        ),
        ("https://0xb000001/a", "CONNECT 11.0.0.1:443 "),
    ] {
        fails(address);
        let request = proxy.requests.try_recv().unwrap();
        assert!(request.starts_with(start), "{request}");
    }
}

#[test]
fn hls_goes_to_ffmpeg_only_with_a_passphrase() {
    let server =
        Server::new(|_, _, _| file("#EXTM3U\n#EXT-X-TARGETDURATION:4\n#EXTINF:4,\na.ts\n"));
    let tuned = |allows_private, has_passphrase| {
        let reach = Reach::from_network(allows_private, has_passphrase);
        tuner(&Item {
            reach,
            ..server.item(&["/"])
        })
        .next()
        .unwrap()
    };
    assert!(matches!(tuned(true, true), Ok(Tuned::Hls(..))));
    assert!(matches!(
        tuned(true, false),
        Err(RadioError::HlsNeedsPassphrase)
    ));
    assert!(matches!(tuned(false, true), Err(RadioError::Private(_))));
}
