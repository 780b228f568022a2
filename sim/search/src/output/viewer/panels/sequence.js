// The sequence diagram of a server's failure. Time runs down, one row per event, because the events are microseconds
// or seconds apart. It is made of elements, so that its texts wrap and can be copied.

/* global byId, element, isNodeLane, lengthText, paragraphs, seconds, sequenceRows, statement */
/** @typedef {import("./shared").Row} SequenceRow */
/** @typedef {import("./shared").Span} Span */

// In pixels.
const LANE_WIDTH_MAX = 104,
  LANE_WIDTH_MIN = 36,
  LANE_MARGIN = 24;
const VALUE_COLOURS = 3;
// The styles of spans, each with its words in the key.
const SPAN_WORDS = { unsynced: "not synced", down: "down", paused: "paused", cut: "links cut", open: "operation" };

/**
 * Fills the diagram, and returns the lines of its rows. Unless it `isWhole`, rows are left out until it needs no scrolling.
 * @param {import("./shared").Run} run
 * @param {import("./shared").Why} why
 * @param {boolean} isWhole
 * @param {number | null} selected The line whose row is never left out.
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawSequence(run, why, isWhole, selected) {
  const { rows, spans } = sequenceRows(run, why),
    diagram = byId("diagram"),
    ends = run.lines.filter(([, , , kind]) => kind === "end").map(([, , , , text]) => text);
  byId("lead").replaceChildren(...statement(why.lead.join(" ")));
  byId("circumstances").replaceChildren(...paragraphs(why.notes));
  byId("ends").replaceChildren(...ends.map((text) => element("li", "", text)));
  const drawn = fillDiagram(rows, spans, run.services);
  let excess = diagram.scrollHeight - diagram.clientHeight;
  const kept = new Set(rows);
  for (const row of rows.filter((row) => row.rank < Infinity).sort((a, b) => a.rank - b.rank)) {
    if (excess <= 0) break;
    if (row.line === selected) continue;
    excess -= drawn[rows.indexOf(row)].offsetHeight;
    kept.delete(row);
  }
  const more = byId("more-rows");
  more.hidden = kept.size === rows.length;
  more.textContent = isWhole ? "show fewer rows" : `show ${rows.length - kept.size} more`;
  if (!isWhole && kept.size < rows.length) fillDiagram([...kept], spans, run.services);
  return (isWhole ? rows : [...kept]).map((row) => row.line);
}

/**
 * The clients, and then each node with its disk.
 * @param {SequenceRow[]} rows
 */
function lanesOfRows(rows) {
  const used = rows.flatMap((row) => [row.lane ?? [], row.from ?? []].flat());
  const lanes = new Set(used.flatMap((lane) => [lane, lane.replace(/ disk$/, "")]));
  const isNode = (/** @type {string} */ lane) => Number(isNodeLane(lane));
  return [...lanes].sort((a, b) => isNode(a) - isNode(b) || a.localeCompare(b, "en", { numeric: true }));
}

/**
 * Returns the elements of the rows.
 * @param {SequenceRow[]} rows
 * @param {Span[]} spans
 * @param {string[]} [services]
 */
function fillDiagram(rows, spans, services) {
  const name = (/** @type {string} */ lane) => lane.replace(/^n(\d+)/, (node, id) => services?.[id - 1] ?? node);
  const diagram = byId("diagram"),
    lanes = lanesOfRows(rows),
    values = [...new Set(rows.flatMap((row) => row.value ?? []))];
  const room = diagram.clientWidth * Number(getComputedStyle(diagram).getPropertyValue("--lanes-share")),
    share = room / Math.max(1, lanes.length),
    width = Math.round(Math.min(Math.max(share, LANE_WIDTH_MIN), LANE_WIDTH_MAX));
  const x = (/** @type {string} */ lane) => LANE_MARGIN + (lanes.indexOf(lane) + 0.5) * width;
  diagram.style.setProperty("--lanes", `${Math.max(lanes.length, 1) * width + 2 * LANE_MARGIN}px`);
  diagram.style.setProperty("--lane-width", `${width}px`);
  byId("lane-names").replaceChildren(
    ...lanes.map((lane) => placed(lane.endsWith(" disk") ? "host of-disk" : "host", x(lane), name(lane))),
  );
  const drawn = rows.map((row, i) => {
    const gap = i === 0 || row.at === rows[i - 1].at ? "" : `+${lengthText(row.at - rows[i - 1].at)}`;
    const drawing = element("div", "drawing", ...lanes.flatMap((lane) => lifeline(lane, x(lane), row, spans)));
    drawing.append(...shapesOfRow(row, x));
    drawing.classList.toggle("cut", styleAt(spans, null, row.line + 0.5) === "cut");
    const time = element("time", "", seconds(row.at), element("small", "", gap));
    const text = element("p", "", ...(row.shape === "print" ? [row.text] : statement(row.text)));
    const made = element("div", `hop is-${row.shape}`, time, drawing, text);
    if (row.value !== undefined) made.classList.add(`value-${values.indexOf(row.value) % VALUE_COLOURS}`);
    made.dataset.line = String(row.line);
    return made;
  });
  byId("hops").replaceChildren(...drawn);
  const key = Object.entries(SPAN_WORDS).filter(([name]) => byId("hops").querySelector(`.${name}`));
  byId("span-key").replaceChildren(...key.flatMap(([name, words]) => [element("i", name), words]));
  return drawn;
}

/**
 * @param {string} className
 * @param {number} x
 * @param {string} [text]
 */
function placed(className, x, text = "") {
  const made = element("span", className, text);
  made.style.left = `${x}px`;
  return made;
}

/**
 * The part of a lane in one row: above its mark, and below it.
 * @param {string} lane
 * @param {number} x
 * @param {SequenceRow} row
 * @param {Span[]} spans
 */
function lifeline(lane, x, row, spans) {
  // A band may have no line of its own.
  const below = row.lane === null ? row.line - 0.5 : row.line + 0.5;
  return [
    placed(`above ${styleAt(spans, lane, row.line - 0.5)}`, x),
    placed(`below ${styleAt(spans, lane, below)}`, x),
  ];
}

/**
 * @param {Span[]} spans
 * @param {string | null} lane
 * @param {number} position Between two lines of the trace.
 */
function styleAt(spans, lane, position) {
  return spans.find((span) => span.lane === lane && span.from < position && position < span.until)?.style ?? "";
}

/**
 * @param {SequenceRow} row
 * @param {(lane: string) => number} x
 */
function shapesOfRow({ lane, from, label, shape }, x) {
  if (lane === null) return [];
  if (from === undefined) return [placed(label === "" ? "dot" : "tag", x(lane), label)];
  const isAnswer = shape === "answer" || shape === "wrong";
  const arrow = placed(x(from) < x(lane) ? "arrow right" : "arrow left", Math.min(x(from), x(lane)));
  arrow.style.width = `${Math.abs(x(from) - x(lane))}px`;
  if (label !== "") arrow.append(element("span", isAnswer ? "tag" : "carried", label));
  return [arrow];
}
