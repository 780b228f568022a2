// Writes the path of the program in the package for this platform to descriptor 3, or says what to install.
"use strict";

const fs = require("node:fs");

// In the package, this folder is beside those of the SDK.
const { version } = require(`${__dirname}/../package.json`);
/** @type {typeof import("../../../sdk/typescript/lib/program")} */
const { PLATFORM_PACKAGE, platformPackage } = require(`${__dirname}/../lib/program`);

/** @type {(problem: string) => never} */
function fail(problem) {
  console.error(`error: the program seaworthy is in the package ${PLATFORM_PACKAGE}, which ${problem}.
In a project, install it as optional, so that npm skips it on other platforms:
    npm install --save-optional ./${PLATFORM_PACKAGE}-${version}.tgz
If you have installed seaworthy with -g, use that instead of --save-optional.
There are such files for Linux and macOS, on x64 and arm64. Elsewhere, build the program with cargo.`);
  process.exit(2);
}

const { folder, program } = platformPackage() ?? fail("is not installed");
const installed = require(`${folder}/package.json`).version;
if (installed !== version) fail(`has version ${installed} instead of ${version}`);
fs.writeSync(3, program);
