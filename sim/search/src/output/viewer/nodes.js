// The lanes of the network and of the nodes: cut links, roles, absences and marks.

// A period that lasts to the end of the run is drawn beyond it, so that one which the last step begins can be seen.
const endX = ({ until, is_open = until === run.end }) => (is_open ? view.width : view.x(until));

function drawCuts(c, bottom) {
  if (!shows("fault")) return;
  model.cuts.each(state.start, state.end, (cut) => {
    const x = view.x(cut.from),
      w = Math.max(1.5, endX(cut) - x);
    c.fillStyle = ink.cut;
    c.globalAlpha = 0.35;
    c.fillRect(x, AXIS + NETWORK, w, bottom - AXIS - NETWORK);
    c.globalAlpha = 1;
    drawCut(c, x, AXIS, w, NETWORK - 2);
    label(c, "cut: " + cut.text, x + 4, AXIS + 11, w - 6);
    hit(cut.line, "cut: " + cut.text, { x, y: AXIS, w, h: NETWORK });
  });
}

function drawCut(c, x, y, w, h) {
  c.fillStyle = ink.cut;
  c.fillRect(x, y, w, h);
  c.fillStyle = ink.bad;
  c.fillRect(x, y + h - 2, w, 2);
}

function drawBands(c) {
  model.bands.each(state.start, state.end, (band) => {
    const place = view.places.get(nodeLane(band.node));
    if (!place) return;
    const x = view.x(band.from),
      w = Math.max(1, endX(band) - x);
    const h = Math.min(place.height, 48) * ROLE_HEIGHTS[band.role],
      y = place.middle - h / 2;
    drawBand(c, band, x, y, w, h);
    if (!model.hasTerms) return;
    if (place.height >= (band.role === "leader" ? 26 : 40)) {
      const inside = band.role === "leader" && !state.why,
        text = `${band.role} @${band.term}`;
      const left = Math.max(x, GUTTER) + 4,
        wide = c.measureText(text).width,
        middle = inside ? place.middle : Math.min(y, place.middle - 7) - 7;
      if (left + wide < x + w) {
        c.fillStyle = inside ? "#ffffff" : ink.faint;
        c.fillText(text, left, middle);
        view.captions.push({ x: left, y: middle - 6, w: wide, h: 12 });
      }
    }
    hit(band.line, `${laneName(nodeLane(band.node))} ${band.role} ${run.has_own_words ? "@" : "in term "}${band.term}`, { x, y, w, h });
  });
  model.absences.each(state.start, state.end, (absence) => {
    const place = view.places.get(nodeLane(absence.node));
    if (!place) return;
    const x = Math.max(view.x(absence.from), GUTTER),
      w = Math.max(2, Math.min(endX(absence), view.width) - x);
    const h = Math.min(place.height, 48) * 0.5,
      y = place.middle - h / 2;
    drawAbsence(c, absence, x, y, w, h);
    const word = absence.paused ? "paused" : "down";
    if (w > 56) {
      c.fillStyle = ink.background;
      c.fillRect(x + 10, place.middle - 7, c.measureText(word).width + 6, 14);
      c.fillStyle = absence.paused ? ink.unsure : ink.bad;
      c.fillText(word, x + 13, place.middle);
    }
    hit(absence.line, `${laneName(nodeLane(absence.node))} ${word}`, { x, y, w, h });
  });
}

function drawBand(c, { term, role }, x, y, w, h) {
  c.fillStyle = termColour(term, role);
  c.fillRect(x, y, w, h);
  if (role !== "pre-candidate" && role !== "candidate") return;
  c.strokeStyle = ink.vote;
  c.lineWidth = 1.5;
  c.setLineDash(role === "candidate" ? [] : [3, 2]);
  c.strokeRect(x, y, w, h);
  c.setLineDash([]);
}

function drawAbsence(c, absence, x, y, w, h) {
  c.save();
  c.beginPath();
  c.rect(x, y, w, h);
  c.clip();
  c.strokeStyle = absence.paused ? ink.unsure : ink.bad;
  c.globalAlpha = 0.55;
  c.lineWidth = 1;
  c.beginPath();
  for (let offset = x - h - (x % 7); offset < x + w; offset += 7) {
    c.moveTo(offset, y + h);
    c.lineTo(offset + h, y);
  }
  c.stroke();
  c.restore();
}

// All other events are marks at their time. Of several equal marks on one pixel, one is drawn.
function drawMarks(c) {
  const marks = model.marks;
  const first = firstAt(marks.length, (i) => atLine(marks[i]) >= state.start);
  const last = firstAt(marks.length, (i) => atLine(marks[i]) > state.end);
  const drawn = new Set(),
    kinds = Object.keys(MARK_OFFSETS);
  const crowded = !state.why && last - first > 1000;
  for (let i = first; i < last; i++) {
    const index = marks[i],
      line = run.lines[index],
      kind = line[KIND];
    if (!shows(kind) || !passesWhy(index) || (state.why && kind === "role")) continue;
    const lane = model.clientOf.has(index) ? clientLane(model.clientOf.get(index)) : nodeLane(line[NODE]);
    const place = line[NODE] === null ? { middle: AXIS + NETWORK - 9, height: 0 } : view.places.get(lane);
    if (!place) continue;
    const x = view.x(line[AT]);
    const pixel = (Math.round(x) * kinds.length + kinds.indexOf(kind)) * 1000 + lane;
    if (drawn.has(pixel)) continue;
    drawn.add(pixel);
    drawMark(c, kind, x, place, crowded);
    hit(index, line[TEXT], {
      x1: x,
      y1: place.middle + markOffset(kind, place),
      x2: x,
      y2: place.middle + markOffset(kind, place),
    });
  }
}

// The kinds of lines that have a mark, each with its distance from the middle of the lane.
const MARK_OFFSETS = {
  role: 0,
  timer: -0.32,
  log: 0.34,
  disk: 0.44,
  write: 0.24,
  sync: 0.42,
  loss: 0.3,
  statement: -0.3,
  fault: 0,
  repair: -0.4,
};
const markOffset = (kind, place) => MARK_OFFSETS[kind] * Math.min(place.height, 52);

function drawMark(c, kind, x, place, crowded) {
  const y = place.middle + markOffset(kind, place);
  c.lineWidth = 1.5;
  if (crowded && (kind === "timer" || kind === "log")) {
    c.fillStyle = kind === "timer" ? ink.vote : ink.accent;
    c.fillRect(x - 0.5, y - 2, 1, 4);
    return;
  }
  switch (kind) {
    case "role":
      c.fillStyle = ink.ink;
      c.fillRect(x - 0.75, y - 9, 1.5, 18);
      break;
    case "timer":
      c.strokeStyle = ink.vote;
      c.beginPath();
      c.arc(x, y, 3, 0, 2 * Math.PI);
      c.stroke();
      break;
    case "log":
      c.fillStyle = ink.accent;
      c.beginPath();
      c.moveTo(x, y - 3);
      c.lineTo(x + 3, y + 3);
      c.lineTo(x - 3, y + 3);
      c.fill();
      break;
    case "disk":
      c.fillStyle = ink.reply;
      c.fillRect(x - 1, y - 1, 2, 3);
      break;
    case "write":
      c.fillStyle = ink.ink;
      c.fillRect(x - 2, y - 2, 4, 4);
      break;
    case "sync":
      c.fillStyle = ink.good;
      c.fillRect(x - 3, y - 1, 6, 3);
      break;
    case "loss":
      c.fillStyle = ink.bad;
      c.fillRect(x - 5, y - 5, 10, 10);
      c.strokeStyle = ink.background;
      cross(c, x, y, 2.5);
      break;
    case "statement":
      c.fillStyle = ink.accent;
      c.beginPath();
      c.arc(x, y, 3, 0, 2 * Math.PI);
      c.fill();
      break;
    case "repair":
      c.fillStyle = ink.good;
      c.fillRect(x - 1, y - 4, 2, 8);
      c.fillRect(x - 4, y - 1, 8, 2);
      break;
    default:
      c.strokeStyle = ink.bad;
      cross(c, x, y, 4);
  }
}
