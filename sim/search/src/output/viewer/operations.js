// The operations of clients, their requests and replies, and the orders that do not give their answers.

function commandText(operation) {
  const member = run.cycle?.find((member) => run.operations[member.operation] === operation);
  return member ? `${member.label}: ${operation.command}` : operation.command;
}

// Empty in a recorded history, whose commands include the answer.
function outcomeText(operation) {
  const ends = { ok: operation.answer, fail: "failed", info: "unknown" };
  return operation.outcome === null || state.present < operation.until ? "…" : (ends[operation.outcome] ?? "");
}

function operationText(operation) {
  const outcome = outcomeText(operation);
  return outcome === "" ? commandText(operation) : `${commandText(operation)} ⇨ ${outcome}`;
}

function operationColour(operation) {
  if (state.present < operation.until) return ink.reply;
  if (operation === model.wrong) return ink.bad;
  if (operation.is_involved) return ink.accent;
  return { ok: ink.good, fail: ink.faint, info: ink.unsure }[operation.outcome] ?? ink.reply;
}

function drawOperations(c) {
  const involved = [],
    drawnUntil = new Map();
  model.operations.each(state.start, Math.min(state.end, state.present), (operation) => {
    const place = view.places.get(clientLane(operation.client));
    if (!place || !(passesWhy(operation.line) || passesWhy(operation.end))) return;
    const x = view.x(operation.from),
      w = Math.max(3, view.x(operation.until) - x);
    const h = Math.min(18, place.height - 3),
      box = { x, y: place.middle - h / 2, w, h };
    // Of several operations on one pixel, one is drawn.
    if (!operation.is_involved && drawnUntil.get(place) === Math.round(x + w)) return;
    drawnUntil.set(place, Math.round(x + w));
    hit(operation.line, `${laneName(clientLane(operation.client))} ${operationText(operation)}`, box);
    if (operation.is_involved) return involved.push([operation, box]);
    const strength = model.wrong === null || model.wrong.key === operation.key ? 1 : 0.25;
    drawOperation(c, box, operationColour(operation), strength, operation.end !== null);
    c.globalAlpha = strength;
    c.fillStyle = ink.ink;
    if (h >= 10) label(c, operationText(operation), x + 5, place.middle, w - 9);
    c.globalAlpha = 1;
  });
  for (const [operation, box] of involved) drawOperation(c, box, operationColour(operation), 1, operation.end !== null);
  involved.sort(([a], [b]) => (b === model.wrong) - (a === model.wrong));
  for (const [operation, box] of involved) captionOperation(c, operation, box);
}

function drawOperation(c, { x, y, w, h }, colour, strength, hasEnded) {
  c.fillStyle = colour;
  c.globalAlpha = strength * (colour === ink.bad ? 0.75 : 0.3);
  c.fillRect(x, y, w, h);
  c.globalAlpha = strength;
  c.fillRect(x, y, 2, h);
  if (hasEnded) c.fillRect(x + w - 2, y, 2, h);
  c.globalAlpha = 1;
}

// An operation that takes part in the violation can be read however short it is.
function captionOperation(c, operation, { x, y, w, h }) {
  c.save();
  c.font = "600 12px system-ui, sans-serif";
  const whole = operationText(operation),
    text = whole.length > 60 ? `${whole.slice(0, 28)}…${whole.slice(-28)}` : whole;
  const wide = c.measureText(text).width,
    middle = y + h / 2,
    centre = (Math.max(x, GUTTER) + x + w) / 2;
  const below = [centre, y + h + 8],
    left = [x - wide / 2 - 13, middle],
    above = [centre, y - 8];
  const isTall = view.places.get(clientLane(operation.client)).height >= 36;
  const places = [...(wide + 24 < w ? [[centre, middle]] : []), ...(isTall ? [below, left] : [left, below]), above];
  if (!places.some((place) => caption(c, text, ...place, operationColour(operation))) && operation === model.wrong) {
    view.captions = [];
    caption(c, text, ...left, ink.bad);
  }
  c.restore();
}

// Requests and replies of clients. Only the time of arrival is known, so the arrows are vertical.
function drawCalls(c) {
  const first = firstAt(run.calls.length, (i) => atLine(run.calls[i].line) >= state.start);
  const last = firstAt(run.calls.length, (i) => atLine(run.calls[i].line) > state.end);
  const calls = run.calls.slice(first, last).filter((call) => passesWhy(call.line));
  if (calls.length > MOST_CALLS) return;
  for (const call of calls) {
    const client = view.places.get(clientLane(call.client)),
      node = view.places.get(nodeLane(call.node));
    if (!client || !node) continue;
    const x = view.x(atLine(call.line)),
      top = node.middle + 9,
      bottom = client.middle - 9;
    const [y1, y2] = { reply: [top, bottom], request: [bottom, top], lost: [bottom, (top + bottom) / 2] }[call.what];
    const segment = { x1: x, y1, x2: x, y2 };
    c.globalAlpha = state.selected === call.line || state.why ? 1 : 0.5;
    c.lineWidth = state.selected === call.line ? 3 : 1;
    drawArrow(c, segment, ink.unsure, call.what === "lost" ? "lost" : "arrived", [2, 2]);
    hit(call.line, run.lines[call.line][TEXT], segment);
  }
  c.globalAlpha = 1;
}

// One row per order: the operations that get their answers, then the one that does not.
function showOrders() {
  const button = (position, className) => {
    const operation = run.operations[position];
    const made = element("button", className, operationText(operation));
    made.title = `${laneName(clientLane(operation.client))} ${operationText(operation)}`;
    made.addEventListener("click", () => select(operation.end ?? operation.line));
    return made;
  };
  const row = (order) =>
    element(
      "li",
      "",
      order.has_earlier ? "… → " : "",
      ...order.placed.flatMap((position) => [
        button(position, run.operations[position].is_involved ? "involved" : ""),
        " → ",
      ]),
      button(order.failing, "failing"),
      element("span", "instead", ` ✗ would be ${order.instead}`),
    );
  byId("order-list").replaceChildren(...run.orders.map(row));
  byId("orders").hidden = run.orders.length === 0;
}
