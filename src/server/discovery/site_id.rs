//! The site's public id, and the host name that contains it.
//!
//! People print the name, so the id follows only from what outlasts any single computer: the group, and the identity that the residents
//! store. The passphrase plays no part, so the name reveals nothing of it, and stays when it changes. `docs/spec/discovery-protocol.md` has the
//! rules.

use std::fmt;
use std::net::SocketAddr;

use serde::Serialize;

use crate::features::site::report::Report;
use crate::network::transport::{Platform, Transport};
use lanradio_core::site::{self, Site};
use lanradio_wire::site::{SiteId, Value};
use lanradio_wire::time::Instant;

/// The id by which people and other programs know a site. It is shown as eight hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PublicId(u32);

/// What distinguishes a site from others with the same group. Its encoding is hashed, so any change makes printed names useless.
#[derive(Serialize)]
enum Origin<'a> {
    /// Nothing needs to, because all nodes without a passphrase form one site.
    Open,
    /// The id of its identity.
    Identity(u64),
    /// The id of a speaker, for a site that began with 0.1.2.
    Recorded(&'a Value),
}

/// The facts of a node's configuration that its site's id depends on.
#[derive(Clone, Copy)]
pub(crate) struct Membership {
    /// The group of the unnamed station.
    home: SocketAddr,
    has_passphrase: bool,
}

impl Membership {
    /// The membership of the node that has this transport.
    pub(crate) fn of(transport: &Transport<impl Platform>) -> Membership {
        Membership {
            home: transport.config.group,
            has_passphrase: transport.has_passphrase(),
        }
    }

    /// The site's id. `None` while the node starts, and for a site that has a passphrase but has had no resident.
    pub(crate) fn id(self, site: &Site, now: Instant) -> Option<PublicId> {
        let presence = site.presence();
        let awaits_identity = presence.identity.is_some_and(|site| site.residents > 0)
            || presence.is_resident
            || !site.is_settled(now);
        if awaits_identity {
            self.stored_ids(site).next()
        } else {
            self.open_id()
        }
    }

    /// Adds the site's ids and its host name to its report.
    pub(crate) fn complete_report(self, report: &mut Report, site: &Site, now: Instant) {
        let id = self.id(site, now);
        report.id = id.map(|id| id.to_string());
        report.host_name = id.map(PublicId::host_name);
        let former = self.stored_ids(site).skip(1);
        report.former_ids = former.map(|id| id.to_string()).collect();
    }

    /// All host names of the site. It keeps the one that it had before its first resident, because that may be in print.
    pub(crate) fn host_names(self, site: &Site) -> Vec<String> {
        let ids = self.stored_ids(site).chain(self.open_id());
        ids.map(PublicId::host_name).collect()
    }

    /// The ids that the residents store: the present one, and then those that the site has had.
    fn stored_ids(self, site: &Site) -> impl Iterator<Item = PublicId> {
        site.origins().into_iter().map(move |origin| match origin {
            site::Origin::Identity(id) => self.hash(&Origin::Identity(id)),
            site::Origin::Speaker(id) => {
                self.hash(&Origin::Recorded(&Value::Number(id.cast_signed())))
            }
        })
    }

    fn open_id(self) -> Option<PublicId> {
        (!self.has_passphrase).then(|| self.hash(&Origin::Open))
    }

    fn hash(self, origin: &Origin<'_>) -> PublicId {
        PublicId(site::hash(&(SiteId::of(self.home), origin)) as u32)
    }
}

impl PublicId {
    /// The name under which phones find the site's web page.
    pub(crate) fn host_name(self) -> String {
        format!("lanradio-{self}.local")
    }
}

impl fmt::Display for PublicId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:08x}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use lanradio_core::site::{Config, Contents, Flags};
    use lanradio_wire::NodeId;
    use lanradio_wire::site::{Field, Key, Stamp};

    use super::*;

    const START: Instant = Instant::from_micros(0);
    const LATER: Instant = Instant::from_micros(2_000_000);

    fn membership(group: u8, has_passphrase: bool) -> Membership {
        Membership {
            home: ([239, 255, 77, group], 5_004).into(),
            has_passphrase,
        }
    }

    /// A node that has just started. It is resident if it has a file.
    fn node(seed: u64, file: Option<&Contents>) -> Site {
        let config = Config {
            process: NodeId(seed),
            residence: file.map_or(site::Residence::Diskless, |_| site::Residence::Resident),
            flags: Flags::default(),
            speaker: None,
            version: "",
            seed,
        };
        let mut site = Site::new(config, START);
        if let Some(file) = file {
            site.handle_read(file);
        }
        site
    }

    fn settled(mut site: Site) -> Site {
        site.handle_timeout(LATER);
        site.record_origin(LATER);
        site
    }

    /// `file`, with further resident speakers. It has the identity that all files of release 0.1.2 are given.
    fn with_speakers(mut file: Contents, speakers: &[u64]) -> Contents {
        let field = Field {
            stamp: Stamp {
                counter: 1,
                author: NodeId(1),
            },
            value: Some(Value::Flag(true)),
        };
        for speaker in speakers {
            let key = Key::new("speakers", &format!("{speaker:016x}"), "resident");
            file.document.merge(&key, &field);
        }
        file.identity = Some(lanradio_wire::site::Identity {
            id: 0,
            residents: 2,
            has_settings: false,
            since_min: 0,
        });
        file
    }

    #[test]
    fn printed_names_never_change() {
        let origins = [
            Origin::Open,
            Origin::Identity(7),
            Origin::Recorded(&Value::Number(7)),
        ];
        let names = origins.map(|origin| membership(77, false).hash(&origin).host_name());
        assert_eq!(
            names,
            [
                "lanradio-72921f75.local",
                "lanradio-97aacee6.local",
                "lanradio-d7868670.local"
            ]
        );
    }

    #[test]
    fn id_differs_between_sites_and_groups_but_not_with_the_passphrase() {
        let [one, other] = [1, 2].map(|seed| settled(node(seed, Some(&Contents::default()))));
        let id = membership(77, true).id(&one, LATER).unwrap();
        assert_eq!(membership(77, false).id(&one, LATER), Some(id));
        assert_ne!(membership(77, true).id(&other, LATER).unwrap(), id);
        assert_ne!(membership(78, true).id(&one, LATER).unwrap(), id);
        assert_eq!(membership(77, true).host_names(&one), [id.host_name()]);
    }

    #[test]
    fn site_without_a_resident_has_a_name_only_if_it_is_open_and_keeps_it() {
        let (open, locked) = (membership(77, false), membership(77, true));
        let plain = settled(node(1, None));
        assert_eq!(locked.id(&plain, LATER), None);
        assert!(locked.host_names(&plain).is_empty());
        let first = open.id(&plain, LATER).unwrap().host_name();
        let resident = settled(node(2, Some(&Contents::default())));
        let second = open.id(&resident, LATER).unwrap().host_name();
        assert_eq!(open.host_names(&resident), [second, first]);
    }

    #[test]
    fn starting_node_reports_no_id_that_it_is_about_to_replace() {
        let open = membership(77, false);
        assert_eq!(open.id(&node(1, None), START), None);
        assert_eq!(open.id(&node(1, Some(&Contents::default())), LATER), None);
    }

    #[test]
    fn updated_sites_get_different_ids_that_a_new_box_does_not_change() {
        let updated = |seed, file: Contents| settled(node(seed, Some(&file)));
        let old = |speakers| with_speakers(Contents::default(), speakers);
        let id = |site: &Site| membership(77, true).id(site, LATER).unwrap();
        let cafe = updated(1, old(&[5, 6]));
        assert_eq!(id(&updated(2, old(&[5, 6]))), id(&cafe));
        assert_ne!(id(&updated(1, old(&[7]))), id(&cafe));

        let mut stored = Contents::default();
        stored.document.clone_from(cafe.document());
        assert_eq!(id(&updated(3, with_speakers(stored, &[4]))), id(&cafe));
    }
}
