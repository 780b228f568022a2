//! The report sections that only apply to an application: its test commands, the faults of each service, and excused exits.

use crate::frontend::cli::description::{Block, Cell, Column, Item, Medium, Section, Table, Tone, counted};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::{CheckResult, Summary};
use seaworthy_shared_types::server_counts::TestCounts;
use seaworthy_shared_types::{SUITE, Tries};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum length of a test command's name in a sentence, in characters.
const NAME_MAX: usize = 100;

pub(crate) fn tests_of_run(reached: &RunStatistics) -> Section {
    let Some(tests) = reached.test_counts() else { return Section::default() };
    Section::new("tests", "Test commands", [suite(tests), successes(tests)])
}

pub(crate) fn tests_of_sweep(summary: &Summary) -> Section {
    let Some(tests) = summary.reached.test_counts() else { return Section::default() };
    let blocks = [
        suite(tests),
        successes(tests).only_in(Medium::Terminal),
        results(tests, &summary.check_results()).only_in(Medium::Page),
    ];
    Section::new("tests", "Test commands", blocks)
}

fn suite(TestCounts { suite_as_load: load, suite_after_faults: last, .. }: &TestCounts) -> Block {
    let after = (0 < last.tried).then(|| {
        format!("passed after the faults in {} of {}", grouped(last.succeeded), counted(last.tried, "run"))
    });
    let during = match (load.tried, load.tried.saturating_sub(load.succeeded)) {
        (0, _) => None,
        (1, 0) => Some("ran once during the faults, and passed".to_owned()),
        (1, _) => Some("ran once during the faults, and failed".to_owned()),
        (tried, failed) => {
            Some(format!("failed {} of {} times during the faults", grouped(failed), grouped(tried)))
        }
    };
    let text = Vec::from_iter(after.into_iter().chain(during)).join("; ");
    Block::text(text)
        .label("the suite:")
        .legend("The suite may fail during the faults, but must pass after them.")
}

fn successes(tests: &TestCounts) -> Block {
    let commands = tests.commands.iter().filter(|(name, _)| *name != SUITE);
    let counts = Vec::from_iter(commands.map(|(name, starts)| {
        format!("{} {} of {}", printable(name, NAME_MAX), grouped(starts.succeeded), grouped(starts.tried))
    }));
    Block::text(counts.join(", ")).label("test commands that exited with 0:")
}

fn results(tests: &TestCounts, checks: &[CheckResult<'_>]) -> Block {
    let row = |(name, starts): (&String, &Tries)| {
        let check = checks.iter().find(|check| check.name == name);
        let failed = check.map_or(0, |check| check.violated + check.expected);
        let passed = if name == SUITE { tests.suite_after_faults.succeeded } else { starts.succeeded };
        let result = if 0 < failed {
            Cell::toned(Tone::Bad, "failed")
        } else if 0 < passed {
            Cell::toned(Tone::Good, "passed")
        } else if starts.tried == 0 {
            Cell::toned(Tone::Unsure, "never began")
        } else {
            Cell::toned(Tone::Unsure, "no verdict")
        };
        vec![
            Cell::new(name),
            result,
            Cell::count(starts.tried),
            Cell::count(starts.succeeded),
            Cell::count(failed),
        ]
    };
    let columns = [
        ("name", Column::Name),
        ("result", Column::Words),
        ("starts", Column::Figure),
        ("exited with 0", Column::Figure),
        ("failed runs", Column::Figure),
    ];
    Block::table(Table::new(columns, tests.commands.iter().map(row)))
}

/// The process exits that did not count as violations, starting with the most frequent.
pub(crate) fn excused_exits(reached: &RunStatistics) -> Section {
    let mut exits = Vec::from_iter(reached.excused_ends.iter());
    exits.sort_shared_by_key(|(.., count)| u64::MAX - count);
    let items = exits.into_iter().map(|(excuse, place, count)| Item {
        label: format!("{} {}:", grouped(count), excuse.words()),
        headline: place.to_owned(),
        ..Item::default()
    });
    Section::new("exits", "Excused process exits", [Block::list(items).label("excused process exits:")])
}

pub(crate) fn faults_of_services(reached: &RunStatistics) -> Section {
    const LEGEND: &str = "A link fault counts for both ends of the link. The table leaves out network-wide faults, stalls, \
                          and slow, full or damaged disks.";
    let Some(activity) = &reached.activity else { return Section::default() };
    let services = &activity.faults_of_services;
    let faults = BTreeSet::from_iter(services.values().flat_map(BTreeMap::keys));
    let rows = faults.into_iter().map(|fault| {
        let counts = services.values().map(|counts| counts.get(fault).copied().unwrap_or(0));
        (fault.as_str(), counts.map(Cell::count).collect())
    });
    let table = Table::of_figures("fault", services.keys().map(String::as_str), rows);
    Section::new("services", "Faults by service", [Block::table(table).legend(LEGEND)])
}
