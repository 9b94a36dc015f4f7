"""The devices of a site: one for the site itself, and one for each room.

A room has no lasting id of its own, so its device is keyed by one of its speakers.
It keeps that key when further speakers join it.
"""

from yarl import URL

from homeassistant.config_entries import ConfigEntry
from homeassistant.core import HomeAssistant, callback
from homeassistant.helpers import device_registry as dr

from .api import Room, Site
from .const import DEFAULT_PORT, DOMAIN

MANUFACTURER = "lanradio"
STATION_PORTS = range(5004, 5036)


@callback
def async_devices(hass: HomeAssistant, entry: ConfigEntry) -> dict[str, dr.DeviceEntry]:
    """Return a site's devices by their keys, the oldest first."""
    devices = dr.async_entries_for_config_entry(dr.async_get(hass), entry.entry_id)
    return {
        key: device
        for device in sorted(devices, key=lambda device: device.created_at)
        for _, key in device.identifiers
    }


@callback
def async_update_devices(
    hass: HomeAssistant, entry: ConfigEntry, site: Site, previous: Site | None
) -> dict[str, Room]:
    """Create, update and remove devices, and return the rooms by their keys."""
    registry = dr.async_get(hass)
    devices = async_devices(hass, entry)
    rooms = {
        next((key for key in devices if key in room.speaker_ids), room.id): room
        for room in site.rooms
    }
    obsolete = (site.speakers.keys() - rooms.keys()) | _removed_speakers(site, previous)
    for key in obsolete & devices.keys():
        registry.async_remove_device(devices[key].id)

    site_device = registry.async_get_or_create(
        config_entry_id=entry.entry_id,
        identifiers={(DOMAIN, entry.entry_id)},
        entry_type=dr.DeviceEntryType.SERVICE,
        manufacturer=MANUFACTURER,
        model="Site",
        name=site.name or entry.title,
    )
    for key, room in rooms.items():
        running = next((speaker for speaker in room.speakers if speaker.page), None)
        registry.async_get_or_create(
            config_entry_id=entry.entry_id,
            identifiers={(DOMAIN, key)},
            configuration_url=_link(running.page) if running else None,
            manufacturer=MANUFACTURER,
            model="Room",
            name=room.name,
            sw_version=running.version if running else None,
            via_device_id=site_device.id,
        )
    return rooms


def _link(page: str | None) -> str | None:
    """Return a page's usual address. Other computers report a port that changes."""
    if page is not None and URL(page).port in STATION_PORTS:
        return str(URL(page).with_port(DEFAULT_PORT))
    return page


def _removed_speakers(site: Site, previous: Site | None) -> set[str]:
    """Return the speakers that somebody has removed since the previous report.

    Only an offline resident can be removed. A speaker that leaves the list while it
    is online is no resident, and may just have been switched off. A computer that
    is starting lacks the site's id, and may not know all rooms yet.
    """
    if previous is None or site.id is None or site.id != previous.id:
        return set()
    offline = {key for key, speaker in previous.speakers.items() if not speaker.online}
    return offline - site.speakers.keys()
