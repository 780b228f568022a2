// Simulated timers with the interface of Node's own.
"use strict";

/** @import { Host } from "./host" */

/** @type {WeakMap<Host, Timeout[]>} The timeouts that were converted to a number, which is their index plus 1. */
const numbered = new WeakMap();

/** What `setTimeout`, `setInterval` and `setImmediate` return. */
class Timeout {
  #host;
  #timer;
  #number = 0;
  #isClosed = false;
  #hasRef = true;

  /**
   * @param {Host} host
   * @param {number} microseconds
   * @param {Function} callback
   * @param {unknown[]} values
   */
  constructor(host, microseconds, callback, values, repeats = false) {
    this.#host = host;
    this.#timer = host.setTimer(microseconds, callback?.bind?.(this, ...values), repeats);
  }

  /** @type {(host: Host, handle: any) => void} */
  static clear(host, handle) {
    (typeof handle === "object" ? handle : numbered.get(host)?.[handle - 1])?.close?.();
  }

  close() {
    this.#isClosed = true;
    this.#timer.cancel();
    return this;
  }

  refresh() {
    this.#timer.cancel();
    if (!this.#isClosed) this.#host.timers.add(this.#host.now, this.#timer);
    return this;
  }

  ref() {
    this.#hasRef = true;
    return this;
  }

  unref() {
    this.#hasRef = false;
    return this;
  }

  hasRef() {
    return this.#hasRef;
  }

  [Symbol.toPrimitive]() {
    const timeouts = numbered.get(this.#host) ?? [];
    numbered.set(this.#host, timeouts);
    return (this.#number ||= timeouts.push(this));
  }
}

/** @type {(host: Host, microseconds: number, value: unknown, options?: { signal?: AbortSignal }) => Promise<unknown>} */
function sleep(host, microseconds, value, { signal } = {}) {
  return new Promise((resolve, reject) => {
    const timer = host.setTimer(microseconds, wake, false);
    function wake() {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    }
    function abort() {
      timer.cancel();
      const error = new Error("the timer was aborted", { cause: signal?.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    }
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

module.exports = { Timeout, sleep };
