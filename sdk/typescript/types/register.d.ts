// As the first import of a node's program, this module replaces stdout, clocks, timers and randomness before other
// modules can print or keep the real functions. Without it, `serve` replaces them.
export {};
