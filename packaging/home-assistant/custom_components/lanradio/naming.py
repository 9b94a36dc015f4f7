"""The entity id of a room that is named just after it has appeared.

`lanradio setup` starts a computer under its host name, and then asks for the room's
name. The player's id follows that first naming, unless it may already be in use.
"""

from datetime import timedelta

from homeassistant.components.automation import automations_with_entity
from homeassistant.components.group import groups_with_entity
from homeassistant.components.homeassistant.scene import scenes_with_entity
from homeassistant.components.script import scripts_with_entity
from homeassistant.config_entries import ConfigEntry
from homeassistant.core import Event, HomeAssistant, callback
from homeassistant.helpers import device_registry as dr, entity_registry as er
from homeassistant.util.dt import utcnow

from .devices import is_inherited

# Long enough for `setup`. An older id may be in a template or on a dashboard, where
# it cannot be detected.
NAMING_PERIOD = timedelta(minutes=15)

FIND_USES = (
    automations_with_entity,
    groups_with_entity,
    scenes_with_entity,
    scripts_with_entity,
)


@callback
def async_follow_first_naming(hass: HomeAssistant, entry: ConfigEntry) -> None:
    """Let the players that are created from now on follow their first naming."""
    registry = er.async_get(hass)
    # An id that the user has chosen is never among these.
    provisional: set[str] = set()

    @callback
    def handle_entity(event: Event[er.EventEntityRegistryUpdatedData]) -> None:
        if event.data["action"] == "create":
            entity = registry.async_get(event.data["entity_id"])
            if entity and entity.config_entry_id == entry.entry_id:
                provisional.add(entity.entity_id)

    @callback
    def handle_device(event: Event[dr.EventDeviceRegistryUpdatedData]) -> None:
        if event.data["action"] != "update" or "name" not in event.data["changes"]:
            return
        device = dr.async_get(hass).async_get(event.data["device_id"])
        # A replaced room may show its new computer's host name for a moment.
        if device is None or is_inherited(entry, device):
            return
        for entity in er.async_entries_for_device(registry, device.id):
            if entity.entity_id in provisional and not _may_be_in_use(hass, entity):
                new_id = registry.async_regenerate_entity_id(entity)
                registry.async_update_entity(entity.entity_id, new_entity_id=new_id)
            provisional.discard(entity.entity_id)

    entry.async_on_unload(
        hass.bus.async_listen(er.EVENT_ENTITY_REGISTRY_UPDATED, handle_entity)
    )
    entry.async_on_unload(
        hass.bus.async_listen(dr.EVENT_DEVICE_REGISTRY_UPDATED, handle_device)
    )


def _may_be_in_use(hass: HomeAssistant, entity: er.RegistryEntry) -> bool:
    if utcnow() - entity.created_at > NAMING_PERIOD:
        return True
    return any(find(hass, entity.entity_id) for find in FIND_USES)
