// The mode "Stories". The address has its state: `#story=figure-8&bug&step=3`.

import { MILLISECOND, animate, isShown, moveTo, prefersStill, show, stopAnimation } from "./picture.js";
import { Cancelled } from "./simulator.js";
import { listen } from "./status.js";
import { STORIES } from "./stories.js";

// Milliseconds of the run per pixel, and per real millisecond.
const SCALE = 0.4,
  SPEED = 0.05;

let story, hasBug, wanted, steps, position;

export const currentRun = () => wanted;

export async function enter(fields, signal) {
  const chosen = STORIES.find(({ name }) => name === fields.get("story")) ?? STORIES[0];
  const text = await (await fetch(`stories/${chosen.name}.json`)).text();
  if (signal.aborted) throw new Cancelled();
  story = chosen;
  hasBug = fields.has("bug");
  wanted = { scenario: hasBug ? text : text.replace(/"injected": \[.*\]/, '"injected": []'), seed: "0" };
  if (!isShown(wanted)) await show(wanted);
  steps = findSteps();
  showStory();
  goTo(Math.min(Math.max(parseInt(fields.get("step")) || 1, 1), steps.length) - 1);
}

// The sentences of the tour, each with the time up to which the run plays.
function findSteps() {
  let line = -1;
  const found = [...story.steps, ...(hasBug ? [] : story.withoutBug)].map(([event, sentence]) => {
    line = run.lines.findIndex((other, index) => index > line && other[TEXT].includes(event));
    if (line < 0) throw new Error(`The run of this story lacks the event “${event}”.`);
    return { sentence, at: atLine(line) };
  });
  if (hasBug) found.push({ sentence: story.withBug });
  found.at(-1).at = run.end;
  return found;
}

function showStory() {
  byId("story-title").textContent = story.title;
  byId("story-bug").textContent = `The bug: ${story.bug}`;
  byId(hasBug ? "with-bug" : "without-bug").checked = true;
  markCurrent("stories", STORIES.indexOf(story));
  byId("stories").scrollLeft = byId("stories").children[STORIES.indexOf(story)].offsetLeft - 60;
  const button = (_, index) => Object.assign(element("button", "", index + 1), { onclick: () => goTo(index) });
  byId("steps").replaceChildren(...steps.map(button));
}

function goTo(index) {
  position = index;
  history.replaceState(null, "", address(hasBug, position));
  byId("sentence").textContent = steps[position].sentence;
  byId("back").disabled = position === 0;
  byId("next").textContent = onward().label;
  markCurrent("steps", position);
  play(steps[position - 1]?.at ?? 0, steps[position].at);
}

function play(from, until) {
  let at = prefersStill() ? until : from;
  moveTo(at, SCALE);
  animate((elapsed) => {
    at = Math.min(at + elapsed * SPEED * MILLISECOND, until);
    moveTo(at, SCALE);
    if (at === until) stopAnimation();
  });
}

// The main button leads through all steps, then to the bug, then to the next story.
function onward() {
  const following = STORIES[STORIES.indexOf(story) + 1];
  if (position < steps.length - 1) return { label: "Next" };
  if (!hasBug) return { label: "Add the bug", link: address(true, story.steps.length - 1) };
  return following
    ? { label: "Next story", link: `#story=${following.name}` }
    : { label: "Try it live", link: "#live" };
}

const address = (bug, index) => `#story=${story.name}${bug ? "&bug" : ""}&step=${index + 1}`;

function markCurrent(id, current) {
  [...byId(id).children].forEach((child, index) => child.setAttribute("aria-current", index === current));
}

for (const { name, title, question } of STORIES) {
  const card = element("a", "card", element("b", "", title), element("small", "hint", question));
  byId("stories").append(Object.assign(card, { href: `#story=${name}` }));
}
listen("back", "click", () => goTo(position - 1));
listen("next", "click", () => (onward().link ? location.assign(onward().link) : goTo(position + 1)));
listen("tour", "change", () => location.assign(address(byId("with-bug").checked, position)));
