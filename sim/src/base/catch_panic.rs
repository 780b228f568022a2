//! Turns a panic into a value with its message and location, without output on the terminal.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::sync::Once;

/// A panic that was caught.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// The panic message.
    pub message: String,
    /// File, line and column of the code that panicked.
    pub location: String,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.message, self.location)
    }
}

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static LAST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Calls `work`, and returns its result or its panic. Panics elsewhere still go to the previous panic hook.
pub fn catch_panic<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook();
    let before = CATCHING.replace(true);
    // A run owns its world, so that nothing half-changed is left after a panic.
    let result = catch_unwind(AssertUnwindSafe(work));
    CATCHING.set(before);
    result.map_err(|_| LAST.take().expect("the hook has stored the panic"))
}

/// Calls `work` as if outside of [`catch_panic`], for other tasks that run on this thread meanwhile.
#[allow(dead_code, reason = "only some targets have coroutines")]
pub(crate) fn without_catching(work: impl FnOnce()) {
    let before = CATCHING.replace(false);
    work();
    CATCHING.set(before);
}

/// Installs a panic hook for the whole process. It changes only what happens on threads that are in [`catch_panic`].
fn install_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let previous = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            // A panic that aborts is never caught, so only the previous hook can report it.
            if CATCHING.get() && cfg!(panic = "unwind") {
                LAST.set(Some(describe(info)));
            } else {
                previous(info);
            }
        }));
    });
}

fn describe(info: &PanicHookInfo<'_>) -> Panic {
    let location = info.location().map_or_else(|| "unknown location".to_owned(), ToString::to_string);
    // The path of a downloaded crate differs between machines up to its name.
    let in_crate = location.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    Panic {
        message: info.payload_as_str().unwrap_or("a panic without a message").to_owned(),
        location: in_crate.map_or(&*location, |(_, path)| path).to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_a_value_with_its_message_and_location() {
        let number = 7;
        let panic = catch_panic(|| assert!(number < 3, "future match index {number}")).unwrap_err();
        assert_eq!(panic.message, "future match index 7");
        assert!(panic.location.contains("catch_panic.rs"), "{}", panic.location);
        assert_eq!(catch_panic(|| number), Ok(7));
    }

    #[test]
    fn a_panic_is_caught_after_an_inner_one_was_caught() {
        let outer = catch_panic(|| {
            let inner = catch_panic(|| -> () { panic!("inner") }).unwrap_err();
            panic!("outer after {}", inner.message)
        });
        let outer: Result<(), Panic> = outer;
        assert_eq!(outer.unwrap_err().message, "outer after inner");
    }

    #[test]
    fn a_panic_without_text_is_still_a_panic() {
        let panic = catch_panic(|| std::panic::panic_any(7)).unwrap_err();
        assert_eq!(panic.message, "a panic without a message");
    }
}
