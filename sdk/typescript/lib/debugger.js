// Stops before the step of `seaworthy replay --break`, in Node's inspector.
"use strict";

/**
 * @param {unknown} node It is undefined before a start.
 * @param {{ break?: string }} input
 */
function beforeStep(node, input) {
  delete input.break;
  const inspector = require("node:inspector");
  if (!inspector.url()) inspector.open();
  // Another program has the usual port.
  if (!inspector.url()) inspector.open(0);
  console.error(`Attach your editor, chrome://inspect, or: node inspect ${new URL(String(inspector.url())).host}`);
  inspector.waitForDebugger();
  // Look at `node` and `input`, or set a breakpoint in your code and continue.
  debugger; // eslint-disable-line no-debugger
}

module.exports = { beforeStep };
