"""Commands to the station of several rooms at once.

Home Assistant splits an action into one call for each player. Sent separately, "next"
for three rooms of a station would skip three songs, so such calls share one request.
"""

import asyncio
from collections.abc import Callable, Coroutine, Hashable
from dataclasses import dataclass
from typing import Any

from homeassistant.components import media_source
from homeassistant.components.media_player import MediaPlayerEnqueue as Enqueue
from homeassistant.config_entries import ConfigEntry
from homeassistant.core import Context, HomeAssistant
from homeassistant.exceptions import HomeAssistantError

from . import library
from .api import Client, Json, Room
from .const import DOMAIN
from .media import async_private_ip, async_resolve, own_url_at

WHEN = {
    Enqueue.ADD: "end",
    Enqueue.NEXT: "next",
    Enqueue.PLAY: "now",
    Enqueue.REPLACE: "replace",
}


@dataclass(frozen=True)
class Caller:
    """The player on which an action is performed."""

    entity_id: str
    room: Room
    # All calls of one action have the same context.
    context: Context | None


@dataclass(frozen=True)
class Music:
    """What `play_media` adds to the queue."""

    media_type: str
    # The unresolved id, because it may resolve to another URL for each player.
    media_id: str
    enqueue: Enqueue | None


class Playback:
    """Merges the playback commands of a site's players."""

    def __init__(self, hass: HomeAssistant, entry: ConfigEntry, client: Client) -> None:
        """Send commands through `client`."""
        self._hass = hass
        self._entry = entry
        self._client = client
        self._running: dict[Hashable, tuple[set[str], asyncio.Task[None]]] = {}

    async def async_control(self, caller: Caller, command: str, **fields: int) -> None:
        """Send a playback command to the caller's station."""
        await self._async_share(
            caller,
            (command, *fields.items()),
            lambda: self._client.control(caller.room.station, command, **fields),
        )

    async def async_enqueue(self, caller: Caller, music: Music) -> None:
        """Add music to the queue of the caller's station."""
        await self._async_share(caller, music, lambda: self._async_send(caller, music))

    async def _async_share(
        self,
        caller: Caller,
        request: Hashable,
        send: Callable[[], Coroutine[Any, Any, None]],
    ) -> None:
        """Send a request, or wait for the one that this action has already sent."""
        action = caller.context.id if caller.context else None
        key = (action, caller.room.station.lower(), request)
        # A script's steps share a context, so a player's second call is a new step.
        if key not in self._running or caller.entity_id in self._running[key][0]:
            task = self._entry.async_create_background_task(
                self._hass, send(), "playback", eager_start=False
            )
            self._running[key] = (set(), task)
            task.add_done_callback(lambda done: self._forget(key, done))
        players, task = self._running[key]
        players.add(caller.entity_id)
        # A caller that is cancelled must not cancel the others' request.
        await asyncio.shield(task)

    def _forget(self, key: Hashable, task: asyncio.Task[None]) -> None:
        if key in self._running and self._running[key][1] is task:
            del self._running[key]

    async def _async_send(self, caller: Caller, music: Music) -> None:
        station = caller.room.station
        if music.media_id.startswith(("http://", "https://", media_source.URI_SCHEME)):
            url = await async_resolve(self._hass, music.media_id, caller.entity_id)
            await self._async_send_url(station, url, music.enqueue or Enqueue.PLAY)
            return
        choice = library.choice_of(music.media_type, music.media_id)
        # As on the web page, a song or a radio only interrupts the queue.
        is_single = choice.keys() & {"songs", "radio", "find"}
        default = Enqueue.PLAY if is_single else Enqueue.REPLACE
        await self._async_add(station, choice, music.enqueue or default)

    async def _async_send_url(self, station: str, url: str, enqueue: Enqueue) -> None:
        """Add a URL, without losing the queue to one that is refused as private.

        lanradio refuses an IP address at once, but a name only when it plays it.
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
        await self._async_add(station, {"address": url}, enqueue)

    async def _async_add(self, station: str, choice: Json, enqueue: Enqueue) -> None:
        await self._client.control(
            station, "enqueue", **choice, when=WHEN[enqueue], keep_wishes=True
        )
