// What each node has printed, side by side, between its crashes and starts.

/* global byId, element, seconds */

// A browser takes seconds to lay out more lines.
const OUTPUT_LINES_MAX = 5000;

/**
 * The positions of the lines of each node; empty if no node has printed any.
 * @param {import("./shared").Run} run
 */
function outputByNode({ lines, client_lines }) {
  /** @type {Map<number, number[]>} */
  const nodes = new Map();
  const ofClients = new Map(client_lines);
  if (!lines.some(([, , , kind], line) => kind === "print" && !ofClients.has(line))) return nodes;
  lines.forEach(([, , node, kind], line) => {
    if (node === null || ofClients.has(line) || !["print", "fault", "repair"].includes(kind)) return;
    if (!nodes.has(node)) nodes.set(node, []);
    nodes.get(node)?.push(line);
  });
  return nodes;
}

/**
 * @param {import("./shared").Run} run
 * @param {string} search Only lines with this text are shown.
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawOutput(run, search) {
  const row = (/** @type {number} */ line) => {
    const [at, , , kind, text] = run.lines[line],
      made = element("p", "of-" + kind, element("time", "", seconds(at)), element("span", "", text));
    made.dataset.line = String(line);
    return made;
  };
  const columns = [...outputByNode(run)]
    .sort(([one], [other]) => one - other)
    .map(([node, all]) => {
      const lines = all.filter((line) => run.lines[line][4].toLowerCase().includes(search.toLowerCase())),
        shown = lines.slice(-OUTPUT_LINES_MAX),
        count = `${shown.length < lines.length ? "the last " : ""}${shown.length} of ${all.length} lines`;
      const name = run.services ? `${run.services[node - 1]} ` : `n${node} `;
      return element("div", "", element("h2", "", name, element("small", "", count)), ...shown.map(row));
    });
  byId("output").replaceChildren(...columns);
  for (const column of columns) column.scrollTop = column.scrollHeight;
}
