// Messages between nodes, as arrows.

// With more arrows than this in view there is no room for their numbers.
const MOST_CAPTIONS = 40;

function drawArrows(c) {
  const visible = [];
  model.arrows.each(state.start, state.end, (arrow) => {
    const isWanted = passesWhy(arrow[OUTCOME] === "arrived" ? arrow[END] : arrow[LINE]);
    if (isWanted && view.places.has(nodeLane(arrow[FROM])) && view.places.has(nodeLane(arrow[TO]))) visible.push(arrow);
  });
  if (visible.length > MOST_ARROWS) {
    c.fillStyle = ink.faint;
    const text = `${visible.length.toLocaleString("en")} messages here: zoom in to see them`;
    c.fillText(text, view.width - c.measureText(text).width - 8, AXIS + NETWORK / 2);
    return;
  }
  const segments = visible.map(segmentOf);
  visible.forEach((arrow, i) => {
    const selected = state.selected !== null && [arrow[LINE], arrow[END]].includes(state.selected);
    c.globalAlpha = selected || state.why ? 1 : visible.length > 600 ? 0.35 : 0.75;
    c.lineWidth = selected ? 3 : state.why ? 1.4 : 1;
    drawArrow(c, segments[i], messageInk(arrow[MESSAGE_KIND]), arrow[OUTCOME]);
    hit(arrow[LINE], messageText(arrow), segments[i]);
  });
  c.globalAlpha = 1;
  if (!state.why && visible.length > MOST_CAPTIONS) return;
  // The latest arrows are closest to a failure, so they get their room first.
  for (let i = visible.length - 1; i >= 0; i--) {
    const hasRoom = state.why || visible.length <= MOST_CAPTIONS / 4 || segments[i].x2 - segments[i].x1 >= 20;
    if (hasRoom) captionArrow(c, visible[i], segments[i]);
  }
}

function segmentOf(arrow) {
  const y1 = view.places.get(nodeLane(arrow[FROM])).middle,
    to = view.places.get(nodeLane(arrow[TO])).middle;
  const x1 = Math.max(view.x(arrow[SENT]), state.why ? GUTTER : -Infinity);
  // A message that was lost at the start is drawn as a third of an arrow.
  if (arrow[OUTCOME] === "lost_at_start")
    return { x1, y1, x2: x1 + Math.min(14, Math.abs(to - y1) / 5), y2: y1 + (to - y1) / 3 };
  const x2 = Math.min(view.x(arrow[ARRIVAL]), state.why ? view.width : Infinity);
  // The head must not hide under the number of a step.
  const share = state.why ? 1 - 9 / Math.max(9, Math.hypot(x2 - x1, to - y1)) : 1;
  return { x1, y1, x2: x1 + (x2 - x1) * share, y2: y1 + (to - y1) * share };
}

function drawArrow(c, { x1, y1, x2, y2 }, colour, outcome, dash = outcome === "arrived" ? [] : [4, 3]) {
  const isLost = outcome.startsWith("lost");
  c.strokeStyle = c.fillStyle = isLost ? ink.bad : colour;
  c.setLineDash(dash);
  c.beginPath();
  c.moveTo(x1, y1);
  c.lineTo(x2, y2);
  c.stroke();
  c.setLineDash([]);
  if (isLost) cross(c, x2, y2, 3.5);
  else if (outcome === "arrived") head(c, x1, y1, x2, y2);
}

// The numbers of a message, such as `prev 7@2 +1`. The colour of the arrow shows the most common kinds.
function captionArrow(c, arrow, { x1, y1, x2, y2 }) {
  if (arrow[OUTCOME] !== "arrived") return;
  const kind = arrow[MESSAGE_KIND];
  const text = run.lines[arrow[LINE]][TEXT].slice(arrow[CAPTION]).trim();
  const colour = messageInk(kind) === ink.vote ? ink.vote : ink.append;
  [0.5, 0.68, 0.32, 0.8, 0.2].some((share) => {
    const x = x1 + (x2 - x1) * share;
    return GUTTER < x && x < view.width && caption(c, text, x, y1 + (y2 - y1) * share, colour);
  });
}

function messageText(arrow) {
  const took = ((arrow[ARRIVAL] - arrow[SENT]) / 1e6).toFixed(2);
  const outcomes = {
    arrived: `arrived after ${took}ms`,
    in_transit: "still in transit at the end of the run",
    lost_at_start: "lost",
    lost_at_end: `lost on arrival, after ${took}ms`,
  };
  return `${run.lines[arrow[LINE]][TEXT]}\n${outcomes[arrow[OUTCOME]]}`;
}

function head(c, x1, y1, x2, y2) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  c.beginPath();
  c.moveTo(x2, y2);
  c.lineTo(x2 - 7 * Math.cos(angle - 0.35), y2 - 7 * Math.sin(angle - 0.35));
  c.lineTo(x2 - 7 * Math.cos(angle + 0.35), y2 - 7 * Math.sin(angle + 0.35));
  c.fill();
}

function cross(c, x, y, r) {
  c.lineWidth = Math.max(c.lineWidth, 1.5);
  c.beginPath();
  c.moveTo(x - r, y - r);
  c.lineTo(x + r, y + r);
  c.moveTo(x + r, y - r);
  c.lineTo(x - r, y + r);
  c.stroke();
}
