"""The devices of a site: one for the site itself, and one for each room."""

from yarl import URL

from homeassistant.config_entries import ConfigEntry
from homeassistant.core import HomeAssistant, callback
from homeassistant.helpers import device_registry as dr

from .api import Room, Site
from .const import CONF_ROOMS, DEFAULT_PORT, DOMAIN
from .succession import KnownRoom, Lineage, Succession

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
    rooms = _async_assign_devices(hass, entry, site, previous)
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


def is_inherited(entry: ConfigEntry, device: dr.AnyDeviceEntry) -> bool:
    """Return whether a speaker of the device's room has replaced another."""
    return any(any(_speakers_of(entry, key).values()) for _, key in device.identifiers)


@callback
def _async_assign_devices(
    hass: HomeAssistant, entry: ConfigEntry, site: Site, previous: Site | None
) -> dict[str, Room]:
    """Give each room a key, and remove the devices of merged and removed rooms."""
    devices = async_devices(hass, entry)
    known = [
        KnownRoom(key, device.name, _speakers_of(entry, key))
        for key, device in devices.items()
        if key != entry.entry_id
    ]
    succession = Succession(site, known)
    rooms = succession.rooms()
    remembered = {key: succession.lineage(room) for key, room in rooms.items()}
    removed = _removed_speakers(site, previous)
    for old in known:
        if old.key in rooms:
            continue
        if succession.has_successor(old) or old.speakers.keys() <= removed:
            dr.async_get(hass).async_remove_device(devices[old.key].id)
        else:
            remembered[old.key] = old.speakers
    hass.config_entries.async_update_entry(
        entry, data={**entry.data, CONF_ROOMS: remembered}
    )
    return rooms


def _speakers_of(entry: ConfigEntry, key: str) -> Lineage:
    """Return a device's speakers. Release 0.1.3 stored only one, as the key."""
    rooms: dict[str, Lineage] = entry.data.get(CONF_ROOMS, {})
    return rooms.get(key, {key: []})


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
