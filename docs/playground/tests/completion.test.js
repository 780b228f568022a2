import assert from "node:assert/strict";
import { test } from "node:test";
import { complete } from "../site/completion.js";

const SCHEMA = {
  properties: { do: { items: { $ref: "#/$defs/Action" } }, old: { deprecated: true }, on: { type: "boolean" } },
  $defs: {
    Action: {
      anyOf: [
        { enum: ["heal"] },
        { $ref: "#/$defs/Action" },
        { oneOf: [{ properties: { cut: { const: "a link" }, for: {} } }, { properties: { crash: {} } }] },
      ],
    },
  },
};

// A text with `|` at the caret, and the texts that it can become.
for (const [marked, ...expected] of [
  ["{|}", '{"do": }', '{"on": }'],
  ['{"do": [{}], "|', '{"do": [{}], "on": '],
  ['{"d|x": []}', '{"do": []}'],
  ['{"d| "on": true}', '{"do":  "on": true}'],
  ['{"on": f|}', '{"on": false}'],
  ['{"do": ["}\\"", "|"]}', '{"do": ["}\\"", "heal"]}'],
  ['{"do": [{"c|', '{"do": [{"cut": ', '{"do": [{"crash": '],
  ['{"do": [{"cut": "a l|', '{"do": [{"cut": "a link"'],
  ['{"do": [{"cut": 1, |', '{"do": [{"cut": 1, "for": '],
  ['{"constructor": {"__proto__": |'],
  ["]}:,|"],
]) {
  test(`completion of ${marked}`, () => {
    const text = marked.replace("|", "");
    const { from, to, choices } = complete(SCHEMA, text, marked.indexOf("|"));
    const completed = choices.map((choice) => text.slice(0, from) + choice.text + text.slice(to));
    assert.deepEqual(completed, expected);
  });
}
