//! Execution of one MPD client's commands.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_local;

use super::adds::{self, Addition, Batch};
use super::database::Database;
use super::lines::{Lines, Response, whole};
use super::link::Link;
use super::orders::{self, Action};
use super::pictures::Pictures;
use super::playlists::{self, RADIOS};
use super::protocol::{
    Ack, AckCode, Add, Command, Listing, Lookup, Order, Source, Stored, Tag, TagTypes,
};
use super::{answers, lookups};
use crate::api::access::Role;
use crate::features::library::request::{Choice, When};
use crate::server::pending::PendingHandle;
use lanradio_core::site::{Saved, SavedEdit};
use lanradio_wire::TrackId;
use lanradio_wire::command::Change;

/// An `update` job is reported as running for this long even if no scan is. The other computers need this time to begin their scans.
const SCAN_START_GRACE: Duration = Duration::from_secs(2);

/// One client's settings, and its link to the node.
pub(super) struct Interpreter {
    pub(super) link: Link,
    /// Marks the connection as pending until the client sends the password.
    pending: PendingHandle,
    /// The tags that the client has enabled, in the order of [`Tag::supported`].
    tags: Vec<Tag>,
    pictures: Pictures,
}

impl Interpreter {
    pub(super) fn new(link: Link, pending: PendingHandle) -> Interpreter {
        Interpreter {
            link,
            pending,
            tags: Tag::supported().collect(),
            pictures: Pictures::new(),
        }
    }

    /// Runs a command, and any of the `following` lines that can be batched with it. Returns one response for each.
    ///
    /// `database` must be a snapshot of the same queue that the station's view shows.
    pub(super) async fn run<'a>(
        &mut self,
        database: &'a Database,
        command: Command,
        following: &[String],
    ) -> Result<Vec<Response<'a>>, Ack> {
        let is_public = matches!(
            command,
            Command::Password(_)
                | Command::Say(_)
                | Command::Commands { .. }
                | Command::TagTypes(_)
                | Command::PictureBytes(_)
        );
        if !is_public {
            self.link.admit().await?;
        }
        let station = Rc::clone(&self.link.station);
        Ok(vec![match command {
            Command::Add(add) => return self.add(database, &add, following).await,
            Command::Password(password) => {
                self.link.log_in(&password)?;
                self.pending.mark_admitted();
                whole("")
            }
            // A client that has not sent its password yet gets the commands that it could use afterwards.
            Command::Commands { are_allowed } => {
                answers::commands(self.link.role().await.unwrap_or(Role::Staff), are_allowed)
            }
            Command::TagTypes(command) => self.tag_types(&command),
            Command::PictureBytes(bytes) => {
                self.pictures.set_part_bytes(bytes);
                whole("")
            }
            Command::Picture { file, from, is_old } => whole(
                self.pictures
                    .part(&self.link, database, file, from, is_old)
                    .await?,
            ),
            Command::Lookup(lookup) => self.look_up(database, &lookup).await?,
            Command::Stored(command) => self.stored(database, &command).await?,
            Command::Crossfade(seconds) => self.set_crossfade(seconds).await?,
            Command::Update => self.update().await?,
            Command::Order(
                ref order @ (Order::Repeat(_) | Order::Single(_) | Order::Random(_)),
            ) => self.set_mode(&command, order).await?,
            Command::Order(_) | Command::Turn(_) | Command::Switch(..) => {
                let actions = orders::actions(&station.view(), &command, station.clock.now())?;
                self.link.act(actions).await?;
                if command == Command::Order(Order::Plain(Change::Clear)) {
                    station.edit(|view, _| view.hide_all());
                }
                whole("")
            }
            _ => {
                let updating = station.stamps().updating();
                let tags = self.tags.clone();
                answers::answer(
                    &station.view(),
                    database,
                    &command,
                    tags,
                    updating,
                    station.clock.now(),
                )?
            }
        }])
    }

    fn tag_types<'a>(&mut self, command: &TagTypes) -> Response<'a> {
        let mut lines = Lines::default();
        match command {
            TagTypes::List => {
                for tag in &self.tags {
                    lines.put("tagtype", tag.name);
                }
            }
            TagTypes::Disable(tags) => self.tags.retain(|tag| !tags.contains(tag)),
            TagTypes::Enable(tags) => {
                self.tags = Tag::supported()
                    .filter(|tag| self.tags.contains(tag) || tags.contains(tag))
                    .collect();
            }
        }
        whole(lines.0)
    }

    async fn look_up<'a>(
        &self,
        database: &'a Database,
        lookup: &Lookup,
    ) -> Result<Response<'a>, Ack> {
        let station = &self.link.station;
        // Read the time first, so that a client never gets a new time together with the old songs.
        let changed_s = station.stamps().database_s;
        let response = lookups::answer(database, lookup, self.tags.clone()).await?;
        let rest = match lookup {
            Lookup::Folder(uri, Listing::Info) if uri.trim_matches('/').is_empty() => {
                self.playlist_names().await?
            }
            Lookup::Statistics => {
                let mut lines = Lines::default();
                lines.put("db_update", changed_s);
                lines.put(
                    "uptime",
                    station.clock.now().since(station.started).as_secs(),
                );
                lines.put("playtime", 0);
                whole(lines.0)
            }
            _ => return Ok(response),
        };
        Ok(Box::new(response.chain(rest)))
    }

    async fn playlist_names<'a>(&self) -> Result<Response<'a>, Ack> {
        let saved = self.link.saved().await?;
        let role = self.link.role().await?;
        Ok(playlists::names(
            &self.link.station.library.catalog(),
            &saved,
            &self.link.station.stamps(),
            role == Role::Staff,
        ))
    }

    async fn stored<'a>(
        &mut self,
        database: &'a Database,
        command: &Stored,
    ) -> Result<Response<'a>, Ack> {
        match command {
            Stored::Names => self.playlist_names().await,
            Stored::Files(name) | Stored::Songs(name) => {
                let saved = self.link.saved().await?;
                let role = self.link.role().await?;
                let tags = matches!(command, Stored::Songs(_)).then(|| self.tags.clone());
                playlists::contents(database, &saved, name, tags, role == Role::Staff)
            }
            _ => {
                if let Stored::Save(_) = command {
                    self.link.require_whole_queue().await?;
                }
                let saved = self.link.saved().await?;
                let edits = playlists::edits(
                    &self.link.station.view(),
                    &database.catalog,
                    &saved,
                    command,
                )?;
                self.link
                    .act(edits.into_iter().map(Action::Saved).collect())
                    .await?;
                Ok(whole(""))
            }
        }
    }

    /// Applies a mode to the station, and keeps it for the music that is added later.
    async fn set_mode<'a>(
        &mut self,
        command: &Command,
        order: &Order,
    ) -> Result<Response<'a>, Ack> {
        let station = Rc::clone(&self.link.station);
        if self.link.role().await? != Role::Staff {
            // Some clients turn modes off when they connect.
            let modes = station.view().modes();
            if modes.after(order) == modes {
                return Ok(whole(""));
            }
            return Err(Ack::new(
                AckCode::Permission,
                "only staff can change the modes; enter the password that lanradio key mpd prints",
            ));
        }
        let actions = orders::actions(&station.view(), command, station.clock.now())?;
        self.link.act(actions).await?;
        station.edit(|view, _| view.keep_mode(order));
        Ok(whole(""))
    }

    async fn set_crossfade<'a>(&mut self, seconds: u32) -> Result<Response<'a>, Ack> {
        // Some clients turn it off when they connect, which must not fail for a guest.
        let is_unchanged = self.link.station.view().crossfade_s() == u64::from(seconds);
        if !is_unchanged || self.link.role().await? == Role::Staff {
            let ms = u16::try_from(u64::from(seconds) * 1_000).unwrap_or(u16::MAX);
            self.link.act(vec![Action::Crossfade(ms)]).await?;
        }
        Ok(whole(""))
    }

    async fn update<'a>(&self) -> Result<Response<'a>, Ack> {
        if self.link.role().await? != Role::Staff {
            return Err(Ack::new(
                AckCode::Permission,
                "only staff can start a scan; run lanradio library rescan on a computer that sends or listens",
            ));
        }
        let station = Rc::clone(&self.link.station);
        station.library.rescan();
        let job = station.edit(|_, stamps| stamps.request_update());
        spawn_local(async move {
            tokio::time::sleep(SCAN_START_GRACE).await;
            station.refresh(None);
            station.edit(|_, stamps| stamps.end_request(job));
        });
        Ok(whole(format!("updating_db: {job}\n")))
    }

    async fn add<'a>(
        &mut self,
        database: &Database,
        add: &Add,
        following: &[String],
    ) -> Result<Vec<Response<'a>>, Ack> {
        let saved = if adds::needs_saved(add) {
            self.link.saved().await?
        } else {
            Arc::default()
        };
        let addition = adds::resolve(database, &saved, add).await?;
        let entries = match &add.playlist {
            Some(name) => {
                let commands = self
                    .add_to_playlist(database, &saved, name, add, addition, following)
                    .await?;
                vec![None; commands]
            }
            None => {
                self.add_to_queue(database, add, addition, following)
                    .await?
            }
        };
        self.link.station.edit(|view, _| {
            let response = |entry: Option<TrackId>| {
                whole(
                    entry
                        .map(|entry| format!("Id: {}\n", view.id_of(entry)))
                        .unwrap_or_default(),
                )
            };
            Ok(entries.into_iter().map(response).collect())
        })
    }

    /// Adds to the playlist `name`. Returns the number of commands that were run, including those batched from `following`.
    async fn add_to_playlist(
        &mut self,
        database: &Database,
        saved: &Saved,
        name: &str,
        add: &Add,
        addition: Addition,
        following: &[String],
    ) -> Result<usize, Ack> {
        let (edit, commands) = match (addition, &add.source) {
            (Addition::Songs(songs), _) => {
                let batch = Batch::gather(database, add, songs, following);
                (
                    playlists::addition(&database.catalog, saved, name, &batch.songs, add.place)?,
                    batch.commands.len(),
                )
            }
            (Addition::Streams(_), Source::Uri(uri)) if name == RADIOS => {
                let (address, name) = playlists::radio_of(uri);
                (SavedEdit::SaveRadio(name.into(), address.into()), 1)
            }
            _ => {
                return Err(Ack::argument(format!(
                    "a playlist takes only songs of the library; add a radio to {RADIOS}"
                )));
            }
        };
        self.link.act(vec![Action::Saved(edit)]).await?;
        Ok(commands)
    }

    /// Adds to the queue. Returns one item for each command that was run: the new entry if the command responds with an id, or else `None`.
    async fn add_to_queue(
        &mut self,
        database: &Database,
        add: &Add,
        addition: Addition,
        following: &[String],
    ) -> Result<Vec<Option<TrackId>>, Ack> {
        let station = Rc::clone(&self.link.station);
        let is_guest = self.link.role().await? == Role::Guest;
        let (when, following) = if is_guest {
            (When::Wish, &[][..])
        } else {
            (adds::when(&station.view(), add.place)?, following)
        };
        let entry = match addition {
            Addition::Songs(songs) if songs.is_empty() => None,
            Addition::Songs(songs) => {
                let batch = Batch::gather(database, add, songs, following);
                let needs_ids = batch.commands.iter().any(Option::is_some);
                let entries = self
                    .link
                    .enqueue(Choice::Songs(batch.songs), when, needs_ids)
                    .await?;
                // A song that has just become unavailable is left out, but its command still needs an id.
                let entry = |index: Option<usize>| entries.get(index?).or(entries.last()).copied();
                return Ok(batch.commands.into_iter().map(entry).collect());
            }
            Addition::Streams(mut streams) => {
                // Each stream is inserted ahead of the previous one, so add the last one first.
                if when == When::Next {
                    streams.reverse();
                }
                let mut entry = None;
                for stream in streams {
                    entry = self.link.enqueue(stream.clone(), when, true).await?.pop();
                    if let (Choice::Address(address), Some(entry)) = (stream, entry) {
                        station.edit(|view, _| view.remember_address(entry, &address));
                    }
                }
                entry
            }
            Addition::Queued(song) => {
                let change = orders::replay(&station.view(), song, add.place)?;
                self.link.act(vec![Action::Queue(change)]).await?;
                Some(song)
            }
        };
        Ok(vec![entry.filter(|_| matches!(add.source, Source::One(_)))])
    }
}
