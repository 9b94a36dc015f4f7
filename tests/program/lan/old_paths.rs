//! Former paths of `testkit`, kept until all suites use it directly.
#![allow(dead_code, unused_imports, reason = "temporary")]

pub(crate) use testkit::{capture, measure, music, reference, wav};

pub(crate) mod garbage {
    pub(crate) use testkit::garbage::garbage;

    pub(crate) fn flood(
        socket: &std::net::UdpSocket,
        targets: &[std::net::SocketAddr],
        seconds: f64,
        datagram: impl FnMut(u32) -> Vec<u8>,
    ) -> u32 {
        testkit::garbage::flood(socket, targets, seconds, 2_000, datagram)
    }
}

pub(crate) mod process {
    pub(crate) use testkit::{Process as Node, SUSPENDED_S, TIMEOUT as HUNG, on, wait_until};

    pub(crate) const LANRADIO: &str = env!("CARGO_BIN_EXE_lanradio");

    pub(crate) fn binary() -> String {
        testkit::binary().into()
    }
}

pub(crate) mod net {
    pub(crate) use testkit::{Host, enter, inside, ip, ip_inside, is_always_locked, run};

    pub(crate) struct Lan(testkit::Lan);

    impl Lan {
        pub(crate) fn new(hosts: usize) -> Option<Lan> {
            Some(Lan(testkit::Lan::new(hosts)))
        }

        pub(crate) fn measured(hosts: usize) -> Option<Lan> {
            Lan::new(hosts)
        }

        pub(crate) fn alone(hosts: usize) -> Option<Lan> {
            Lan::new(hosts)
        }
    }

    impl std::ops::Deref for Lan {
        type Target = testkit::Lan;

        fn deref(&self) -> &testkit::Lan {
            &self.0
        }
    }

    impl std::ops::DerefMut for Lan {
        fn deref_mut(&mut self) -> &mut testkit::Lan {
            &mut self.0
        }
    }

    pub(crate) fn require() -> Option<()> {
        Some(())
    }
}
