// Connects a terminal to the shell in a task. ShellConnection.cs describes the messages.

import { FitAddon } from "./addon-fit.js";
import { Terminal } from "./xterm.js";

export function runShell(box) {
  applyStylesByScript();
  const terminal = new Terminal({ fontFamily: "ui-monospace, monospace", fontSize: 13, minimumContrastRatio: 4.5 });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(box);
  terminal.focus();
  new ResizeObserver(() => fit.fit()).observe(box);

  // The shell gets the Tab key, so the keyboard needs another way out.
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(shiftKey && key === "Tab"));

  const socket = new WebSocket(`wss://${location.host}${location.pathname}`);
  const opened = new Promise((resolve) => (socket.onopen = resolve));
  const send = (message) => opened.then(() => socket.readyState === WebSocket.OPEN && socket.send(message));
  const sendSize = () => send(`size ${terminal.rows} ${terminal.cols}`);
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }) => terminal.write(new Uint8Array(data), () => send("shown"));
  socket.onclose = () => terminal.writeln("[disconnected: reload the page for a new shell]");
  terminal.onData((keys) => send(new TextEncoder().encode(keys)));
  terminal.onResize(sendSize);
  sendSize();
  document.getElementById("interrupt").onclick = () => {
    terminal.input("\x03");
    terminal.focus();
  };
}

// xterm.js writes style elements and attributes, which the Content-Security-Policy forbids. It allows the same rules through the CSSOM.
function applyStylesByScript() {
  const create = document.createElement.bind(document);
  document.createElement = (name, options) => {
    if (name !== "style") return create(name, options);
    const sheet = new CSSStyleSheet();
    document.adoptedStyleSheets.push(sheet);
    return Object.defineProperty(create("template"), "textContent", { set: sheet.replaceSync.bind(sheet) });
  };

  const { setAttribute } = Element.prototype;
  HTMLSpanElement.prototype.setAttribute = function (name, value) {
    if (name === "style") {
      this.style.cssText = value;
    } else {
      setAttribute.call(this, name, value);
    }
  };
}
