// The timers of one node, which share the one deadline of the protocol.
"use strict";

class Timer {
  time = 0;

  /**
   * @param {TimerQueue} queue
   * @param {() => unknown} callback
   * @param {number} delay
   * @param {boolean} repeats
   */
  constructor(queue, callback, delay, repeats) {
    if (!Number.isFinite(delay)) throw new TypeError("the delay of a timer must be a finite number");
    if (typeof callback !== "function") throw new TypeError("the callback of a timer must be a function");
    this.queue = queue;
    this.callback = callback;
    // Each timeout must move the deadline on.
    this.delay = Math.max(Math.round(delay), 1);
    this.repeats = repeats;
  }

  cancel() {
    this.queue.remove(this);
  }
}

/** Timers in the order of their times, and at equal times in the order in which they were set. */
class TimerQueue {
  /** @type {Timer[]} */
  #timers = [];

  /** @type {(now: number, timer: Timer) => Timer} */
  add(now, timer) {
    timer.time = now + timer.delay;
    this.#timers.splice(this.#countUpTo(timer.time), 0, timer);
    return timer;
  }

  /** @param {Timer} timer */
  remove(timer) {
    const end = this.#countUpTo(timer.time);
    for (let index = this.#countUpTo(timer.time - 1); index < end; index++) {
      if (this.#timers[index] === timer) this.#timers.splice(index, 1);
    }
  }

  /** `Infinity` without a timer. */
  deadline() {
    return this.#timers.length > 0 ? this.#timers[0].time : Infinity;
  }

  /** @param {number} now */
  takeDue(now) {
    const timer = this.deadline() <= now ? this.#timers.shift() : undefined;
    if (timer?.repeats) this.add(now, timer);
    return timer;
  }

  /** @param {number} time */
  #countUpTo(time) {
    let low = 0;
    for (let high = this.#timers.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#timers[middle].time <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

exports.Timer = Timer;
exports.TimerQueue = TimerQueue;
