// Sweeps in tests, for Node's test runner and others.
"use strict";

const { AssertionError } = require("node:assert");
const { spawnSync } = require("node:child_process");
const { existsSync } = require("node:fs");
const { fileURLToPath } = require("node:url");
const { findProgram, shortCommand, shortPath } = require("./program");

/** @import * as api from "../types/testing" */

/** @type {typeof api.sweep} */
function sweep(system, settings = {}) {
  const program = findProgram();
  const command = Array.isArray(system) ? system.map(toWord) : nodeCommand(/** @type {api.Path} */ (system));
  const words = ["--system", shellJoin(command), "sweep", ...sweepArguments(settings)];
  const { error, status, signal, stdout, stderr } = spawnSync(program, words, {
    env: { ...process.env, SEAWORTHY_COMMAND: shellJoin([program]) },
    stdio: ["ignore", "pipe", "pipe"],
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  if (error) throw error;
  const report = `${stderr}\n${stdout}`.trim();
  // A violation, or two runs of one seed that differ.
  if (status === 1 || status === 5) throw new AssertionError({ message: `\n${report}\n`, stackStartFn: sweep });
  if (status !== 0) {
    throw new Error(`${shellJoin([program, ...words])} has ended with ${signal ?? `exit code ${status}`}:\n${report}`);
  }
}

/** @param {api.SweepOptions} settings */
function sweepArguments({ scenarios = [], seeds, swarmSeeds, options = [], ...unknown }) {
  if (Object.keys(unknown).length > 0 || !Array.isArray(scenarios) || !Array.isArray(options)) {
    throw new TypeError("the second argument of sweep is { scenarios: [...], seeds, swarmSeeds, options: [...] }");
  }
  const given = new Set(options.map((option) => option.split("=")[0]));
  const flags = Object.entries({ "--seeds": seeds, "--swarm-seeds": swarmSeeds })
    .filter(([flag, value]) => value !== undefined && !given.has(flag))
    .map(([flag, value]) => `${flag}=${value}`);
  return [...scenarios.map(toWord), ...options, "--test-defaults", ...flags];
}

/** @param {api.Path} path */
function nodeCommand(path) {
  const file = shortPath(toWord(path));
  if (!existsSync(file)) throw new Error(`there is no file ${file}: build it, or pass a command as an array of words`);
  return [shortCommand(process.execPath), ...(existsSync(`${file}.map`) ? ["--enable-source-maps"] : []), file];
}

/** @param {api.Path} path */
function toWord(path) {
  return typeof path === "string" ? path : shortPath(fileURLToPath(path.href));
}

/** @param {string[]} words */
function shellJoin(words) {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(" ");
}

module.exports = { sweep };
