// The pipes to the simulator. They are used without streams, which would cost time for each line.
"use strict";

const { readSync, writeSync } = require("node:fs");
const { StringDecoder } = require("node:string_decoder");

/** The lines of stdin, until it closes. */
function* readLines() {
  const buffer = Buffer.alloc(1 << 16);
  const decoder = new StringDecoder();
  let rest = "";
  for (let length; (length = blocking("stdin", () => readSync(0, buffer))) > 0;) {
    const lines = decoder.write(buffer.subarray(0, length)).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield* lines;
  }
  if (rest) yield rest;
}

/** @type {(stream: "stdout" | "stderr", content: string | Uint8Array) => void} */
function writeAll(stream, content) {
  const bytes = Buffer.from(content);
  for (let done = 0; done < bytes.length;) {
    done += blocking(stream, () => writeSync(stream === "stdout" ? 1 : 2, bytes, done));
  }
}

/** Makes both streams write to stderr at once, so that the trace has each line at its step. */
function redirectStdout() {
  for (const stream of [process.stdout, process.stderr]) {
    stream._writev = undefined;
    stream._write = (chunk, encoding, done) => {
      writeAll("stderr", Buffer.from(chunk, encoding));
      done();
    };
  }
  // Loggers such as pino write to this descriptor themselves.
  Object.assign(process.stdout, { fd: 2 });
}

/**
 * Node makes a pipe non-blocking as soon as any code looks at its stream, and has no public way to undo that.
 * @type {(stream: "stdin" | "stdout" | "stderr", transfer: () => number) => number}
 */
function blocking(stream, transfer) {
  for (;;) {
    try {
      return transfer();
    } catch (error) {
      const { code } = /** @type {NodeJS.ErrnoException} */ (error);
      if (code !== "EAGAIN" && code !== "EINTR") throw error;
      /** @type {any} */ (process[stream])._handle?.setBlocking?.(true);
    }
  }
}

module.exports = { readLines, redirectStdout, writeAll };
