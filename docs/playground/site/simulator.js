// The simulator in a Web Worker. `Request` in src/lib.rs lists what it answers.

// Not `compileStreaming`, which fails on hosts that do not know the media type.
const compiled = fetch("simulator.wasm").then(async (response) => WebAssembly.compile(await response.arrayBuffer()));

export class Cancelled extends Error {}

class Simulator {
  #worker = null;
  // The open requests, in the order in which the worker answers them.
  #open = [];

  ask(name, fields = {}, onProgress = () => {}) {
    const worker = (this.#worker ??= this.#start());
    // Rust refuses half of a surrogate pair.
    const request = JSON.stringify({ [name]: fields }, (_, value) => value?.toWellFormed?.() ?? value);
    return new Promise((resolve, reject) => {
      this.#open.push({ resolve, reject, onProgress, seed: fields.seed });
      compiled.then(() => worker.postMessage(request), reject);
    });
  }

  // A worker reads no messages while it computes, so it is ended.
  cancel() {
    if (this.#open.length > 0) this.#stop(new Cancelled());
  }

  #start() {
    const worker = new Worker("worker.js");
    const fail = (error) => this.#stop(new Error(`The simulator could not be loaded. ${error.message ?? ""}`));
    worker.onmessage = ({ data }) => this.#receive(data);
    worker.onerror = fail;
    compiled.then((module) => worker.postMessage(module), fail);
    return worker;
  }

  #receive({ kind, text }) {
    const request = this.#open[0];
    if (kind === "progress") return request.onProgress(text);
    if (kind === "panic") {
      const seed = request.seed === undefined ? "" : ` at seed ${request.seed}`;
      return this.#stop(new Error(`The simulator stopped${seed}, and was restarted: ${text}`));
    }
    this.#open.shift();
    if (kind === "answer") request.resolve(JSON.parse(text));
    else request.reject(new Error(text));
  }

  // The next request starts a new worker.
  #stop(error) {
    if (this.#worker === null) return;
    this.#worker.onmessage = this.#worker.onerror = null;
    this.#worker.terminate();
    this.#worker = null;
    for (const request of this.#open.splice(0)) request.reject(error);
  }
}

// For runs, which may take long.
export const simulator = new Simulator();
// For requests about text, which must not wait for a run.
export const parser = new Simulator();

let known = null;
export const catalogue = () => (known ??= parser.ask("catalogue"));
