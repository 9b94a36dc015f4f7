"""The base of lanradio's entities."""

from typing import Any

from homeassistant.config_entries import ConfigEntry
from homeassistant.helpers.device_registry import DeviceInfo
from homeassistant.helpers.update_coordinator import (
    CoordinatorEntity,
    DataUpdateCoordinator,
)

from .const import DOMAIN


def unique_id(entry: ConfigEntry, key: str) -> str:
    """Return an entity's unique id. The site's id may change, so it has no part."""
    return f"{entry.entry_id}_{key}"


class LanradioEntity[C: DataUpdateCoordinator[Any]](CoordinatorEntity[C]):
    """An entity of a room's device, or else of the site's."""

    _attr_has_entity_name = True

    def __init__(
        self, coordinator: C, entry: ConfigEntry, key: str, *, is_room: bool = False
    ) -> None:
        """Attach the entity to its device, which `devices` describes."""
        super().__init__(coordinator)
        self._attr_unique_id = unique_id(entry, key)
        device_key = key if is_room else entry.entry_id
        self._attr_device_info = DeviceInfo(identifiers={(DOMAIN, device_key)})
