"""The site's list of problems, as a problem sensor."""

from dataclasses import asdict
from typing import Any, override

from homeassistant.components.binary_sensor import (
    BinarySensorDeviceClass,
    BinarySensorEntity,
)
from homeassistant.core import HomeAssistant
from homeassistant.helpers.entity_platform import AddConfigEntryEntitiesCallback

from .coordinator import LanradioConfigEntry, SiteCoordinator
from .entity import LanradioEntity

PARALLEL_UPDATES = 0

ATTR_LEVEL = "level"
ATTR_PROBLEMS = "problems"


async def async_setup_entry(
    hass: HomeAssistant,
    entry: LanradioConfigEntry,
    async_add_entities: AddConfigEntryEntitiesCallback,
) -> None:
    """Set up the problem sensor."""
    async_add_entities([ProblemSensor(entry.runtime_data, entry, "problem")])


class ProblemSensor(LanradioEntity[SiteCoordinator], BinarySensorEntity):
    """On while anything is wrong in the site."""

    _attr_device_class = BinarySensorDeviceClass.PROBLEM
    # The list can exceed the recorder's limit for attributes.
    _unrecorded_attributes = frozenset({ATTR_PROBLEMS})

    @property
    @override
    def is_on(self) -> bool:
        """Return whether the list has an entry."""
        return bool(self.coordinator.data.problems)

    @property
    @override
    def extra_state_attributes(self) -> dict[str, Any]:
        """Return the problems, the worst first, and the level of the worst."""
        problems = self.coordinator.data.problems
        return {
            ATTR_LEVEL: problems[0].level if problems else None,
            ATTR_PROBLEMS: [asdict(problem) for problem in problems],
        }
