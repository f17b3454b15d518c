"""Debian's headless Chromium, driven through the WebDriver protocol."""

import base64
import json
import subprocess

from harness.ringfort import call, free_port
from harness.waiting import eventually

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
ENTER, TAB, ESCAPE, DOWN, END, SHIFT = "\ue007", "\ue004", "\ue00c", "\ue015", "\ue010", "\ue008"
CONTROL = "\ue009"
FLAGS = [
    "--headless",
    "--no-sandbox",
    "--disable-dev-shm-usage",
    "--disable-gpu",
    "--hide-scrollbars",
    "--no-proxy-server",
]
# The browser reaches nothing but this machine.
FLAGS += ["--no-proxy-server", "--disable-background-networking"]
FLAGS += ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class Browser:
    def __init__(self, port):
        self.origin, self.port, self.session = f"http://127.0.0.1:{port}", free_port(), ""
        self.driver = subprocess.Popen(["chromedriver", f"--port={self.port}"], stdout=subprocess.DEVNULL)
        options = {"goog:chromeOptions": {"args": FLAGS}, "goog:loggingPrefs": {"browser": "SEVERE"}}
        try:
            self.wait(lambda: call(self.port, "GET", "/status"), "chromedriver listens")
            self.session = "/" + self.command("", capabilities={"alwaysMatch": options})["sessionId"]
        except BaseException:
            self.close()
            raise
        self.resize(1280, 800)

    def close(self):
        if self.session:
            call(self.port, "DELETE", f"/session{self.session}")
        self.driver.terminate()
        self.driver.wait()

    def command(self, path, method="POST", **body):
        document = json.dumps(body) if method == "POST" else None
        response = call(self.port, method, f"/session{self.session}{path}", document, timeout=300)
        value = json.loads(response.body)["value"]
        assert response.status == 200, value["message"]
        return value

    def wait(self, attempt, what, seconds=120):
        """Repeats until the result is true. A page that is being replaced makes commands fail."""

        def once():
            try:
                return attempt()
            except (AssertionError, OSError):
                return None

        return eventually(once, what, seconds)

    def run(self, script, *arguments):
        return self.command("/execute/sync", script=script, args=arguments)

    def devtools(self, command, **parameters):
        return self.command("/goog/cdp/execute", cmd=command, params=parameters)

    def resize(self, width, height, theme="light"):
        self.devtools(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False
        )
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])

    def open(self, path):
        self.command("/url", url=self.origin + (path if path.startswith("/") else f"/dashboard/{path}"))

    def find(self, selector, text=None):
        """The first visible match, in the dialog if one is open."""
        script = """const [selector, text] = arguments;
            return [...(document.querySelector("dialog[open]") ?? document).querySelectorAll(selector)]
                .find((node) => node.checkVisibility() && (text === null || node.textContent.trim() === text))"""
        return "/element/" + self.wait(lambda: self.run(script, selector, text), f"{selector} {text}")[ELEMENT]

    def click(self, text, selector="a, button, summary"):
        self.command(self.find(selector, text) + "/click")

    def type(self, selector, text):
        self.command(self.find(selector) + "/value", text=str(text))

    def press(self, keys):
        """Sends keys to whatever has the focus, and returns the name of what has it afterwards."""
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.command("/actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])
        return self.focused()

    def focused(self):
        return self.run("const node = document.activeElement; return node.ariaLabel || node.name || node.innerText")

    def tab_to(self, name):
        assert any(self.press(TAB) == name for _ in range(100)), f"the Tab key does not reach {name!r}"

    def fill(self, **fields):
        for name, text in fields.items():
            self.command(self.find(f"[name={name}]") + "/clear")
            self.type(f"[name={name}]", text)

    def see(self, text, selector="body", seconds=120):
        script = "return document.querySelector(arguments[0]).innerText"
        self.wait(lambda: text in self.run(script, selector), f"{selector} shows {text!r}", seconds)

    def sign_in(self, user, password):
        self.open("")
        self.fill(user=user, password=password + ENTER)
        self.see("Overview")

    def errors(self):
        """Script errors and violations of the content security policy since the last call."""
        return [entry["message"] for entry in self.command("/se/log", type="browser") if entry["source"] != "network"]

    def screenshot(self, path):
        path.write_bytes(base64.b64decode(self.command("/screenshot", "GET")))
