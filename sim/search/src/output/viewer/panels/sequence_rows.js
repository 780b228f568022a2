// The content of the sequence diagram of a server's failure: a row for each hop of the data and each step of the report.

/* global clientName, commandText, firstAt, operationText, outcomeText */
/** @typedef {import("./shared").Run} Run */
/** @typedef {import("./shared").Row} Row */

// The ranks of the rows that may be left out.
const EARLY = 0,
  ASIDE = 1,
  CONTEXT = 2,
  FAULT = 3,
  STALL = 4;
// The number of faults that always stay: before the conflict begins, and before the failure.
const FAULTS_KEPT = 3;
const LABELS = new Map([
  ["sync", "synced"],
  ["loss", "lost"],
  ["role", "leader"],
]);

/** @param {string} node */
const diskOf = (node) => `${node} disk`;
/** @param {string} lane */
const isNodeLane = (lane) => /^n\d/.test(lane);

/**
 * @param {Run} run
 * @param {import("./shared").Why} why
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function sequenceRows(run, why) {
  const path = why.path,
    clients = new Map(run.client_lines);
  const isHop = (/** @type {import("./shared").Step} */ step) => path.some((hop) => step.lines.includes(hop.line));
  const textAt = (/** @type {number} */ line) => why.steps.find((step) => step.lines.includes(line))?.text;
  const hops = path.flatMap((hop) => rowsOfHop(run, hop, textAt(hop.line)));
  const steps = why.steps.filter((step) => !isHop(step)).map((step) => rowOfStep(run, step, clients.get(step.line)));
  // A step without a line of its own comes before the line that it names.
  const rows = joinedRows([...steps, ...hops].sort((a, b) => a.at - b.at || a.line - b.line));
  adjustRanks(rows);
  if (!rows.some((row) => row.shape === "wrong" || row.shape === "fact")) {
    const text = run.headline.split("\n")[0];
    rows.push({
      at: run.end,
      line: run.lines.length - 1,
      shape: "failure",
      lane: null,
      label: "",
      text,
      rank: Infinity,
    });
  }
  return { rows, spans: spansOf(run, path) };
}

/**
 * The first line at a time that has one of these kinds at a node; or else the last line up to that time.
 * @param {Run} run
 * @param {number} at
 * @param {string | null} node `null` for the network.
 * @param {string[]} kinds
 */
function lineAtNode({ lines }, at, node, kinds) {
  let line = firstAt(lines.length, (i) => lines[i][0] >= at);
  for (; lines[line]?.[0] === at; line++) {
    const [, , own, kind] = lines[line];
    if ((own === null ? null : `n${own}`) === node && kinds.includes(kind)) return line;
  }
  return line - 1;
}

/**
 * @param {Run} run
 * @param {import("./shared").Hop} hop
 * @param {string} [text] That of its step.
 * @returns {Row[]}
 */
function rowsOfHop(run, hop, text = run.lines[hop.line][4]) {
  const { at, line, value } = hop,
    row = { at, line, value, text, label: value, rank: Infinity };
  switch (hop.kind) {
    case "packet": {
      // The arrow of an answer stands for its packet.
      if (!isNodeLane(hop.to)) return [];
      const [from, to] = [hop.from, hop.to].map(
        (lane) => (isNodeLane(lane) && run.services?.[Number(lane.slice(1)) - 1]) || lane,
      );
      return [{ ...row, shape: "packet", from: hop.from, lane: hop.to, text: `${from} → ${to}, ${hop.text}` }];
    }
    case "write": {
      const lane = diskOf(hop.node),
        write = { ...row, shape: "write", from: hop.node, lane, label: "write" };
      if (hop.is_value) write.text += `, for ${value}`;
      if (hop.end === "lost") write.text += " (never synced)";
      if (hop.end === "spared") write.text += " (not synced, but a power loss spared it)";
      if (hop.end !== "synced" || hop.until === null) return [write];
      const sync = lineAtNode(run, hop.until, hop.node, ["sync"]);
      return [
        write,
        { ...row, at: hop.until, line: sync, shape: "sync", lane, label: "synced", text: run.lines[sync][4] },
      ];
    }
    case "loss":
      return [{ ...row, shape: "loss", lane: diskOf(hop.node), label: `${value} lost` }];
    case "answer":
      return [{ ...rowOfAnswer(run, row, hop.client, hop.is_wrong), from: hop.node ?? undefined }];
  }
}

/**
 * @param {Run} run
 * @param {{ at: number, line: number, text: string }} step
 * @param {string} client
 * @param {boolean} isWrong
 * @returns {Row}
 */
function rowOfAnswer(run, { at, line, text }, client, isWrong) {
  const operation = run.operations.find((operation) => operation.end === line);
  const whole = operation ? `${client} ${operationText(operation)}` : text;
  const label = operation ? outcomeText(operation) : "";
  const row = { at, line, lane: client, label, rank: Infinity };
  // An operation can also fail a check by having no answer.
  if (!isWrong || operation?.outcome !== "ok") return { ...row, shape: "answer", text: whole };
  return { ...row, shape: "wrong", text: `wrong answer: ${whole}` };
}

/**
 * @param {Run} run
 * @param {import("./shared").Step} step
 * @param {number | undefined} client That of a line at a node.
 * @returns {Row}
 */
function rowOfStep(run, step, client) {
  const { at, line, text } = step,
    [, , , kind] = run.lines[line] ?? [],
    node = step.node === null ? null : `n${step.node}`;
  const isFault = step.lines.length === 0 || ["fault", "loss", "role"].includes(kind);
  const row = { at, line, text, label: "", rank: step.is_fact || line === run.fault ? Infinity : isFault ? FAULT : CONTEXT };
  if (step.lines.length === 0) return { ...row, shape: "band", lane: null };
  const operation = run.operations.find((operation) => operation.line === line || operation.end === line);
  if (operation) {
    const lane = clientName(operation.client),
      command = commandText(operation);
    if (operation.line === line)
      return { ...row, shape: "start", lane, command, text: `${lane} asks ${command}` };
    return rowOfAnswer(run, step, lane, operation === run.operations[run.wrong ?? -1]);
  }
  const shape = step.is_fact ? "fact" : kind;
  if (client !== undefined && node !== null) {
    const from = clientName(client);
    if (run.calls.some((call) => call.line === line)) return { ...row, shape: "request", from, lane: node };
    return { ...row, shape, lane: from, text: step.client_text ?? text };
  }
  if (node === null) return { ...row, shape: "band", lane: null };
  // The notes that explain a failure tell of stalls, and of other changes of the order of threads.
  if (step.note)
    return { ...row, shape: "note", lane: node, label: step.note === "stall" ? "stalls" : "", rank: STALL };
  const absence = run.absences.find((absence) => absence.line === line);
  const label = absence ? (absence.paused ? "paused" : "down") : (LABELS.get(kind) ?? "");
  return { ...row, shape, label, lane: ["write", "sync", "disk", "loss"].includes(kind) ? diskOf(node) : node };
}

/**
 * Makes one row of those that tell of one event, such as the losses of one power loss.
 * @param {Row[]} rows
 */
function joinedRows(rows) {
  /** @type {Row[]} */
  const joined = [];
  for (const row of rows) {
    const last = joined.at(-1);
    if (row.shape === "request") {
      joinRequest(joined, row, rows);
    } else if (last && isSameEvent(last, row)) {
      last.text = last.text.includes(row.text) ? last.text : `${last.text}; ${row.text}`;
      if (row.value && last.value && !last.label.includes(row.label)) last.label += `, ${row.label}`;
      last.rank = Math.max(last.rank, row.rank);
    } else joined.push(row);
  }
  return joined;
}

/**
 * Adds that a client begins to ask a node: to the start of its operation, if that is at the same time.
 * @param {Row[]} joined
 * @param {Row} request
 * @param {Row[]} rows
 */
function joinRequest(joined, request, rows) {
  const { at, line, from, lane } = request,
    start = joined.find((row) => row.shape === "start" && row.lane === from && row.at === at),
    next = rows.find((row) => line < row.line && [row.from, row.lane].includes(from));
  // The packet of the request may have an arrow of its own.
  const needsArrow = next?.shape !== "packet";
  if (start === undefined) {
    if (needsArrow) joined.push(request);
    return;
  }
  const { command } = start;
  start.text = `${from} asks ${lane}: ${command}`;
  if (needsArrow) Object.assign(start, { from, lane, label: command });
}

/**
 * @param {Row} one
 * @param {Row} other
 */
function isSameEvent(one, other) {
  const isAlike =
    one.at === other.at && one.lane === other.lane && one.from === other.from && one.shape === other.shape;
  return isAlike && (one.line === other.line || ["loss", "fault", "band"].includes(one.shape));
}

/**
 * A row matters less if it comes before the conflict begins, is only a repair, or belongs to a node without a part in it.
 * Without a conflict, as after a panic, the log matters more than the older faults.
 * @param {Row[]} rows
 */
function adjustRanks(rows) {
  const fixed = rows.filter((row) => row.rank === Infinity),
    lanes = new Set(fixed.flatMap((row) => [row.lane, row.from]));
  const faults = rows.filter((row) => row.rank === FAULT),
    earlyFaults = faults.filter((row) => row.line <= fixed[0]?.line);
  for (const row of [...earlyFaults.slice(-FAULTS_KEPT), ...faults.slice(-FAULTS_KEPT)]) row.rank = Infinity;
  for (const row of rows.filter((row) => row.rank < Infinity)) {
    const isAside =
      row.shape === "repair" || (row.lane !== null && 0 < fixed.length && !lanes.has(row.lane.split(" ")[0]));
    if (row.line < fixed[0]?.line) row.rank = row.rank === CONTEXT ? EARLY : ASIDE;
    else if (isAside || (fixed.length === 0 && row.rank === FAULT)) row.rank = ASIDE;
  }
}

/**
 * @param {Run} run
 * @param {import("./shared").Hop[]} path
 * @returns {import("./shared").Span[]}
 */
function spansOf(run, path) {
  const operations = run.operations
    .filter((operation) => operation.is_involved)
    .map(({ client, line, end }) => ({ lane: clientName(client), from: line, until: end ?? Infinity, style: "open" }));
  const absences = run.absences.map(({ node, line, until, paused }) => {
    const end = lineAtNode(run, until, `n${node}`, ["repair"]),
      hasEnded = until < run.end || (line < end && run.lines[end][2] === node && run.lines[end][3] === "repair");
    return { lane: `n${node}`, from: line, until: hasEnded ? end : Infinity, style: paused ? "paused" : "down" };
  });
  const writes = path.flatMap((hop) => {
    if (hop.kind !== "write") return [];
    const losses = path.filter((other) => other.kind === "loss" && other.node === hop.node && other.at === hop.until);
    const until = hop.until === null ? Infinity : lineAtNode(run, hop.until, hop.node, ["sync", "loss"]);
    return [{ lane: diskOf(hop.node), from: hop.line, until: losses.at(-1)?.line ?? until, style: "unsynced" }];
  });
  const cuts = run.cuts.map(({ line, until }) => ({
    lane: null,
    from: line,
    until: until === run.end ? Infinity : lineAtNode(run, until, null, ["repair", "fault"]),
    style: "cut",
  }));
  return [...operations, ...absences, ...writes, ...cuts];
}
