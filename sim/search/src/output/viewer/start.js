// The start of a page that contains its run, with the panels that only such a page has.
// The address follows the cursor, so that it is a link to that moment.

// The sequence diagram is the explanation of a server's run.
let isSequenceWhole = false;
function showSequence() {
  const isShown = state.why && run.is_of_server === true;
  document.body.classList.toggle("in-sequence", isShown);
  byId("sequence").hidden = byId("to-timeline").hidden = !isShown;
  if (!isShown) return;
  state.shown = [...new Set(drawSequence(run, run.why, isSequenceWhole))].sort((a, b) => a - b);
  markChosenRow();
}

function markChosenRow() {
  for (const row of byId("hops").children) row.classList.toggle("chosen", Number(row.dataset.line) === state.selected);
}

// The panel that fills the page: "output", "plots", or "" for none.
function enlarge(panel) {
  document.body.dataset.large = panel;
  for (const id of ["output", "plots"]) byId("show-" + id).setAttribute("aria-pressed", String(id === panel));
  byId("output").hidden = panel !== "output";
  if (panel === "output") drawOutput(run, byId("search").value);
}

function showOnTimeline(line) {
  enlarge("");
  showFragment("t=" + (atLine(line) / 1e9).toFixed(9));
  select(line);
}

const onRow = (handle) => (event) => {
  const row = event.target.closest("[data-line]");
  if (row) handle(Number(row.dataset.line));
};

document.addEventListener("whychange", showSequence);
document.addEventListener("cursorchange", () => {
  markChosenRow();
  if (!byId("sequence").hidden) document.querySelector(".hop.chosen")?.scrollIntoView({ block: "nearest" });
});
new ResizeObserver(showSequence).observe(byId("sequence"));
byId("to-timeline").addEventListener("click", () => setWhy(false));
byId("hops").addEventListener("click", onRow(select));
byId("hops").addEventListener("dblclick", onRow(showOnTimeline));
byId("more-rows").addEventListener("click", () => {
  isSequenceWhole = !isSequenceWhole;
  showSequence();
});

for (const id of ["output", "plots"])
  byId("show-" + id).addEventListener("click", () => enlarge(document.body.dataset.large === id ? "" : id));
for (const id of ["show-why", "to-timeline"]) byId(id).addEventListener("click", () => enlarge(""));
byId("search").addEventListener("input", () => enlarge(document.body.dataset.large ?? ""));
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

showRun(JSON.parse(byId("run").textContent), location.hash.slice(1));
drawCycle(run);
byId("plots").hidden = isHistory() || !run.operations.some((operation) => operation.outcome !== null);
byId("show-plots").hidden = byId("plots").hidden;
byId("show-output").hidden = outputByNode(run).size === 0;
document.body.classList.toggle("of-history", isHistory());
document.title = isHistory() ? run.scenario : `${run.scenario} · seed ${run.seed}`;
window.addEventListener("hashchange", () => showFragment(location.hash.slice(1)));

// Browsers limit how often the address may change, and a key that is held down would exceed that.
let addressTimer = 0;
document.addEventListener("cursorchange", () => {
  clearTimeout(addressTimer);
  addressTimer = setTimeout(() => history.replaceState(null, "", "#" + fragment()), 300);
});
