"""The diagnostics that a user can download for a bug report."""

from dataclasses import asdict
from typing import Any

from homeassistant.const import CONF_PASSWORD
from homeassistant.core import HomeAssistant
from homeassistant.helpers.redact import async_redact_data

from .coordinator import LanradioConfigEntry


async def async_get_config_entry_diagnostics(
    hass: HomeAssistant, entry: LanradioConfigEntry
) -> dict[str, Any]:
    """Return the entry without its password, and the site's latest report."""
    diagnostics = {"entry": async_redact_data(dict(entry.data), [CONF_PASSWORD])}
    # An entry that has never reached its site has no report.
    if not hasattr(entry, "runtime_data"):
        return diagnostics
    coordinator = entry.runtime_data
    site = asdict(coordinator.data)
    # A problem's sentences may quote a folder's path or a stream's address.
    site["problems"] = async_redact_data(list(site["problems"]), ["text", "remedy"])
    return {**diagnostics, "connected": coordinator.last_update_success, "site": site}
