// The text of the editor, with colours, diagnostics and the list of completions.

import { TOKEN, complete } from "./completion.js";
import { parser } from "./simulator.js";
import { listen, showError } from "./status.js";

// Colours for more characters would slow typing down.
const COLOURED_MAX = 50_000;

const source = byId("source"),
  menu = byId("completions");
let schema = {};
// The result of `complete` while the list is open, and the position of the selected choice.
let offer = null,
  selected = 0;
let checkTimer = 0;

export const getText = () => source.value;

export function setText(text) {
  source.value = text;
  byId("code").scrollTo(0, 0);
  textChanged();
}

export function setSchema(wanted) {
  schema = wanted;
}

function textChanged() {
  const lines = source.value.length > COLOURED_MAX ? [source.value] : source.value.split("\n").map(colouredLine);
  byId("coloured").replaceChildren(...lines);
  closeMenu();
  clearTimeout(checkTimer);
  checkTimer = setTimeout(() => check().catch(showError), 250);
}

function colouredLine(text) {
  const line = element("div", "");
  let end = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if ("{}[]:,".includes(token)) continue;
    const kind = token[0] !== '"' ? "word" : text[index + token.length] === ":" ? "key" : "string";
    line.append(text.slice(end, index), element("span", kind, token));
    end = index + token.length;
  }
  line.append(text.slice(end));
  return line;
}

// Shows the diagnostics, and returns whether the text is valid.
export async function check(worker = parser) {
  const { errors, text } = await worker.ask("check", { scenario: source.value });
  byId("diagnostics").textContent = text.trim();
  source.setAttribute("aria-invalid", errors.length > 0);
  for (const { line } of errors) byId("coloured").children[line - 1]?.classList.add("wrong");
  return errors.length === 0;
}

function openMenu() {
  offer = complete(schema, source.value, source.selectionStart);
  const written = source.value.slice(offer.from, offer.to);
  if (offer.choices.every(({ text }) => text === written)) return closeMenu();
  const item = ({ text, description = "" }, index) => {
    const made = element("li", "", element("pre", "", text), element("p", "hint", description));
    return Object.assign(made, { id: `choice-${index}`, role: "option", onclick: () => accept(index) });
  };
  menu.replaceChildren(...offer.choices.map(item));
  menu.hidden = false;
  selectChoice(0);
  placeMenu();
}

// All characters have the same width, so their number gives the place in a line.
function placeMenu() {
  const before = source.value.slice(0, offer.from).split("\n");
  const line = (byId("coloured").children[before.length - 1] ?? byId("code")).getBoundingClientRect();
  const left = line.left + before.at(-1).length * 0.6 * parseFloat(getComputedStyle(source).fontSize);
  menu.style.left = Math.max(0, Math.min(left, innerWidth - menu.offsetWidth)) + "px";
  menu.style.top = (line.bottom + menu.offsetHeight < innerHeight ? line.bottom : line.top - menu.offsetHeight) + "px";
}

function closeMenu() {
  offer = null;
  menu.hidden = true;
  source.removeAttribute("aria-activedescendant");
}

function selectChoice(index) {
  selected = (index + offer.choices.length) % offer.choices.length;
  [...menu.children].forEach((item, i) => item.setAttribute("aria-selected", i === selected));
  menu.children[selected].scrollIntoView({ block: "nearest" });
  source.setAttribute("aria-activedescendant", `choice-${selected}`);
}

function accept(index) {
  const { text } = offer.choices[index],
    isEmptyPair = text === "{}" || text === "[]";
  source.setSelectionRange(offer.from, offer.to);
  insert(text);
  if (isEmptyPair) source.selectionEnd--;
  if (isEmptyPair || text.endsWith(": ")) openMenu();
  else closeMenu();
}

// Unlike `setRangeText`, this can be undone.
const insert = (text) => document.execCommand("insertText", false, text);

function breakLine() {
  const line = source.value.slice(0, source.selectionStart).split("\n").at(-1);
  insert("\n" + /^ */.exec(line)[0] + (/[{[]$/.test(line) ? "  " : ""));
}

const MENU_KEYS = {
  ArrowDown: () => selectChoice(selected + 1),
  ArrowUp: () => selectChoice(selected - 1),
  Enter: () => accept(selected),
  Tab: () => accept(selected),
  Escape: closeMenu,
};

listen("source", "keydown", (event) => {
  if (event.isComposing) return;
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) byId("run-scenario").click();
  else if (event.key === " " && event.ctrlKey) openMenu();
  else if (offer && Object.hasOwn(MENU_KEYS, event.key)) MENU_KEYS[event.key]();
  else if (event.key === "Enter") breakLine();
  else return closeMenu();
  event.preventDefault();
});
listen("source", "input", (event) => {
  textChanged();
  if (/^["a-z_]+$/i.test(event.data ?? "")) openMenu();
});
listen("source", "blur", closeMenu);
listen("source", "click", closeMenu);
listen("code", "scroll", () => offer && placeMenu());
// The focus stays in the text.
listen("completions", "mousedown", (event) => event.preventDefault());
