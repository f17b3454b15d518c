// A server's console: its screen through noVNC, or its serial port in a small terminal.
"use strict";

const screenNode = document.getElementById("screen");

function showState(text, tone) {
  Object.assign(document.getElementById("console-state"), { textContent: text, className: `badge ${tone}` });
}

// Enough of a VT100 for a shell and full-screen editors: cursor movement and erasing, without colors.
class Terminal {
  static COLUMNS = 80;
  static ROWS = 24;
  static MAX_LINES = 2000;
  static KEYS = {
    Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b", ArrowUp: "\x1b[A", ArrowDown: "\x1b[B",
    ArrowRight: "\x1b[C", ArrowLeft: "\x1b[D", Home: "\x1b[H", End: "\x1b[F", Delete: "\x1b[3~",
  };
  lines = [[]];
  row = 0;
  column = 0;
  escape = "";

  constructor(send) {
    this.send = send;
    screenNode.onpaste = (event) => send(event.clipboardData.getData("text").replace(/\r?\n/g, "\r"));
    screenNode.onkeydown = (event) => {
      // Shift+Tab leaves the console, and the usual keys copy and paste.
      if (event.metaKey || (event.shiftKey && (event.ctrlKey || event.key === "Tab"))) return;
      const isControl = event.ctrlKey && !event.altKey && /^[a-z[\]\\]$/.test(event.key);
      const text = isControl ? String.fromCharCode(event.key.charCodeAt(0) & 31) : Terminal.KEYS[event.key];
      if (!text && [...event.key].length > 1) return;
      event.preventDefault();
      send(text ?? event.key);
    };
  }

  get top() {
    return Math.max(0, this.lines.length - Terminal.ROWS);
  }

  write(text) {
    for (const character of text) this.take(character);
    const excess = Math.max(0, this.lines.length - Terminal.MAX_LINES);
    this.lines.splice(0, excess);
    this.row -= excess;
    this.frame ??= requestAnimationFrame(() => this.draw());
  }

  take(character) {
    if (this.escape || character === "\x1b") {
      this.escape += character;
      const control = this.escape.match(/^.\[([0-?]*)([@-~])$/);
      if (control) this.control(control[2], control[1].split(";").map((text) => Math.min(Number(text) || 0, 999)));
      if (!/^.(\[[0-?]{0,32}|[()]|\][^\x07\\]{0,512})?$/.test(this.escape)) this.escape = "";
    } else if (character === "\n") this.move(this.row + 1, this.column);
    else if (character === "\r") this.column = 0;
    else if (character === "\b") this.move(this.row, this.column - 1);
    else if (character === "\t") this.move(this.row, (this.column | 7) + 1);
    else if (character >= " ") {
      if (this.column >= Terminal.COLUMNS) this.move(this.row + 1, 0);
      this.lines[this.row][this.column++] = character;
    }
  }

  move(row, column) {
    this.row = Math.max(row, this.top);
    this.column = Math.min(Math.max(column, 0), Terminal.COLUMNS - 1);
    while (this.lines.length <= this.row) this.lines.push([]);
  }

  control(command, [first, second]) {
    const [count, line, bottom] = [first || 1, this.lines[this.row], this.top + Terminal.ROWS - 1];
    switch (command) {
      case "A": return this.move(this.row - count, this.column);
      case "B": return this.move(Math.min(this.row + count, bottom), this.column);
      case "C": return this.move(this.row, this.column + count);
      case "D": return this.move(this.row, this.column - count);
      case "G": return this.move(this.row, count - 1);
      case "H": case "f": return this.move(Math.min(this.top + count - 1, bottom), (second || 1) - 1);
      case "P": return line.splice(this.column, count);
      case "K": return first === 1 ? line.fill(" ", 0, this.column + 1) : line.splice(first ? 0 : this.column);
      case "J":
        if (first === 1) return;
        line.splice(this.column);
        return this.lines.slice(first ? this.top : this.row + 1).forEach((other) => other.splice(0));
      case "n": return first === 6 && this.send(`\x1b[${this.row - this.top + 1};${this.column + 1}R`);
    }
  }

  draw() {
    this.frame = null;
    const text = (line, from, to) => Array.from({ length: to - from }, (_, index) => line[from + index] ?? " ").join("");
    const [all, line] = [this.lines.map((each) => text(each, 0, each.length)), this.lines[this.row]];
    const before = [...all.slice(0, this.row), text(line, 0, this.column)].join("\n");
    const after = [text(line, this.column + 1, line.length), ...all.slice(this.row + 1)].join("\n");
    const cursor = element("span", { className: "cursor" }, line[this.column] ?? " ");
    screenNode.replaceChildren(element("pre", {}, before, cursor, after));
    screenNode.scrollTop = screenNode.scrollHeight;
  }
}

function openSerial(url) {
  const [socket, decoder] = [new WebSocket(url), new TextDecoder()];
  const terminal = new Terminal((text) => socket.send(new TextEncoder().encode(text)));
  socket.binaryType = "arraybuffer";
  socket.onopen = () => (showState("Connected", "good"), terminal.write(""), screenNode.focus());
  socket.onmessage = ({ data }) => terminal.write(decoder.decode(data, { stream: true }));
  socket.onclose = () => showState("Disconnected", "bad");
}

async function openScreen(url) {
  const { default: RFB } = await import("/dashboard/novnc/core/rfb.js").catch(() => {
    throw new Error("This program was built without noVNC. Use the serial console.");
  });
  const connection = Object.assign(new RFB(screenNode, url), { scaleViewport: true, background: "transparent" });
  connection.addEventListener("connect", () => (showState("Connected", "good"), connection.focus()));
  connection.addEventListener("disconnect", () => showState("Disconnected", "bad"));
  // noVNC takes every key, so this one is kept from it.
  screenNode.addEventListener("keydown", (event) => {
    if (event.key !== "Tab" || !event.shiftKey) return;
    event.stopPropagation();
    event.preventDefault();
    document.getElementById("console-full").focus();
  }, true);
  document.getElementById("console-reset").onclick = () => connection.sendCtrlAltDel();
}

async function connect() {
  const { server, protocol } = document.getElementById("console").dataset;
  const response = await send(`/dashboard/console?${new URLSearchParams({ action: protocol, id: server })}`, { method: "POST" });
  const page = await parse(response);
  if (!response.ok) throw new Error(page.querySelector(".alert").textContent);
  // The API's URL may name another host; this node relays to any hypervisor.
  const token = decodeURIComponent(page.querySelector("textarea").value).match(/token=([^&]+)/)[1];
  const url = `${location.origin.replace("http", "ws")}/console?token=${encodeURIComponent(token)}`;
  await (protocol === "serial" ? openSerial : openScreen)(url);
}

document.getElementById("console-full").onclick = () => screenNode.requestFullscreen();
connect().catch((error) => {
  showState("Unavailable", "bad");
  screenNode.replaceChildren(element("pre", {}, error.message));
});
