"""Moving rooms between stations, and switching them off and on.

Each change waits for the site to report it. Otherwise a script's next step would act
on the station that the room has just left.
"""

import asyncio
from collections.abc import Callable

from homeassistant.exceptions import HomeAssistantError

from .api import Room
from .const import DOMAIN
from .coordinator import SiteCoordinator
from .errors import action_errors

# A report arrives within this time, even if its computer has just lost power.
REPORT_TIMEOUT_S = 10


class Tuner:
    """Tunes the rooms of a site."""

    def __init__(self, coordinator: SiteCoordinator) -> None:
        """Take the client and the reports from `coordinator`."""
        self._coordinator = coordinator
        self._client = coordinator.client

    async def async_switch(self, room: Room, *, on: bool) -> None:
        """Switch a room off, or on again with the station that it had."""
        with action_errors():
            await self._client.switch(room, on=on)
        await self._async_wait(room, lambda reported: reported.off != on)

    async def async_move(self, room: Room, station: str, *, is_new: bool) -> None:
        """Move a room until the next opening or closing time, and switch it on."""
        with action_errors():
            # A room that is moved while it is off would not return at closing time.
            if room.off and self._coordinator.data.has_rules:
                await self._client.switch(room, on=True)
            await self._client.tune(room, station, is_new=is_new)
        await self._async_wait(room, lambda reported: reported.is_tuned_to(station))

    async def _async_wait(self, room: Room, is_done: Callable[[Room], bool]) -> None:
        reported = asyncio.Event()
        stop_listening = self._coordinator.async_add_listener(reported.set)
        try:
            async with asyncio.timeout(REPORT_TIMEOUT_S):
                while not is_done(self._coordinator.data.room_of(room.id) or room):
                    await reported.wait()
                    reported.clear()
        except TimeoutError as error:
            raise HomeAssistantError(
                translation_domain=DOMAIN,
                translation_key="not_switched",
                translation_placeholders={"room": room.name},
            ) from error
        finally:
            stop_listening()
