//! Turns a panic into a value with its message and location, without output on the terminal.

use std::any::Any;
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

pub(crate) const UNKNOWN_LOCATION: &str = "unknown location";

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static LAST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Calls `work`, and returns its result or its panic. Panics elsewhere still go to the previous panic hook.
pub fn catch_panic<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    install_hook();
    let was_catching = CATCHING.replace(true);
    let outer = LAST.take();
    // A run owns its world and drops it after a panic, so nobody sees a half-changed state.
    let result = catch_unwind(AssertUnwindSafe(work));
    CATCHING.set(was_catching);
    let last = LAST.replace(outer);
    // `resume_unwind` doesn't call the hook, so the recorded location counts only if the messages match.
    result.map_err(|payload| {
        let message = message_of(&*payload);
        last.filter(|last| last.message == message)
            .unwrap_or_else(|| Panic { message, location: UNKNOWN_LOCATION.to_owned() })
    })
}

/// Calls `work` as if outside of [`catch_panic`], for other tasks that run on this thread meanwhile.
#[allow(dead_code, reason = "only some targets have coroutines")]
pub fn without_catching(work: impl FnOnce()) {
    let was_catching = CATCHING.replace(false);
    work();
    CATCHING.set(was_catching);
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
    let location = info.location().map_or_else(|| UNKNOWN_LOCATION.to_owned(), ToString::to_string);
    Panic { message: message_of(info.payload()), location: portable_location(&location).to_owned() }
}

/// Removes everything before the name of a downloaded crate, because that part differs between machines.
pub(crate) fn portable_location(location: &str) -> &str {
    let in_crate = location.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    in_crate.map_or(location, |(_, path)| path)
}

fn message_of(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().copied().or_else(|| Some(payload.downcast_ref::<String>()?));
    text.unwrap_or("a panic without a message").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::panic::resume_unwind;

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
    fn a_resumed_panic_has_its_own_message_and_never_the_location_of_another() {
        let swallow = || assert!(catch_unwind(|| panic!("a")).is_err());
        catch_panic(swallow).unwrap();
        let in_a_later_call = catch_panic(|| resume_unwind(Box::new("a")));
        assert_eq!(in_a_later_call.unwrap_err().to_string(), "a (unknown location)");
        let after_another = catch_panic(|| {
            swallow();
            resume_unwind(Box::new(String::from("b")))
        });
        assert_eq!(after_another.unwrap_err().to_string(), "b (unknown location)");
    }

    #[test]
    fn a_panic_that_is_resumed_on_its_own_thread_keeps_its_location() {
        let panic = catch_panic(|| {
            let payload = catch_unwind(|| panic!("task")).unwrap_err();
            catch_panic(|| panic!("in between")).unwrap_err();
            resume_unwind(payload)
        });
        assert!(panic.unwrap_err().to_string().starts_with(concat!("task (", file!())));
    }

    #[test]
    fn a_panic_without_text_is_still_a_panic() {
        let panic = catch_panic(|| std::panic::panic_any(7)).unwrap_err();
        assert_eq!(panic.message, "a panic without a message");
    }
}
