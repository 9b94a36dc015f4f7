"""The real Home Assistant, driven through the APIs that its frontend uses."""

from contextlib import contextmanager
import json
import os
from pathlib import Path
import shutil
import subprocess
import sys

from websockets.sync.client import connect

from building import BRIDGE_ADDRESS, HOST_NAME, http
from waiting import until

URL = f"http://{BRIDGE_ADDRESS}:8123"
NAMED_URL = f"http://{HOST_NAME}:8123"
COMPONENTS = Path(__file__).parents[2] / "packaging/home-assistant/custom_components"
FLOWS = "/api/config/config_entries/flow"
START_S = 300

CONFIGURATION = f"""
homeassistant:
  internal_url: {URL}
  external_url: {NAMED_URL}
  media_dirs:
    local: MEDIA_FOLDER
zeroconf:
conversation:
diagnostics:
automation:
  - triggers: [{{trigger: event, event_type: bedtime}}]
    actions:
      - action: media_player.turn_off
        target:
          entity_id: media_player.automated
logger:
  default: warning
  logs:
    custom_components.lanradio: info
"""


def to(action, players, **data):
    """Return a step of a script."""
    return {"action": f"media_player.{action}", "data": {"entity_id": players, **data}}


class ActionError(Exception):
    """Home Assistant has answered a WebSocket command with an error."""


class Assistant:
    def __init__(self, folder):
        self.folder = folder / "home-assistant"
        shutil.copytree(COMPONENTS, self.folder / "custom_components")
        self.media = self.folder / "media"
        self.media.mkdir()
        (self.folder / "configuration.yaml").write_text(
            CONFIGURATION.replace("MEDIA_FOLDER", str(self.media))
        )
        self.log = self.folder / "output.log"
        self._process = None
        self._token = None

    def start(self):
        inherited = {key: os.environ[key] for key in ("PATH", "PYTHONPYCACHEPREFIX")}
        with self.log.open("a") as log:
            self._process = subprocess.Popen(
                [
                    sys.executable,
                    "-m",
                    "homeassistant",
                    "-c",
                    self.folder,
                    "--skip-pip",
                ],
                env={**inherited, "HOME": self.folder},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        if self._token is None:
            self._onboard()
        until(lambda: self.rest("GET", "/api/config")["state"] == "RUNNING", START_S)

    def _onboard(self):
        until(lambda: http.get(f"{URL}/api/onboarding", timeout=30).ok, START_S)
        user = {
            "name": "test",
            "username": "test",
            "password": "test",
            "language": "en",
        }
        code = self.rest("POST", "/api/onboarding/users", client_id=URL, **user)
        grant = {"grant_type": "authorization_code", "code": code["auth_code"]}
        tokens = http.post(f"{URL}/auth/token", {"client_id": URL, **grant}, timeout=30)
        self._token = tokens.json()["access_token"]
        self._token = self.command(
            "auth/long_lived_access_token", client_name="tests", lifespan=1
        )

    def stop(self):
        if self._process is not None:
            self._process.terminate()
            self._process.wait(START_S)

    @contextmanager
    def stopped(self):
        self.stop()
        try:
            yield
        finally:
            self.start()

    def rest(self, method, path, **body):
        headers = {"Authorization": f"Bearer {self._token}"} if self._token else {}
        response = http.request(
            method, URL + path, json=body or None, headers=headers, timeout=60
        )
        response.raise_for_status()
        return response.json()

    def download(self, path):
        """Get a path as a browser gets a picture, without a login."""
        return http.get(URL + path, timeout=60)

    def command(self, kind, **fields):
        address = f"ws://{BRIDGE_ADDRESS}:8123/api/websocket"
        with connect(address, proxy=None, max_size=None) as socket:
            socket.recv(30)
            socket.send(json.dumps({"type": "auth", "access_token": self._token}))
            assert json.loads(socket.recv(30))["type"] == "auth_ok"
            socket.send(json.dumps({"id": 1, "type": kind, **fields}))
            response = json.loads(socket.recv(90))
        if not response["success"]:
            raise ActionError("{code}: {message}".format(**response["error"]))
        return response["result"]

    def act(self, action, entity_id, **data):
        """Perform an action, by default one of the entity's own domain."""
        domain, _, service = action.rpartition(".")
        self.command(
            "call_service",
            domain=domain or entity_id.split(".")[0],
            service=service,
            service_data={"entity_id": entity_id, **data},
        )

    def script(self, *steps):
        self.command("execute_script", sequence=steps)

    def state(self, entity_id):
        """Return the attributes of an entity together with its state."""
        entity = self.rest("GET", f"/api/states/{entity_id}")
        return {"state": entity["state"], **entity["attributes"]}

    def expect(self, entity_id, **wanted):
        """Wait until the state and the attributes have these values."""
        seen = {}

        def matches():
            seen.clear()
            seen.update(self.state(entity_id))
            return all(seen.get(key) == value for key, value in wanted.items())

        try:
            until(matches)
        except AssertionError:
            raise AssertionError(f"{entity_id} lacks {wanted}: {seen}") from None
        return seen

    def players(self):
        ids = (entity["entity_id"] for entity in self.rest("GET", "/api/states"))
        return {id for id in ids if id.startswith("media_player.")}

    def devices(self):
        devices = self.command("config/device_registry/list")
        return {d["name"]: d for d in devices if d["manufacturer"] == "lanradio"}

    def entries(self):
        return self.command("config_entries/get", domain="lanradio")

    def remove_entry(self, entry_id):
        self.rest("DELETE", f"/api/config/config_entries/entry/{entry_id}")

    def flows(self, source):
        return [
            flow
            for flow in self.command("config_entries/flow/progress")
            if (flow["handler"], flow["context"]["source"]) == ("lanradio", source)
        ]

    def start_flow(self, handler="lanradio", **fields):
        return self.rest("POST", FLOWS, handler=handler, **fields)

    def submit(self, flow, **fields):
        headers = {"Authorization": f"Bearer {self._token}"}
        url = f"{URL}{FLOWS}/{flow['flow_id']}"
        response = http.post(url, json=fields, headers=headers, timeout=60)
        response.raise_for_status()
        return response.json()

    def abandon(self, flow):
        self.rest("DELETE", f"{FLOWS}/{flow['flow_id']}")

    def enter(self, box, **flow_fields):
        """Type a box's address and its password, and return the flow's last step."""
        step = self.submit(self.start_flow(**flow_fields), host=box.address)
        return self.submit(step, password=box.password) if box.password else step

    def connect_to(self, box):
        """Reconfigure the entry, so that this box serves it."""
        (entry,) = self.entries()
        step = self.enter(box, entry_id=entry["entry_id"])
        assert step["reason"] == "reconfigure_successful"
        until(lambda: self.entries()[0]["state"] == "loaded")
