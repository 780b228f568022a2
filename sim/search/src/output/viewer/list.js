// The list beside the timeline: the trace, or with `why` the steps of the explanation.

function drawRows() {
  if (run === null) return;
  rows.style.height = state.why ? "" : state.shown.length * ROW + "px";
  rows.replaceChildren(...(state.why ? explanationRows() : traceRows()));
  if (state.shown.length === 0) rows.append(element("div", "empty", "Nothing matches the filters and the search."));
}

// Only the visible rows exist.
function traceRows() {
  const first = Math.max(0, Math.floor(list.scrollTop / ROW) - 5);
  return state.shown.slice(first, first + Math.ceil(list.clientHeight / ROW) + 10).map((index, i) => {
    const line = run.lines[index];
    const time = isHistory()
      ? (run.sources[index]?.place ?? String(index)).padStart(10)
      : seconds(line[AT]).padStart(10);
    const number = isHistory() ? "" : element("span", "", String(line[STEP]).padStart(7));
    const row = option(
      index,
      `row ${line[KIND]}${index === run.focus ? " focus" : ""}`,
      element("time", "", time, number),
      line[TEXT],
    );
    row.hidden = state.present < line[AT];
    row.style.top = (first + i) * ROW + "px";
    return row;
  });
}

function explanationRows() {
  return run.why.steps.flatMap((step, index) => {
    if (!showsStep(step)) return [];
    const time = step.times ?? `${seconds(step.at)} · step ${step.number}`,
      text = element("span", "", element("time", "", time), ...statement(step.text));
    if (step.message !== null) text.append(element("small", "", step.message));
    return option(step.line, step.is_fact ? "step fact" : "step", element("b", "", index + 1), text);
  });
}

// Rounded down, as in reports.
const seconds = (at) => (Math.floor(at / 1e3) / 1e6).toFixed(6);

function option(line, className, ...children) {
  const row = element("div", className, ...children);
  row.setAttribute("role", "option");
  row.setAttribute("aria-selected", String(line === state.selected));
  row.dataset.line = line;
  row.id = "line-" + line;
  return row;
}

// The size of the list changes with the window and with the parts around it, also while the page opens.
function restorePlaceInList() {
  if (run === null || !list.checkVisibility()) return;
  list.scrollTop = state.scrollTop;
  if (state.selected !== null) scrollToLine(state.selected);
  drawRows();
}

// Scrolls only the list, so that the window stays where its reader has put it.
function scrollToLine(line) {
  if (state.why) {
    const row = byId("line-" + line);
    if (row === null) return;
    const least = row.offsetTop + row.offsetHeight - list.clientHeight;
    list.scrollTop = Math.min(Math.max(list.scrollTop, least), row.offsetTop);
    return;
  }
  const top = firstAt(state.shown.length, (i) => state.shown[i] >= line) * ROW;
  if (top < list.scrollTop + ROW || top > list.scrollTop + list.clientHeight - 2 * ROW)
    list.scrollTop = top - list.clientHeight / 2;
}
