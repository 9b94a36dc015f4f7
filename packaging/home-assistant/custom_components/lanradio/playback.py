"""Commands to the station of several rooms at once.

Home Assistant splits an action into one call for each player. Sent separately, "next"
for three rooms of a station would skip three songs, so such calls share one request.
"""

import asyncio
from collections.abc import Callable, Coroutine, Hashable
from dataclasses import dataclass
from typing import Any

from homeassistant.core import Context, HomeAssistant
from homeassistant.exceptions import ServiceValidationError

from . import stations
from .api import RefusedError, Room
from .const import DOMAIN, GATHER_S
from .coordinator import SiteCoordinator
from .enqueue import Enqueuer, Music

# The refusals of a station that has no music.
IDLE_CODES = ("nothing_on_air", "nothing_playing")


@dataclass(frozen=True)
class Caller:
    """The player on which an action is performed."""

    entity_id: str
    room: Room
    # All calls of one action have the same context.
    context: Context | None


# The rooms that share a request, by the ids of their players.
type Targets = dict[str, Room]


class Playback:
    """Merges the playback commands of a site's players."""

    def __init__(self, hass: HomeAssistant, coordinator: SiteCoordinator) -> None:
        """Send commands through the coordinator's client."""
        self._coordinator = coordinator
        self._enqueuer = Enqueuer(hass, coordinator.client)
        self._commands = SharedRequests[None](coordinator)
        self._additions = SharedRequests[str | None](coordinator)

    async def async_control(
        self, caller: Caller, command: str, *, needs_music: bool, **fields: int | str
    ) -> None:
        """Send a playback command to the caller's station.

        The station decides whether it is idle, because the report may be a second old.
        """
        client = self._coordinator.client
        try:
            await self._commands.async_send(
                caller,
                (command, *fields.items()),
                lambda _: client.control(caller.room.station, command, **fields),
            )
        except RefusedError as error:
            if needs_music or error.code not in IDLE_CODES:
                raise

    async def async_enqueue(self, caller: Caller, music: Music) -> str | None:
        """Add music to the caller's station, or else to a new one, and return that."""
        return await self._additions.async_send(
            caller, music, lambda targets: self._async_add(caller, music, targets)
        )

    async def _async_add(
        self, caller: Caller, music: Music, targets: Targets
    ) -> str | None:
        await asyncio.sleep(GATHER_S)
        site, room = self._coordinator.data, caller.room
        new_station = None
        # Rooms that are off are in no group, so they leave the others' queue alone.
        are_off = all(target.off for target in targets.values())
        if are_off and stations.may_reach_rooms(site, room.station):
            if music.is_for_later:
                raise ServiceValidationError(
                    translation_domain=DOMAIN,
                    translation_key="room_is_off",
                    translation_placeholders={"room": room.name},
                )
            new_station = stations.own_station(site, room)
        station = new_station or room.station
        await self._enqueuer.async_add(station, music, caller.entity_id)
        return new_station


class SharedRequests[T]:
    """The running requests, each of which serves one action on one station."""

    def __init__(self, coordinator: SiteCoordinator) -> None:
        """Run requests until the coordinator's entry is unloaded."""
        self._hass = coordinator.hass
        self._entry = coordinator.config_entry
        self._running: dict[Hashable, tuple[Targets, asyncio.Task[T]]] = {}

    async def async_send(
        self,
        caller: Caller,
        request: Hashable,
        send: Callable[[Targets], Coroutine[Any, Any, T]],
    ) -> T:
        """Send a request, or wait for the one that this action has already sent."""
        action = caller.context.id if caller.context else None
        key = (action, caller.room.station.lower(), request)
        # A script's steps share a context, so a player's second call is a new step.
        if key not in self._running or caller.entity_id in self._running[key][0]:
            targets: Targets = {}
            task = self._entry.async_create_background_task(
                self._hass, send(targets), "playback", eager_start=False
            )
            self._running[key] = (targets, task)
            task.add_done_callback(lambda done: self._forget(key, done))
        targets, task = self._running[key]
        targets[caller.entity_id] = caller.room
        # A caller that is cancelled must not cancel the others' request.
        return await asyncio.shield(task)

    def _forget(self, key: Hashable, task: asyncio.Task[T]) -> None:
        if key in self._running and self._running[key][1] is task:
            del self._running[key]
