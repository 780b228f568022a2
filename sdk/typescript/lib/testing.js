// Sweeps in tests, for Node's test runner and others.
"use strict";

const { AssertionError } = require("node:assert");
const { spawn, spawnSync } = require("node:child_process");
const { once } = require("node:events");
const { existsSync } = require("node:fs");
const { text } = require("node:stream/consumers");
const { setTimeout: delay } = require("node:timers/promises");
const { fileURLToPath } = require("node:url");
const { findProgram, shortCommand, shortPath } = require("./program");

/** @import * as api from "../types/testing" */

// Runs its arguments, and ends them when this process has ended. A runner kills it at a timeout, and no handler could run.
const UNTIL_PARENT_ENDS = `(
  while kill -0 $$ && command -p sleep 1; do kill -0 $PPID || { kill $$; exit; }; done
) >/dev/null 2>&1 &
exec "$0" "$@"`;

/** @type {(...values: Parameters<typeof api.sweep>) => Promise<void>} */
function sweep(system, settings = {}) {
  const { words, options } = invocation(system, settings);
  const result = spawnSync("/bin/sh", ["-c", UNTIL_PARENT_ENDS, ...words], {
    ...options,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  if (result.error) throw result.error;
  judge(words, result, sweep);
  // A test that returns this lets the runner's timer fire, if its time is up. Otherwise a late test would pass.
  return delay(1);
}

/** @type {typeof api.sweepAsync} */
async function sweepAsync(system, { signal: abort, ...settings } = {}) {
  const { words, options } = invocation(system, settings);
  const child = spawn("/bin/sh", ["-c", UNTIL_PARENT_ENDS, ...words], {
    ...options,
    signal: /** @type {AbortSignal | undefined} */ (abort),
  });
  const [[status, signal], stdout, stderr] = await Promise.all([
    once(child, "close"),
    text(child.stdout),
    text(child.stderr),
  ]);
  judge(words, { status, signal, stdout, stderr }, sweepAsync);
}

/**
 * @param {Parameters<typeof api.sweep>[0]} system
 * @param {api.SweepOptions} settings
 */
function invocation(system, settings) {
  const program = findProgram();
  const command = Array.isArray(system) ? system.map(toWord) : nodeCommand(/** @type {api.Path} */ (system));
  /** @type {["ignore", "pipe", "pipe"]} */
  const stdio = ["ignore", "pipe", "pipe"];
  return {
    words: [program, "--system", shellJoin(command), "sweep", ...sweepArguments(settings)],
    options: { env: { ...process.env, SEAWORTHY_COMMAND: shellJoin([program]) }, stdio },
  };
}

/**
 * Throws unless the sweep has passed.
 * @param {string[]} words
 * @param {{ status: number | null, signal: string | null, stdout: string, stderr: string }} result
 * @param {Function} stackStartFn
 */
function judge(words, { status, signal, stdout, stderr }, stackStartFn) {
  const report = `${stderr}\n${stdout}`.trim();
  // A violation, or two runs of one seed that differ.
  if (status === 1 || status === 5) throw new AssertionError({ message: `${withHeadline(report)}\n`, stackStartFn });
  if (status !== 0)
    throw new Error(`${shellJoin(words)} has ended with ${signal ?? `exit code ${status}`}:\n${report}`);
  // The warnings, and the checks that the system does not get.
  process.stderr.write(stderr);
}

/**
 * The summary of a test runner may show only the first line, and progress comes before the violation.
 * @param {string} report
 */
function withHeadline(report) {
  const headline = /^(VIOLATION |error: ).*/m.exec(report);
  return headline?.index ? `${headline[0]}\n\n${report}` : report;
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

module.exports = { sweep, sweepAsync };
