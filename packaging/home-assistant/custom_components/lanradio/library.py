"""The site's library as a tree for the media browser, and its search.

An item's content type is its kind, and its content id is the id, name or path by
which lanradio knows it. The same pair plays it.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
import re
from urllib.parse import quote

from homeassistant.components.media_player import (
    BrowseError,
    BrowseMedia,
    MediaClass,
    MediaType,
    SearchMediaQuery,
)
from homeassistant.exceptions import ServiceValidationError

from .api import Client, Json
from .const import DOMAIN
from .matching import Match, match

# The content type of the root and of the lists in it.
LIBRARY = "library"
FOLDER = "folder"
RADIO = "radio"

# The API's largest page. The browser cannot ask for a second one, so it says how
# many items are not shown, and search finds those.
PAGE_SIZE = "1000"
SEARCH_SIZE = "50"

ID = re.compile(r"[0-9a-f]{16}")
COVER_PATH = re.compile(r"/api/v1/library/songs/([0-9a-f]{16})/cover")


@dataclass(frozen=True)
class Kind:
    """One kind of item, such as an album."""

    content_type: str
    media_class: MediaClass
    # The field of an item that identifies it.
    id_field: str
    # The field of `enqueue` that plays it.
    enqueue_field: str
    can_expand: bool = True


# The kinds by the field under which a response lists them.
KINDS = {
    "artists": Kind(MediaType.ARTIST, MediaClass.ARTIST, "name", "artist"),
    "albums": Kind(MediaType.ALBUM, MediaClass.ALBUM, "id", "album"),
    "genres": Kind(MediaType.GENRE, MediaClass.GENRE, "name", "genre"),
    "folders": Kind(FOLDER, MediaClass.DIRECTORY, "path", "folder"),
    "playlists": Kind(MediaType.PLAYLIST, MediaClass.PLAYLIST, "name", "playlist"),
    "radios": Kind(RADIO, MediaClass.CHANNEL, "name", "radio", can_expand=False),
    "songs": Kind(MediaType.TRACK, MediaClass.TRACK, "id", "songs", can_expand=False),
}
KINDS_BY_TYPE = {kind.content_type: kind for kind in KINDS.values()}

# The lists in the root, each with its route.
LISTS = {
    "artists": "library/artists",
    "albums": "library/albums",
    "genres": "library/genres",
    "songs": "library/songs",
    "folders": "library/folders",
    "playlists": "playlists",
    "radios": "radios",
}


async def choice_of(client: Client, content_type: str, content_id: str) -> Json:
    """Return the field of `enqueue` that plays an item, or else finds these words."""
    if content_type == MediaType.TRACK:
        return {"songs": [await _id_of(client, "songs", content_id)]}
    if content_type == MediaType.ALBUM:
        return {"album": await _id_of(client, "albums", content_id)}
    if kind := KINDS_BY_TYPE.get(content_type):
        return {kind.enqueue_field: content_id}
    return {"find": content_id}


def cover_of(image_id: str) -> str | None:
    """Return the path of a thumbnail. A forged id reaches no other route."""
    cover = f"/api/v1/library/songs/{image_id}/cover"
    return cover if COVER_PATH.fullmatch(cover) else None


class Library:
    """The library as one player shows it."""

    def __init__(
        self, client: Client, image_url: Callable[[str, str, str], str]
    ) -> None:
        """Take thumbnails through the player's proxy, which `image_url` addresses."""
        self._client = client
        self._image_url = image_url

    def root(self, title: str, extras: list[BrowseMedia]) -> BrowseMedia:
        """Return the top level, with further entries after the library's."""
        lists = [_directory(name, name.capitalize()) for name in LISTS]
        root = _directory("", title)
        root.children = [*lists, *extras]
        return root

    async def browse(self, content_type: str, content_id: str) -> BrowseMedia:
        """Return an item with its contents."""
        path, query = _route(content_type, content_id)
        page = await self._client.get(path, limit=PAGE_SIZE, **query)
        if content_type == LIBRARY:
            item = _directory(content_id, content_id.capitalize())
        else:
            kind = KINDS_BY_TYPE[content_type]
            named = {kind.id_field: content_id, "name": content_id}
            item = self._item(kind, page.get("album", named))
        item.children = self._items(page)
        item.not_shown = max(0, page.get("total", 0) - len(item.children))
        return item

    async def search(self, query: SearchMediaQuery) -> list[BrowseMedia]:
        """Return the matches. A voice assistant plays the first, so exact ones lead."""
        words = query.search_query
        page, playlists, radios = await asyncio.gather(
            self._client.get("library/search", q=words, limit=SEARCH_SIZE),
            self._client.get("playlists"),
            self._client.get("radios"),
        )
        saved = self._items(playlists | radios)
        # Among equal matches, the user's own names come first, and then songs.
        found = [item for item in saved if match(item.title, words) is not Match.NONE]
        found += sorted(self._items(page), key=lambda item: item.can_expand)
        if query.media_filter_classes:
            classes = set(query.media_filter_classes)
            if MediaClass.MUSIC in classes:
                classes.update(kind.media_class for kind in KINDS.values())
            found = [item for item in found if item.media_class in classes]
        return sorted(found, key=lambda item: match(item.title, words))

    def _items(self, page: Json) -> list[BrowseMedia]:
        return [
            self._item(kind, item)
            for field, kind in KINDS.items()
            for item in page.get(field, [])
        ]

    def _item(self, kind: Kind, item: Json) -> BrowseMedia:
        content_id = item[kind.id_field]
        thumbnail = None
        if cover := COVER_PATH.fullmatch(item.get("cover") or ""):
            thumbnail = self._image_url(kind.content_type, content_id, cover[1])
        return BrowseMedia(
            media_class=kind.media_class,
            media_content_type=kind.content_type,
            media_content_id=content_id,
            title=item.get("title") or item.get("name") or content_id,
            can_play=item.get("available", True),
            can_expand=kind.can_expand,
            thumbnail=thumbnail,
        )


async def _id_of(client: Client, field: str, id_or_name: str) -> str:
    """Return the id of a song or an album, and search for it if a name is given."""
    if ID.fullmatch(id_or_name):
        return id_or_name
    page = await client.get("library/search", q=id_or_name, limit=SEARCH_SIZE)
    if not page[field]:
        raise ServiceValidationError(
            translation_domain=DOMAIN,
            translation_key="not_found",
            translation_placeholders={
                "type": KINDS[field].content_type,
                "name": id_or_name,
            },
        )
    best = min(page[field], key=lambda item: match(item["title"], id_or_name))
    return str(best["id"])


def _directory(content_id: str, title: str) -> BrowseMedia:
    return BrowseMedia(
        media_class=MediaClass.DIRECTORY,
        media_content_type=LIBRARY,
        media_content_id=content_id,
        title=title,
        can_play=False,
        can_expand=True,
        can_search=True,
    )


def _route(content_type: str, content_id: str) -> tuple[str, dict[str, str]]:
    """Return the path and the query that list the contents of an item."""
    if content_type == LIBRARY and content_id in LISTS:
        return LISTS[content_id], {}
    # An artist's or a genre's songs include those without an album.
    routes: dict[str, tuple[str, dict[str, str]]] = {
        MediaType.ALBUM: (f"library/albums/{quote(content_id, safe='')}", {}),
        MediaType.ARTIST: ("library/songs", {"artist": content_id}),
        MediaType.GENRE: ("library/songs", {"genre": content_id}),
        MediaType.PLAYLIST: ("playlists", {"name": content_id}),
        FOLDER: ("library/folders", {"path": content_id}),
    }
    if content_type not in routes:
        raise BrowseError(
            translation_domain=DOMAIN,
            translation_key="cannot_browse",
            translation_placeholders={"type": content_type, "media_id": content_id},
        )
    return routes[content_type]
