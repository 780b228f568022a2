// Copies of the values that a node sends or writes, so that a later change in the same step does not reach them.
"use strict";

/**
 * Throws for a value that would not come back from JSON, except that `undefined` is left out or becomes `null`.
 * @type {(value: any) => any}
 */
function jsonCopy(value) {
  if (typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) return value;
  if (value === null || value === undefined) return null;
  if (Array.isArray(value)) return value.map(jsonCopy);
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    const kind = typeof value === "number" ? value : prototype.constructor?.name;
    throw new TypeError(`JSON has no ${kind}: use a plain object, array, string, finite number, boolean or null`);
  }
  const copy = { ...value };
  for (const key in copy) {
    if (copy[key] !== undefined) copy[key] = jsonCopy(copy[key]);
  }
  return copy;
}

module.exports = { jsonCopy };
