//! Rules for the source code that a test can check.

mod imports;
mod import_cycles;
mod layers;
mod floors;
mod portability;

use import_cycles::shortest_circle;
use imports::Modules;
use seaworthy_tests::{files, root};
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

/// The crates that make and judge runs, in which nothing may depend on the real machine.
const SIMULATOR: [&str; 12] = [
    "core",
    "history",
    "history/files",
    "sim/shared_types",
    "sim/log_parsers",
    "sim/engine",
    "sim/search",
    "programs/wire",
    "programs/server_run",
    "programs/process",
    "programs/server_search",
    "sim",
];

/// The source files of `crates`, without their integration tests.
fn sources_of(crates: &[&str]) -> Vec<(PathBuf, String)> {
    crates.iter().flat_map(|name| sources(&[&format!("{name}/src")])).collect()
}

/// The code whose files and functions must be short.
fn shipped() -> Vec<(PathBuf, String)> {
    sources_of(&[&SIMULATOR[..], &["server", "tokio", "programs/linux"]].concat())
}

/// All source files below `folders`, with their text.
fn sources(folders: &[&str]) -> Vec<(PathBuf, String)> {
    let paths = folders.iter().flat_map(|folder| files(&root().join(folder), ".rs"));
    paths.map(|path| (path.clone(), std::fs::read_to_string(path).expect("sources are text"))).collect()
}

/// The part of a file above its tests. Empty for a file that holds only tests.
fn code(text: &str) -> &str {
    if text.contains("#[test]") && !text.contains("#[cfg(test)]") {
        return "";
    }
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text)
}

fn read(path: &Path) -> Option<String> {
    std::fs::read_to_string(root().join(path)).ok()
}

fn relative(path: &Path) -> String {
    path.strip_prefix(root())
        .expect("sources lie in the checkout")
        .display()
        .to_string()
        .replace(MAIN_SEPARATOR, "/")
}

#[test]
fn files_are_short() {
    const MOST_LINES: usize = 500;
    let long: Vec<String> = shipped()
        .iter()
        // Code that only tests use counts as tests.
        .filter(|(path, _)| !relative(path).contains("/tests/"))
        .map(|(path, text)| (relative(path), code(text).lines().count()))
        .filter(|(_, lines)| *lines > MOST_LINES)
        .map(|(path, lines)| format!("{path}: {lines} lines above its tests"))
        .collect();
    assert!(long.is_empty(), "split files of more than {MOST_LINES} lines:\n{}", long.join("\n"));
}

#[test]
fn the_command_line_prints_only_where_text_is_made_safe() {
    for (path, text) in sources(&["sim/src/frontend/cli"]) {
        let prints = ["println!", "print!"].iter().any(|name| code(&text).contains(name));
        let is_allowed = path.ends_with("terminal/output.rs");
        assert!(!prints || is_allowed, "{}: print with `Output` or `stderr_line!`", relative(&path));
    }
}

#[test]
fn functions_fit_on_a_screen() {
    const MOST_LINES: usize = 80;
    let mut long = Vec::new();
    for (path, text) in shipped() {
        let mut start = None;
        for (number, line) in code(&text).lines().enumerate() {
            let indent = line.len() - line.trim_start().len();
            let head = line.trim_start();
            let is_fn = ["fn ", "pub fn ", "pub(super) fn ", "pub(crate) fn ", "const fn ", "pub const fn "];
            if is_fn.iter().any(|start| head.starts_with(start)) && !line.ends_with(';') {
                start = Some((number, indent));
            }
            if let Some((first, depth)) = start
                && head == "}"
                && indent == depth
            {
                if number - first > MOST_LINES {
                    long.push(format!("{}:{}: {} lines", relative(&path), first + 1, number - first));
                }
                start = None;
            }
        }
    }
    assert!(long.is_empty(), "split functions of more than {MOST_LINES} lines:\n{}", long.join("\n"));
}

#[test]
fn core_history_and_simulator_use_no_outside_randomness() {
    // Clippy bans types and functions (clippy.toml), but cannot see these.
    const LEAKS: [&str; 6] = ["{:p}", ":p}", "as_ptr() as usize", "addr()", "thread_local!", "type_name"];
    let allowed = [
        // A breakpoint pauses a run, and does not change it.
        "sim/engine/src/engine/breakpoint.rs: thread_local!",
        // An inspector changes nothing before a command of the user, after which the run has no report.
        "programs/server_run/src/inspection.rs: thread_local!",
        // An injected bug, which the determinism tests must find.
        "core/src/node/injected_bugs/replication.rs: as_ptr() as usize",
        // Keeps the panic of a run for the thread on which the run happened.
        "sim/engine/src/base/execution/catch_panic.rs: thread_local!",
        // Only adds lines to the trace. A test shows that the fingerprint stays the same.
        "sim/engine/src/base/execution/library_lines.rs: thread_local!",
        // Let the runs of a thread share a process. A test shows that no result depends on it.
        "sim/engine/src/base/execution/interleaving.rs: thread_local!",
        "programs/process/src/batch.rs: thread_local!",
        // The length of a section of the fuzzer. No run sees it.
        "sim/src/frontend/fuzz/fuzz_target/counters.rs: addr()",
        // Prints how many inputs of the fuzzer had a known cause. No run sees it.
        "sim/src/frontend/fuzz/fuzz_target/known_inputs.rs: thread_local!",
        // It only saves a lock: a text is the same with and without it.
        "sim/engine/src/base/text/interned_text.rs: thread_local!",
        // Only tests count with it.
        "sim/engine/src/base/execution/work_counter.rs: thread_local!",
        // Decides how much a test reports about a run that has ended.
        "sim/src/frontend/cargo_test/repeated_assertion.rs: thread_local!",
        // Only in the message of a panic, which has already ended the run.
        "sim/engine/src/interface/raft_library/storage.rs: type_name",
        // Names the application in reports. No run sees it.
        "sim/search/src/linked/mod.rs: type_name",
    ];
    let mut found = Vec::new();
    for (path, text) in sources_of(&SIMULATOR) {
        for leak in LEAKS {
            let place = format!("{}: {leak}", relative(&path));
            if code(&text).contains(leak) && !allowed.contains(&place.as_str()) {
                found.push(place);
            }
        }
    }
    assert!(found.is_empty(), "these can make a run differ from the next one:\n{}", found.join("\n"));
}

#[test]
fn checkers_see_only_observations() {
    // The order of the layers keeps the replicas and the engine from them.
    let names_node = |text: &str| {
        text.lines().any(|line| !line.trim_start().starts_with("//") && line.contains("seaworthy_core::node"))
    };
    let checkers = sources(&["sim/engine/src/checking"]);
    let found: Vec<String> =
        checkers.iter().filter(|(_, text)| names_node(text)).map(|(path, _)| relative(path)).collect();
    assert!(found.is_empty(), "checkers may not look into a node:\n{}", found.join("\n"));
}

/// Modules without circles can be read one after the other, each after those that it imports.
#[test]
fn modules_do_not_import_each_other_in_a_circle() {
    for name in SIMULATOR.into_iter().chain(["server", "sdk/executor", "tokio"]) {
        let imports = Modules::read(&format!("{name}/src/lib.rs"), &read).between_siblings();
        if let Some(lines) = shortest_circle(&imports) {
            panic!("these lines import modules in a circle:\n{}", lines.join("\n"));
        }
    }
}

#[test]
fn core_depends_on_no_other_crate() {
    for (path, text) in sources(&["core/src"]) {
        assert!(!text.contains("seaworthy_sim"), "{}: core may not depend on the simulator", relative(&path));
        // Examples in the documentation are separate programs, with std.
        let mut lines = code(&text).lines().filter(|line| !line.trim_start().starts_with("//"));
        assert!(!lines.any(|line| line.contains("std::")), "{}: core is no_std", relative(&path));
    }
}

#[test]
fn the_linux_host_allows_unsafe_code_in_one_module() {
    let allowing = sources(&["programs/linux/src"]).into_iter().flat_map(|(path, text)| {
        let lines = text.split("allow(unsafe_code)]").skip(1).map(|rest| rest.trim_start().lines().next());
        Vec::from_iter(lines.map(|line| format!("{}: {}", relative(&path), line.unwrap_or_default())))
    });
    assert_eq!(Vec::from_iter(allowing), ["programs/linux/src/lib.rs: mod real;"]);
}

/// The profile `dist` joins the assembly of all crates. Code without a section lands in the last one of another crate,
/// which the linker may discard.
#[test]
fn global_assembly_names_its_section() {
    for (path, text) in shipped() {
        for block in text.split("global_asm!(").skip(1) {
            let is_placed =
                block.trim_start().starts_with("\".pushsection ") && block.contains(".popsection");
            assert!(is_placed, "{}: enclose it in `.pushsection` and `.popsection`", relative(&path));
        }
    }
}

#[test]
fn no_unfinished_code_and_no_test_that_is_ignored_without_a_reason() {
    // Split, so that this file does not match.
    let marks =
        [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("unimpl", "emented!"), concat!("#[ig", "nore]")];
    let mut found = Vec::new();
    for (path, text) in
        sources(&["core", "history", "sim", "programs", "server", "tokio", "tests", "fuzz/fuzz_targets"])
    {
        for mark in marks {
            if text.contains(mark) {
                found.push(format!("{}: {mark}", relative(&path)));
            }
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}
