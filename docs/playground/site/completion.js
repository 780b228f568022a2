// What a JSON Schema allows at a place in a text that is still being written. Nothing here knows scenarios.

// A string, which may lack its end; a mark of punctuation; or a word.
export const TOKEN = /"(?:[^"\\\n]|\\.)*"?|[{}[\]:,]|[^\s{}[\]:,"]+/g;

// The `choices` that can replace the text between `from` and `to`, each with its `text` and `description`.
export function complete(schema, text, caret) {
  const { from, to, parents, after } = placeAt(text, caret);
  const inner = parents.at(-1),
    wantsKey = inner?.isObject && !inner.hasColon;
  let schemas = alternatives(schema, schema);
  for (const parent of wantsKey ? parents.slice(0, -1) : parents)
    schemas = schemas.flatMap((each) => alternatives(schema, child(each, parent)));
  const all = wantsKey ? schemas.flatMap((each) => keys(each, inner.keys, after)) : schemas.flatMap(values);
  const typed = text.slice(from, caret).replace(/^"/, "").toLowerCase();
  const offset = (choice) => choice.text.toLowerCase().indexOf(typed);
  const choices = all
    .filter((choice, i) => offset(choice) >= 0 && all.findIndex((other) => other.text === choice.text) === i)
    .sort((one, other) => offset(one) - offset(other));
  return { from, to, choices };
}

// The word at the caret, the objects and lists around it, and the text after it.
function placeAt(text, caret) {
  const parents = [];
  let from = caret;
  for (const { 0: token, index } of text.slice(0, caret).matchAll(TOKEN)) {
    const inner = parents.at(-1) ?? {};
    if (token === "{" || token === "[") parents.push({ isObject: token === "{", keys: [], position: 0 });
    else if (token === "}" || token === "]") parents.pop();
    else if (token === ":") inner.hasColon = true;
    else if (token === ",") Object.assign(inner, { hasColon: false, position: inner.position + 1 });
    else if (index + token.length === caret) from = index;
    else if (inner.isObject && !inner.hasColon) inner.keys.push(token.slice(1, -1));
  }
  // A quote that is followed by a letter begins the next string.
  const rest = from < caret ? /^(?:[\w ]*"(?!\w)|\w*)/.exec(text.slice(caret))[0] : "";
  return { from, to: caret + rest.length, parents, after: text.slice(caret + rest.length) };
}

// `schema` and all schemas that it refers to or combines.
function alternatives(root, schema, seen = new Set()) {
  if (typeof schema !== "object" || schema.deprecated || seen.has(schema)) return [];
  seen.add(schema);
  const referred = schema.$ref
    ?.split("/")
    .slice(1)
    .reduce((parent, name) => parent?.[name], root);
  const parts = [referred, schema.anyOf, schema.oneOf, schema.allOf].flat();
  return [schema, ...parts.flatMap((part) => alternatives(root, part, seen))];
}

function child(schema, { isObject, keys, position }) {
  if (isObject) return schema.properties?.[keys.at(-1)] ?? schema.additionalProperties;
  return schema.prefixItems?.[position] ?? schema.items;
}

function keys(schema, present, after) {
  const colon = /^\s*:/.test(after) ? "" : ": ";
  const properties = Object.entries(schema.properties ?? {});
  // The keys before the caret have selected another alternative.
  if (present.length > 0 && !properties.some(([name]) => present.includes(name))) return [];
  return properties
    .filter(([name, property]) => !property.deprecated && !present.includes(name))
    .map(([name, property]) => ({
      text: `"${name}"${colon}`,
      description: property.description ?? schema.description,
    }));
}

function values(schema) {
  const ofType = [schema.type].flat().flatMap((type) => ({ boolean: [true, false], object: [{}], array: [[]] })[type]);
  const simpleDefault = typeof schema.default === "object" ? undefined : schema.default;
  return [simpleDefault, schema.const, ...(schema.enum ?? []), ...(schema.examples ?? []), ...ofType]
    .filter((value) => value !== undefined)
    .map((value) => ({ text: JSON.stringify(value), description: schema.description }));
}
