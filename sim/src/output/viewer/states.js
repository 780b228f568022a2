// The state of each node at the cursor, in the words of its system: what the node says of itself, and what is on its disk.

function drawStates() {
  if (byId("states") === null) {
    const made = element("dl", "");
    made.id = "states";
    made.setAttribute("aria-label", "The state of each node at the cursor");
    byId("logs").before(made);
  }
  const panel = byId("states"),
    line = cursor();
  panel.hidden = !run.states?.length;
  if (panel.hidden) return;
  const rows = Array.from({ length: run.nodes }, (_, lane) => {
    const [own, disk] = [model.byNode.states, model.byNode.disks].map((all) => latest(all[lane + 1], line)?.text);
    const parts = [stateOf(lane + 1, line)[0] === "down" ? "down" : own, disk && `disk ${disk}`].filter(Boolean);
    return [element("dt", "", laneName(lane)), element("dd", "", ...parts.map((part) => element("div", "", part)))];
  });
  panel.replaceChildren(...rows.flat());
}
