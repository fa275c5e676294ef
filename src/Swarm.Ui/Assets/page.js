// The manager renders all markup. This script only keeps it current, and connects the log and the shell.

import ansiRegex from "./ansi-regex.js";
import { Idiomorph } from "./idiomorph.js";

const maxCharacters = 200_000;

// What identifies an element from one update to the next.
const keys = {
  a: (link) => link.pathname + " " + link.textContent,
  "section, tbody tr": (box) => box.firstElementChild.textContent,
  "h2, dt, li": (line) => line.textContent,
  dd: (value) => value.previousElementSibling.textContent,
};

function logIn(form) {
  const submit = () => {
    if (location.hash) {
      form.code.value = location.hash;
      history.replaceState(null, "", "/");
      form.submit();
    }
  };
  addEventListener("hashchange", submit);
  submit();
}

function follow(live) {
  const offline = document.getElementById("offline");
  const source = new EventSource(location.pathname);
  let latest;
  let isPressed = false;
  source.onmessage = ({ data }) => {
    offline.hidden = true;
    latest = data;
    show();
  };
  source.onerror = () => {
    offline.hidden = false;
    // The browser gives up when the manager sends the login instead of events.
    if (source.readyState === EventSource.CLOSED) location.reload();
  };
  live.onpointerdown = ({ button }) => (isPressed = button === 0);
  document.onpointerup = document.onpointercancel = () => {
    isPressed = false;
    setTimeout(show);
  };

  identify(live);
  nameTasks(live);

  // An update could move a link away from under the click that the user has begun.
  function show() {
    if (latest === undefined || isPressed) return;
    const next = document.createElement("div");
    next.innerHTML = latest;
    latest = undefined;
    identify(next);
    const morph = () => {
      Idiomorph.morph(live, [...next.childNodes], { morphStyle: "innerHTML" });
      // The Content-Security-Policy forbids copying a style attribute, so the names cannot be part of the new markup.
      nameTasks(live);
    };
    const moves = placesOf(live) !== placesOf(next) && !matchMedia("(prefers-reduced-motion)").matches;
    if (moves && document.startViewTransition && !document.hidden) {
      // A newer transition skips the animation of this one, which is no error.
      document.startViewTransition(morph).ready.catch(console.debug);
    } else {
      morph();
    }
  }
}

// Idiomorph matches elements without an id by position. A new row would then turn the focused link into that of its neighbour.
function identify(root) {
  const counts = new Map();
  for (const [selector, keyOf] of Object.entries(keys)) {
    for (const element of root.querySelectorAll(selector)) {
      const key = `${element.localName}:${encodeURIComponent(keyOf(element))}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
      element.id = `${key}:${counts.get(key)}`;
    }
  }
}

function slotsOf(root) {
  return new Map([...root.querySelectorAll("[data-task]")].map((task) => [task.dataset.task, task]));
}

function placesOf(root) {
  return [...slotsOf(root)].map(([slot, task]) => slot + task.closest(".node").dataset.node).join();
}

// Gives each slot a name, so that a task and its replacement appear as one that moves.
function nameTasks(root) {
  slotsOf(root).forEach((task, slot) => (task.style.viewTransitionName = CSS.escape("slot-" + slot)));
}

// Returns a function that appends text. It writes once for each frame, and scrolls unless the user has scrolled up.
function writerOf(pre) {
  let text = "";
  let isPending = false;
  const draw = () => {
    const isAtEnd = pre.scrollTop + pre.clientHeight >= pre.scrollHeight - 20;
    // eslint-disable-next-line no-control-regex -- backspace, carriage return and bell are not escape sequences
    pre.textContent = text.replace(ansiRegex(), "").replace(/[^\n\x08]\x08|[\r\x07]/g, "");
    if (isAtEnd) pre.scrollTop = pre.scrollHeight;
    isPending = false;
  };
  return (more) => {
    text = (text + more).slice(-maxCharacters);
    if (!isPending) requestAnimationFrame(draw);
    isPending = true;
  };
}

function followLog(pre) {
  const form = document.getElementById("search");
  let source;
  const connect = () => {
    source?.close();
    source = new EventSource(`${pre.dataset.source}?search=${encodeURIComponent(form.querySelector("input").value)}`);
    // Every connection begins with the last lines again.
    source.onopen = () => {
      const write = writerOf(pre);
      write("");
      source.onmessage = ({ data }) => write(data + "\n");
    };
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    connect();
  };
  connect();
}

function runShell(form) {
  const write = writerOf(document.getElementById("terminal"));
  const input = form.querySelector("input");
  const decoder = new TextDecoder();
  const socket = new WebSocket(`wss://${location.host}${location.pathname}`);
  const opened = new Promise((resolve) => (socket.onopen = resolve));
  const send = (text) => opened.then(() => socket.send(text));
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }) => write(decoder.decode(data, { stream: true }));
  socket.onclose = () => {
    write("[disconnected: reload the page for a new shell]\n");
    for (const element of form.elements) element.disabled = true;
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    send(input.value + "\n");
    input.value = "";
  };
  document.getElementById("interrupt").onclick = () => send("\x03");
}

for (const [id, start] of Object.entries({ login: logIn, live: follow, log: followLog, shell: runShell })) {
  const element = document.getElementById(id);
  if (element) start(element);
}
