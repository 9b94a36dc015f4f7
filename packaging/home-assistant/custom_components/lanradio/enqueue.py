"""Adding music to a station's queue: from the library, a URL or a local file."""

from dataclasses import dataclass

from homeassistant.components import media_source
from homeassistant.components.media_player import MediaPlayerEnqueue as Enqueue
from homeassistant.core import HomeAssistant
from homeassistant.exceptions import HomeAssistantError

from . import library
from .api import Client
from .const import DOMAIN
from .media import async_private_ip, async_resolve, own_url_at

WHEN = {
    Enqueue.ADD: "end",
    Enqueue.NEXT: "next",
    Enqueue.PLAY: "now",
    Enqueue.REPLACE: "replace",
}

# These files only point at music, so lanradio needs their URL.
PLAYLIST_SUFFIXES = (".m3u", ".m3u8", ".pls")


@dataclass(frozen=True)
class Music:
    """What `play_media` adds to the queue."""

    media_type: str
    # The unresolved id, because it may resolve to another URL for each player.
    media_id: str
    enqueue: Enqueue | None

    @property
    def is_for_later(self) -> bool:
        """Return whether the music waits for its turn."""
        return self.enqueue in (Enqueue.ADD, Enqueue.NEXT)


class Enqueuer:
    """Turns Home Assistant's media ids into requests."""

    def __init__(self, hass: HomeAssistant, client: Client) -> None:
        """Send requests through `client`."""
        self._hass = hass
        self._client = client

    async def async_add(self, station: str, music: Music, entity_id: str) -> None:
        """Add music to a station on behalf of a player."""
        if music.media_id.startswith(("http://", "https://", media_source.URI_SCHEME)):
            await self._async_add_media(station, music, entity_id)
            return
        choice = await library.choice_of(self._client, music.media_type, music.media_id)
        # As on the web page, a song or a radio only interrupts the queue.
        is_single = choice.keys() & {"songs", "radio", "find"}
        default = Enqueue.PLAY if is_single else Enqueue.REPLACE
        await self._client.enqueue(station, choice, WHEN[music.enqueue or default])

    async def _async_add_media(
        self, station: str, music: Music, entity_id: str
    ) -> None:
        """Upload a local file if lanradio can keep it, and otherwise add the URL."""
        media = await async_resolve(self._hass, music.media_id, entity_id)
        enqueue = music.enqueue or Enqueue.PLAY
        song = None
        if media.path and media.path.suffix.lower() not in PLAYLIST_SUFFIXES:
            try:
                song = await self._client.keep_song(media.path)
            except OSError as error:
                raise HomeAssistantError(
                    translation_domain=DOMAIN,
                    translation_key="unreadable_file",
                    translation_placeholders={"reason": str(error)},
                ) from error
        if song is None:
            await self._async_add_url(station, media.url, enqueue)
        else:
            await self._client.enqueue_upload(station, song, WHEN[enqueue])

    async def _async_add_url(self, station: str, url: str, enqueue: Enqueue) -> None:
        """Add a URL, without losing the queue to one that is refused as private.

        lanradio refuses an IP address at once, but a name only when it opens it.
        """
        if ip := await async_private_ip(self._hass, url):
            if own_url := own_url_at(self._hass, url, ip):
                url = own_url
            elif enqueue in (Enqueue.PLAY, Enqueue.REPLACE):
                if not await self._client.play_stream(station, url):
                    raise HomeAssistantError(
                        translation_domain=DOMAIN, translation_key="stream_failed"
                    )
                if enqueue == Enqueue.PLAY:
                    return
        await self._client.enqueue(station, {"address": url}, WHEN[enqueue])
