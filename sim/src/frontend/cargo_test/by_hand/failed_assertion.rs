//! Reports a by-hand test whose own code panicked: saves its scenario and its page, and builds the failure message.

use super::live_test::LiveTest;
use crate::frontend::cargo_test::failure_message::{absolute, command_line};
use seaworthy_engine::base::execution::catch_panic::Panic;
use seaworthy_engine::base::text::program::{test_command, test_name};
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::trace::RecordingLimit;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::files::OutputKind;
use seaworthy_search::output::viewer::{self, Origin};
use seaworthy_search::scenarios::name_for;
use seaworthy_search::simulator::{RunRequest, Simulator};
use std::io;
use std::path::{Path, PathBuf};

/// These runs violated no property, so they go in a subfolder where no command mistakes them for saved failures.
const FOLDER: &str = "by-hand";

pub(super) fn message(simulator: &Simulator, test: &LiveTest, panic: &Panic, out: &Path) -> String {
    let LiveTest { scenario, seed, .. } = test;
    let mut lines = vec![
        format!("the test panicked at {}, with seed {seed}, after {}:", panic.location, scenario.duration),
        panic.message.clone(),
        String::new(),
    ];
    match save(simulator, test, &out.join(FOLDER)) {
        Ok([file, page]) => {
            let arguments = format!("run {} --seed {seed} --trace", path_argument(file));
            lines.push(format!("View:    {}", path_argument(page)));
            lines.push(format!("Trace:   {}", command_line(simulator.system(), &arguments)));
        }
        Err(error) => lines.push(format!("Its scenario could not be saved in {}: {error}", out.display())),
    }
    lines.extend(test_command(*seed).map(|command| format!("Replay:  {command}")));
    lines.join("\n")
}

/// Saves the scenario and its page. This overwrites the files from the test's last failure, unless the user has edited them.
fn save(simulator: &Simulator, test: &LiveTest, folder: &Path) -> io::Result<[PathBuf; 2]> {
    let LiveTest { scenario, seed, .. } = test;
    let (report, recording) =
        simulator.execute(RunRequest::new(scenario, *seed).recorded_within(RecordingLimit::END_ONLY));
    let origin = Origin { commands: Vec::from_iter(test_command(*seed)), sweep: None };
    let page = viewer::page(scenario, &report, &recording, origin);
    std::fs::create_dir_all(folder)?;
    let stem = absolute(folder).join(file_stem(scenario));
    Ok([
        OutputKind::ShrunkScenario.save(&stem.with_extension("json"), &scenario.to_short_json())?,
        OutputKind::Page.save(&stem.with_extension("html"), &page)?,
    ])
}

/// Tests in different modules may have the same name, and so may their scenarios.
fn file_stem(scenario: &Scenario) -> String {
    let test = test_name();
    let modules = test.rsplit_once("::").map(|(modules, _)| name_for(modules) + "-");
    modules.unwrap_or_default() + &scenario.name
}
