"""Announcements to several rooms at once.

Home Assistant splits an action into one call for each player. Sent separately, the
rooms would speak out of step, so calls with the same sound are merged again.
"""

import asyncio
from dataclasses import dataclass

from homeassistant.config_entries import ConfigEntry
from homeassistant.core import HomeAssistant

from .api import Client, Room
from .const import GATHER_S, LOGGER
from .media import async_download, async_resolve


@dataclass(frozen=True)
class Sound:
    """What an announcement plays."""

    # The unresolved id, because speech resolves to another URL for each player.
    media_id: str
    chime: bool


class Announcer:
    """Merges the announcements of a site's players."""

    def __init__(self, hass: HomeAssistant, entry: ConfigEntry, client: Client) -> None:
        """Send announcements through `client`."""
        self._hass = hass
        self._entry = entry
        self._client = client
        self._gathering: dict[Sound, tuple[dict[str, Room], asyncio.Task[None]]] = {}

    async def async_announce(self, sound: Sound, room: Room, entity_id: str) -> None:
        """Play a sound in a room, and return once the room has received it."""
        if sound not in self._gathering:
            task = self._entry.async_create_background_task(
                self._hass,
                self._async_send(sound, entity_id),
                "announcement",
                eager_start=False,
            )
            self._gathering[sound] = ({}, task)
        rooms, task = self._gathering[sound]
        rooms[room.id] = room
        # A caller that is cancelled must not silence the other rooms.
        await asyncio.shield(task)

    async def _async_send(self, sound: Sound, entity_id: str) -> None:
        try:
            media = await async_resolve(self._hass, sound.media_id, entity_id)
            file = await async_download(self._hass, media.url)
            await asyncio.sleep(GATHER_S)
        finally:
            rooms, _ = self._gathering.pop(sound)
        warnings = await self._client.announce(rooms.values(), file, chime=sound.chime)
        for warning in warnings:
            LOGGER.warning("Announcement: %s", warning)
