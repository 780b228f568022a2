// Puts runs into the viewer, and plays them.

import { drawCluster } from "./cluster.js";
import { simulator } from "./simulator.js";

export const MILLISECOND = 1e6;
export const prefersStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

// The scenario and the seed of the run in the viewer, and its verdict as the viewer wrote it.
let shown = null,
  verdict = null;
let frame = 0;

export const isShown = ({ scenario, seed }) => shown?.scenario === scenario && shown.seed === seed;

// `place` is a fragment of the viewer, such as `why`.
export async function show(wanted, place = "") {
  showRun(await simulator.ask("draw", wanted), place);
  if (byId("verdict").textContent === "ok") byId("verdict").textContent = "✓ The checkers have found no violation.";
  verdict = byId("verdict").cloneNode(true);
  shown = wanted;
  byId("viewer").classList.remove("no-run");
}

export function hide() {
  shown = null;
  byId("viewer").classList.add("no-run");
}

// The timeline zooms out while the run grows, up to `scale` milliseconds per pixel. Then it scrolls.
export function moveTo(at, scale) {
  const longest = Math.max(400, canvas.clientWidth - GUTTER) * scale * MILLISECOND;
  playTo(at, Math.min(Math.max(at * 1.17, 65 * MILLISECOND), longest));
}

// Calls `advance` in each frame with the real milliseconds since the last one, until `stopAnimation`.
export function animate(advance) {
  stopAnimation();
  const next = (now, before = now) => {
    frame = requestAnimationFrame((later) => next(later, now));
    // A hidden tab gets no frames, and must not catch up on them.
    advance(Math.min(now - before, 100));
  };
  frame = requestAnimationFrame(next);
  byId("viewer").classList.add("playing");
}

export function stopAnimation() {
  cancelAnimationFrame(frame);
  byId("viewer").classList.remove("playing");
}

document.addEventListener("draw", () => {
  const isUnfinished = state.present < run.end;
  const wanted = isUnfinished ? element("p", "ok", "✓ The checkers have found no violation so far.") : verdict;
  byId("viewer").classList.toggle("unfinished", isUnfinished);
  if (byId("verdict").textContent !== wanted.textContent) {
    byId("verdict").className = wanted.className;
    byId("verdict").replaceChildren(...wanted.cloneNode(true).childNodes);
  }
  drawCluster();
});
byId("verdict").setAttribute("aria-live", "polite");
showPanel("legend", innerHeight > 850);
