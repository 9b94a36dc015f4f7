"""The lanradio integration: one config entry for each site."""

from homeassistant.config_entries import ConfigEntryState
from homeassistant.const import Platform
from homeassistant.core import HomeAssistant
from homeassistant.helpers import device_registry as dr

from .coordinator import LanradioConfigEntry, SiteCoordinator
from .naming import async_follow_first_naming

PLATFORMS = [Platform.BINARY_SENSOR, Platform.MEDIA_PLAYER, Platform.SWITCH]


async def async_setup_entry(hass: HomeAssistant, entry: LanradioConfigEntry) -> bool:
    """Connect to a site, and follow its changes."""
    coordinator = SiteCoordinator(hass, entry)
    await coordinator.async_config_entry_first_refresh()
    entry.runtime_data = coordinator
    await hass.config_entries.async_forward_entry_setups(entry, PLATFORMS)
    async_follow_first_naming(hass, entry)
    entry.async_create_background_task(hass, coordinator.async_follow(), "events")
    return True


async def async_unload_entry(hass: HomeAssistant, entry: LanradioConfigEntry) -> bool:
    """Unload a site."""
    return await hass.config_entries.async_unload_platforms(entry, PLATFORMS)


async def async_remove_config_entry_device(
    hass: HomeAssistant, entry: LanradioConfigEntry, device: dr.AnyDeviceEntry
) -> bool:
    """Let the user delete a room that the site no longer lists."""
    if entry.state is not ConfigEntryState.LOADED:
        return False
    in_use = {entry.entry_id, *entry.runtime_data.rooms}
    return all(key not in in_use for _, key in device.identifiers)
