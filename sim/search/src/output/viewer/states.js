// The state of each node at the cursor, in the words of its system: what the node says of itself, and what is on its disk.

/**
 * Fills the panel, which is hidden without nodes.
 * @param {Element} next The element before which it stands.
 * @param {{ name: string, parts: string[] }[]} nodes
 */
// eslint-disable-next-line no-unused-vars -- the page has all its scripts in one scope
function drawStates(next, nodes) {
  /**
   * @param {string} tag
   * @param {(Node | string)[]} children
   */
  const make = (tag, ...children) => {
    const made = document.createElement(tag);
    made.append(...children);
    return made;
  };
  let panel = document.getElementById("states");
  if (panel === null) {
    panel = make("dl");
    panel.id = "states";
    panel.setAttribute("aria-label", "The state of each node at the cursor");
    next.before(panel);
  }
  panel.hidden = nodes.length === 0;
  const rows = nodes.map(({ name, parts }) => [make("dt", name), make("dd", ...parts.map((part) => make("div", part)))]);
  panel.replaceChildren(...rows.flat());
}
