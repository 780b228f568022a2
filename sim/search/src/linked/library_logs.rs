//! Puts what a node logs through the crates `log` and `tracing` into the trace.
//!
//! Both crates are switched on only while a run is recorded for a reader. At all other times, their macros skip each line as they
//! do in a program without a logger.

use seaworthy_engine::base::execution::library_lines::{self, Collector};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{Options, Settings};
use std::fmt::{self, Write};
use std::sync::{LazyLock, Mutex};
use tracing_core::dispatcher::{self, Dispatch};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::subscriber::{Interest, NoSubscriber};
use tracing_core::{Event, Field, LevelFilter, Metadata, Subscriber, callsite};

/// The trace shows this note when the libraries' lines had to be omitted.
const LOGS_OMITTED_NOTE: &str =
    "(the lines of `log` and `tracing` are left out, because the run differs when they are written)";

type RecordedRun = (RunReport, Recording);

/// Runs the scenario once.
pub(super) type Run<'a> = &'a (dyn Fn(&mut Randomness, Settings<'_>) -> RecordedRun + Sync);

/// Executes a run on the thread that the system needs, which is either the current thread or a new one.
pub(super) type OnThread = fn(&mut (dyn FnMut() -> RecordedRun + Send)) -> RecordedRun;

/// Makes a recorded run whose trace includes the libraries' lines.
///
/// A logging macro evaluates its arguments only when it is switched on. If evaluating them panics or changes the node,
/// the run is recorded again without the lines, because the trace must show the same run that failed.
pub(super) fn run_with_logs(
    run: Run<'_>,
    on_thread: OnThread,
    random: &Randomness,
    settings: Settings<'_>,
) -> RecordedRun {
    let mut has_lines = false;
    let (report, recording) = on_thread(&mut || {
        let collector = Collector::begin(None);
        let ended = with_loggers(|| run(&mut random.clone(), settings));
        has_lines = collector.has_lines();
        ended
    });
    let may_differ = has_lines || report.violated() == Some(Property::NoPanic);
    if !may_differ || report.is_interrupted() {
        return (report, recording);
    }
    let unrecorded =
        Settings { options: Options { record: false, ..settings.options }, limit: None, ..settings };
    let (without_logs, _) = on_thread(&mut || run(&mut random.clone(), unrecorded));
    if without_logs == report || without_logs.is_interrupted() {
        return (report, recording);
    }
    on_thread(&mut || {
        let _collector = Collector::begin(Some(LOGS_OMITTED_NOTE.to_owned()));
        run(&mut random.clone(), settings)
    })
}

/// Calls `work` with our loggers switched on, unless the user has installed their own.
fn with_loggers<T>(work: impl FnOnce() -> T) -> T {
    static IS_INSTALLED: LazyLock<bool> = LazyLock::new(|| log::set_logger(&Logger).is_ok());
    // If the user has a logger, we install no subscriber either, because `tracing` would then stop forwarding its lines to them.
    if !*IS_INSTALLED {
        return work();
    }
    let _level = RaisedLevel::new();
    if !dispatcher::get_default(Dispatch::is::<NoSubscriber>) {
        return work();
    }
    // As long as it knows only one subscriber, `tracing` lets any thread without it disable a line for all threads.
    static SECOND_SUBSCRIBER: LazyLock<Dispatch> =
        LazyLock::new(|| Dispatch::new(EventWriter { level: LevelFilter::OFF }));
    LazyLock::force(&SECOND_SUBSCRIBER);
    let result = dispatcher::with_default(&Dispatch::new(EventWriter { level: LevelFilter::TRACE }), work);
    // Otherwise the macros would stay switched on.
    callsite::rebuild_interest_cache();
    result
}

/// Keeps `log` switched on. Its level belongs to the whole process, so the last of several recordings switches it off.
struct RaisedLevel;

static RECORDINGS: Mutex<usize> = Mutex::new(0);

impl RaisedLevel {
    fn new() -> Self {
        let mut recordings = RECORDINGS.lock().expect(NEVER_POISONED);
        *recordings += 1;
        log::set_max_level(log::LevelFilter::Trace);
        Self
    }
}

impl Drop for RaisedLevel {
    fn drop(&mut self) {
        let mut recordings = RECORDINGS.lock().expect(NEVER_POISONED);
        *recordings -= 1;
        if *recordings == 0 {
            log::set_max_level(log::LevelFilter::Off);
        }
    }
}

const NEVER_POISONED: &str = "nothing panics while it holds the lock";

/// Adds the lines of the `log` crate to the trace.
struct Logger;

impl log::Log for Logger {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        library_lines::are_wanted()
    }

    fn log(&self, record: &log::Record<'_>) {
        if library_lines::are_wanted() {
            library_lines::add(format!("{} {}: {}", record.level(), record.target(), record.args()));
        }
    }

    fn flush(&self) {}
}

/// Writes the events of `tracing`. It leaves spans disabled, because a node can keep one, and would then differ from the node in
/// a run that isn't recorded.
struct EventWriter {
    level: LevelFilter,
}

impl Subscriber for EventWriter {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        let is_wanted = !metadata.is_span() && *metadata.level() <= self.level;
        if is_wanted { Interest::sometimes() } else { Interest::never() }
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(self.level)
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !metadata.is_span() && library_lines::are_wanted()
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = format!("{} {}:", event.metadata().level(), event.metadata().target());
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            // A value whose formatting fails leaves the rest of the line intact.
            let _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            };
        });
        library_lines::add(line);
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
