// The start of a page that contains its run, with the panels that only such a page has.
// The address follows the cursor, so that it is a link to that moment.

// The sequence diagram is the explanation of a server's run.
let isSequenceWhole = false;
function showSequence() {
  const isShown = state.why && run.is_of_server === true;
  document.body.classList.toggle("in-sequence", isShown);
  byId("sequence").hidden = !isShown;
  showViewButtons();
  // The diagram shows its rows whatever the search.
  if (isShown && enlarged === "" && state.search !== "") return searchFor("");
  if (!isShown || enlarged !== "") return;
  state.shown = [...new Set(drawSequence(run, run.why, isSequenceWhole, state.selected))].sort((a, b) => a - b);
  markChosenRow();
}

// Each button leads to its view from any other.
function showViewButtons() {
  byId("to-timeline").hidden = byId("sequence").hidden && enlarged === "";
  byId("show-why").setAttribute("aria-pressed", String(state.why && enlarged === ""));
}

function markChosenRow() {
  for (const row of byId("hops").children) row.classList.toggle("chosen", Number(row.dataset.line) === state.selected);
}

// The one of `PANELS` that fills the page, or "" for none.
const PANELS = ["output", "plots"];
let enlarged = "";
function enlarge(panel) {
  document.body.dataset.large = enlarged = panel;
  for (const id of PANELS) byId("show-" + id).setAttribute("aria-pressed", String(id === panel));
  byId("output").hidden = panel !== "output";
  showViewButtons();
  if (panel === "output") drawOutput(run, state.selected ?? run.focus);
  updateAddress();
}

// The diagram has only a few of the events, and the plots have none, so a search goes on to the timeline.
function followSearch() {
  if (enlarged === "output") drawOutput(run, state.selected ?? run.focus);
  else if (state.search === "") showSequence();
  else {
    enlarge("");
    if (!byId("sequence").hidden) switchView(false);
  }
}

function showOnTimeline(line) {
  enlarge("");
  switchView(false);
  if (!lineMatches(line)) searchFor("");
  showLine(line);
}

const onRow = (handle) => (event) => {
  const row = event.target.closest("[data-line]");
  if (row) handle(Number(row.dataset.line));
};

document.addEventListener("whychange", showSequence);
document.addEventListener("cursorchange", () => {
  // A link can select a row that the diagram has left out.
  if (state.why && state.selected !== null && !state.shown.includes(state.selected)) showSequence();
  markChosenRow();
  document.querySelector(".hop.chosen")?.scrollIntoView({ block: "nearest" });
  updateAddress();
});
new ResizeObserver(showSequence).observe(byId("sequence"));
byId("to-timeline").addEventListener("click", () => switchView(false));
byId("hops").addEventListener("click", onRow(select));
byId("hops").addEventListener("dblclick", onRow(showOnTimeline));
byId("more-rows").addEventListener("click", () => {
  isSequenceWhole = !isSequenceWhole;
  showSequence();
});

for (const id of PANELS) byId("show-" + id).addEventListener("click", () => enlarge(enlarged === id ? "" : id));
for (const id of ["show-why", "to-timeline"]) byId(id).addEventListener("click", () => enlarge(""));
document.addEventListener("searchchange", followSearch);
// This captures the keys before they move the cursor of the hidden list.
document.addEventListener("keydown", (event) => enlarged === "output" && event.target !== search && scrollOutput(event), true);
byId("output").addEventListener("dblclick", onRow(showOnTimeline));

// The plots show the whole run, so only a new size or new colours change them.
let plottedWith = "";
document.addEventListener("draw", () => {
  const now = `${byId("plots").clientWidth} ${byId("plots").clientHeight} ${isDark}`;
  if (!byId("plots").hidden && now !== plottedWith) drawPlots(run);
  plottedWith = now;
});
new ResizeObserver(redraw).observe(byId("plots"));
byId("plots").addEventListener("click", ({ offsetX, target }) =>
  showOnTimeline(lineAt(plottedTime(run, offsetX, target.clientWidth))),
);

// In a low window the page scrolls, but the list ends at the window's edge, so that its last lines can be seen.
const placeList = new ResizeObserver(() =>
  document.body.style.setProperty("--above-list", byId("side").parentElement.offsetTop + "px"),
);
for (const part of document.querySelectorAll("header, nav, #cycle")) placeList.observe(part);

const writeAddress = () => history.replaceState(null, "", "#" + [fragment(), enlarged].filter(Boolean).join("&"));
document.addEventListener("click", writeAddress);

// Browsers limit how often the address may change, and a key that is held down would exceed that.
let addressTimer = 0;
function updateAddress() {
  clearTimeout(addressTimer);
  addressTimer = setTimeout(writeAddress, 300);
}

function showPanelOfAddress() {
  const fields = new URLSearchParams(location.hash.slice(1));
  enlarge(PANELS.find((id) => fields.has(id) && !byId("show-" + id).hidden) ?? "");
}

showRun(JSON.parse(byId("run").textContent), location.hash.slice(1));
drawOrigin(run.origin);
drawCycle(run);
byId("plots").hidden = isHistory() || !run.operations.some((operation) => operation.outcome !== null);
byId("show-plots").hidden = byId("plots").hidden;
byId("show-output").hidden = outputByNode(run).size === 0;
document.body.classList.toggle("of-history", isHistory());
document.title = isHistory() ? run.scenario : `${run.scenario} · seed ${run.seed}`;
showPanelOfAddress();
window.addEventListener("hashchange", () => {
  showFragment(location.hash.slice(1));
  showPanelOfAddress();
});
