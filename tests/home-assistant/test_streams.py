"""Music from Home Assistant's media folder, and from other private addresses."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import shutil
from threading import Thread
import time

import pytest

from assistant import NAMED_URL, URL, ActionError
from building import ARTIST, BRIDGE_ADDRESS, NAS_NAME, TITLES, run
from waiting import until

MY_MEDIA = "media-source://media_source/local"
MEDIA_ID = f"{MY_MEDIA}/song.flac"
OWN_URL = f"{NAMED_URL}/media/local/song.flac"
REMEDY = "--allow-private-addresses"


@pytest.fixture
def nas_url(ha, music):
    """Serve a song, and return its URL with a name that is not Home Assistant's."""
    shutil.copy(music / "album/4.flac", ha.media / "song.flac")
    item = ha.command("media_source/resolve_media", media_content_id=MEDIA_ID)
    return f"http://{NAS_NAME}:8123{item['url']}"


@pytest.fixture
def late_failure(bridge):
    """Return a URL that fails only after lanradio has answered the request."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            time.sleep(3)
            self.send_error(404)

    with ThreadingHTTPServer((BRIDGE_ADDRESS, 0), Handler) as server:
        Thread(target=server.serve_forever).start()
        yield f"http://{NAS_NAME}:{server.server_port}/song.flac"
        server.shutdown()


def play(ha, box, media_id, **data):
    data |= {"media_content_type": "music", "media_content_id": media_id}
    ha.act("play_media", box.player, **data)


def test_own_media_is_uploaded_once_and_plays_on_the_rooms_station(ha, building):
    serving = building.serving()
    box, other = building.others(serving)
    before = other.upcoming()
    ffmpeg = ["ffmpeg", "-nostdin", "-loglevel", "error", "-f", "lavfi", "-i"]
    run(*ffmpeg, "anoisesrc=duration=60", ha.media / "Été 1.flac")
    box.post("site/tune", room=box.name, station="files")
    ha.expect(box.player, source="files")
    try:
        play(ha, box, f"{MY_MEDIA}/Été 1.flac")
        ha.expect(box.player, state="playing", media_title="Été 1")
        until(lambda: (box.get("queue")["position_ms"] or 0) > 1000)
        play(ha, box, f"{MY_MEDIA}/Été 1.flac", enqueue="add")
        until(lambda: len(box.upcoming()) == 2)
        assert serving.get("library/uploads")["total"] == 1
        assert other.upcoming() == before
    finally:
        for song in serving.get("library/uploads")["songs"]:
            serving.post("library/uploads/remove", song=song["id"])


def test_own_media_that_cannot_play_leaves_the_queue_alone(ha, building):
    before = building.hall.upcoming()
    (ha.media / "text.mp3").write_text("no sound")
    for name, message in [("text.mp3", "lanradio: .*audio"), ("no.mp3", "Cannot read")]:
        with pytest.raises(ActionError, match=message):
            play(ha, building.hall, f"{MY_MEDIA}/{name}", enqueue="replace")
    assert building.hall.upcoming() == before


@pytest.mark.usefixtures("nas_url")
def test_own_url_is_refused_before_the_queue_changes(ha, building):
    hall = building.hall
    before = hall.upcoming()
    for url in [f"{URL}/media/local/song.flac", OWN_URL]:
        for enqueue in ["add", "next", "play", "replace"]:
            with pytest.raises(ActionError, match=REMEDY):
                play(ha, hall, url, enqueue=enqueue)
            assert hall.upcoming() == before


@pytest.mark.parametrize("enqueue", ["play", "replace"])
def test_private_name_is_refused_and_the_waiting_songs_stay(
    ha, building, nas_url, enqueue
):
    hall = building.hall
    waiting = hall.upcoming()[1:]
    assert len(waiting) == len(TITLES) - 1
    with pytest.raises(ActionError, match=REMEDY):
        play(ha, hall, nas_url, enqueue=enqueue)
    ha.expect(hall.player, state="playing", media_artist=ARTIST)
    assert hall.upcoming()[-len(waiting) :] == waiting


def test_private_names_play_where_they_are_allowed(
    ha, building, nas_url, late_failure, make_box
):
    study = make_box("study", building.passphrase, REMEDY, "--station", "own")
    # The computer that takes the request fetches the stream.
    ha.connect_to(study)
    ha.expect(study.player, state="idle", source="own")
    # A room with a fixed station is always on.
    ha.act("turn_on", study.player)

    play(ha, study, OWN_URL)
    ha.expect(study.player, state="playing", media_title=TITLES[3])
    play(ha, study, MEDIA_ID, enqueue="add")
    until(lambda: len(study.upcoming()) == 2)
    before = study.upcoming()
    play(ha, study, nas_url, enqueue="replace")
    until(lambda: len(study.upcoming()) == 1 and study.upcoming()[0] not in before)
    until(lambda: (study.get("queue")["position_ms"] or 0) > 1000)

    before = study.upcoming()
    with pytest.raises(ActionError, match="404"):
        play(ha, study, late_failure, enqueue="replace")
    until(lambda: study.upcoming() == before)

    ha.connect_to(building.hall)
    study.shut_down()
    ha.expect(study.player, state="unavailable")
    ha.command("config/device_registry/remove", device_id=ha.devices()["study"]["id"])
