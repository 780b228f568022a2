// Gives the clocks, timers and randomness of JavaScript and Node to the node that takes a step. Outside a step, they are
// the real ones.
"use strict";

const crypto = require("node:crypto");
const { syncBuiltinESMExports } = require("node:module");
const timers = require("node:timers");
const promises = require("node:timers/promises");
const { Host } = require("./host");
const { Timeout, sleep } = require("./timeout");

/** @typedef {(host: Host, ...values: any[]) => unknown} Simulated */

const realSetImmediate = setImmediate;
/** The date at time 0. It is not 0, which code takes for "long ago". */
const EPOCH = Date.UTC(2030, 0, 1);

function replaceBuiltins() {
  replaceClocks();
  replaceTimers();
  replaceRandomness();
  syncBuiltinESMExports();
}

/** @type {(owner: any, name: string, simulated: Simulated) => void} */
function replace(owner, name, simulated) {
  owner[name] = new Proxy(owner[name], {
    apply: (real, self, values) => (Host.current ? simulated(Host.current, ...values) : real.apply(self, values)),
  });
}

function replaceClocks() {
  replace(Date, "now", (host) => EPOCH + Math.floor(host.now / 1000));
  globalThis.Date = Date.prototype.constructor = new Proxy(Date, {
    apply: () => new Date().toString(),
    construct: (real, values, target) => Reflect.construct(real, values.length > 0 ? values : [Date.now()], target),
  });
  replace(performance, "now", (host) => host.now / 1000);
  Object.defineProperty(performance, "timeOrigin", { value: EPOCH });
  replace(process, "uptime", (host) => host.now / 1e6);
  replace(process.hrtime, "bigint", (host) => BigInt(host.now) * 1000n);
  replace(process, "hrtime", (host, [seconds, nanoseconds] = [0, 0]) => {
    const elapsed = host.now - seconds * 1e6 - Math.floor(nanoseconds / 1000);
    return [Math.floor(elapsed / 1e6), (elapsed % 1e6) * 1000];
  });
}

function replaceTimers() {
  for (const owner of [globalThis, timers]) {
    for (const name of ["setTimeout", "setInterval"]) {
      replace(owner, name, (host, callback, delay, ...values) => {
        return new Timeout(host, toMicroseconds(delay), callback, values, name === "setInterval");
      });
    }
    replace(owner, "setImmediate", (host, callback, ...values) => new Timeout(host, 0, callback, values));
    for (const name of ["clearTimeout", "clearInterval", "clearImmediate"]) replace(owner, name, Timeout.clear);
  }
  replace(promises, "setTimeout", (host, delay, value, options) => sleep(host, toMicroseconds(delay), value, options));
  replace(promises, "setImmediate", (host, value, options) => sleep(host, 0, value, options));
  replace(promises, "setInterval", async function* (host, delay, value, options) {
    for (;;) yield sleep(host, toMicroseconds(delay), value, options);
  });
  replace(promises.scheduler, "wait", (_, delay, options) => promises.setTimeout(delay, undefined, options));
  replace(promises.scheduler, "yield", () => promises.setImmediate());
  replace(AbortSignal, "timeout", (_, delay) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException("the operation has timed out", "TimeoutError")), delay);
    return controller.signal;
  });
}

/**
 * As in Node, a delay that is out of range or no number counts as 1 ms.
 * @param {number} milliseconds
 */
function toMicroseconds(milliseconds) {
  return 1 <= milliseconds && milliseconds < 2 ** 31 ? milliseconds * 1000 : 1000;
}

function replaceRandomness() {
  replace(Math, "random", (host) => host.random.float());
  replace(crypto.webcrypto, "getRandomValues", fill);
  replace(crypto, "randomFillSync", fill);
  replace(
    crypto,
    "randomBytes",
    returnsOrCallsBack((host, size) => fill(host, Buffer.alloc(size))),
  );
  replace(crypto, "randomFill", returnsOrCallsBack(fill));
  replace(
    crypto,
    "randomInt",
    returnsOrCallsBack((host, ...range) => host.random.int(range.at(-2) ?? 0, range.at(-1))),
  );
  for (const owner of [crypto, crypto.webcrypto]) {
    replace(owner, "randomUUID", (host) => {
      const bytes = fill(host, Buffer.alloc(16));
      // Version 4 and its variant (RFC 9562).
      bytes[6] = 0x40 | (bytes[6] & 0x0f);
      bytes[8] = 0x80 | (bytes[8] & 0x3f);
      return bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    });
  }
}

/** @type {(host: Host, target: any, offset?: number, size?: number) => any} */
function fill(host, target, offset = 0, size = Infinity) {
  const width = target.BYTES_PER_ELEMENT ?? 1;
  const all = new Uint8Array(target.buffer ?? target, target.byteOffset, target.byteLength);
  const bytes = all.subarray(offset * width, (offset + size) * width);
  bytes.set(bytes.map(() => host.random.int(0, 256)));
  return target;
}

/** @type {(draw: Simulated) => Simulated} */
function returnsOrCallsBack(draw) {
  return (host, ...values) => {
    if (typeof values.at(-1) !== "function") return draw(host, ...values);
    process.nextTick(values.at(-1), null, draw(host, ...values.slice(0, -1)));
  };
}

module.exports = { realSetImmediate, replaceBuiltins };
