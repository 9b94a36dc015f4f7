"""A building and a Home Assistant, once without a passphrase and once with one."""

import re

import pytest

from assistant import Assistant
from building import TITLES, Box, Building, Cafe, make_bridge, make_music, name_bridge
from waiting import until

PASSPHRASE = "acid acorn acre acts afar affix"
CAFE_PASSPHRASE = "cable cache cadet cage cake calm"


@pytest.fixture(scope="session")
def music(tmp_path_factory):
    folder = tmp_path_factory.mktemp("music")
    make_music(folder)
    return folder


@pytest.fixture(scope="session")
def bridge(tmp_path_factory):
    make_bridge()
    name_bridge(tmp_path_factory.mktemp("names"))


@pytest.fixture(scope="session", params=[None, PASSPHRASE], ids=["open", "passphrase"])
def building(request, tmp_path_factory, bridge, music):
    building = Building(tmp_path_factory.mktemp("building"), music, request.param)
    try:
        building.power_on()
        yield building
    finally:
        for box in building.boxes:
            box.remove()


@pytest.fixture(scope="session")
def assistant(building, tmp_path_factory):
    assistant = Assistant(tmp_path_factory.mktemp("assistant"))
    try:
        assistant.start()
        yield assistant
    finally:
        assistant.stop()
    # Home Assistant only logs crashes, blocking calls and deprecated calls.
    complaints = (
        r"custom_components/lanradio/|Detected .*lanradio|lanradio does not"
        r"|deprecated .* from lanradio"
    )
    assert not re.findall(f".*(?:{complaints}).*", assistant.log.read_text())


@pytest.fixture(scope="session")
def first_setup(building, assistant):
    """Set the site up from its discovery, before any test plays music."""
    flow = until(lambda: assistant.flows("zeroconf"))[0]
    seen = {
        "site": building.kitchen.get("site"),
        "discoveries": assistant.flows("zeroconf"),
        "steps": [assistant.submit(flow)],
    }
    if building.passphrase:
        for password in ["wrong", building.kitchen.password]:
            seen["steps"].append(assistant.submit(flow, password=password))
    return seen


@pytest.fixture
def ha(building, assistant, first_setup):
    """Return Home Assistant, while all rooms play the first song."""
    building.power_on()
    building.play_album()
    for box in building.boxes:
        assistant.expect(
            box.player, state="playing", media_title=TITLES[0], volume_level=1
        )
    return assistant


@pytest.fixture(scope="session")
def numbers():
    """Return unused numbers, since Home Assistant remembers even a deleted room."""
    return iter(range(100, 250))


@pytest.fixture
def make_box(tmp_path, bridge, numbers):
    """Return a function that adds a further computer for one test."""
    boxes = []

    def make(name, passphrase, *flags):
        box = Box(tmp_path, name, next(numbers), flags)
        boxes.append(box)
        box.set_passphrase(passphrase)
        box.power_on()
        return box

    yield make
    for box in boxes:
        box.remove()


@pytest.fixture
def cafe(building, assistant, first_setup, make_box):
    """Return a new site without computers, while the usual building is dark."""
    usual = {"entry_id": assistant.entries()[0]["entry_id"]}
    # Home Assistant logs a traceback if it is stopped while an entry is searching.
    assistant.command("config_entries/disable", **usual, disabled_by="user")
    building.cut_power()
    cafe = Cafe(assistant, make_box, building.passphrase and CAFE_PASSPHRASE)
    yield cafe
    cafe.close()
    building.power_on()
    assistant.command("config_entries/disable", **usual, disabled_by=None)
