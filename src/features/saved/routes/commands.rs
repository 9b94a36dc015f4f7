//! The commands that change the saved playlists and radios.

use serde::{Deserialize, Serialize};

use super::songs::{PlaylistSongs, chosen_songs};
use crate::api::command::{Command, Context, Group, Ignored, commands};
use crate::api::error::invalid;
use crate::api::http::response::HttpResult;
use crate::features::library::playlists::Playlist;
use crate::features::library::service::SiteLibrary;
use crate::features::saved::documents::{Edited, SongsAdded};
use crate::features::site::request::{EditSite, GetSaved};
use crate::features::site::routes::apply;
use crate::sources::radio::Reach;
use lanradio_core::site::{Edit, Radio, SavedEdit};

/// A body may list many songs. All stations share the playlists and radios, so a station does not narrow a command.
const SAVED: Group = Group {
    max_bytes: None,
    ignored: &[Ignored::Any(&["station"]), Ignored::If("queue", false)],
    ..Group::ORDINARY
};

/// A choice of songs means nothing for a radio, or beside a position.
const CHOICE: Ignored = Ignored::Any(&[
    "songs", "album", "artist", "genre", "year", "folder", "find",
]);

commands! {
    SAVED;
    "/api/v1/playlists/save" => SavePlaylist,
    "/api/v1/playlists/add" => AddToPlaylist,
    "/api/v1/playlists/remove" => RemoveFromPlaylist,
    "/api/v1/playlists/move" => MoveInPlaylist,
    "/api/v1/playlists/rename" => RenamePlaylist,
    "/api/v1/playlists/delete" => DeletePlaylist,
    "/api/v1/radios/save" => SaveRadio,
    "/api/v1/radios/delete" => DeleteRadio,
}

/// Create or replace a playlist.
///
/// Give exactly one of `songs`, `album`, `artist`, `genre`, `year`, `folder`, `find` and `queue`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub(crate) struct SavePlaylist(pub(crate) PlaylistSongs);

impl Command for SavePlaylist {
    type Request = EditSite;
    type Response = Edited;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_hidden_file(&cx, &self.0.name).await?;
        store(&cx, self.0, SavedEdit::SavePlaylist).await
    }
}

/// Append to a playlist, or create it.
///
/// Give exactly one of `songs`, `album`, `artist`, `genre`, `year`, `folder`, `find` and `queue`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub(crate) struct AddToPlaylist(pub(crate) PlaylistSongs);

impl Command for AddToPlaylist {
    type Request = EditSite;
    type Response = Edited;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_editable(&cx, &self.0.name).await?;
        store(&cx, self.0, SavedEdit::AddToPlaylist).await
    }
}

/// Remove songs from a playlist.
///
/// Give `entry`, `position` or `positions`.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RemoveFromPlaylist {
    /// The playlist's name or id.
    pub(crate) name: String,
    /// A song's `entry`, which means that song whatever others have done to the playlist.
    pub(crate) entry: Option<u64>,
    /// A song's position in the playlist, counted from 0.
    pub(crate) position: Option<usize>,
    /// The positions of several songs, which are removed in one change.
    #[serde(default)]
    pub(crate) positions: Vec<usize>,
}

impl Command for RemoveFromPlaylist {
    type Request = EditSite;
    type Response = Edited;
    const IGNORED: &[Ignored] = &[CHOICE];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_editable(&cx, &self.name).await?;
        let positions = Vec::from_iter(self.position.into_iter().chain(self.positions));
        let removal = match (self.entry, positions.is_empty()) {
            (Some(entry), true) => SavedEdit::RemoveEntry(self.name, entry),
            (None, false) => SavedEdit::RemoveFromPlaylist(self.name, positions),
            _ => {
                return Err(invalid(
                    "give the position of a song, counted from 0, or else its entry",
                ));
            }
        };
        edit(&cx, removal).await
    }
}

/// Move a song in a playlist.
///
/// Give either `position` and `to`, or `entry` and perhaps `after`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct MoveInPlaylist {
    /// The playlist's name or id.
    pub(crate) name: String,
    /// A song's position in the playlist, counted from 0.
    pub(crate) position: Option<usize>,
    /// Its new position.
    pub(crate) to: Option<usize>,
    /// A song's `entry`, which means that song whatever others have done to the playlist.
    pub(crate) entry: Option<u64>,
    /// The `entry` to put it behind. Without it, the song goes to the top.
    pub(crate) after: Option<u64>,
}

impl Command for MoveInPlaylist {
    type Request = EditSite;
    type Response = Edited;
    const IGNORED: &[Ignored] = &[CHOICE];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_editable(&cx, &self.name).await?;
        let change = match (self.position, self.to, self.entry, self.after) {
            (Some(from), Some(to), None, None) => SavedEdit::MoveInPlaylist(self.name, from, to),
            (None, None, Some(entry), after) => SavedEdit::MoveEntry(self.name, entry, after),
            _ => return Err(invalid("give either position and to, or entry")),
        };
        edit(&cx, change).await
    }
}

/// Rename a playlist.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct RenamePlaylist {
    /// The playlist's name or id.
    pub(crate) name: String,
    /// Its new name.
    pub(crate) new_name: String,
}

impl Command for RenamePlaylist {
    type Request = EditSite;
    type Response = Edited;
    const IGNORED: &[Ignored] = &[Ignored::Any(&["to", "address"])];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_editable(&cx, &self.name).await?;
        check_hidden_file(&cx, &self.new_name).await?;
        edit(&cx, SavedEdit::RenamePlaylist(self.name, self.new_name)).await
    }
}

/// Delete a playlist.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DeletePlaylist {
    /// The playlist's name or id.
    pub(crate) name: String,
}

impl Command for DeletePlaylist {
    type Request = EditSite;
    type Response = Edited;

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        check_editable(&cx, &self.name).await?;
        edit(&cx, SavedEdit::DeletePlaylist(self.name)).await
    }
}

/// Save a radio.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SaveRadio {
    /// The radio's name.
    pub(crate) name: String,
    /// Its address on the internet. One with a login needs a passphrase. The address that the list shows keeps its login.
    pub(crate) address: String,
    /// The name of an existing radio that this one replaces.
    pub(crate) instead_of: Option<String>,
}

impl Command for SaveRadio {
    type Request = EditSite;
    type Response = Edited;
    const IGNORED: &[Ignored] = &[CHOICE, Ignored::Any(&["position", "to"])];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        // A private address is saved too, because some node may be allowed to play it.
        let checked = Reach::default().check(self.address.trim());
        checked.map_err(|error| invalid(error.to_string()))?;
        let SaveRadio {
            name,
            address,
            instead_of,
        } = self;
        let Some(former) = instead_of else {
            return edit(&cx, SavedEdit::SaveRadio(name, address)).await;
        };
        edit(
            &cx,
            SavedEdit::ChangeRadio(
                former,
                Radio {
                    name,
                    address,
                    ..Radio::default()
                },
            ),
        )
        .await
    }
}

/// Delete a radio.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DeleteRadio {
    /// The radio's name.
    pub(crate) name: String,
}

impl Command for DeleteRadio {
    type Request = EditSite;
    type Response = Edited;
    const IGNORED: &[Ignored] = &[CHOICE, Ignored::Any(&["address", "position", "to"])];

    async fn handle(self, cx: Context<EditSite>) -> HttpResult<Edited> {
        edit(&cx, SavedEdit::DeleteRadio(self.name)).await
    }
}

/// Refuses the name of a playlist file.
async fn check_editable(cx: &Context<EditSite>, name: &str) -> HttpResult<()> {
    let catalog = cx.extension::<SiteLibrary>()?.catalog();
    if catalog.playlist(name).is_some() {
        let saved = cx.client.call(GetSaved).await?;
        Playlist::check_editable(name, &catalog, &saved)?;
    }
    Ok(())
}

/// Asks first if a saved playlist would take over the name of a file.
async fn check_hidden_file(cx: &Context<EditSite>, name: &str) -> HttpResult<()> {
    let is_file = cx.guard.asks_first && check_editable(cx, name).await.is_err();
    let sentence = is_file.then(|| {
        format!("The playlist file “{name}” loses its name to this playlist, and is then listed by its path.")
    });
    Ok(cx.guard.check_side_effects(Vec::from_iter(sentence))?)
}

/// Puts the chosen songs into their playlist, with the edit that `to_edit` makes of its name and their ids.
async fn store(
    cx: &Context<EditSite>,
    given: PlaylistSongs,
    to_edit: fn(String, Vec<u64>) -> SavedEdit,
) -> HttpResult<Edited> {
    let library = cx.extension::<SiteLibrary>()?;
    let name = given.name.clone();
    let (songs, skipped) = chosen_songs(&cx.client, library, given).await?;
    let ids = songs.iter().map(|id| id.0).collect();
    let mut edited = edit(cx, to_edit(name, ids)).await?;
    let catalog = library.catalog();
    let first = songs.first().and_then(|id| catalog.song(*id));
    edited.songs = Some(SongsAdded {
        added: songs.len(),
        artist: first.map(|song| song.artist().into()),
        skipped,
        title: first.map(|song| song.title().into()),
    });
    Ok(edited)
}

async fn edit(cx: &Context<EditSite>, edit: SavedEdit) -> HttpResult<Edited> {
    let done = apply(cx, Edit::Saved(edit)).await?;
    Ok(Edited { done, songs: None })
}
