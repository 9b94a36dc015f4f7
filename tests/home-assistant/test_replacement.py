"""Players outlast their computers, and an entry outlasts its site's id."""

from waiting import until

BAR = "media_player.bar"
PATIO = "media_player.patio"


def add_to_assistant(cafe, box):
    """Add the site, put the bar in an area, and return what has to stay."""
    ha = cafe.ha
    cafe.add_entry(box)
    ha.expect(BAR, state="idle")
    area = ha.command("config/area_registry/create", name=cafe.entry_id)["area_id"]
    device, _ = cafe.players()[BAR]
    ha.command("config/device_registry/update", device_id=device, area_id=area)
    return cafe.players()


def open_two_rooms(cafe):
    patio = cafe.install("first", room="Patio")
    bar = cafe.install("second", room="Bar", beside=patio)
    return bar, patio, add_to_assistant(cafe, patio)


def replace(old, new, room="Bar"):
    speaker = old.speaker()
    until(lambda: new.room(room)["online"])
    old.cut_power()
    until(lambda: not new.room(room)["online"])
    new.name_room(room)
    until(lambda: speaker in new.room(room)["speakers"][0]["replaces"])


def assert_controls(cafe, player, box, room):
    percent = until(lambda: box.room(room))["volume_percent"] - 1
    box.post("site/volume", room=room, percent=percent)
    cafe.ha.expect(player, friendly_name=room, volume_level=percent / 100)
    cafe.ha.act("volume_set", player, volume_level=(percent - 1) / 100)
    until(lambda: box.room(room)["volume_percent"] == percent - 1)


def test_room_keeps_its_player_through_two_replacements(cafe):
    bar, patio, players = open_two_rooms(cafe)
    for host in ["spare", "reserve"]:
        new = cafe.install(host, beside=patio)
        cafe.ha.expect(new.player, state="idle")
        replace(bar, new)
        assert_controls(cafe, BAR, new, "Bar")
        assert cafe.players() == players
        assert new.player not in cafe.ha.players()
        assert host not in cafe.ha.devices()
        bar = new

    bar.shut_down()
    cafe.ha.expect(BAR, state="unavailable")
    patio.post("site/remove", room="Bar")
    until(lambda: list(cafe.players()) == [PATIO])


def test_room_keeps_its_player_when_an_older_computer_takes_it_over(cafe):
    patio = cafe.install("first", room="Patio")
    cafe.add_entry(patio)
    bar = cafe.install("second", room="Bar", beside=patio)
    cafe.ha.expect(BAR, state="idle")
    player = cafe.players()[BAR]
    replace(bar, patio)
    assert_controls(cafe, BAR, patio, "Bar")
    assert cafe.players() == {BAR: player}


def test_room_is_replaced_twice_while_home_assistant_is_off(cafe):
    bar, patio, players = open_two_rooms(cafe)
    spare = cafe.install("spare", beside=patio)
    cafe.ha.expect(spare.player, state="idle")
    with cafe.ha.stopped():
        replace(bar, spare)
        reserve = cafe.install("reserve", beside=patio)
        replace(spare, reserve)
    assert_controls(cafe, BAR, reserve, "Bar")
    assert cafe.players() == players


def test_old_computer_returns_and_the_player_stays_with_the_name(cafe):
    old, patio, players = open_two_rooms(cafe)
    new = cafe.install("spare", beside=patio)
    replace(old, new)
    assert_controls(cafe, BAR, new, "Bar")
    old.power_on()
    for leaving, staying in [(old, new), (new, old)]:
        until(lambda: len(patio.room("Bar")["speakers"]) == 2)
        assert_controls(cafe, BAR, patio, "Bar")
        assert cafe.players() == players

        leaving.name_room("Garage")
        (garage,) = until(lambda: cafe.players().keys() - players.keys())
        step = cafe.ha.enter(patio, entry_id=cafe.entry_id)
        assert step["reason"] == "reconfigure_successful"
        assert_controls(cafe, garage, leaving, "Garage")
        assert_controls(cafe, BAR, staying, "Bar")
        leaving.name_room("Bar")


def test_players_survive_a_restore_on_new_computers(cafe, tmp_path):
    ha, backup = cafe.ha, tmp_path / "site.json"
    bar, patio, players = open_two_rooms(cafe)
    site_id = patio.get("site")["id"]
    patio.lanradio("site", "export", backup)
    bar.cut_power()
    patio.cut_power()
    ha.expect(BAR, state="unavailable")

    bar = cafe.install("spare", room="Bar")
    assert bar.get("site")["id"] != site_id
    until(lambda: ha.flows("zeroconf"))
    if bar.password:
        # The entry follows the empty site, as it does at a remembered address.
        ha.enter(bar, entry_id=cafe.entry_id)
        until(lambda: len(cafe.players()) == 3)
    bar.lanradio("site", "import", backup)
    until(lambda: bar.get("site")["id"] == site_id)
    assert_controls(cafe, BAR, bar, "Bar")
    patio = cafe.install("reserve", room="Patio", beside=bar)
    assert_controls(cafe, PATIO, patio, "Patio")
    assert cafe.players() == players
    until(lambda: ha.flows("zeroconf") == [])


def join_two_new_boxes(cafe, bar):
    """Set up two boxes apart from the bar, bring all together, and return one."""
    site_id = bar.get("site")["id"]
    bar.shut_down()
    patio = cafe.install("second", room="Patio")
    cafe.install("third", room="Cellar", beside=patio)
    bar.power_on()
    until(lambda: site_id in patio.get("site")["former_ids"])
    return patio


def test_entry_survives_when_its_only_box_joins_two_new_ones(cafe):
    bar = cafe.install("first", room="Bar")
    players = add_to_assistant(cafe, bar)
    patio = join_two_new_boxes(cafe, bar)
    assert_controls(cafe, BAR, bar, "Bar")
    assert_controls(cafe, PATIO, patio, "Patio")
    assert cafe.players()[BAR] == players[BAR]
    until(lambda: cafe.ha.flows("zeroconf") == [])


def test_site_is_recognised_by_its_former_id_alone(cafe):
    ha = cafe.ha
    bar = cafe.install("first", room="Bar")
    players = add_to_assistant(cafe, bar)
    with ha.stopped():
        new = join_two_new_boxes(cafe, bar)
        replace(bar, new)
    if new.password:
        # The password goes to a new address only if the user confirms that.
        (flow,) = until(lambda: ha.flows("zeroconf"))
        ha.submit(flow)
        step = ha.submit(flow, password=new.password)
        assert step["reason"] == "reconfigure_successful"
    assert_controls(cafe, BAR, new, "Bar")
    assert cafe.players()[BAR] == players[BAR]
    assert ha.flows("zeroconf") == []
