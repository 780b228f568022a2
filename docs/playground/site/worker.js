// Runs the simulator beside the page. The first message is its compiled module; all others are requests.
// src/exports.rs is the other side of the calls.

let wasm = null;

const forward = (kind) => (address, length) => {
  // WebAssembly passes addresses as signed numbers.
  const text = new TextDecoder().decode(new Uint8Array(wasm.memory.buffer, address >>> 0, length));
  postMessage({ kind, text });
};

function handle(request) {
  const bytes = new TextEncoder().encode(request),
    address = wasm.request_buffer(bytes.length) >>> 0;
  new Uint8Array(wasm.memory.buffer).set(bytes, address);
  wasm.handle_request();
}

onmessage = ({ data }) => {
  try {
    if (wasm) return handle(data);
    const worker = Object.fromEntries(["progress", "answer", "error", "panic"].map((kind) => [kind, forward(kind)]));
    wasm = new WebAssembly.Instance(data, { worker }).exports;
  } catch (error) {
    // Lack of memory or of stack ends the module without a message of its own.
    postMessage({ kind: "panic", text: String(error) });
  }
};
