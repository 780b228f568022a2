// The log of each node at the cursor: one cell per entry, in the colour of its term.

const LOG_HEAD = 18,
  LOG_ROW = 21,
  CELL_HEIGHT = 15;

function sizeLogs() {
  byId("logs").style.height = LOG_HEAD + run.nodes * LOG_ROW + 2 + "px";
}

// Replays the changes of a log up to `line`. `terms[i]` is the term of the entry with index `i`.
function logAt(node, line) {
  const terms = [];
  let snapshot = [0, 0],
    last = 0;
  for (const change of model.byNode.logs[node]) {
    if (change.line > line) break;
    ({ snapshot, last } = change);
    for (let i = 0; i < change.terms.length; i++) terms[last - change.terms.length + 1 + i] = change.terms[i];
  }
  const isDown = stateOf(node, line)[0] === "down";
  const { commit = 0, applied = 0 } = latest(model.byNode.progress[node], line) ?? {};
  return { node, terms, snapshot, last, commit, applied, isDown };
}

// The indexes to show, with null for each gap. If not all fit, those stay that are close to an end of a log, to a mark,
// or to an entry that the violation names.
function logColumns(logs, room) {
  const last = Math.max(...logs.map((log) => log.last));
  const first = Math.max(1, Math.min(...logs.map((log) => log.snapshot[0])) - 3);
  const named = run.named_indexes ?? [];
  const anchors = [...named, ...logs.flatMap((log) => [log.snapshot[0], log.applied, log.commit, log.last])].filter(
    (index) => index > 0,
  );
  const around = (radius) => {
    const near = anchors.flatMap((anchor) => Array.from({ length: 2 * radius + 1 }, (_, i) => anchor - radius + i));
    const indexes = [...new Set(near)].filter((index) => first <= index && index <= last).sort((a, b) => a - b);
    return indexes.flatMap((index, i) => (i > 0 && indexes[i - 1] + 1 < index ? [null, index] : [index]));
  };
  return around(firstAt(room, (radius) => around(radius + 1).length > room)).slice(-room);
}

function drawLogs() {
  if (byId("logs").hidden) return;
  const { context: c, width, height } = size(byId("logs"));
  const logs = Array.from({ length: run.nodes }, (_, i) => logAt(i + 1, cursor()));
  const cell = Math.max(28, c.measureText(Math.max(...logs.map((log) => log.last))).width + 8);
  const columns = logColumns(logs, Math.max(1, Math.floor((width - GUTTER - 16) / cell)));
  const x = (column) => GUTTER + 8 + column * cell;
  const after = (index) => x(columns.findLastIndex((other) => other !== null && other <= index) + 1);
  c.fillStyle = ink.panel;
  c.fillRect(0, 0, GUTTER, height);
  c.fillStyle = ink.faint;
  c.fillText("logs at the cursor", 8, LOG_HEAD / 2 + 1);
  logs.forEach((log, row) => c.fillText(`n${log.node}${log.isDown ? "  down" : ""}`, 8, LOG_HEAD + row * LOG_ROW + 8));
  c.textAlign = "center";
  columns.forEach((index, column) => c.fillText(index ?? "…", x(column + 0.5), LOG_HEAD / 2 + 1));
  logs.forEach((log, row) => {
    const y = LOG_HEAD + row * LOG_ROW,
      [base, baseTerm] = log.snapshot;
    c.globalAlpha = log.isDown ? 0.45 : 1;
    if (after(base) > x(0)) drawSnapshot(c, `${base}@${baseTerm}`, x(0), y, after(base) - x(0));
    columns.forEach((index, column) => {
      if (index !== null && base < index && index <= log.last)
        drawEntry(c, log.terms[index], index <= log.commit, x(column), y, cell);
    });
    if (log.isDown) return;
    drawCommitMark(c, after(log.commit), y);
    drawAppliedMark(c, after(log.applied), y + CELL_HEIGHT);
  });
  c.globalAlpha = 1;
  c.textAlign = "start";
}

function drawEntry(c, term, isCommitted, x, y, w) {
  c.fillStyle = termColour(term, isCommitted ? "leader" : "pre-candidate");
  c.fillRect(x + 1, y, w - 2, CELL_HEIGHT);
  c.fillStyle = isCommitted ? "#ffffff" : ink.ink;
  c.fillText(term ?? "?", x + w / 2, y + CELL_HEIGHT / 2 + 1, w - 4);
}

function drawSnapshot(c, last, x, y, w) {
  c.fillStyle = ink.line;
  c.fillRect(x + 1, y, w - 2, CELL_HEIGHT);
  c.fillStyle = ink.ink;
  c.fillText(w > 105 ? `snapshot ${last}` : last, x + w / 2, y + CELL_HEIGHT / 2 + 1, w - 4);
}

function drawCommitMark(c, x, y) {
  c.fillStyle = ink.ink;
  c.fillRect(x - 1.5, y - 1, 3, CELL_HEIGHT + 1);
}

function drawAppliedMark(c, x, y) {
  c.fillStyle = ink.accent;
  c.beginPath();
  c.arc(x, y + 1, 3.5, 0, 2 * Math.PI);
  c.fill();
}
