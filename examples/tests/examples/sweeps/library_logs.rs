//! What a library logs appears beside the step that wrote it, and changes neither a run nor the user's logger.

use super::beacon::{Beacon, calm, failing};
use super::{failure_of, in_own_process};
use crate::own_words::assert_contains;
use seaworthy_sim::prelude::*;
use std::sync::atomic::{AtomicU64, Ordering};

/// On one thread, a second failure of this assertion would get only a short report.
fn report(sweep: impl FnOnce() -> Sweep<Beacon> + Send) -> String {
    let test = || failure_of(|| sweep().inject("logs").verify_determinism(false).assert_holds());
    std::thread::scope(|scope| scope.spawn(test).join().unwrap())
}

fn fingerprint(report: &str) -> &str {
    report.split_once("fingerprint ").expect(report).1.split(' ').next().unwrap()
}

/// Checks that the report ends a step with the lines of its third round, in the order in which they were written.
fn assert_has_third_round(report: &str) {
    let lines = Vec::from_iter(report.lines().skip_while(|line| !line.contains("round 3 begins")).take(3));
    let texts = Vec::from_iter(lines.iter().filter_map(|line| Some(line.split_once(" logs: ")?.1)));
    assert_eq!(
        texts,
        ["DEBUG library: round 3 begins", "the glue's own line", "WARN library: pinging round=3"],
        "{report}"
    );
}

#[test]
fn a_failure_shows_the_lines_of_both_crates_which_are_off_otherwise() {
    in_own_process(&[], || {
        let are_off =
            || log::max_level() == log::LevelFilter::Off && !tracing::enabled!(tracing::Level::ERROR);
        calm().inject("logs").always("nothing is logged", move |_| are_off()).assert_holds();
        let with_lines = report(failing);
        assert_has_third_round(&with_lines);
        assert!(with_lines.contains("INFO library: booting"), "{with_lines}");
        assert!(
            are_off()
                && tracing::level_filters::LevelFilter::current() == tracing::level_filters::LevelFilter::OFF
        );
        let silent = failure_of(|| failing().verify_determinism(false).assert_holds());
        assert_eq!(fingerprint(&with_lines), fingerprint(&silent));
    });
}

#[test]
fn a_step_that_panics_keeps_its_lines() {
    in_own_process(&[], || assert_has_third_round(&report(|| calm().inject("panics"))));
}

#[test]
fn lines_whose_arguments_change_the_run_are_left_out() {
    in_own_process(&[], || {
        let plain = report(failing);
        for bug in ["changes_in_log_line", "panics_in_log_line"] {
            let message = report(|| failing().inject(bug));
            assert!(message.starts_with("VIOLATION") && !message.contains("library:"), "{message}");
            assert_contains(&message, &[fingerprint(&plain), "are left out, because the run differs"]);
        }
    });
}

static LINES: AtomicU64 = AtomicU64::new(0);

struct Counter;

impl log::Log for Counter {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, _: &log::Record<'_>) {
        LINES.fetch_add(1, Ordering::Relaxed);
    }

    fn flush(&self) {}
}

#[test]
fn the_logger_of_the_user_keeps_its_lines_and_its_level() {
    in_own_process(&[], || {
        log::set_logger(&Counter).unwrap();
        log::set_max_level(log::LevelFilter::Info);
        assert!(!report(failing).contains("library:"));
        let before = LINES.load(Ordering::Relaxed);
        log::info!("after the failure");
        log::debug!("below the level");
        assert!(0 < before && LINES.load(Ordering::Relaxed) == before + 1);
    });
}

#[test]
fn the_subscriber_of_the_user_keeps_its_events() {
    in_own_process(&[], || {
        let writer = || {
            LINES.fetch_add(1, Ordering::Relaxed);
            std::io::sink()
        };
        tracing::subscriber::set_global_default(tracing_subscriber::fmt().with_writer(writer).finish())
            .unwrap();
        let message = report(failing);
        assert!(message.contains("round 3 begins") && !message.contains("pinging"), "{message}");
        let before = LINES.load(Ordering::Relaxed);
        tracing::info!("after the failure");
        assert!(0 < before && LINES.load(Ordering::Relaxed) == before + 1);
    });
}

#[test]
fn a_test_that_passes_installs_no_logger() {
    in_own_process(&[], || {
        calm().inject("logs").assert_holds();
        assert!(calm().inject("logs").outline(0).lines().any(|line| line == "ok"));
        failing().inject("logs").assert_violates(Property::custom("there are two rounds"));
        log::set_logger(&Counter).expect("the place is still free");
    });
}
