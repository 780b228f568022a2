// A cycle of transactions: a box for each, and arrows that say why it must come before the next one.

/* global byId, clientName, element, operationText, select */

/** @param {import("./shared").Run} run */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawCycle(run) {
  const members = run.cycle ?? [];
  const parts = members.flatMap(({ label, operation: position, reason }, i) => {
    const operation = run.operations[position ?? -1],
      box = element("button", "member", element("b", "", label));
    if (operation) {
      const place = run.sources?.[operation.line]?.place,
        client = (run.processes === null ? "" : "process ") + clientName(operation.client);
      box.append(element("small", "", place ? ` ${client}, ${place}` : ` ${client}`));
      box.append(element("span", "", operationText(operation).replace(`${label}: `, "")));
      box.addEventListener("click", () => select(operation.line));
    }
    const edge = element("div", i + 1 < members.length ? "edge" : "edge back", element("span", "", reason));
    return [box, edge];
  });
  byId("members").replaceChildren(...parts);
  byId("members").style.setProperty("--edges", String(members.length - 1));
  byId("cycle").hidden = members.length === 0;
}
