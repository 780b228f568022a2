// The commands that repeat the run, and the link back to its sweep.

/* global byId, element */

/** @param {import("./shared").Origin} origin */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawOrigin({ commands, sweep }) {
  byId("origin").hidden = commands.length === 0;
  byId("origin").replaceChildren(...commands.map((command, i) => commandRow(i === 0 ? "Replay:" : "or", command)));
  byId("to-sweep").hidden = sweep === null;
  if (sweep !== null) byId("to-sweep").setAttribute("href", sweep);
}

/**
 * @param {string} label
 * @param {string} command
 */
function commandRow(label, command) {
  const code = element("code", "command", command),
    button = element("button", "", "copy");
  code.title = "Run this in the folder where you made the run";
  button.addEventListener("click", async () => {
    getSelection()?.selectAllChildren(code);
    try {
      await navigator.clipboard.writeText(command);
      button.textContent = "copied";
    } catch {
      // A page that is served without TLS has no clipboard.
      button.textContent = "selected";
    }
    setTimeout(() => (button.textContent = "copy"), 1500);
  });
  return element("p", "", element("span", "", label), code, button);
}
