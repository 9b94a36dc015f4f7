//! Tests of the search, in virtual time.

use std::iter::from_fn;

use super::Destination::{Broadcast, Host, Node};
use super::*;
use lanradio_wire::NodeId;

const TOKEN: u64 = 77;

fn at(ms: u64) -> Instant {
    Instant::from_micros((1_000_000 + ms) * 1_000)
}

fn host(number: u8) -> IpAddr {
    [10, 0, 0, number].into()
}

fn node(number: u8) -> SocketAddr {
    (host(number), 5_010).into()
}

fn here(group: u8) -> Here {
    Here {
        group: ([239, 0, 0, group], 5_004).into(),
        station: StationId(group.into()),
        is_unicast_only: false,
    }
}

fn leading(doubts_multicast: bool) -> Activity {
    Activity::Leading {
        here: here(1),
        doubts_multicast,
    }
}

fn query(wants_referral: bool) -> SearchMessage {
    SearchMessage::Query {
        token: TOKEN,
        wants_referral,
    }
}

fn referral(token: u64, leaders: &[u8]) -> SearchMessage {
    SearchMessage::Referral {
        token,
        group: here(1).group,
        leaders: leaders.iter().copied().map(node).collect(),
    }
}

fn hello() -> Hello {
    Hello {
        node: NodeId(1),
        name: "kitchen".into(),
        founding: false,
        station: None,
        standing: Default::default(),
        held_to: None,
    }
}

/// A search on group 1 at host 1, with the peer 2 and the remembered host 3.
fn search(activity: Activity) -> Search {
    let mut search = Search::new(here(1).group, TOKEN);
    search.hosts.own = Some(host(1));
    search.hosts.peers = vec![host(2)];
    search.hosts.remembered = vec![host(3)];
    search.set_activity(activity, at(0));
    search
}

fn sent(search: &mut Search) -> Vec<Transmit> {
    from_fn(|| search.poll_transmit()).collect()
}

fn announced(search: &mut Search) -> Vec<Destination> {
    from_fn(|| Some(search.poll_announcement()?.0)).collect()
}

#[test]
fn hello_comes_with_queries_and_reaches_each_leader_of_the_group_once() {
    let mut search = search(Activity::Command);
    search.ask(at(0));
    search.handle_own_hello(&hello(), at(1));
    let queries = [
        (Broadcast, false),
        (Host(host(2)), true),
        (Host(host(3)), true),
    ];
    let queries = queries.map(|(to, refers)| Transmit::Search(to, query(refers)));
    assert_eq!(sent(&mut search), queries);
    for (leader, group, ms) in [(5, 1, 2), (5, 1, 3), (6, 2, 4), (7, 1, 1_001)] {
        search.handle_message(node(leader), &SearchMessage::Here(here(group)), at(ms));
    }
    assert_eq!(sent(&mut search), [Transmit::Hello(node(5), hello())]);
    search.handle_own_hello(&hello(), at(2_000));
    let hellos = [7, 5].map(|leader| Transmit::Hello(node(leader), hello()));
    assert_eq!(sent(&mut search)[3..], hellos);
}

#[test]
fn leader_of_another_group_becomes_a_contact_after_tuning_unless_it_is_gone() {
    let mut search = search(Activity::Waiting);
    for (leader, ms) in [(4, 0), (5, 9_000), (6, 9_000)] {
        search.handle_message(node(leader), &SearchMessage::Here(here(2)), at(ms));
    }
    assert_eq!(search.poll_contact(), None);
    search.forget_leader(node(5));
    search.handle_tick(at(16_000));
    search.set_group(here(2).group);
    let contacts: Vec<_> = from_fn(|| search.poll_contact()).collect();
    assert_eq!(contacts, [(node(6), StationId(2))]);
}

#[test]
fn leader_announces_itself_again_when_the_network_comes_up() {
    let mut search = search(leading(false));
    let first = announced(&mut search);
    search.handle_network(at(9_000));
    search.set_activity(leading(false), at(9_000));
    assert_eq!(
        (announced(&mut search), sent(&mut search).len()),
        (first, 3)
    );
}

#[test]
fn follower_refers_only_when_asked_to_and_a_command_never() {
    let mut follower = search(Activity::Following(Some(node(5))));
    for leader in [1, 5, 6, 9] {
        let announcement = SearchMessage::Here(here(leader));
        follower.handle_message(node(leader), &announcement, at(leader.into()));
    }
    follower.handle_message(node(9), &query(false), at(10));
    follower.handle_message(node(9), &query(true), at(10));
    let answer = Transmit::Search(Node(node(9)), referral(TOKEN, &[5, 1, 6]));
    assert_eq!(sent(&mut follower), [answer]);

    let mut command = search(Activity::Command);
    command.handle_message(node(9), &query(true), at(0));
    assert_eq!(sent(&mut command), []);
}

#[test]
fn referral_is_followed_once_and_only_with_the_token() {
    let mut search = search(Activity::Waiting);
    for message in [
        referral(1, &[4]),
        referral(TOKEN, &[5]),
        referral(TOKEN, &[5]),
    ] {
        search.handle_message(node(2), &message, at(0));
    }
    let expected = Transmit::Search(Node(node(5)), query(false));
    assert_eq!(sent(&mut search), [expected]);
}

#[test]
fn waiting_node_keeps_asking_and_a_follower_does_not() {
    for (activity, expected) in [
        (Activity::Waiting, [5, 10, 2]),
        (Activity::Following(None), [0; 3]),
    ] {
        let mut search = search(activity);
        for second in 1..=10 {
            search.handle_tick(at(second * 1_000));
        }
        let sent = sent(&mut search);
        let counts = [Broadcast, Host(host(2)), Host(host(3))].map(|wanted| {
            let is_it = |one: &&Transmit| matches!(one, Transmit::Search(to, _) if *to == wanted);
            sent.iter().filter(is_it).count()
        });
        assert_eq!(counts, expected);
    }
}

#[test]
fn waiting_nodes_that_start_together_spread_their_broadcasts() {
    let seconds = [0, 1, 2].map(|token| {
        let mut search = Search::new(here(1).group, token);
        search.set_activity(Activity::Waiting, at(0));
        search.hosts.waiting_with = (10..16).map(host).collect();
        search.handle_own_hello(&hello(), at(0));
        sent(&mut search);
        Vec::from_iter((1..=12).filter(|second| {
            search.handle_tick(at(second * 1_000));
            !sent(&mut search).is_empty()
        }))
    });
    assert_eq!(seconds, [[6, 12], [2, 8], [4, 10]]);
}

#[test]
fn hello_replaces_the_next_broadcast_in_a_large_site() {
    for (others, expected) in [(0, vec![2, 3, 4, 6, 8, 10, 12]), (6, vec![3, 12])] {
        let mut search = Search::new(here(1).group, 0);
        search.set_activity(Activity::Waiting, at(0));
        search.hosts.waiting_with = (10..10 + others).map(host).collect();
        let seconds = Vec::from_iter((1..=12).filter(|second| {
            search.handle_tick(at(second * 1_000));
            if *second == 3 {
                search.handle_own_hello(&hello(), at(3_000));
            }
            !sent(&mut search).is_empty()
        }));
        assert_eq!(seconds, expected, "with {others} other computers");
    }
}

#[test]
fn leader_announces_often_at_first_and_where_multicast_is_doubtful() {
    for (doubts_multicast, expected) in [(false, [2, 0, 0]), (true, [10, 0, 2])] {
        let mut search = search(leading(doubts_multicast));
        let first = [Broadcast, Host(host(1)), Host(host(2)), Host(host(3))];
        assert_eq!(announced(&mut search), first);
        for turn in 1..100 {
            search.set_activity(leading(doubts_multicast), at(turn * 20));
        }
        assert_eq!(announced(&mut search), [Broadcast; 3]);

        search.hosts.members.insert(host(2));
        for second in 2..12 {
            search.handle_tick(at(second * 1_000));
        }
        let announced = announced(&mut search);
        let counts = [Broadcast, Host(host(2)), Host(host(3))]
            .map(|wanted| announced.iter().filter(|to| **to == wanted).count());
        assert_eq!(counts, expected);
    }
}

#[test]
fn flood_is_answered_within_limits_and_fills_no_table() {
    let mut search = search(leading(false));
    announced(&mut search);
    search.handle_own_hello(&hello(), at(0));
    sent(&mut search);
    for number in 10..250 {
        for message in [
            query(false),
            SearchMessage::Here(here(1)),
            referral(TOKEN, &[number]),
        ] {
            search.handle_message(node(number), &message, at(0));
        }
    }
    let announced = announced(&mut search);
    let broadcasts = announced.iter().filter(|to| **to == Broadcast).count();
    assert_eq!((announced.len() - broadcasts, broadcasts), (32, 10));
    assert_eq!(sent(&mut search).len(), MAX_GREETED + MAX_FOLLOWED);
    assert_eq!(search.leaders.len(), MAX_LEADERS);
}
