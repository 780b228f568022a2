// Pointer, keys and buttons, and `showRun`, which fills the page.

// The closest shape under the pointer. Points and arrows take precedence over areas.
function under(x, y) {
  let best = null,
    least = 6;
  for (const shape of state.hits) {
    if (shape.w === undefined) {
      const distance = toSegment(x, y, shape);
      if (distance < least) [best, least] = [shape, distance];
    }
  }
  if (best) return best;
  for (let i = state.hits.length - 1; i >= 0; i--) {
    const s = state.hits[i];
    if (s.w !== undefined && x >= s.x - 1 && x <= s.x + s.w + 1 && y >= s.y - 2 && y <= s.y + s.h + 2) return s;
  }
  return null;
}

function toSegment(x, y, { x1, y1, x2, y2 }) {
  const dx = x2 - x1,
    dy = y2 - y1,
    length = dx * dx + dy * dy;
  const t = length === 0 ? 0 : Math.min(1, Math.max(0, ((x - x1) * dx + (y - y1) * dy) / length));
  return Math.hypot(x - x1 - t * dx, y - y1 - t * dy);
}

function timeAt(x) {
  const [start, end] = visiblePart();
  return fromAxis(start + (end - start) * shareAt(x));
}

let drag = null;
canvas.addEventListener("pointerdown", (event) => {
  drag = { x: event.offsetX, part: visiblePart(), moved: false };
  canvas.setPointerCapture(event.pointerId);
});
canvas.addEventListener("pointermove", (event) => {
  if (drag) {
    if (Math.abs(event.offsetX - drag.x) > 3) drag.moved = true;
    canvas.classList.toggle("dragging", drag.moved);
    if (drag.moved) pan(shareAt(drag.x) - shareAt(event.offsetX), drag.part);
    hideTip();
    return;
  }
  const shape = event.offsetX < GUTTER ? null : under(event.offsetX, event.offsetY);
  canvas.classList.toggle("pointing", shape !== null);
  if (shape) showTip(shape.text, event.offsetX, event.offsetY);
  else hideTip();
});
canvas.addEventListener("pointerup", (event) => {
  const isClick = drag && !drag.moved;
  drag = null;
  canvas.classList.remove("dragging");
  if (!isClick) return;
  if (event.shiftKey) {
    const clicked = [...view.places].find(
      ([, { top, height }]) => top <= event.offsetY && event.offsetY < top + height,
    );
    if (clicked) showAlone(state.lanes, model.lanes, clicked[0]);
  } else if (event.offsetX >= GUTTER) {
    select(under(event.offsetX, event.offsetY)?.line ?? lineAt(timeAt(event.offsetX)));
  }
});
canvas.addEventListener("pointercancel", () => {
  drag = null;
});
canvas.addEventListener("pointerleave", hideTip);
canvas.addEventListener("dblclick", (event) => zoom(0.4, shareAt(event.offsetX)));
canvas.addEventListener(
  "wheel",
  (event) => {
    event.preventDefault();
    if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) pan((event.deltaX + event.deltaY) / 1500);
    else zoom(1.0015 ** event.deltaY, shareAt(event.offsetX));
  },
  { passive: false },
);

function showTip(text, x, y) {
  const tip = byId("tip");
  tip.textContent = text;
  tip.style.display = "block";
  tip.style.left = Math.max(0, Math.min(x + 14, canvas.clientWidth - tip.offsetWidth - 6)) + "px";
  tip.style.top = Math.max(0, Math.min(y + 16, canvas.clientHeight - tip.offsetHeight - 6)) + "px";
}

function hideTip() {
  byId("tip").style.display = "none";
}

let dragsOverview = false;
const overviewTo = (event) => centre(runStart() + (event.offsetX / Math.max(1, overview.clientWidth)) * runLength());
overview.addEventListener("pointerdown", (event) => {
  dragsOverview = true;
  overview.setPointerCapture(event.pointerId);
  overviewTo(event);
});
overview.addEventListener("pointermove", (event) => {
  if (dragsOverview) overviewTo(event);
});
overview.addEventListener("pointerup", () => {
  dragsOverview = false;
});
overview.addEventListener("pointercancel", () => {
  dragsOverview = false;
});

list.addEventListener("scroll", () => {
  if (run === null || !list.checkVisibility()) return;
  state.scrollTop = list.scrollTop;
  if (!state.why) drawRows();
});
list.addEventListener("click", (event) => {
  const row = event.target.closest("[data-line]");
  if (row) select(Number(row.dataset.line));
});

const search = byId("search");
function searchFor(text) {
  search.value = text;
  state.search = text.toLowerCase();
  refilter();
  // The explanation has only a few of the lines.
  const isElsewhere = state.why && state.shown.length === 0 && run.lines.some((_, line) => lineMatches(line));
  if (isElsewhere && text !== "") switchView(false);
  list.scrollTop = 0;
  if (state.shown.includes(state.selected)) scrollToLine(state.selected);
  document.dispatchEvent(new Event("searchchange"));
}
search.addEventListener("input", () => searchFor(search.value));

// A key stands for a button, and does nothing while that button is hidden or disabled.
const pressing = (id) => () => press(byId(id));
function press(button) {
  if (button.checkVisibility()) button.click();
}

const keys = {
  ArrowDown: () => step(1),
  j: () => step(1),
  ArrowUp: () => step(-1),
  k: () => step(-1),
  PageDown: () => step(20),
  PageUp: () => step(-20),
  Home: () => step(-run.lines.length),
  End: () => step(run.lines.length),
  ArrowLeft: () => pan(-0.2),
  ArrowRight: () => pan(0.2),
  "+": pressing("in"),
  "=": pressing("in"),
  "-": pressing("out"),
  0: pressing("to-all"),
  ...Object.fromEntries(KINDS.map((_, i) => [i + 1, () => press(byId("kinds").children[i])])),
  v: pressing("to-focus"),
  d: pressing("theme"),
  w: pressing("show-why"),
  l: pressing("show-logs"),
  "?": pressing("show-legend"),
  m: () => {
    if (model.otherEnd.has(state.selected)) select(model.otherEnd.get(state.selected));
  },
  "/": () => search.focus(),
  Escape: () => (state.search === "" ? select(null) : searchFor("")),
};
byId("viewer").addEventListener("keydown", (event) => {
  if (run === null || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target !== search) {
    if (!Object.hasOwn(keys, event.key)) return;
    keys[event.key]();
  } else if (event.key === "Escape" || event.key === "Enter") {
    if (event.key === "Escape") searchFor("");
    search.blur();
    list.focus();
  } else return;
  event.preventDefault();
});

// ---- Buttons ------------------------------------------------------------------------------------------------

// A button that shows or hides one of `all`. `shown` has those that are shown.
function chip(word, shown, all, member) {
  const button = element("button", "", word);
  button.title = "Show or hide; shift-click to show only this";
  button.setAttribute("aria-pressed", "true");
  button.addEventListener("click", (event) => {
    if (event.shiftKey) return showAlone(shown, all, member);
    if (!shown.delete(member)) shown.add(member);
    filtersChanged();
  });
  return button;
}

// A second time shows all again.
function showAlone(shown, all, member) {
  const wanted = shown.size === 1 && shown.has(member) ? all : [member];
  shown.clear();
  for (const each of wanted) shown.add(each);
  filtersChanged();
}

function filtersChanged() {
  KINDS.forEach((kind, i) => byId("kinds").children[i].setAttribute("aria-pressed", String(shows(kind))));
  model.lanes.forEach((lane, i) =>
    byId("lanes").children[i].setAttribute("aria-pressed", String(state.lanes.has(lane))),
  );
  refilter();
  if (state.selected !== null) scrollToLine(state.selected);
}

function showPanel(id, isShown) {
  byId(id).hidden = !isShown;
  byId("show-" + id).setAttribute("aria-pressed", String(isShown));
  repaint();
}

const THEME_KEY = "seaworthy-theme";

// A browser may refuse its storage to a page. Then the theme lasts only until the page is closed.
function withStorage(use) {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}

function setTheme(theme) {
  if (theme !== null) document.documentElement.dataset.theme = theme;
  repaint();
}

function switchTheme() {
  const theme = isDark ? "light" : "dark";
  withStorage((storage) => storage.setItem(THEME_KEY, theme));
  setTheme(theme);
}

function repaint() {
  if (run === null) return;
  readColours();
  drawLegend();
  redraw();
}

byId("show-why").addEventListener("click", () => switchView(byId("show-why").ariaPressed !== "true"));
byId("previous-step").addEventListener("click", () => step(-1));
byId("next-step").addEventListener("click", () => step(1));
byId("to-focus").addEventListener("click", toFocus);
byId("to-all").addEventListener("click", lookAtAll);
byId("in").addEventListener("click", () => zoom(0.6));
byId("out").addEventListener("click", () => zoom(1 / 0.6));
byId("theme").addEventListener("click", switchTheme);
for (const id of ["logs", "legend"]) byId("show-" + id).addEventListener("click", () => showPanel(id, byId(id).hidden));
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", repaint);
new ResizeObserver(redraw).observe(canvas);
new ResizeObserver(restorePlaceInList).observe(list);
setTheme(withStorage((storage) => storage.getItem(THEME_KEY)));

// Shows a run in place of the one before. `place` is a fragment such as `why` or `t=3.52`.
function showRun(data, place = "") {
  loadRun(data);
  const identity = isHistory() ? "" : `seed ${run.seed} · fingerprint ${run.fingerprint} · `;
  byId("name").textContent = run.scenario;
  byId("identity").textContent = `${identity}seaworthy ${run.version}`;
  const claim = run.claim === "" ? [] : ["The claim under test: ", element("q", "", run.claim), " "];
  byId("claim").replaceChildren(...claim, (run.remarks ?? []).join(" "));
  byId("verdict").replaceChildren(...statement(run.headline));
  byId("verdict").className = run.conclusion;
  byId("notes").replaceChildren(...paragraphs(run.why?.notes ?? []));
  byId("kinds").replaceChildren(...KINDS.map((kind, i) => chip(KIND_WORDS[i], state.kinds, KINDS, kind)));
  byId("lanes").replaceChildren(...model.lanes.map((lane) => chip(laneName(lane), state.lanes, model.lanes, lane)));
  byId("to-focus").disabled = run.focus === null;
  byId("show-why").disabled = model.whyTimes.length === 0;
  byId("show-logs").disabled = !run.logs.some((change) => change.last > 0);
  search.value = "";
  showOrders();
  sizeLogs();
  // In a low window the page scrolls, so that all lanes stay readable.
  byId("picture").style.minHeight = 160 + run.nodes * (LOG_ROW + 14) + model.lanes.length * 14 + "px";
  showPanel("logs", !byId("show-logs").disabled);
  showFragment(place);
}
