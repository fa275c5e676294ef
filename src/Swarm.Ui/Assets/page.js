// The manager renders all markup. The scripts only keep it current, and connect the log and the shell.

import { follow } from "./live.js";
import { followLog } from "./log.js";
import { logIn } from "./session.js";

// The terminal is large, and only one page needs it.
async function runShell(box) {
  (await import("./shell.js")).runShell(box);
}

for (const [id, start] of Object.entries({ login: logIn, live: follow, log: followLog, terminal: runShell })) {
  const element = document.getElementById(id);
  if (element) start(element);
}
