// Prints the path of the program in the package for this platform, or says what to install.
"use strict";

const fs = require("node:fs");

// In the package, this folder is beside those of the SDK.
const { version } = require(`${__dirname}/../package.json`);
/** @type {typeof import("../../sdk/typescript/lib/program")} */
const { PLATFORM_PACKAGE, platformPackage } = require(`${__dirname}/../lib/program`);

/** @type {(problem: string) => never} */
function fail(problem) {
  console.error(`error: the program seaworthy is in the package ${PLATFORM_PACKAGE}, which ${problem}.
Install both files together, with -g if you have used it before:
    npm install ./seaworthy-sim-${version}.tgz ./${PLATFORM_PACKAGE}-${version}.tgz
There are such files for Linux and macOS, on x64 and arm64. Elsewhere, build the program with cargo.`);
  process.exit(2);
}

const { folder, program } = platformPackage() ?? fail("is not installed");
const installed = require(`${folder}/package.json`).version;
if (installed !== version) fail(`has version ${installed} instead of ${version}`);
fs.writeSync(1, program);
