// Seeded random numbers, by the algorithm sfc32. A change here would change the run of each seed.
"use strict";

/** @import * as api from "../types" */

class Random {
  #state;

  /** @param {number} seed */
  constructor(seed) {
    this.#state = Int32Array.of(0, seed, 0, 1);
    // The first numbers of similar seeds are similar.
    for (let round = 0; round < 15; round++) this.#next();
  }

  float() {
    return ((this.#next() >>> 11) * 2 ** 32 + this.#next()) / 2 ** 53;
  }

  /** @type {api.Random["int"]} */
  int(min, max) {
    if (!(Number.isInteger(min) && Number.isInteger(max) && min <= max)) {
      throw new RangeError(`a random number needs whole numbers min <= max, not ${min} and ${max}`);
    }
    return min + Math.floor(this.float() * (max - min));
  }

  #next() {
    const state = this.#state;
    const result = (state[0] + state[1] + state[3]++) >>> 0;
    state[0] = state[1] ^ (state[1] >>> 9);
    state[1] = state[2] + (state[2] << 3);
    state[2] = ((state[2] << 21) | (state[2] >>> 11)) + result;
    return result;
  }
}

module.exports = { Random };
