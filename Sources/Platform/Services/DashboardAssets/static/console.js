// A server's console: its screen through noVNC, or its serial port in xterm.js.
"use strict";

const screenNode = document.getElementById("screen");
const consolePart = (name) => document.getElementById(`console-${name}`);
const pause = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
const isTouch = matchMedia("(pointer: coarse)").matches;

function showState(text, tone) {
  Object.assign(consolePart("state"), { textContent: text, className: `badge ${tone}` });
}

// Debian 13's xterm.js. Its default renderer needs inline styles, which the content security policy forbids.
const xterm5 = (require) => (options) => {
  const terminal = new (require("/xterm").Terminal)(options);
  terminal.loadAddon(new (require("/canvas").CanvasAddon)());
  return terminal;
};

// Debian 12's xterm.js, with the members of version 5 that SerialConsole uses.
const xterm3 = (require) => (options) => {
  const terminal = new (require("/xterm"))(options);
  return Object.assign(terminal, {
    onData: (listener) => terminal.on("data", listener),
    options: { set fontSize(size) { terminal.setOption("fontSize", size); } },
    modes: {
      get bracketedPasteMode() { return terminal._core.bracketedPasteMode; },
      get applicationCursorKeysMode() { return terminal._core.applicationCursor; },
    },
  });
};

// A serial port does not tell the guest the size of the window, and guests assume this one.
class SerialConsole {
  static COLUMNS = 80;
  static ROWS = 24;
  static KEYS = { Escape: "\x1b", Tab: "\t", Backspace: "\x7f" };
  static ARROWS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D" };

  // The package's files are CommonJS modules, which scripts/dependencies/pack-consoles has joined into one object.
  static async load() {
    const { default: modules } = await import("/dashboard/xterm/modules.js").catch(() => {
      throw new Error("This program was built without xterm.js.");
    });
    const loaded = {};
    function require(path) {
      if (!loaded[path]) {
        const module = (loaded[path] = { exports: {} });
        modules[path](module, module.exports, (name) => require(new URL(name, `file://${path}`).pathname));
      }
      return loaded[path].exports;
    }
    await new Promise((onload) => document.head.append(element("link", { rel: "stylesheet", href: "/dashboard/xterm/xterm.css", onload })));
    return new SerialConsole(modules["/canvas"] ? xterm5(require) : xterm3(require));
  }

  constructor(makeTerminal) {
    const fontFamily = getComputedStyle(screenNode).getPropertyValue("--mono");
    const theme = { background: "#0b1013", foreground: "#d3dde3", cursor: "#3ecfae" };
    const size = { cols: SerialConsole.COLUMNS, rows: SerialConsole.ROWS };
    this.terminal = makeTerminal({ ...size, fontFamily, theme, scrollback: 5000, screenReaderMode: true });
    this.terminal.open(screenNode);
    this.terminal.onData((text) => this.send(text));
    // A phone's keyboard needs the field below, which also notices deletions.
    if (isTouch) this.terminal.textarea.inputMode = "none";
    // The browser copies with Ctrl+Shift+C only if the terminal leaves the keys alone.
    this.terminal.attachCustomKeyEventHandler((event) => {
      if (event.type !== "keydown" || !event.ctrlKey || !event.shiftKey || event.code !== "KeyC") return true;
      event.preventDefault();
      document.execCommand("copy");
      return false;
    });
    new ResizeObserver(() => this.fit()).observe(screenNode);
  }

  // A character is about 0.61 of the font's size wide, and 1.25 high.
  fit() {
    const [width, height] = [(screenNode.offsetWidth - 36) / SerialConsole.COLUMNS, (screenNode.offsetHeight - 16) / SerialConsole.ROWS];
    this.terminal.options.fontSize = Math.max(10, Math.floor(Math.min(width / 0.61, height / 1.25)));
  }

  // Resolves when the connection has ended.
  connect(url, onOpen) {
    const decoder = new TextDecoder();
    this.socket = Object.assign(new WebSocket(url), { binaryType: "arraybuffer", onopen: onOpen });
    this.socket.onmessage = ({ data }) => this.terminal.write(decoder.decode(data, { stream: true }));
    return new Promise((resolve) => (this.socket.onclose = resolve));
  }

  send(text) {
    const bytes = new TextEncoder().encode(text);
    if (this.socket?.readyState !== WebSocket.OPEN) return;
    for (let start = 0; start < bytes.length; start += 1024) this.socket.send(bytes.subarray(start, start + 1024));
  }

  focus() {
    this.terminal.focus();
  }

  type(text) {
    this.send(text.replace(/\r?\n/g, "\r"));
  }

  // A shell that asks for it gets the text marked as pasted, and so does not run it at once.
  paste(text) {
    this.type(this.terminal.modes.bracketedPasteMode ? `\x1b[200~${text.replaceAll("\x1b", "")}\x1b[201~` : text);
  }

  press(key, withControl) {
    const arrow = SerialConsole.ARROWS[key];
    if (arrow) return this.send((this.terminal.modes.applicationCursorKeysMode ? "\x1bO" : "\x1b[") + arrow);
    this.type(SerialConsole.KEYS[key] ?? (withControl ? String.fromCharCode(key.charCodeAt(0) & 31) : key));
  }
}

// A guest's screen has no clipboard, so text is typed key by key.
class ScreenConsole {
  static MAX_PASTE = 10000;
  static KEYS = {
    Escape: 0xff1b, Tab: 0xff09, "\t": 0xff09, "\n": 0xff0d, Backspace: 0xff08,
    ArrowLeft: 0xff51, ArrowUp: 0xff52, ArrowRight: 0xff53, ArrowDown: 0xff54,
  };
  static MODIFIERS = { ShiftLeft: 0xffe1, ShiftRight: 0xffe2, ControlLeft: 0xffe3, ControlRight: 0xffe4, MetaLeft: 0xffeb, AltLeft: 0xffe9 };
  queue = Promise.resolve();

  static async load() {
    const { default: RFB } = await import("/dashboard/novnc/core/rfb.js").catch(() => {
      throw new Error("This program was built without noVNC.");
    });
    return Object.assign(new ScreenConsole(), { RFB });
  }

  connect(url, onOpen) {
    this.connection = Object.assign(new this.RFB(screenNode, url), { scaleViewport: true, background: "transparent" });
    this.connection.addEventListener("connect", onOpen);
    return new Promise((resolve) => this.connection.addEventListener("disconnect", resolve));
  }

  focus() {
    this.connection?.focus();
  }

  type(text) {
    const keys = [...text.replace(/\r\n?/g, "\n")];
    const foreign = keys.find((key) => !/[ -~\n\t]/.test(key));
    if (foreign) throw new Error(`Nothing was typed, because a US keyboard has no key for “${foreign}”.`);
    if (keys.length > ScreenConsole.MAX_PASTE) throw new Error("Nothing was typed: the screen takes at most 10,000 characters.");
    for (const key of keys) this.press(key);
  }

  // The keys of the shortcut are still down in the guest.
  paste(text) {
    for (const [code, keysym] of Object.entries(ScreenConsole.MODIFIERS)) this.connection.sendKey(keysym, code, false);
    this.type(text);
  }

  // With a pause, because a guest's keyboard buffer is small.
  press(key, withControl) {
    const { connection } = this;
    const held = [withControl && "ControlLeft", /^[A-Z~!@#$%^&*()_+{}|:"<>?]$/.test(key) && "ShiftLeft"].filter(Boolean);
    this.queue = this.queue.then(() => {
      for (const code of held) connection.sendKey(ScreenConsole.MODIFIERS[code], code, true);
      connection.sendKey(ScreenConsole.KEYS[key] ?? key.charCodeAt(0));
      for (const code of held) connection.sendKey(ScreenConsole.MODIFIERS[code], code, false);
      return pause(40);
    });
  }
}

// Null while there is no connection.
let guest = null;

function withGuest(use) {
  try {
    if (!guest) throw new Error("The console is not connected.");
    use(guest);
    return true;
  } catch (error) {
    report(error);
  }
}

function setUpPasting() {
  const [box, field] = [consolePart("text"), consolePart("text").querySelector("textarea")];
  // Reading the clipboard needs TLS and a permission, but every browser can paste into a field.
  consolePart("paste").onclick = () => ((box.hidden = !box.hidden), field.focus());
  box.querySelector("button").onclick = () => {
    if (!withGuest(() => guest.paste(field.value))) return;
    [field.value, box.hidden] = ["", true];
    guest.focus();
  };
  document.addEventListener("paste", (event) => {
    if (!screenNode.contains(document.activeElement)) return;
    event.preventDefault();
    event.stopPropagation();
    withGuest(() => guest.paste(event.clipboardData.getData("text")));
  }, true);
  // Both consoles take every key, so these are kept from them.
  screenNode.addEventListener("keydown", (event) => {
    if (event.code === "KeyV" && (event.metaKey || (event.ctrlKey && event.shiftKey))) event.stopPropagation();
    if (event.key !== "Tab" || !event.shiftKey) return;
    event.stopPropagation();
    event.preventDefault();
    consolePart("full").focus();
  }, true);
}

// A phone's keyboard reports no keys, only changes to a field. The field has filler, so that there is something to delete.
function setUpTouchKeys() {
  const [bar, filler] = [consolePart("keys"), " ".repeat(100)];
  const [field, control] = [bar.querySelector("textarea"), bar.querySelector("[aria-pressed]")];
  let last;
  function reset() {
    field.value = last = filler;
    field.setSelectionRange(filler.length, filler.length);
  }
  function press(key) {
    const withControl = control.ariaPressed === "true";
    control.ariaPressed = "false";
    withGuest(() => ([...key].length === 1 && !withControl ? guest.type(key) : guest.press(key, withControl)));
  }
  field.onfocus = reset;
  field.oninput = ({ isComposing }) => {
    const [before, now] = [[...last], [...field.value]];
    let same = 0;
    while (same < before.length && before[same] === now[same]) same++;
    for (const key of [...before.slice(same).fill("Backspace"), ...now.slice(same)]) press(key);
    last = field.value;
    if (!isComposing && Math.abs(last.length - filler.length) > 50) reset();
  };
  // The focus stays in the field, so that the keyboard stays open.
  bar.onpointerdown = (event) => event.preventDefault();
  bar.onclick = ({ target }) => {
    const key = target.dataset.press;
    if (key === "Control") control.ariaPressed = String(control.ariaPressed !== "true");
    if (key === "Keyboard" || key === "Control") field.focus();
    else if (key) press(key);
  };
  if (isTouch) screenNode.addEventListener("click", ({ target }) => target.closest(".xterm") && field.focus());
}

// The address of the console's WebSocket. Waits while the server is in no state to have one.
async function consoleAddress() {
  const { server, protocol } = document.getElementById("console").dataset;
  for (;;) {
    const url = `/dashboard/console?${new URLSearchParams({ action: protocol, id: server })}`;
    const response = await send(url, { method: "POST", isIdle: true });
    const page = await parse(response);
    if (response.ok) {
      // The API's URL may name another host; this node relays to any hypervisor.
      const token = decodeURIComponent(page.querySelector("textarea").value).match(/token=([^&]+)/)[1];
      return `${location.origin.replace("http", "ws")}/console?token=${encodeURIComponent(token)}`;
    }
    if (response.status !== 409) throw new Error(page.querySelector(".alert").textContent);
    showState("Waiting for the server to run", "neutral");
    await pause(3000);
  }
}

// A connection that has lasted is opened again, as after a hard reboot. One that ends at once waits for the user.
async function stayConnected(kind) {
  consolePart("connect").hidden = true;
  try {
    for (let opened = 0; Date.now() - opened > 10_000; ) {
      showState("Connecting", "busy");
      const url = await consoleAddress();
      opened = Date.now();
      await kind.connect(url, () => {
        guest = kind;
        showState("Connected", "good");
        if (!dialog.open && consolePart("text").hidden) guest.focus();
      });
      guest = null;
      showState("Disconnected", "bad");
      await pause(1000);
    }
  } catch (error) {
    showState("Unavailable", "bad");
    report(error);
  }
  Object.assign(consolePart("connect"), { hidden: false, onclick: () => stayConnected(kind) });
}

setUpPasting();
setUpTouchKeys();
consolePart("full").onclick = () => screenNode.requestFullscreen().then(() => guest?.focus(), report);
consolePart("reset")?.addEventListener("click", () => withGuest(() => guest.connection.sendCtrlAltDel()));
(document.getElementById("console").dataset.protocol === "serial" ? SerialConsole : ScreenConsole).load().then(stayConnected, (error) => {
  showState("Unavailable", "bad");
  screenNode.replaceChildren(element("pre", {}, error.message));
});
