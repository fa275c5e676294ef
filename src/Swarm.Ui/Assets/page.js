// The manager renders all markup. This script only keeps it current, and connects the log and the shell.

const maxCharacters = 200_000;
const escapeSequence = /\x1b(\[[0-?]*[ -\/]*[@-~]|\][^\x07]*\x07)/g;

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
  document.addEventListener("selectionchange", show);
  live.onpointerdown = ({ button }) => (isPressed = button === 0);
  document.onpointerup = document.onpointercancel = () => {
    isPressed = false;
    setTimeout(show);
  };

  // New markup would drop the click that the user has begun, and the text that is being selected.
  function show() {
    if (latest === undefined || isPressed || (!getSelection().isCollapsed && live.contains(getSelection().anchorNode))) return;
    const next = document.createElement("div");
    next.innerHTML = latest;
    latest = undefined;
    const replace = () => live.replaceChildren(...next.childNodes);
    const moves = nameTasks(live) !== nameTasks(next) && !matchMedia("(prefers-reduced-motion)").matches;
    if (moves && document.startViewTransition && !document.hidden) {
      // A newer transition skips the animation of this one, which is no error.
      document.startViewTransition(replace).ready.catch(console.debug);
    } else {
      replace();
    }
  }
}

// Gives each slot a name, so that a task and its replacement appear as one that moves. Returns where the slots are.
function nameTasks(root) {
  const slots = new Map([...root.querySelectorAll("[data-task]")].map((task) => [task.dataset.task, task]));
  slots.forEach((task, slot) => (task.style.viewTransitionName = CSS.escape("slot-" + slot)));
  return [...slots].map(([slot, task]) => slot + task.closest(".node").dataset.node).join();
}

// Returns a function that appends text. It writes once for each frame, and scrolls unless the user has scrolled up.
function writerOf(pre) {
  let text = "";
  let isPending = false;
  const draw = () => {
    const isAtEnd = pre.scrollTop + pre.clientHeight >= pre.scrollHeight - 20;
    pre.textContent = text.replace(escapeSequence, "").replace(/[^\n\x08]\x08|[\r\x07]/g, "");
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
