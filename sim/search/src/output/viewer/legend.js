// The legend. Its samples are drawn by the functions that draw the timeline, so that they cannot differ.

// Pairs of words, and a function that draws into 24 × 18 pixels.
function legendItems() {
  const band = (role) => (c) =>
    drawBand(c, { term: 1, role }, 1, 9 - 15 * ROLE_HEIGHTS[role], 22, 30 * ROLE_HEIGHTS[role]);
  const arrow = (colour, outcome, dash) => (c) => drawArrow(c, { x1: 1, y1: 14, x2: 19, y2: 5 }, colour, outcome, dash);
  const mark = (kind) => (c) => drawMark(c, kind, 12, { middle: 9, height: 0 }, false);
  const bar =
    (colour, strength = 1) =>
    (c) =>
      drawOperation(c, { x: 1, y: 3, w: 22, h: 12 }, colour, strength, true);
  const when = (condition, items) => (condition ? items : []);
  const kinds = new Set(run.lines.map((line) => line[KIND]));
  const isRaft = model.hasTerms && !run.has_own_words;
  return [
    ...when(state.why && !isHistory(), [
      ["fact", (c) => drawStepNumber(c, 2, true, 12, 9)],
      ["cause", (c) => drawStepNumber(c, 1, false, 12, 9)],
    ]),
    ...when(model.hasTerms && !isRaft, [
      ["leader", band("leader")],
      ["new role", mark("role")],
    ]),
    ...when(isRaft, [
      ["leader (one colour per term)", band("leader")],
      ["candidate", band("candidate")],
      ["pre-candidate", band("pre-candidate")],
      ["follower", band("follower")],
      ["new role or term", mark("role")],
      ["entries, heartbeat", arrow(ink.append, "arrived")],
      ["reply", arrow(ink.reply, "arrived")],
    ]),
    ...when(!isHistory(), [
      [isRaft ? "vote, other message" : "message", arrow(ink.vote, "arrived")],
      ["lost", arrow(ink.bad, "lost")],
      ["in transit", arrow(ink.append, "in_transit")],
      ["timeout", mark("timer")],
      [run.has_own_words ? "apply, new state" : "commit, apply", mark("log")],
      [run.is_of_server ? "other file operation" : "sync", mark("disk")],
      ...when(kinds.has("write"), [["write", mark("write")]]),
      ...when(kinds.has("sync"), [["synced", mark("sync")]]),
      ...when(kinds.has("loss"), [["data lost", mark("loss")]]),
      ...when(kinds.has("statement"), [["a client states a fact", mark("statement")]]),
      ["fault", mark("fault")],
      ["start, repair", mark("repair")],
    ]),
    ...when(run.cuts.length > 0, [["links cut", (c) => drawCut(c, 1, 1, 22, 16)]]),
    ...when(run.absences.length > 0, [
      ["down", (c) => drawAbsence(c, { paused: false }, 1, 2, 22, 14)],
      ["paused", (c) => drawAbsence(c, { paused: true }, 1, 2, 22, 14)],
    ]),
    ...when(run.calls.length > 0, [["request, answer", arrow(ink.unsure, "arrived", [2, 2])]]),
    ...when(run.operations.length > 0, [
      ["operation ok", bar(ink.good)],
      ["failed", bar(ink.faint)],
      ["unknown", bar(ink.unsure)],
      ["open", bar(ink.reply)],
    ]),
    ...when(model.wrong, [
      ["wrong answer", bar(ink.bad)],
      ["cannot be ordered with it", bar(ink.accent)],
    ]),
    ...when(model.wrong?.key, [["other key", bar(ink.good, 0.25)]]),
    ...when(!byId("logs").hidden, [
      ["committed entry of term 1", (c) => drawEntry(c, 1, true, 0, 1, 24)],
      ["not committed", (c) => drawEntry(c, 1, false, 0, 1, 24)],
      ["snapshot", (c) => drawSnapshot(c, "", 0, 1, 24)],
      ["commit index", (c) => drawCommitMark(c, 12, 2)],
      ["applied index", (c) => drawAppliedMark(c, 12, 8)],
    ]),
    ["cursor", (c) => drawArrow(c, { x1: 12, y1: 0, x2: 12, y2: 18 }, ink.accent, "in_transit")],
  ];
}

function drawLegend() {
  const items = legendItems(),
    samples = items.map(() => element("canvas", ""));
  byId("legend").replaceChildren(...items.map(([words], i) => element("li", "", samples[i], words)));
  items.forEach(([, drawSample], i) => {
    // The legend may be hidden at the moment, and then its samples measure nothing.
    const { context } = size(samples[i], 24, 18);
    context.textAlign = "center";
    drawSample(context);
  });
}
