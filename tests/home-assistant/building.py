"""Real nodes, each in a network namespace that is plugged into the tests' bridge."""

import json
import os
import subprocess
import time

import requests

from waiting import until

LANRADIO = os.environ["LANRADIO_BINARY"]
BRIDGE_ADDRESS = "10.77.0.1"
HOST_NAME = "homeassistant.test"
NAS_NAME = "nas.test"

ALBUM = "Hiss & Hum"
ARTIST = "Édith+Noise"
TITLES = ["First", "Second", "Third", "Fourth"]
SONG_S = 90
ENTERING_S = 3

http = requests.Session()
http.trust_env = False


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, **options).stdout


def ip(*commands, prefix=()):
    run(*prefix, "ip", "-batch", "-", input="\n".join(commands).encode())


def make_bridge():
    links = [link["ifname"] for link in json.loads(run("ip", "-json", "link"))]
    assert links == ["lo"], "run scripts/check-home-assistant.sh, which isolates this"
    ip(
        "link set lo up",
        "link add lan type bridge mcast_snooping 0",
        f"address add {BRIDGE_ADDRESS}/24 dev lan",
        "link set lan up",
        "route add default dev lan",
    )


def name_bridge(folder):
    """Give the bridge's address host names, in the tests' own mount namespace."""
    assert os.getpid() == 1, "run scripts/check-home-assistant.sh, which isolates this"
    hosts = folder / "hosts"
    hosts.write_text(f"127.0.0.1 localhost\n{BRIDGE_ADDRESS} {HOST_NAME} {NAS_NAME}\n")
    run("mount", "--bind", hosts, "/etc/hosts")


def make_music(folder):
    """Write an album of noise above 9 kHz, which leaves the lower band to speech."""
    album = folder / "album"
    album.mkdir()
    ffmpeg = ["ffmpeg", "-nostdin", "-loglevel", "error", "-f", "lavfi", "-i"]
    run(*ffmpeg, "testsrc=size=64x64", "-frames:v", "1", album / "cover.png")
    for track, title in enumerate(TITLES, 1):
        tags = {"title": title, "artist": ARTIST, "album": ALBUM, "track": track}
        run(
            *ffmpeg,
            f"anoisesrc=duration={SONG_S}:seed={track}:amplitude=0.3",
            *("-af", "firequalizer=gain='if(between(f,9000,13000),0,-INF)'"),
            *("-sample_fmt", "s16"),
            *(
                f
                for tag, value in tags.items()
                for f in ("-metadata", f"{tag}={value}")
            ),
            album / f"{track}.flac",
        )


class Box:
    """A computer that runs `lanradio listen`, and records what it plays."""

    def __init__(self, folder, name, number, flags):
        self.name = name
        self.player = f"media_player.{name}"
        self.address = f"10.77.0.{number}"
        self.home = folder / name
        self.recording = self.home / "output.wav"
        self.password = None
        self._flags = flags
        self._cable = f"cable{number}"
        self._node = None
        self._key_flags = ["--no-key"]
        self.home.mkdir()

        (self.home / "machine-id").write_text(f"{number:032x}\n")
        # Without /etc/machine-id, the host name identifies a computer.
        script = f"""hostname {name}
            [ ! -e /etc/machine-id ] || mount --bind machine-id /etc/machine-id
            echo ready
            exec sleep infinity"""
        namespaces = ["--net", "--uts", "--mount"]
        self._namespace = subprocess.Popen(
            ["unshare", *namespaces, "sh", "-ec", script],
            cwd=self.home,
            stdout=subprocess.PIPE,
        )
        assert self._namespace.stdout.readline() == b"ready\n"
        pid = self._namespace.pid
        self._enter = ["nsenter", *namespaces, "--target", str(pid)]
        ip(f"link add {self._cable} master lan type veth peer name eth0 netns {pid}")
        ip(
            "link set lo up",
            f"link set eth0 address 02:00:00:00:00:{number:02x} up",
            f"address add {self.address}/24 dev eth0",
            "route add default dev eth0",
            prefix=self._enter,
        )

    def _environment(self):
        return {
            "PATH": os.environ["PATH"],
            "HOME": self.home,
            "TMPDIR": self.home,
            "TZ": "UTC",
            "LANRADIO_INTERFACE": "eth0",
        }

    def set_passphrase(self, passphrase):
        """Write the key file. A node that runs with one reloads it."""
        if passphrase is None:
            self._key_flags, self.password = ["--no-key"], None
            return
        key_file, draft = self.home / "key", self.home / "key.new"
        draft.touch(0o600)
        draft.write_text(passphrase)
        draft.replace(key_file)
        self._key_flags = ["--key-file", key_file]
        self.password = self.lanradio("key", "api")

    def lanradio(self, *arguments):
        """Run a command on this computer, and return what it prints."""
        command = [*self._enter, LANRADIO, *arguments, *self._key_flags]
        return run(*command, env=self._environment()).decode().strip()

    def send(self, *arguments):
        """Run `lanradio send` instead of the listener."""
        self.shut_down()
        self._start("send", *arguments)

    def power_on(self):
        if self._node is not None:
            return
        ip(f"link set {self._cable} up")
        until(lambda: b" UP " in run(*self._enter, "ip", "-brief", "link"))
        files = ["--output", self.recording, "--events", self.home / "events.jsonl"]
        self._start("listen", *files, *self._flags)

    def _start(self, *arguments):
        with (self.home / "node.log").open("a") as log:
            self._node = subprocess.Popen(
                [*self._enter, LANRADIO, *arguments, *self._key_flags],
                env=self._environment(),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        until(lambda: self.get("site"))

    def cut_power(self):
        """Fall silent. The link goes first, so that no FIN or RST gets out."""
        ip(f"link set {self._cable} down")
        if self._node is not None:
            self._node.kill()
            self._node.wait()
            self._node = None
        run(*self._enter, "nft", "flush", "ruleset")

    def shut_down(self):
        self._node.terminate()
        self._node.wait()
        self._node = None

    def withhold_responses(self):
        """Accept Home Assistant's connections and requests, but send it no data."""
        rules = f"""table ip test {{ chain out {{ type filter hook output priority 0;
            ip daddr {BRIDGE_ADDRESS} tcp flags & psh == psh drop; }}; }}"""
        run(*self._enter, "nft", "--file", "-", input=rules.encode())

    def remove(self):
        self.cut_power()
        ip(f"link delete {self._cable}")
        self._namespace.kill()
        self._namespace.communicate()

    def get(self, path):
        return self._request("GET", path, None)

    def post(self, path, **body):
        return self._request("POST", path, body)

    def _request(self, method, path, body):
        response = http.request(
            method,
            f"http://{self.address}:7777/api/v1/{path}",
            json=body,
            headers={"Authorization": f"Bearer {self.password}"}
            if self.password
            else {},
            timeout=20,
        )
        if not response.ok:
            raise OSError(f"{path}: {response.status_code} {response.text}")
        return response.json()

    def room(self, name):
        """Return a room as this computer reports it."""
        return {room["name"]: room for room in self.get("site")["rooms"]}[name]

    def speaker(self):
        """Return the id of this computer's speaker."""
        rooms = self.get("site")["rooms"]
        speakers = (speaker for room in rooms for speaker in room["speakers"])
        return {s["address"]: s["id"] for s in speakers if s["online"]}[self.address]

    def name_room(self, name):
        self.post("site/rename", room=until(self.speaker), name=name)

    def title(self):
        """Return the title of the current song of the unnamed station."""
        songs = self.get("stations/-/queue")["songs"]
        return next(
            (song["title"] for song in songs if song["state"] == "playing"), None
        )

    def upcoming(self):
        """Return the ids of the current and the waiting songs of its station."""
        songs = self.get("queue")["songs"]
        return [song["id"] for song in songs if song["state"] != "played"]

    def listeners(self):
        return sum(node["listens"] for node in self.get("rooms")["rooms"])

    def events(self, name):
        lines = (self.home / "events.jsonl").read_text().split("\n")[:-1]
        return [event for event in map(json.loads, lines) if event["event"] == name]


class Building:
    """Three resident rooms that share a library."""

    def __init__(self, folder, music, passphrase):
        self.passphrase = passphrase
        self.cover = (music / "album/cover.png").read_bytes()
        flags = ["--resident", "--clock", "trusted", "--library", music]
        self.boxes = [
            Box(folder, name, number, flags)
            for number, name in enumerate(["kitchen", "hall", "terrace"], 11)
        ]
        self.kitchen, self.hall, self.terrace = self.boxes
        for box in self.boxes:
            box.set_passphrase(passphrase)

    def change_passphrase(self, passphrase):
        """Replace the passphrase while running. A first one needs a restart."""
        if bool(passphrase) != bool(self.kitchen.password):
            self.cut_power()
        for box in self.boxes:
            box.set_passphrase(passphrase)
        self.power_on()
        until(
            lambda: all(
                box.get("me")["role"] == "staff" or not box.password
                for box in self.boxes
            )
        )
        # A node signs datagrams with the old key for up to a second longer.
        until(self._answers_commands)

    def _answers_commands(self):
        try:
            return self.kitchen.lanradio("rooms", "--expect", str(len(self.boxes)))
        except subprocess.CalledProcessError:
            return False

    def power_on(self):
        """Start the boxes that are off, and wait until all agree on the site."""
        for box in self.boxes:
            box.power_on()
        until(self._is_complete)

    def _is_complete(self):
        sites = [box.get("site") for box in self.boxes]
        return all(
            site["id"] is not None
            and site["id"] == sites[0]["id"]
            and site["residents"] == len(self.boxes)
            and site["library"]["songs"] >= len(TITLES)
            for site in sites
        )

    def cut_power(self):
        for box in self.boxes:
            box.cut_power()

    def others(self, box):
        return [other for other in self.boxes if other is not box]

    def play_album(self):
        """Play the album from its start in all rooms, at their usual volume."""
        for box in self.boxes:
            self.kitchen.post("site/tune", room=box.name, station="-")
            self.kitchen.post("site/volume", room=box.name, percent=100)
        album = self.kitchen.get("library/albums")["albums"][0]["id"]
        added = self.kitchen.post("stations/-/enqueue", album=album, when="replace")
        # The queue of the previous test may have been at the same title.
        until(lambda: all(box.upcoming()[:1] == [added["first"]] for box in self.boxes))
        until(lambda: all(len(box.upcoming()) == len(TITLES) for box in self.boxes))
        until(lambda: all(box.title() == TITLES[0] for box in self.boxes))
        until(lambda: all(box.listeners() == len(self.boxes) for box in self.boxes))

    def leader(self):
        def is_leader(box):
            # A box can also lead through a second node, "NAME (library)".
            return any(
                node["role"] == "leader" and node["name"].startswith(box.name)
                for node in box.get("rooms")["rooms"]
            )

        return until(lambda: next(filter(is_leader, self.boxes), None))

    def serving(self):
        """Return the box whose event stream Home Assistant reads."""

        def only_peer():
            sockets = run("ss", "-Htnp", "state", "established").decode().splitlines()
            theirs = "".join(s for s in sockets if f"pid={os.getpid()}," not in s)
            peers = [box for box in self.boxes if f" {box.address}:" in theirs]
            return len(peers) == 1 and peers[0]

        return until(only_peer)


class Cafe:
    """A site for one test, with rooms that nobody has moved, and its entry."""

    def __init__(self, assistant, make_box, passphrase):
        self.ha = assistant
        self.entry_id = None
        self._make_box = make_box
        self._passphrase = passphrase
        self._boxes = []

    def install(self, host, *flags, room=None, beside=None):
        """Start a new resident, wait until it has a site, and perhaps name its room."""
        flags = ["--resident", "--clock", "trusted", *flags]
        box = self._make_box(host, self._passphrase, *flags)
        self._boxes.append(box)
        until(lambda: box.get("site")["id"] and box.room(host))
        if beside:
            until(lambda: box.get("site")["id"] == beside.get("site")["id"])
        if room:
            box.name_room(room)
        until(lambda: (beside or box).room(room or host))
        # A new resident needs a moment to enter itself in the site.
        time.sleep(ENTERING_S)
        return box

    def add_entry(self, box):
        self.entry_id = self.ha.enter(box)["result"]["entry_id"]

    def players(self):
        """Return each player's device and area, by the player's id."""
        entities = self.ha.command("config/entity_registry/list")
        devices = self.ha.command("config/device_registry/list")
        areas = {device["id"]: device["area_id"] for device in devices}
        return {
            entity["entity_id"]: (entity["device_id"], areas[entity["device_id"]])
            for entity in entities
            if entity["config_entry_id"] == self.entry_id
            and entity["entity_id"].startswith("media_player.")
        }

    def close(self):
        for box in self._boxes:
            box.cut_power()
        if self.entry_id:
            self.ha.remove_entry(self.entry_id)
        for flow in self.ha.flows("zeroconf"):
            self.ha.abandon(flow)
