"""The site's own entities, and rooms that come and go."""

import pytest

from assistant import ActionError
from waiting import until

PROBLEM = "binary_sensor.lanradio_problem"
BYTES_PER_SECOND = 48_000 * 4
NO_BELLS = "switch.lanradio_no_bells_today"


def test_room_appears_goes_offline_as_a_problem_and_is_removed(ha, building, make_box):
    usual = ha.players()
    ha.expect(PROBLEM, state="off", problems=[], device_class="problem")
    cellar = make_box("cellar", building.passphrase, "--resident")
    ha.expect(cellar.player, state="playing")
    assert ha.devices()["cellar"]["via_device_id"] == ha.devices()["lanradio"]["id"]
    # A new resident needs a moment to enter itself in the site.
    until(lambda: cellar.get("site")["id"] == building.hall.get("site")["id"])
    until(lambda: cellar.recording.stat().st_size > 3 * BYTES_PER_SECOND)

    cellar.cut_power()
    ha.expect(cellar.player, state="unavailable")
    (problem,) = ha.expect(PROBLEM, state="on")["problems"]
    assert (problem["code"], problem["room"]) == ("room_offline", "cellar")
    assert "cellar" in problem["text"]
    assert problem["level"] == ha.expect(PROBLEM, state="on")["level"] == "urgent"

    cellar.power_on()
    ha.expect(cellar.player, state="playing")
    ha.expect(PROBLEM, state="off")

    cellar.shut_down()
    ha.expect(cellar.player, state="unavailable")
    building.kitchen.post("site/remove", room="cellar")
    until(lambda: ha.players() == usual)
    assert "cellar" not in ha.devices()


def test_only_a_room_that_has_left_can_be_deleted(ha, building, make_box):
    def delete(name):
        ha.command("config/device_registry/remove", device_id=ha.devices()[name]["id"])

    laptop = make_box("laptop", building.passphrase)
    ha.expect(laptop.player, state="playing")
    with pytest.raises(ActionError, match="rejected"):
        delete("laptop")
    laptop.shut_down()
    ha.expect(laptop.player, state="unavailable")
    delete("laptop")
    until(lambda: laptop.player not in ha.players())

    laptop.power_on()
    ha.expect(laptop.player, state="playing")
    laptop.shut_down()
    ha.expect(laptop.player, state="unavailable")
    delete("laptop")


@pytest.mark.parametrize(
    ("host", "player"),
    [("raspberrypi", "media_player.shed"), ("automated", "media_player.automated")],
)
def test_new_player_follows_its_first_naming_unless_it_is_in_use(
    ha, building, make_box, host, player
):
    usual = ha.players()
    box = make_box(host, building.passphrase)
    ha.expect(box.player, state="playing")
    speaker = box.room(host)["id"]
    for name in ["Shed", "Workshop"]:
        box.post("site/rename", room=speaker, name=name)
        ha.expect(player, friendly_name=name, state="playing")
        assert ha.players() == {*usual, player}
    until(lambda: player in ha.state(building.hall.player)["group_members"])
    box.shut_down()
    ha.expect(player, state="unavailable")
    ha.command("config/device_registry/remove", device_id=ha.devices()[name]["id"])


def test_existing_player_keeps_its_id_when_its_room_is_named(ha, building):
    kitchen = building.kitchen
    speaker = kitchen.room("kitchen")["id"]
    try:
        kitchen.post("site/rename", room=speaker, name="Galley")
        ha.expect(kitchen.player, friendly_name="Galley")
    finally:
        kitchen.post("site/rename", room=speaker)
    ha.expect(kitchen.player, friendly_name="kitchen")


def test_devices_link_to_the_usual_port(ha, building):
    for box in building.boxes:
        link = ha.devices()[box.name]["configuration_url"]
        assert link.rstrip("/") == f"http://{box.address}:7777"


def test_diagnostics_have_the_rooms_but_no_password(ha, building):
    (entry,) = ha.entries()
    report = ha.rest("GET", f"/api/diagnostics/config_entry/{entry['entry_id']}")
    names = {room["name"] for room in report["data"]["site"]["rooms"]}
    assert names == {box.name for box in building.boxes}
    assert not building.passphrase or building.hall.password not in str(report)


def test_switch_silences_todays_bells(ha, building):
    hall = building.hall
    hall.post("schedule/add", when="daily 03:33", announce="bell", zone="UTC")
    ha.expect(NO_BELLS, state="off", friendly_name="lanradio No bells today")
    ha.act("turn_on", NO_BELLS)
    ha.expect(NO_BELLS, state="on")
    schedule = hall.get("schedule")
    assert schedule["silent_days"] == [schedule["today"]]
    ha.act("turn_off", NO_BELLS)
    ha.expect(NO_BELLS, state="off")
    assert hall.get("schedule")["silent_days"] == []

    for state in ["on", "off"]:
        hall.post("schedule/silence", on=state == "on")
        ha.expect(NO_BELLS, state=state)
