// The cluster at the cursor of the viewer: nodes on a ring, their links, and the messages in transit.

const RING = 104,
  NODE_RADIUS = 33;

let nodes = [],
  links = [];
const packets = shape("g", { class: "packets" });
// Functions `node` and `link`, which get clicks; null if the picture is only to look at.
let handlers = null;

export function setClickHandlers(wanted) {
  handlers = wanted;
  nodes = [];
}

const bandOf = (node) => latest(model.byNode.bands[node], cursor()) ?? { role: "follower", term: 0 };

// `down`, `frozen`, or the role.
export function nodeState(node) {
  const words = stateOf(node, cursor());
  if (words.includes("down")) return "down";
  return words.includes("paused") ? "frozen" : bandOf(node).role;
}

// Pairs of nodes, the lower number first.
export const allLinks = () => links.map((link) => link.ends);

export function isCut([one, other]) {
  const period = latest(run.cuts, cursor());
  if (period === undefined || (period.until <= cursorTime() && period.until < run.end)) return false;
  return period.links.some((ends) => ends.includes(one) && ends.includes(other));
}

export function drawCluster() {
  if (byId("cluster").hasAttribute("hidden")) return;
  // The elements stay from frame to frame, so that they keep the focus and can be clicked.
  if (nodes.length !== run.nodes) build();
  for (const { ends, group } of links) setState(group, `link n${ends[0]} n${ends[1]}`, isCut(ends) ? "cut" : "up");
  for (const { node, group } of nodes) {
    const { term } = bandOf(node);
    const [, role, termText] = group.querySelectorAll("text");
    setState(group, `n${node}`, nodeState(node));
    group.style.setProperty("--term", termColour(term, "leader"));
    role.firstChild.data = group.dataset.state.replace("pre-candidate", "pre-vote");
    termText.firstChild.data = `term ${term}`;
  }
  drawPackets(cursorTime());
}

function drawPackets(now) {
  packets.replaceChildren();
  model.arrows.each(now, now, (arrow) => {
    if (arrow[ARRIVAL] === now) return;
    const [from, to] = [placeOf(arrow[FROM]), placeOf(arrow[TO])];
    const margin = NODE_RADIUS / Math.hypot(to.x - from.x, to.y - from.y);
    const share = margin + ((1 - 2 * margin) * (now - arrow[SENT])) / (arrow[ARRIVAL] - arrow[SENT]);
    const [cx, cy] = ["x", "y"].map((axis) => from[axis] + (to[axis] - from[axis]) * share);
    packets.append(shape("circle", { cx, cy, r: 5.5, fill: messageInk(arrow[MESSAGE_KIND]) }));
  });
}

function build() {
  const numbers = Array.from({ length: run.nodes }, (_, i) => i + 1);
  nodes = numbers.map(buildNode);
  links = numbers.flatMap((one) => numbers.slice(one).map((other) => buildLink([one, other])));
  byId("cluster").replaceChildren(...links.map((link) => link.group), packets, ...nodes.map((node) => node.group));
}

function buildNode(node) {
  const { x, y } = placeOf(node);
  const group = shape(
    "g",
    { id: `node-${node}`, class: "node", transform: `translate(${x} ${y})` },
    shape("circle", { r: NODE_RADIUS }),
    shape("text", { y: -9, class: "name" }, `n${node}`),
    shape("text", { y: 5 }, ""),
    shape("text", { y: 18 }, ""),
  );
  return { node, group: clickable(group, () => handlers.node(node)) };
}

function buildLink(ends) {
  const [from, to] = ends.map(placeOf);
  const line = (name) => shape("line", { class: name, x1: from.x, y1: from.y, x2: to.x, y2: to.y });
  const group = shape("g", { id: `link-${ends.join("-")}`, class: "link" }, line("wire"), line("target"));
  return { ends, group: clickable(group, () => handlers.link(ends)) };
}

function clickable(group, act) {
  group.setAttribute("role", handlers ? "button" : "img");
  if (!handlers) return group;
  group.tabIndex = 0;
  group.addEventListener("click", act);
  group.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    act();
  });
  return group;
}

function setState(group, name, word) {
  group.dataset.state = word;
  group.setAttribute("aria-label", `${name}, ${word}`);
}

function placeOf(node) {
  const angle = (2 * Math.PI * (node - 1)) / run.nodes;
  return { x: 1.2 * RING * Math.sin(angle), y: -RING * Math.cos(angle) };
}

function shape(tag, attributes, ...children) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children);
  return made;
}
