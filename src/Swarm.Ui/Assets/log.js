// Shows the log of a service. The manager sends each line as plain text that begins with its time, and searches the earlier ones.

const maxLines = 2000;
const timeLength = "2000-01-01 00:00:00".length;

export function followLog(pre) {
  const form = document.getElementById("search");
  const hold = document.getElementById("hold");
  const notice = document.getElementById("dropped");
  let source, frame, waiting, dropped, connections, search;
  form.onsubmit = (event) => {
    event.preventDefault();
    begin(form.querySelector("[type=search]").value);
  };
  hold.onchange = document.onselectionchange = pre.onscroll = drawSoon;
  document.addEventListener("reconnect", connect);
  begin("");

  // Lines on the screen that match stay, because the cluster may no longer have their task.
  function begin(text) {
    const matches = (line) => text !== "" && line.data.toLowerCase().includes(text.toLowerCase());
    pre.replaceChildren(...[...pre.childNodes].filter(matches));
    pre.scrollTop = pre.scrollHeight;
    [search, waiting, dropped, connections, hold.checked] = [text, [], 0, 0, false];
    connect();
  }

  function connect() {
    source?.close();
    source = new EventSource(`${pre.dataset.source}?search=${encodeURIComponent(search)}`);
    let known;
    // Every connection begins with the last lines again.
    source.onopen = () => {
      known = Map.groupBy([...[...pre.childNodes].map((line) => line.data), ...waiting], (line) => line);
      connections++;
      drawSoon();
    };
    source.onmessage = ({ data }) => {
      const line = data + "\n";
      if (known.get(line)?.pop() === undefined && waiting.push(line) > maxLines) {
        waiting.shift();
        dropped++;
      }
      drawSoon();
    };
  }

  function drawSoon() {
    frame ??= requestAnimationFrame(draw);
  }

  function draw() {
    frame = undefined;
    const selection = getSelection();
    const isSelected = !selection.isCollapsed && selection.containsNode(pre, true);
    const isScrolledUp = pre.scrollTop + pre.clientHeight < pre.scrollHeight - 20;
    const isHeld = hold.checked || isSelected || isScrolledUp;
    if (!isHeld && waiting.length > 0) {
      pre.append(...waiting.splice(0));
      if (search !== "") pre.append(...[...pre.childNodes].sort(byTime));
      for (; pre.childNodes.length > maxLines; dropped++) pre.firstChild.remove();
      pre.scrollTop = pre.scrollHeight;
    }

    const sentences = [
      waiting.length > 0 && `The log is held still. New lines that wait: ${waiting.length}.`,
      dropped > 0 && `This view keeps ${maxLines} lines. Earlier lines that it has dropped: ${dropped}.`,
      connections > 1 && "The connection was lost for a while, so lines of that time may be missing.",
    ];
    notice.textContent = sentences.filter(Boolean).join(" ");
  }
}

function byTime(one, other) {
  return one.data.slice(0, timeLength).localeCompare(other.data.slice(0, timeLength));
}
