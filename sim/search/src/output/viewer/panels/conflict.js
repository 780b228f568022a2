// The explanation of a recorded history: its conflicting operations, with their lines in the file.

/* global clientName, operationText */

/**
 * @param {import("./shared").Run} run
 * @returns {import("./shared").Why}
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function conflictOf(run) {
  const steps = run.operations.flatMap((operation, position) => {
    if (!operation.is_involved) return [];
    const { client, from, until, line, end } = operation,
      lines = end === null ? [line] : [line, end],
      sources = lines.flatMap((line) => run.sources?.[line] ?? []);
    const process = clientName(client) === "" ? "" : `process ${clientName(client)}: `;
    // One record may have both events.
    const quoted = new Set(sources.map(({ place, text }) => `${place}: ${text}`));
    return {
      at: from,
      until: end === null ? from : until,
      times: sources.flatMap(({ time }) => time ?? []).join(" to "),
      node: null,
      is_fact: position === run.wrong,
      text: process + operationText(operation),
      message: quoted.size === 0 ? null : [...quoted].join("\n"),
      line,
      lines,
    };
  });
  return { lead: [], path: [], notes: [], steps };
}
