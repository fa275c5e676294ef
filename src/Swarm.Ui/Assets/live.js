// Keeps the live part of a page current, and says so when it is not.

import { Idiomorph } from "./idiomorph.js";
import { hasSession, rememberHome } from "./session.js";

// In milliseconds. The manager sends a beat four times a second.
const checkInterval = 250;
const staleAfter = 2000;
const reconnectAfter = 10_000;
const longestClick = 500;

// The browser takes a picture of each task that it animates, which stalls the page if there are hundreds.
const maxAnimated = 100;

// What identifies an element from one update to the next.
const keys = {
  a: (link) => link.pathname + " " + link.textContent,
  "section, tbody tr": (box) => box.firstElementChild.textContent,
  "h2, dt, li": (line) => line.textContent,
  dd: (value) => value.previousElementSibling.textContent,
};

export function follow(live) {
  const offline = document.getElementById("offline");
  let source, latest, connectedAt;
  let heardAt = performance.now();
  let pressedAt = -Infinity;
  live.onpointerdown = () => (pressedAt = performance.now());
  rememberHome();
  identify(live);
  nameTasks(live);
  connect();
  setInterval(check, checkInterval);

  function connect() {
    source?.close();
    source = new EventSource(location.pathname + live.dataset.query);
    connectedAt = performance.now();
    source.onmessage = ({ data }) => (latest = data);
    source.addEventListener("beat", ({ data }) => {
      // An update could move a link away from under the click that the user has begun.
      if (performance.now() - pressedAt < longestClick) return;
      if (latest !== undefined) show(live, latest);
      latest = undefined;
      offline.querySelector("time").textContent = data;
      heardAt = performance.now();
    });
    source.onerror = async () => {
      // The browser gives up when it gets the login instead of events, but also on some errors of the network.
      if (source.readyState === EventSource.CLOSED && !(await hasSession(document.baseURI))) location.reload();
    };
  }

  function check() {
    const now = performance.now();
    offline.hidden = now - heardAt < staleAfter;

    // A manager without power closes no connection.
    if (now - Math.max(heardAt, connectedAt) > reconnectAfter) {
      connect();
      document.dispatchEvent(new Event("reconnect"));
    }
  }
}

function show(live, markup) {
  const next = document.createElement("div");
  next.innerHTML = markup;
  identify(next);
  const morph = () => {
    Idiomorph.morph(live, [...next.childNodes], { morphStyle: "innerHTML" });
    // The Content-Security-Policy forbids copying a style attribute, so the names cannot be part of the new markup.
    nameTasks(live);
  };
  const moves = placesOf(live) !== placesOf(next) && slotsOf(next).size <= maxAnimated;
  const mayAnimate = document.startViewTransition && !document.hidden && !matchMedia("(prefers-reduced-motion)").matches;
  if (moves && mayAnimate) {
    // A newer transition skips the animation of this one, which is no error.
    document.startViewTransition(morph).ready.catch(console.debug);
  } else {
    morph();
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
