"""The coordinators, which keep the site and its bells up to date."""

import asyncio
from datetime import timedelta
from typing import override

from homeassistant.config_entries import ConfigEntry
from homeassistant.const import CONF_PASSWORD
from homeassistant.core import HomeAssistant, callback
from homeassistant.exceptions import ConfigEntryAuthFailed
from homeassistant.helpers.debounce import Debouncer
from homeassistant.helpers.update_coordinator import DataUpdateCoordinator, UpdateFailed

from .api import Bells, LanradioError, PasswordError, Room, Site
from .const import DOMAIN, LOGGER
from .devices import async_update_devices
from .errors import translated
from .identity import async_create_client, async_remember

type LanradioConfigEntry = ConfigEntry[SiteCoordinator]

# The pause between searches while no computer responds.
RECONNECT_DELAY_S = 3
# Midnight moves with summer time and with the site's clock, so it is looked up anew.
BELLS_MAX_INTERVAL = timedelta(minutes=10)
# Home Assistant may start a refresh up to a second early.
PAST_MIDNIGHT = timedelta(seconds=2)


class SiteCoordinator(DataUpdateCoordinator[Site]):
    """The site, as its event stream reports it."""

    config_entry: LanradioConfigEntry

    def __init__(self, hass: HomeAssistant, entry: LanradioConfigEntry) -> None:
        """Prepare the connection."""
        super().__init__(hass, LOGGER, config_entry=entry, name=DOMAIN)
        self.client = async_create_client(hass, entry, entry.data[CONF_PASSWORD])
        # The rooms by the keys of their devices.
        self.rooms: dict[str, Room] = {}

    async def async_follow(self) -> None:
        """Follow the site until the entry is unloaded.

        Entities stay available while the client moves to another computer, because
        Home Assistant drops the commands to unavailable ones.
        """
        while True:
            try:
                await self.client.follow(self._async_handle_event)
            except LanradioError as error:
                self.async_set_update_error(error)
                if isinstance(error, PasswordError):
                    self.config_entry.async_start_reauth(self.hass)
            await asyncio.sleep(RECONNECT_DELAY_S)

    @override
    async def _async_update_data(self) -> Site:
        try:
            site = await self.client.connect()
        except PasswordError as error:
            raise translated(ConfigEntryAuthFailed, error) from error
        except LanradioError as error:
            raise translated(UpdateFailed, error) from error
        self._async_register(site)
        return site

    @callback
    def _async_handle_event(self, site: Site) -> None:
        if not self.last_update_success:
            LOGGER.info("%s is back", self.config_entry.title)
        self._async_register(site)
        self.async_set_updated_data(site)

    @callback
    def _async_register(self, site: Site) -> None:
        async_remember(self.hass, self.config_entry, site)
        self.rooms = async_update_devices(self.hass, self.config_entry, site, self.data)


class BellsCoordinator(DataUpdateCoordinator[Bells]):
    """Today's bells, which are read when the timetable changes and at midnight."""

    def __init__(self, hass: HomeAssistant, site: SiteCoordinator) -> None:
        """Watch the site for changes of its timetable."""
        super().__init__(
            hass,
            LOGGER,
            config_entry=site.config_entry,
            name=f"{DOMAIN} bells",
            update_interval=BELLS_MAX_INTERVAL,
            request_refresh_debouncer=Debouncer(
                hass, LOGGER, cooldown=0.5, immediate=True
            ),
        )
        self.site = site
        self._seen = self._timetable_state()
        site.config_entry.async_on_unload(site.async_add_listener(self._async_check))

    def _timetable_state(self) -> tuple[int, bool] | None:
        if not self.site.last_update_success:
            return None
        return self.site.data.timetable_revision, self.site.data.clock_trusted

    @callback
    def _async_check(self) -> None:
        state = self._timetable_state()
        if state is None:
            self.async_update_listeners()
        elif state != self._seen or not self.last_update_success:
            self.site.config_entry.async_create_background_task(
                self.hass, self.async_request_refresh(), "bells"
            )
        self._seen = state

    @override
    async def _async_update_data(self) -> Bells:
        try:
            bells = await self.site.client.get_bells()
        except LanradioError as error:
            raise translated(UpdateFailed, error) from error
        self.update_interval = BELLS_MAX_INTERVAL
        if bells.until_midnight is not None:
            self.update_interval = min(
                bells.until_midnight + PAST_MIDNIGHT, BELLS_MAX_INTERVAL
            )
        return bells
