// Finds the program `seaworthy`.
"use strict";

const fs = require("node:fs");
const path = require("node:path");

const PLATFORM_PACKAGE = `seaworthy-sim-${process.platform}-${process.arch}`;

/** The variable SEAWORTHY, or else the program of the npm package, or else that on the path; as a short command. */
function findProgram() {
  const named = process.env.SEAWORTHY;
  if (named && !which(named)) throw new Error(`the variable SEAWORTHY names ${named}, which is no program`);
  const packaged = platformPackage();
  const launcher = packaged && which(path.join(packaged.folder, "../.bin/seaworthy"));
  const program = named ? which(named) : (launcher ?? packaged?.program ?? which("seaworthy"));
  if (!program) throw new Error("the program seaworthy is not on the path: install it, or set the variable SEAWORTHY");
  return shortCommand(program);
}

/** The package with the program for this machine, if it is installed. */
function platformPackage() {
  for (const modules of require.resolve.paths(PLATFORM_PACKAGE) ?? []) {
    const folder = path.join(modules, PLATFORM_PACKAGE);
    const program = path.join(folder, "seaworthy");
    if (fs.existsSync(program)) return { folder, program };
  }
}

/**
 * How the user's shell can start a program. It lacks the folders that npm adds to the path while a script runs.
 * @param {string} program
 */
function shortCommand(program) {
  const name = path.basename(program);
  const onPath = which(name);
  if (onPath && !onPath.includes("node_modules") && fs.realpathSync(onPath) === fs.realpathSync(program)) return name;
  const short = shortPath(program);
  return short.includes(path.sep) ? short : `./${short}`;
}

/** @param {string} file */
function shortPath(file) {
  const relative = path.relative("", file).replace(/^-|^$/, "./$&");
  return relative.length < file.length ? relative : file;
}

/** @param {string} command */
function which(command) {
  const folders = command.includes(path.sep) ? [""] : (process.env.PATH ?? "").split(path.delimiter);
  return folders.map((folder) => path.resolve(folder, command)).find(isProgram);
}

/** @param {string} file */
function isProgram(file) {
  try {
    fs.accessSync(file, fs.constants.X_OK);
    return fs.statSync(file).isFile();
  } catch {
    return false;
  }
}

module.exports = { PLATFORM_PACKAGE, findProgram, platformPackage, shortCommand, shortPath };
