//! Tests of interface reselection: late networks, undocking and loose cables.

use super::*;

const GROUP: &str = "239.255.77.77";

/// A machine whose interfaces come and go.
struct Machine {
    interfaces: Vec<Interface>,
    /// The source address of the kernel's route to the group.
    route: Option<&'static str>,
    selection: Selection,
    /// Whether other nodes are heard on the current interface.
    is_busy: bool,
    now: Instant,
}

fn interface(index: u32, name: &str, address: &str) -> Interface {
    let addresses = address.split_whitespace().map(|one| one.parse().unwrap());
    Interface {
        name: name.to_owned(),
        index,
        addresses: addresses.collect(),
        up: true,
        running: true,
        multicast: name != "lo",
        loopback: name == "lo",
        point_to_point: false,
        virtual_driver: false,
        wireless: false,
    }
}

impl Machine {
    /// A machine with the selection that a command would make if it started now.
    fn start(interfaces: &[Interface], route: Option<&'static str>, wanted: Option<&str>) -> Self {
        let group = GROUP.parse().unwrap();
        let choice = decide(interfaces, found(route), group, wanted).unwrap();
        Machine {
            interfaces: interfaces.to_vec(),
            route,
            selection: Selection::new(group, wanted, choice),
            is_busy: false,
            now: Instant::from_micros(0),
        }
    }

    fn of(&mut self, name: &str) -> &mut Interface {
        let found = self.interfaces.iter_mut().find(|one| one.name == name);
        found.unwrap()
    }

    fn give(&mut self, name: &str, addresses: &str) {
        self.of(name).addresses = interface(0, name, addresses).addresses;
    }

    /// Reviews the selection, as after a change notification from the kernel. Returns the interface and address in use.
    fn look(&mut self) -> String {
        let route = found(self.route);
        let (busy, now) = (self.is_busy, self.now);
        self.selection.review(&self.interfaces, route, busy, now);
        let current = self.selection.current();
        format!("{} {}", current.interface.name, current.source)
    }

    fn wait(&mut self, ms: u64) -> String {
        self.now += Duration::from_millis(ms);
        self.look()
    }
}

fn found(route: Option<&str>) -> Option<Route> {
    let source = route?.parse().unwrap();
    Some(Route { source, scope: 0 })
}

fn bare(index: u32, name: &str) -> Interface {
    interface(index, name, "")
}

#[test]
fn the_network_is_used_as_soon_as_there_is_one() {
    let docker = interface(3, "docker0", "172.17.0.1");
    let here = [interface(1, "lo", "127.0.0.1"), bare(2, "eth0"), docker];
    let mut machine = Machine::start(&here, None, None);
    assert_eq!(machine.wait(3_000), "lo 127.0.0.1");
    machine.give("eth0", "10.0.0.5");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
    machine.route = Some("10.0.0.5");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
    assert_eq!(machine.selection.poll_timeout(), None);
}

#[test]
fn running_command_picks_one_of_several_unrouted_networks_and_keeps_it() {
    let here = [
        interface(1, "lo", "127.0.0.1"),
        bare(2, "eth0"),
        bare(3, "eth1"),
    ];
    let mut machine = Machine::start(&here, None, None);
    machine.give("eth1", "10.1.0.5");
    assert_eq!(machine.look(), "eth1 10.1.0.5");
    machine.give("eth0", "10.0.0.5");
    assert_eq!(machine.wait(10_000), "eth1 10.1.0.5");
    machine.give("eth1", "");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
    // Both networks appear at once.
    let mut machine = Machine::start(&here, None, None);
    machine.give("eth0", "10.0.0.5");
    machine.give("eth1", "10.1.0.5");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
}

/// Cable and Wi-Fi; the kernel prefers the cable.
fn laptop() -> Machine {
    let here = [
        interface(1, "lo", "127.0.0.1"),
        interface(2, "eth0", "10.0.0.5"),
        interface(3, "wlan0", "10.0.0.6"),
    ];
    Machine::start(&here, Some("10.0.0.5"), None)
}

#[test]
fn undocked_laptop_switches_to_wifi_at_once_and_returns_after_the_hold_down() {
    let mut machine = laptop();
    machine.of("eth0").running = false; // the address and the route stay for some seconds
    assert_eq!(machine.look(), "wlan0 10.0.0.6");
    machine.give("eth0", "");
    machine.route = Some("10.0.0.6");
    assert_eq!(machine.wait(5_000), "wlan0 10.0.0.6");
    *machine.of("eth0") = interface(2, "eth0", "10.0.0.5");
    machine.route = Some("10.0.0.5");
    assert_eq!(machine.look(), "wlan0 10.0.0.6");
    let at = machine.selection.poll_timeout().unwrap();
    assert_eq!(at, machine.now + MIN_HOLD_DOWN);
    assert_eq!(machine.wait(2_999), "wlan0 10.0.0.6");
    assert_eq!(machine.wait(1), "eth0 10.0.0.5");
}

#[test]
fn a_network_where_others_are_heard_is_not_left_for_another_one() {
    for (cable, is_other) in [("10.0.0.5", false), ("10.9.0.5", true)] {
        let mut machine = laptop();
        machine.give("eth0", "");
        assert_eq!(machine.look(), "wlan0 10.0.0.6");
        machine.is_busy = true;
        machine.give("eth0", cable);
        machine.route = Some(cable);
        for _ in 0..10 {
            machine.look();
            let at = machine.selection.poll_timeout();
            machine.now = at.unwrap_or(machine.now);
        }
        let stays = machine.look() == "wlan0 10.0.0.6";
        assert_eq!(stays, is_other, "{cable}");
        // Playback has ended, and all other nodes have left.
        machine.is_busy = false;
        machine.look();
        assert_eq!(machine.wait(3_000), format!("eth0 {cable}"));
    }
}

#[test]
fn a_loose_cable_is_trusted_less_each_time() {
    let mut machine = laptop();
    let mut waits = Vec::new();
    for _ in 0..4 {
        machine.of("eth0").running = false;
        assert_eq!(machine.wait(1_000), "wlan0 10.0.0.6");
        machine.of("eth0").running = true;
        assert_eq!(machine.wait(1_000), "wlan0 10.0.0.6");
        let at = machine.selection.poll_timeout().unwrap();
        waits.push(at.since(machine.now).as_secs());
        machine.now = at;
        assert_eq!(machine.look(), "eth0 10.0.0.5");
    }
    assert_eq!(waits, [3, 6, 12, 24]);
    machine.now += STABLE_AFTER;
    machine.of("eth0").running = false;
    assert_eq!(machine.look(), "wlan0 10.0.0.6");
    assert_eq!(machine.selection.hold_down, MIN_HOLD_DOWN);
    // If the cable is lost again during the hold-down, the timer is cancelled.
    machine.of("eth0").running = true;
    machine.look();
    machine.of("eth0").running = false;
    machine.look();
    assert_eq!(machine.selection.poll_timeout(), None);
}

#[test]
fn selection_falls_back_to_loopback_shortly_after_the_last_address_is_lost() {
    let here = [
        interface(1, "lo", "127.0.0.1"),
        interface(2, "eth0", "10.0.0.5"),
    ];
    let mut machine = Machine::start(&here, Some("10.0.0.5"), None);
    // Unplugging the cable does not remove the address, so nodes on this machine are still reachable.
    machine.of("eth0").running = false;
    assert_eq!(machine.wait(60_000), "eth0 10.0.0.5");
    machine.give("eth0", "");
    machine.route = None;
    assert_eq!(machine.look(), "eth0 10.0.0.5");
    assert_eq!(machine.wait(399), "eth0 10.0.0.5");
    assert_eq!(machine.wait(1), "lo 127.0.0.1");
    *machine.of("eth0") = interface(2, "eth0", "10.0.0.7");
    assert_eq!(machine.look(), "eth0 10.0.0.7");
}

#[test]
fn an_interface_that_was_asked_for_is_the_only_one() {
    let mut machine = laptop();
    machine.selection = Machine::start(&machine.interfaces, None, Some("wlan0")).selection;
    machine.of("wlan0").running = false;
    assert_eq!(machine.wait(10_000), "wlan0 10.0.0.6");
    let wlan0 = machine.interfaces.pop().unwrap();
    assert_eq!(machine.wait(10_000), "wlan0 10.0.0.6");
    let link = machine
        .selection
        .review(&machine.interfaces, None, false, machine.now);
    assert_eq!(link, Link::Gone);
    machine.interfaces.push(Interface { index: 9, ..wlan0 });
    machine.look();
    assert_eq!(machine.selection.current().interface.index, 9);
}

#[test]
fn an_address_that_was_asked_for_stands_for_its_interface_and_is_followed() {
    let mut machine = laptop();
    machine.selection = Machine::start(&machine.interfaces, None, Some("10.0.0.6")).selection;
    machine.give("wlan0", "10.0.0.9");
    assert_eq!(machine.wait(10_000), "wlan0 10.0.0.9");
    machine.give("wlan0", "10.0.0.9 10.0.0.6");
    assert_eq!(machine.look(), "wlan0 10.0.0.6");
    machine.give("wlan0", "10.0.0.9");
    machine.give("eth0", "10.0.0.5 10.0.0.6");
    assert_eq!(machine.look(), "eth0 10.0.0.6");
}

#[test]
fn address_is_kept_while_it_exists_unless_it_is_link_local() {
    let here = [interface(2, "eth0", "10.0.0.5")];
    let mut machine = Machine::start(&here, None, None);
    machine.give("eth0", "10.0.0.4 10.0.0.5");
    machine.route = Some("10.0.0.4");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
    let here = [interface(2, "eth0", "169.254.1.2")];
    let mut machine = Machine::start(&here, None, None);
    machine.give("eth0", "169.254.1.2 10.0.0.5");
    assert_eq!(machine.look(), "eth0 10.0.0.5");
}
