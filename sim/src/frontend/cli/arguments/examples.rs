//! The examples in `--help`. They use the running program's name, and its system's own scenarios and bugs.

use seaworthy_engine::base::text::safe_text::shell_quoted;
use seaworthy_search::scenarios::SystemDescription;

/// The example lines for a command, or for the program as a whole if `command` is empty.
pub(crate) fn examples(command: &str, program: &str, system: &SystemDescription) -> Vec<String> {
    // A user's own program only tests the system that is compiled into it.
    let tests_others = cfg!(feature = "process") && system.program.is_some();
    let external = if tests_others { external_system_examples(command) } else { &[] };
    let own = own_system_examples(command, system);
    let own_rows = own.iter().map(|(words, note)| (words.as_str(), *note));
    let rows = own_rows.chain(external.iter().chain(general_examples(command)).copied());
    let with_notes = rows.clone().filter(|(_, note)| !note.is_empty());
    let width = with_notes.map(|(words, _)| words.len()).max().unwrap_or(0);
    let line = |(words, note)| format!("{program} {:width$}  {note}", with_native_quotes(words));
    rows.map(|row| line(row).trim_end().to_owned()).collect()
}

/// Replaces the examples' single quotes with the platform's quotes, because Windows' cmd treats them as ordinary text.
fn with_native_quotes(words: &str) -> String {
    let parts = words.split('\'').enumerate();
    let is_quoted = |index: usize| index % 2 == 1;
    parts.map(|(index, part)| if is_quoted(index) { shell_quoted(part) } else { part.to_owned() }).collect()
}

/// The arguments, and a note that may be empty.
type Example = (&'static str, &'static str);

/// The examples that mention one of this system's scenarios or bugs.
fn own_system_examples(command: &str, system: &SystemDescription) -> Vec<(String, &'static str)> {
    let scenario = match system.declaration.server {
        Some(_) => "servers",
        None if system.shows_raft_state() => "elections/first-election",
        None => "any-system/no-faults",
    };
    let bugs = String::from_iter(system.bugs.iter().take(2).map(|bug| format!(" {}", bug.name)));
    match command {
        "" => vec![
            ("sweep --for 1min".into(), "search for failures"),
            (format!("run {scenario}"), "run one scenario"),
        ],
        "run" => vec![(format!("run {scenario}"), "")],
        "bugs" if !bugs.is_empty() => vec![(format!("bugs{bugs}"), "")],
        _ => Vec::new(),
    }
}

/// The examples with a system file or another program.
fn external_system_examples(command: &str) -> &'static [Example] {
    match command {
        "" => &[
            ("--system redis.toml sweep --runs 100", "test any Linux server"),
            ("--system 'node raft.js' sweep", "test a protocol with an SDK"),
            ("new --compose compose.yaml", "start from a compose file"),
        ],
        "new" => &[
            ("new --program my-server", "a Linux program with a system file"),
            ("new --compose compose.yaml", "a system file for an application"),
        ],
        "sweep" => &[("sweep --system redis.toml --runs 100", "a server")],
        "list" => &[("list faults --system redis.toml", "")],
        "process" => &[
            ("process check redis.toml", ""),
            ("process check 'node raft.js'", ""),
            ("--system 'node raft.js' process transcript swarm --seed 7", ""),
        ],
        _ => &[],
    }
}

fn general_examples(command: &str) -> &'static [Example] {
    match command {
        "" => &[("replay --html run.html", "view the last failure")],
        "new" => &[
            ("new --kind raft my-raft", "a Raft in Rust"),
            ("new --language python mine", "a protocol in Python"),
            ("new my.json", "a scenario"),
        ],
        "sweep" => &[
            ("sweep --runs 1000", ""),
            ("sweep --for 10min --html sweep.html", ""),
            ("sweep my.json --seeds 10000 --jobs 8", ""),
            ("sweep scenarios/regressions", "all scenarios in a folder"),
            ("sweep crash-test", "one row per fault class"),
            ("sweep --shard 2/4", "the second of four machines"),
            ("sweep --no-swarm --format json", ""),
        ],
        "run" => &[
            ("run my.json --seed 7 --trace --until 3s --node 1", ""),
            ("run my.json --html run.html", ""),
            ("run swarm --seed 1234 --format json", ""),
        ],
        "list" => &[("list generators faults", ""), ("list properties rules", "")],
        "explain" => &[
            ("explain E0106", ""),
            ("explain zero_tail", ""),
            ("explain register.lost", ""),
            ("explain guides", "list the pages of the manual"),
            ("explain suites", "print one of them"),
        ],
        "merge" => &[
            ("sweep --shard 1/2 --format json > 1.json", ""),
            ("sweep --shard 2/2 --format json > 2.json", ""),
            ("merge 1.json 2.json", ""),
        ],
        "check" => &[
            ("check history.csv", ""),
            ("check history.csv --column key=account --outcome fail=busy", ""),
            ("check histories/ --format json", ""),
            ("check client-1.csv client-2.csv --join", ""),
            ("check history.edn --html history.html", ""),
            ("check history.edn --isolation snapshot_isolation", ""),
            ("check history.jsonl --workload log --allow repeated_deliveries", ""),
        ],
        "bugs" => &[
            ("bugs", ""),
            ("bugs --seeds 5000..6000 --searches 5 --format json", ""),
            ("bugs --study --seeds 0..5 --searches 20", ""),
        ],
        "completions" => &[("completions bash", "")],
        _ => failure_examples(command),
    }
}

/// The examples of the commands that take a failure.
fn failure_examples(command: &str) -> &'static [Example] {
    match command {
        "replay" => &[
            ("replay", ""),
            ("replay seaworthy.out/9c1f0a3e00c0ffee", ""),
            ("replay 9c1f --html run.html", ""),
            ("replay my.json --seed 7 --trace", ""),
            ("replay 'https://example.org/playground/#run=7.eNqr...'", ""),
            ("replay fuzz/artifacts/message_orders/crash-0c0ffee", ""),
        ],
        "shrink" => &[
            ("shrink", ""),
            ("shrink seaworthy.out/9c1f0a3e00c0ffee", ""),
            ("shrink 9c1f -o small.json --html small.html", ""),
            ("shrink my.json --seed 7 --budget 10s", ""),
        ],
        "keep" => &[
            ("keep", ""),
            ("keep seaworthy.out/9c1f0a3e00c0ffee", ""),
            ("keep 9c1f -o tests/lost-write.json", ""),
            ("keep my.json --seed 7", ""),
        ],
        "harm" => &[
            ("harm", ""),
            ("harm seaworthy.out/9c1f0a3e00c0ffee", ""),
            ("harm 9c1f -o harm.json --html harm.html", ""),
            ("harm my.json --seed 7 --runs 1000000 --budget 10min", ""),
        ],
        "pack" => &[("pack", ""), ("pack 9c1f -o lost-write.pack", ""), ("replay lost-write.pack", "")],
        _ => &[],
    }
}
