"""The config flow: discovery, manual set-up, reauthentication and a new address."""

from collections.abc import Mapping
from typing import Any, override

import probatio
from yarl import URL

from homeassistant.config_entries import (
    SOURCE_RECONFIGURE,
    ConfigEntry,
    ConfigEntryState,
    ConfigFlow,
    ConfigFlowResult,
)
from homeassistant.const import CONF_HOST, CONF_PASSWORD, CONF_URL
from homeassistant.helpers.aiohttp_client import async_get_clientsession
from homeassistant.helpers.selector import (
    TextSelector,
    TextSelectorConfig,
    TextSelectorType,
)
from homeassistant.helpers.service_info.zeroconf import ZeroconfServiceInfo

from .api import LanradioError, Node, PasswordError, Site
from .const import CONF_PAGES, DEFAULT_PORT, DOMAIN
from .errors import reason_of
from .identity import async_create_client, is_site_of, pages_of

DEFAULT_TITLE = "lanradio"

HOST_SCHEMA = probatio.Schema({probatio.Required(CONF_HOST): TextSelector()})
PASSWORD_SCHEMA = probatio.Schema(
    {
        probatio.Required(CONF_PASSWORD): TextSelector(
            TextSelectorConfig(type=TextSelectorType.PASSWORD)
        )
    }
)


class LanradioConfigFlow(ConfigFlow, domain=DOMAIN):
    """Sets up a site through any one of its computers."""

    _url: str

    @override
    async def async_step_user(
        self, user_input: dict[str, Any] | None = None
    ) -> ConfigFlowResult:
        """Ask for the address of a computer."""
        if user_input is None:
            return self._show_host_form()
        try:
            self._url = _url_of(user_input[CONF_HOST])
        except ValueError:
            return self._show_host_form(user_input[CONF_HOST], "invalid_host")
        return await self._async_connect(None)

    async def async_step_reconfigure(
        self, user_input: dict[str, Any] | None = None
    ) -> ConfigFlowResult:
        """Ask for a new address, after all the remembered ones have changed."""
        return await self.async_step_user(user_input)

    @override
    async def async_step_zeroconf(
        self, discovery_info: ZeroconfServiceInfo
    ) -> ConfigFlowResult:
        """Offer a site once, however many of its computers advertise it."""
        port = discovery_info.port or DEFAULT_PORT
        self._url = str(
            URL.build(scheme="http", host=discovery_info.host, port=port, path="/")
        )
        properties = discovery_info.properties
        if site_id := properties.get("site"):
            if entry := await self._async_find_entry(site_id):
                self._async_offer_address(entry)
                return self.async_abort(reason="already_configured")
            await self.async_set_unique_id(site_id)
            self._abort_if_unique_id_configured()
        elif properties.get("key") == "true":
            await self._async_handle_discovery_without_unique_id()
        else:
            # An open site always has an id. A computer that is still starting
            # advertises itself again with it, and an old release never does.
            return self.async_abort(reason="unsupported")
        self.context["configuration_url"] = self._url
        return await self.async_step_zeroconf_confirm()

    async def async_step_zeroconf_confirm(
        self, user_input: dict[str, Any] | None = None
    ) -> ConfigFlowResult:
        """Ask whether to add the discovered site."""
        if user_input is not None:
            return await self._async_connect(None)
        return self.async_show_form(
            step_id="zeroconf_confirm", description_placeholders={"url": self._url}
        )

    async def async_step_password(
        self, user_input: dict[str, Any] | None = None
    ) -> ConfigFlowResult:
        """Ask for the API password."""
        if user_input is None:
            return self._show_password_form()
        if (password := _password_of(user_input)) is None:
            return self._show_password_form("invalid_auth")
        return await self._async_connect(password)

    async def async_step_reauth(
        self, entry_data: Mapping[str, Any]
    ) -> ConfigFlowResult:
        """Handle a new or changed passphrase."""
        return await self.async_step_reauth_confirm()

    async def async_step_reauth_confirm(
        self, user_input: dict[str, Any] | None = None
    ) -> ConfigFlowResult:
        """Ask for the new password, and try it on the remembered computers."""
        errors: dict[str, str] = {}
        if user_input is not None:
            entry = self._get_reauth_entry()
            password = _password_of(user_input)
            try:
                await async_create_client(self.hass, entry, password).connect()
            except LanradioError as error:
                errors["base"] = reason_of(error)
            else:
                return self.async_update_reload_and_abort(
                    entry, data_updates={CONF_PASSWORD: password}
                )
        return self.async_show_form(
            step_id="reauth_confirm", data_schema=PASSWORD_SCHEMA, errors=errors
        )

    async def _async_find_entry(self, site_id: str) -> ConfigEntry | None:
        """Return the discovered site's entry, which may know it by another id."""
        entries = self._async_current_entries(include_ignore=False)
        for entry in entries:
            is_loaded = entry.state is ConfigEntryState.LOADED
            ids = entry.runtime_data.data.ids if is_loaded else ()
            if site_id in (entry.unique_id, *ids):
                return entry
        # Only the site's report has its former ids, and only an open site shows that.
        if all(entry.data[CONF_PASSWORD] for entry in entries):
            return None
        node = Node(async_get_clientsession(self.hass), self._url, None)
        try:
            site = await node.get_site()
        except LanradioError:
            return None
        return self._entry_of(site)

    def _entry_of(
        self, site: Site, other_than: ConfigEntry | None = None
    ) -> ConfigEntry | None:
        for entry in self._async_current_entries(include_ignore=False):
            if entry is not other_than and is_site_of(entry, site):
                return entry
        return None

    def _async_offer_address(self, entry: ConfigEntry) -> None:
        """Give the discovered address to an entry that has lost its site.

        Anybody can advertise the site's id, and a computer cannot prove that it
        knows the password. So an entry with a password takes no address from mDNS.
        """
        entries = self.hass.config_entries
        if entry.data[CONF_PASSWORD] is None and _has_lost_site(entry):
            entries.async_update_entry(entry, data={**entry.data, CONF_URL: self._url})
        # A loaded entry searches by itself.
        if entry.state is ConfigEntryState.SETUP_RETRY:
            entries.async_schedule_reload(entry.entry_id)

    async def _async_connect(self, password: str | None) -> ConfigFlowResult:
        """Finish the flow, or show the form that can put right what is wrong."""
        node = Node(async_get_clientsession(self.hass), self._url, password)
        try:
            site = await node.get_site()
            is_staff = await node.is_staff()
        except PasswordError:
            return self._show_password_form("invalid_auth" if password else None)
        except LanradioError as error:
            return self._show_host_form(self._url, reason_of(error), str(error))
        if site.has_passphrase and password is None:
            return self._show_password_form()
        if not is_staff:
            return self._show_host_form(self._url, "not_staff")
        return await self._async_finish(site, password)

    async def _async_finish(self, site: Site, password: str | None) -> ConfigFlowResult:
        data = {
            CONF_URL: self._url,
            CONF_PASSWORD: password,
            CONF_PAGES: pages_of(site, {}),
        }
        is_moving = self.source == SOURCE_RECONFIGURE
        moved = self._get_reconfigure_entry() if is_moving else None
        if entry := self._entry_of(site, other_than=moved):
            if is_moving or entry.disabled_by or not _has_lost_site(entry):
                return self.async_abort(reason="already_configured")
            moved = entry
        if moved is not None:
            return self.async_update_reload_and_abort(
                moved, data_updates=data, reason="reconfigure_successful"
            )
        await self.async_set_unique_id(site.id, raise_on_progress=False)
        return self.async_create_entry(title=site.name or DEFAULT_TITLE, data=data)

    def _show_host_form(
        self, host: str | None = None, error: str | None = None, message: str = ""
    ) -> ConfigFlowResult:
        return self.async_show_form(
            step_id="user",
            data_schema=self.add_suggested_values_to_schema(
                HOST_SCHEMA, {CONF_HOST: host}
            ),
            errors={"base": error} if error else None,
            description_placeholders={"message": message},
        )

    def _show_password_form(self, error: str | None = None) -> ConfigFlowResult:
        return self.async_show_form(
            step_id="password",
            data_schema=PASSWORD_SCHEMA,
            errors={"base": error} if error else None,
            description_placeholders={"url": self._url},
        )


def _has_lost_site(entry: ConfigEntry) -> bool:
    is_loaded = entry.state is ConfigEntryState.LOADED
    return not is_loaded or not entry.runtime_data.last_update_success


def _url_of(typed: str) -> str:
    """Return the URL for `HOST`, `HOST:PORT` or the address of the web page."""
    typed = typed.strip()
    url = URL(typed if "://" in typed else f"http://{typed}")
    if url.scheme not in ("http", "https") or not url.host:
        raise ValueError(typed)
    port = url.explicit_port or (DEFAULT_PORT if url.scheme == "http" else None)
    return str(URL.build(scheme=url.scheme, host=url.host, port=port, path="/"))


def _password_of(user_input: dict[str, Any]) -> str | None:
    """Return the password, or None if what was typed cannot be one."""
    password: str = user_input[CONF_PASSWORD].strip()
    return password if password.isascii() and password.isalnum() else None
