//! Carries the lines that a library logs through a global logger to the step that wrote them. A library has no access to the
//! step's effects, so its lines wait in this thread until the world takes them.

use std::cell::RefCell;

#[derive(Default)]
struct Collection {
    /// Checkers and properties call the system's code too, but what they make it log belongs to no step.
    is_in_step: bool,
    waiting: Vec<String>,
    has_lines: bool,
}

thread_local! {
    static COLLECTION: RefCell<Option<Collection>> = const { RefCell::new(None) };
}

/// Collects the lines of the recorded run that this thread makes, until it is dropped.
pub struct Collector(());

impl Collector {
    /// The run's first step logs `notice`, if there is one.
    pub fn begin(notice: Option<String>) -> Self {
        COLLECTION.set(Some(Collection { waiting: Vec::from_iter(notice), ..Collection::default() }));
        Self(())
    }

    /// Whether any step has logged a line.
    pub fn has_lines(&self) -> bool {
        with_collection(|collection| collection.has_lines)
    }
}

impl Drop for Collector {
    fn drop(&mut self) {
        COLLECTION.set(None);
    }
}

/// Whether a line that this thread logs now would reach a trace.
pub fn are_wanted() -> bool {
    with_collection(|collection| collection.is_in_step)
}

/// Adds a line to the step in progress, if lines are wanted.
pub fn add(line: String) {
    with_collection(|collection| {
        if collection.is_in_step {
            collection.waiting.push(line);
            collection.has_lines = true;
        }
    });
}

#[cold]
pub(crate) fn begin_step() {
    with_collection(|collection| collection.is_in_step = true);
}

/// Moves the lines that the step has logged so far.
#[cold]
pub(crate) fn move_to(lines: &mut Vec<String>) {
    with_collection(|collection| lines.append(&mut collection.waiting));
}

#[cold]
pub(crate) fn end_step(lines: &mut Vec<String>) {
    move_to(lines);
    with_collection(|collection| collection.is_in_step = false);
}

/// Returns the default if nothing is collected. That includes a thread that is ending, whose destructors may still log.
fn with_collection<T: Default>(work: impl FnOnce(&mut Collection) -> T) -> T {
    COLLECTION
        .try_with(|collection| collection.borrow_mut().as_mut().map(work))
        .ok()
        .flatten()
        .unwrap_or_default()
}
