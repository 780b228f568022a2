// What each node has printed, side by side, between its crashes and starts.

/* global byId, element, lineMatches, seconds */

// A browser takes seconds to lay out more lines.
const OUTPUT_LINES_MAX = 5000;
// In pixels.
const OUTPUT_ROW = 18;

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
 * Shows the lines that match the search, each column scrolled to the moment of a line.
 * @param {import("./shared").Run} run
 * @param {number | null} cursor Without one, the columns show their ends.
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawOutput(run, cursor) {
  const row = (/** @type {number} */ line) => {
    const [at, , , kind, text] = run.lines[line],
      made = element("p", "of-" + kind, element("time", "", seconds(at)), element("span", "", text));
    made.dataset.line = String(line);
    return made;
  };
  const columns = [...outputByNode(run)]
    .sort(([one], [other]) => one - other)
    .map(([node, all]) => {
      const lines = all.filter(lineMatches),
        reached = lines.findLastIndex((line) => line <= (cursor ?? Infinity)),
        first = Math.max(0, Math.min(reached - OUTPUT_LINES_MAX / 2, lines.length - OUTPUT_LINES_MAX)),
        shown = lines.slice(first, first + OUTPUT_LINES_MAX),
        count = `${shown.length} of ${all.length} lines`;
      const name = run.services ? `${run.services[node - 1]} ` : `n${node} `;
      const rows = shown.map(row),
        column = element("div", "", element("h2", "", name, element("small", "", count)), ...rows);
      rows[reached - first]?.classList.add("reached");
      column.tabIndex = 0;
      return column;
    });
  byId("output").replaceChildren(...columns);
  for (const column of columns) {
    const top = column.querySelector(".reached")?.getBoundingClientRect().top ?? -Infinity;
    column.scrollTop = Math.max(0, top - column.getBoundingClientRect().top - column.clientHeight / 2);
  }
}

/**
 * Lets a key scroll the column that has the focus, or else all of them.
 * @param {KeyboardEvent} event
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function scrollOutput(event) {
  const all = [...byId("output").children],
    focused = all.filter((column) => column === event.target);
  for (const column of focused.length === 0 ? all : focused) {
    const [row, page, whole] = [OUTPUT_ROW, column.clientHeight * 0.85, column.scrollHeight];
    /** @type {Record<string, number | undefined>} */
    const distances = { ArrowUp: -row, k: -row, ArrowDown: row, j: row, PageUp: -page, PageDown: page, Home: -whole, End: whole };
    const distance = distances[event.key];
    if (distance === undefined) return;
    column.scrollTop += distance;
    event.preventDefault();
  }
}
