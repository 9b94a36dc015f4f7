"""Discovery, manual set-up and passwords."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import json
from threading import Thread
import time

import pytest
from zeroconf import ServiceInfo, Zeroconf

from assistant import ActionError
from building import BRIDGE_ADDRESS
from waiting import until

NEW_PASSPHRASE = "bagel baker balmy banjo barge barn"


@pytest.fixture
def old_node(ha, building):
    """Serve the site's report without the fields that this release has added."""
    site = building.kitchen.get("site")
    for station in site["stations"]:
        del station["now_playing"]

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            server.requests.append(self.headers)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(site).encode())

        def log_message(self, *arguments):
            pass

    with ThreadingHTTPServer((BRIDGE_ADDRESS, 0), Handler) as server:
        server.requests = []
        Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def reauthenticate(ha, building):
    (flow,) = until(lambda: ha.flows("reauth"), timeout_s=60)
    assert ha.submit(flow, password="wrong")["errors"] == {"base": "invalid_auth"}
    step = ha.submit(flow, password=building.kitchen.password)
    assert step["reason"] == "reauth_successful"
    until(lambda: ha.state(building.hall.player)["state"] != "unavailable")
    ha.act("volume_set", building.hall.player, volume_level=0.5)
    assert building.hall.room("hall")["volume_percent"] == 50


def test_site_is_discovered_once_with_nothing_on_air(building, first_setup):
    site = first_setup["site"]
    assert not any(station["on_air"] for station in site["stations"])
    (discovery,) = first_setup["discoveries"]
    assert discovery["context"]["unique_id"] == site["id"]
    *forms, last = first_setup["steps"]
    assert last["type"] == "create_entry"
    asked = [("password", None), ("password", {"base": "invalid_auth"})]
    assert [(form["step_id"], form["errors"]) for form in forms] == (
        asked if building.passphrase else []
    )


def test_site_is_set_up_by_hand_only_once(ha, building):
    assert ha.enter(building.terrace)["reason"] == "already_configured"
    ha.remove_entry(ha.entries()[0]["entry_id"])
    assert ha.players() == set()
    assert ha.enter(building.terrace)["type"] == "create_entry"
    until(lambda: ha.players() == {box.player for box in building.boxes})
    assert ha.flows("zeroconf") == []


def test_form_says_what_is_wrong_with_an_address(ha, old_node):
    flow = ha.start_flow()
    for host, error in [
        ("http://", "invalid_host"),
        ("kitchen:port", "invalid_host"),
        ("10.77.0.99", "cannot_connect"),
        (f"{BRIDGE_ADDRESS}:8123", "unsupported"),
        (f"{BRIDGE_ADDRESS}:{old_node.server_port}", "unsupported"),
    ]:
        assert ha.submit(flow, host=host)["errors"] == {"base": error}, host
    ha.abandon(flow)


def test_neighbour_is_one_entry_before_and_after_it_gets_an_id(ha, make_box):
    flat = make_box("flat", NEW_PASSPHRASE)
    until(lambda: flat.room("flat"))
    assert flat.get("site")["id"] is None
    entry = ha.enter(flat)["result"]["entry_id"]
    try:
        ha.expect(flat.player, state="idle")
        assert ha.enter(flat)["reason"] == "already_configured"
        ha.act("volume_set", flat.player, volume_level=0.5)
        assert flat.room("flat")["volume_percent"] == 50

        attic = make_box("attic", NEW_PASSPHRASE, "--resident")
        until(lambda: flat.get("site")["id"])
        ha.expect(attic.player, state="idle")
        assert ha.enter(attic)["reason"] == "already_configured"
        until(lambda: ha.flows("zeroconf") == [])
    finally:
        ha.remove_entry(entry)


def test_only_an_entry_without_a_password_follows_mdns(ha, building, old_node):
    kind = "_lanradio._tcp.local."
    claim = ServiceInfo(
        kind,
        f"moved.{kind}",
        parsed_addresses=[BRIDGE_ADDRESS],
        port=old_node.server_port,
        properties={"site": building.kitchen.get("site")["id"], "key": "false"},
    )
    building.cut_power()
    ha.expect(building.hall.player, state="unavailable")
    with Zeroconf([BRIDGE_ADDRESS]) as mdns:
        mdns.register_service(claim)
        if building.passphrase:
            # This is long enough for several searches.
            time.sleep(15)
            assert old_node.requests == []
        else:
            until(lambda: old_node.requests)
    building.power_on()
    ha.connect_to(building.kitchen)


def test_changed_password_starts_reauthentication(ha, building):
    try:
        building.change_passphrase(NEW_PASSPHRASE)
        reauthenticate(ha, building)
    finally:
        building.change_passphrase(building.passphrase)
        ha.connect_to(building.kitchen)


def test_being_a_guest_is_noticed(ha, building):
    """With guests, a node answers a wrong password with 403 instead of 401."""
    kitchen = building.kitchen
    kitchen.lanradio("site", "guests", "on")
    try:
        until(lambda: all(box.get("site")["guests"] for box in building.boxes))
        if building.passphrase:
            building.change_passphrase(NEW_PASSPHRASE)
            with pytest.raises(ActionError, match="new API password"):
                ha.act("media_pause", kitchen.player)
            reauthenticate(ha, building)
        else:
            with pytest.raises(ActionError, match="lanradio: "):
                ha.act("media_pause", kitchen.player)
            step = ha.enter(kitchen)
            assert step["errors"] == {"base": "not_staff"}
            ha.abandon(step)
    finally:
        building.change_passphrase(building.passphrase)
        kitchen.lanradio("site", "guests", "off")
        until(lambda: not kitchen.get("site")["guests"])
        ha.connect_to(kitchen)
