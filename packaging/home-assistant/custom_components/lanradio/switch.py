"""The switch that silences today's bells."""

from typing import Any, override

from homeassistant.components.switch import SwitchEntity
from homeassistant.core import HomeAssistant
from homeassistant.helpers.entity_platform import AddConfigEntryEntitiesCallback

from .coordinator import BellsCoordinator, LanradioConfigEntry
from .entity import LanradioEntity
from .errors import action_errors

PARALLEL_UPDATES = 1


async def async_setup_entry(
    hass: HomeAssistant,
    entry: LanradioConfigEntry,
    async_add_entities: AddConfigEntryEntitiesCallback,
) -> None:
    """Set up the switch."""
    coordinator = BellsCoordinator(hass, entry.runtime_data)
    await coordinator.async_refresh()
    async_add_entities([NoBellsSwitch(coordinator, entry, "no_bells_today")])


class NoBellsSwitch(LanradioEntity[BellsCoordinator], SwitchEntity):
    """On while today's bells are silenced."""

    _attr_translation_key = "no_bells_today"

    @property
    @override
    def available(self) -> bool:
        """Return whether the site can be reached."""
        return super().available and self.coordinator.site.last_update_success

    @property
    @override
    def is_on(self) -> bool | None:
        """Return whether today is silent, or None if the site has no date."""
        return self.coordinator.data.silent_today

    @override
    async def async_turn_on(self, **kwargs: Any) -> None:
        """Silence the bells until midnight."""
        await self._async_silence(silent=True)

    @override
    async def async_turn_off(self, **kwargs: Any) -> None:
        """Bring back the bells that are still to come."""
        await self._async_silence(silent=False)

    async def _async_silence(self, *, silent: bool) -> None:
        with action_errors():
            await self.coordinator.site.client.silence_bells(silent=silent)
        await self.coordinator.async_refresh()
