// The text of an error in a report.
"use strict";

const path = require("node:path");
const { fileURLToPath } = require("node:url");
const { inspect } = require("node:util");

/**
 * The message, then the calls outside this package and Node, from the innermost on. The same follows for each cause.
 * @param {unknown} thrown
 */
function errorText(thrown) {
  const errors = new Set([thrown]);
  for (const error of errors) {
    if (error instanceof Error && error.cause !== undefined) errors.add(error.cause);
    if (error instanceof AggregateError) for (const part of error.errors) errors.add(part);
  }
  const texts = [...errors].map((error) => (error instanceof Error ? withFrames(error) : `thrown: ${inspect(error)}`));
  return texts.join("\ncaused by ");
}

/** @param {Error} error */
function withFrames(error) {
  const frames = (String(error.stack).match(/(?<=^ {2}) {2}at .*:\d+\)?$/gm) ?? [])
    .filter((frame) => !frame.includes(__dirname + path.sep) && !/[ (]node:/.test(frame))
    .map((frame) => frame.replace(/file:\/\/\/[^\s?#]*/, (url) => fileURLToPath(url)))
    .map((frame) => frame.replace(process.cwd() + path.sep, ""));
  return [String(error).trimEnd(), ...frames].join("\n");
}

module.exports = { errorText };
