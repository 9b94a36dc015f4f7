//! IGMP or MLD version that the kernel uses on an interface, read from `/proc`.

use std::net::IpAddr;

use crate::adapter::Interface;

/// Whether leaving `group` would be announced to the network. Returns true if that is unknown.
pub(crate) fn announces_leaving(group: IpAddr, interface: &Interface) -> bool {
    let table = match group {
        IpAddr::V4(_) => "/proc/thread-self/net/igmp",
        IpAddr::V6(_) => "/proc/thread-self/net/igmp6",
    };
    let text = std::fs::read_to_string(table).unwrap_or_default();
    match group {
        IpAddr::V4(_) => querier_of(&text, interface.index).is_none_or(|version| version != "V3"),
        IpAddr::V6(group) => {
            let name = format!("{:032x}", u128::from(group));
            flags_of(&text, interface.index, &name).is_none_or(|flags| flags & LAST_REPORTER != 0)
        }
    }
}

/// Whether the kernel has recently heard an IGMPv1 or IGMPv2 querier. It does not report IGMPv3 queriers.
pub fn has_old_querier(interface: &Interface) -> bool {
    let text = std::fs::read_to_string("/proc/thread-self/net/igmp").unwrap_or_default();
    querier_of(&text, interface.index).is_some_and(|version| version != "V3")
}

/// A flag in `igmp6`: this node has answered a querier, and would send a leave message to one that uses MLDv1.
const LAST_REPORTER: u32 = 2;

/// The IGMP version in use on an interface: `V3`, unless an older querier was heard in the last few minutes.
fn querier_of(igmp: &str, index: u32) -> Option<&str> {
    let mut lines = igmp.lines().filter(|line| !line.starts_with('\t'));
    let line = lines.find(|line| line.split_whitespace().next() == Some(&index.to_string()))?;
    line.split_whitespace().last()
}

/// The flags of `group` on an interface. The group is written in hexadecimal, as the kernel lists it.
fn flags_of(igmp6: &str, index: u32, group: &str) -> Option<u32> {
    igmp6.lines().find_map(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        match fields[..] {
            [at, _, name, _, flags, ..] if at == index.to_string() && name == group => {
                u32::from_str_radix(flags, 16).ok()
            }
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const IGMP: &str = "Idx\tDevice    : Count Querier\tGroup    Users Timer\tReporter
1\tlo        :     1      V3
\t\t\t\t010000E0     1 0:00000000\t\t0
2\tlan0      :     2      V2
\t\t\t\t4D4DFFEF     3 0:00000000\t\t1
\t\t\t\t010000E0     1 0:00000000\t\t0
13\tenp0s31f6u1:     2      V3
\t\t\t\t4D4DFFEF     3 0:00000000\t\t0
";
    const IGMP6: &str = "\
2    lan0            ff1500000000000000000000cc520001     3 00000006 0
2    lan0            ff020000000000000000000000000001     1 0000000C 0
3    wlan0           ff1500000000000000000000cc520001     3 00000004 0
";

    #[test]
    fn querier_version_is_read_from_the_igmp_table() {
        let cases = [
            (1, Some("V3")),
            (2, Some("V2")),
            (13, Some("V3")),
            (3, None),
        ];
        for (index, version) in cases {
            assert_eq!(querier_of(IGMP, index), version, "{index}");
        }
        assert_eq!(querier_of("", 1), None);
    }

    #[test]
    fn membership_flags_are_read_from_the_igmp6_table() {
        let group = "ff1500000000000000000000cc520001";
        let cases = [(2, Some(6)), (3, Some(4)), (4, None)];
        for (index, flags) in cases {
            assert_eq!(flags_of(IGMP6, index, group), flags, "{index}");
        }
        assert_eq!(flags_of("2 lan0\n\n", 2, group), None);
    }
}
