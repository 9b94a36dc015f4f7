"""Browsing, searching and playing the library."""

import pytest

from assistant import ActionError
from building import ALBUM, ARTIST, TITLES
from waiting import AGREEMENT_S, until


def pair(item):
    return {key: item[key] for key in ("media_content_type", "media_content_id")}


def children(ha, player, *titles):
    """Open these titles from the top, and return what the last one holds."""
    place = {}
    for title in [*titles, None]:
        page = ha.command("media_player/browse_media", entity_id=player, **place)
        items = {child["title"]: child for child in page["children"]}
        if title is not None:
            place = pair(items[title])
    return items


def search(ha, player, words, **fields):
    return ha.command(
        "media_player/search_media", entity_id=player, search_query=words, **fields
    )["result"]


@pytest.mark.parametrize(
    "path",
    [
        ("Albums", ALBUM),
        ("Artists", ARTIST),
        ("Songs",),
        ("Folders", "album"),
        ("Playlists", "all & more"),
    ],
    ids=lambda path: path[0],
)
def test_browsing_leads_to_songs_that_play(ha, building, path):
    hall = building.hall
    hall.post("playlists/save", name="all & more", folder="")
    songs = children(ha, hall.player, *path)
    assert list(songs) == TITLES
    assert ha.download(songs["Third"]["thumbnail"]).content == building.cover
    ha.act("play_media", hall.player, **pair(songs["Third"]))
    ha.expect(hall.player, media_title="Third")
    if len(path) > 1:
        ha.act(
            "play_media",
            hall.player,
            **pair(children(ha, hall.player, path[0])[path[1]]),
        )
        ha.expect(hall.player, media_title="First")
        until(lambda: hall.get("queue")["waiting"] == len(TITLES) - 1, AGREEMENT_S)


def test_browser_offers_radios_and_media_sources(ha, building):
    hall = building.hall
    hall.post("radios/save", name="News", address="http://radio.invalid/")
    assert children(ha, hall.player, "Radios")["News"]["can_play"]
    top = children(ha, hall.player).values()
    assert any(item["media_content_id"].startswith("media-source://") for item in top)


def test_search_finds_songs_and_albums(ha, building):
    hall = building.hall
    albums = search(ha, hall.player, "hiss", media_filter_classes=["album"])
    assert [album["title"] for album in albums] == [ALBUM]
    assert search(ha, hall.player, "polka") == []
    song = search(ha, hall.player, "edith fourth")[0]
    ha.act("play_media", hall.player, enqueue="next", **pair(song))
    until(lambda: hall.get("queue")["waiting"] == len(TITLES))
    songs = hall.get("queue")["songs"]
    upcoming = [song["title"] for song in songs if song["state"] != "played"]
    assert upcoming == ["First", "Fourth", *TITLES[1:]]


def test_search_puts_the_best_name_first_whatever_its_accents(ha, building):
    hall = building.hall
    hall.post("playlists/save", name="Café Noir", find="third")
    hall.post("radios/save", name="Radio Zürich", address="http://radio.invalid/")
    until(lambda: search(ha, hall.player, "zurich"))
    for words, kind, title in [
        ("edith", "artist", ARTIST),
        ("edith noise", "artist", ARTIST),
        ("hiss and hum", "album", ALBUM),
        ("cafe noir", "playlist", "Café Noir"),
        ("zurich", "radio", "Radio Zürich"),
    ]:
        best = search(ha, hall.player, words)[0]
        assert (best["media_content_type"], best["title"]) == (kind, title)
    assert search(ha, hall.player, "cafe noir", media_filter_classes=["album"]) == []


def test_assist_plays_a_saved_playlist(ha, building):
    building.hall.post("playlists/save", name="Dinner", find="third")
    until(lambda: search(ha, building.hall.player, "dinner"))
    answer = ha.command("conversation/process", text="play Dinner on kitchen")
    assert answer["response"]["response_type"] == "action_done", answer
    ha.expect(building.kitchen.player, media_title="Third")


def test_album_and_track_play_by_name(ha, building):
    def play(kind, name):
        ha.act("play_media", player, media_content_type=kind, media_content_id=name)

    player = building.hall.player
    play("track", "third")
    ha.expect(player, media_title="Third")
    play("album", ALBUM)
    ha.expect(player, media_title="First")
    until(lambda: building.hall.get("queue")["waiting"] == len(TITLES) - 1, AGREEMENT_S)
    with pytest.raises(ActionError, match='no album "polka"'):
        play("album", "polka")


def test_thumbnail_id_cannot_be_a_path(ha, building):
    thumbnail = children(ha, building.hall.player, "Albums")[ALBUM]["thumbnail"]
    assert ha.download(thumbnail).status_code == 200
    # Unchecked, this id would be a valid path with a query.
    assert ha.download(f"{thumbnail}/cover?").status_code == 404
