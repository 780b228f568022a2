//! The functions that the WebAssembly module exports to `site/worker.js`.
#![allow(unsafe_code, reason = "declares exports and imports; there is no unsafe block")]

use std::cell::RefCell;

// Each of these copies a text from the memory of the module.
#[link(wasm_import_module = "worker")]
unsafe extern "C" {
    safe fn progress(text: *const u8, length: usize);
    safe fn answer(json: *const u8, length: usize);
    safe fn error(text: *const u8, length: usize);
    safe fn panic(text: *const u8, length: usize);
}

thread_local! {
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// The place to which the worker writes the next request.
#[unsafe(no_mangle)]
extern "C" fn request_buffer(length: usize) -> *mut u8 {
    REQUEST.set(vec![0; length]);
    REQUEST.with_borrow_mut(Vec::as_mut_ptr)
}

/// Ends with a call of `answer`, `error` or `panic`.
#[unsafe(no_mangle)]
extern "C" fn handle_request() {
    std::panic::set_hook(Box::new(|info| send(panic, &info.to_string())));
    match crate::answer(&String::from_utf8_lossy(&REQUEST.take()), |line| send(progress, line)) {
        Ok(json) => send(answer, &json),
        Err(reason) => send(error, &reason.to_string()),
    }
}

fn send(receiver: extern "C" fn(*const u8, usize), text: &str) {
    receiver(text.as_ptr(), text.len());
}
