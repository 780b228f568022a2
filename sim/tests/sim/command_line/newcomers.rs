//! The command line accepts what a newcomer types, or prints the right command.

use crate::test_directory::{TestDirectory, json};
use std::fs;

/// A folder with a file of each kind.
fn directory() -> TestDirectory {
    let directory = TestDirectory::new();
    for (name, text) in [
        ("redis.toml", "name = 'redis'\nstart = 'true'\n"),
        ("my store.TOML", "[[roles]]\nname = 'db'\n"),
        ("compose.yaml", "name: shop\nservices:\n  db:\n    image: redis\n"),
        ("history.csv", "3,invoke,write,7,1250\n3,ok,write,7,1251\n"),
        ("raft.py", "import sys\n"),
        ("Cargo.toml", "[package]\nname = 'mine'\n"),
        ("Dockerfile", "FROM redis\n"),
        ("project/a.toml", "start = 'true'\n"),
        ("project/seaworthy.toml", "name = 'project'\n  start = 'true'\n"),
        ("shop/docker-compose.yml", "services:\n  db:\n    image: redis\n"),
    ] {
        fs::create_dir_all(directory.path(name).parent().unwrap()).unwrap();
        fs::write(directory.path(name), text).unwrap();
    }
    directory
}

#[track_caller]
fn assert_suggested(cases: &[(&str, &str)]) {
    let directory = directory();
    for (typed, right) in cases {
        let result = directory.shell(&format!("seaworthy {typed}"));
        let result = result.expect(2, &format!("try: seaworthy {right}\n"));
        assert!(!result.stderr.contains("to JSON"), "{}", result.stderr);
    }
}

#[test]
fn a_file_in_the_wrong_place_gets_the_command_that_takes_it() {
    require!(bash);
    assert_suggested(&[
        ("sweep redis.toml --runs 5", "--system redis.toml sweep --runs 5"),
        ("sweep calm.json 'my store.TOML'", "--system 'my store.TOML' sweep calm.json"),
        ("run redis.toml", "--system redis.toml sweep"),
        ("run redis.toml --seed 3", "--system redis.toml run servers --seed 3"),
        ("replay redis.toml", "--system redis.toml replay"),
        ("list redis.toml", "--system redis.toml list"),
        ("check redis.toml", "process check redis.toml"),
        ("check --system redis.toml", "process check --system redis.toml"),
        ("process redis.toml", "process check redis.toml"),
        ("redis.toml", "--system redis.toml sweep"),
        ("redis.toml --for 1s", "--system redis.toml sweep --for 1s"),
        ("sweep compose.yaml", "new --compose compose.yaml"),
        ("new compose.yaml", "new --compose compose.yaml"),
        ("sweep --system=compose.yaml", "new --compose compose.yaml"),
        ("new --system etcd.toml", "new --program etcd"),
        ("run history.csv", "check history.csv"),
        ("check calm.json", "run calm.json"),
        ("calm.json --seed 1", "run calm.json --seed 1"),
        ("sweep raft.py", "--system 'python3 raft.py' sweep"),
        ("--system raft.py sweep", "--system 'python3 raft.py' sweep"),
        ("--system pypy raft.py sweep", "--system 'pypy raft.py' sweep"),
        ("sweep --system true raft.py", "sweep --system 'true raft.py'"),
    ]);
}

#[test]
fn a_folder_or_a_misspelt_name_gets_the_file_that_was_meant() {
    require!(bash);
    assert_suggested(&[
        ("sweep project --runs 5", "--system project/seaworthy.toml sweep --runs 5"),
        ("--system project sweep", "--system project/seaworthy.toml sweep"),
        ("sweep shop", "new --compose shop/docker-compose.yml"),
        ("new --compose shop", "new --compose shop/docker-compose.yml"),
        ("run calm --seed 2", "run calm.json --seed 2"),
        ("sweep redis", "--system redis.toml sweep"),
        ("sweep rediss.toml", "--system redis.toml sweep"),
        ("--system redis sweep", "--system redis.toml sweep"),
        ("--system redis.tml sweep", "--system redis.toml sweep"),
        ("--system project/seawrothy.toml sweep", "--system project/seaworthy.toml sweep"),
    ]);
    let directory = directory();
    directory.run("process check project").expect(1, "try: seaworthy process check project/seaworthy.toml\n");
    directory.run("check project").expect(4, "0 histories; 2 other files skipped");
    fs::write(directory.path("project/wrong.json"), "{}").unwrap();
    assert!(!directory.run("sweep project").expect(2, "wrong.json").stderr.contains("try:"));
}

#[test]
fn a_command_with_two_mistakes_gets_both_corrected() {
    require!(bash);
    assert_suggested(&[
        ("test redis.toml", "--system redis.toml sweep"),
        ("sweep -f redis.toml", "--system redis.toml sweep"),
        ("sweep redis.toml --system redis.toml", "--system redis.toml sweep"),
        ("validate redis.toml", "process check redis.toml"),
        ("validate calm.json", "run calm.json"),
        ("--system history.csv check", "check history.csv"),
    ]);
}

#[test]
fn a_file_of_another_tool_is_named() {
    let directory = directory();
    directory.run("sweep Cargo.toml").expect(2, "try: cargo run -- sweep");
    directory.run("sweep Dockerfile").expect(2, "a system file runs a saved image");
}

#[test]
fn a_command_that_may_not_do_what_was_meant_says_so() {
    let directory = directory();
    let note = "this tests the built-in Raft";
    fs::remove_file(directory.path("my store.TOML")).unwrap();
    directory
        .run("sweep --runs 1")
        .expect(0, note)
        .expect(0, "try: seaworthy --system redis.toml sweep --runs 1");
    assert!(!directory.run("sweep calm.json --runs 1").expect(0, "ok").stderr.contains(note));
    fs::write(directory.path("seaworthy.toml"), "start = 1").unwrap();
    for sweep in ["sweep", "--system missing.toml sweep"] {
        assert!(!directory.run(sweep).expect(2, ".toml").stderr.contains(note));
    }
    ["seaworthy.toml", "redis.toml"].iter().for_each(|file| fs::remove_file(directory.path(file)).unwrap());
    directory.run("sweep --runs 1").expect(0, "try: seaworthy new --compose compose.yaml");
    fs::remove_file(directory.path("compose.yaml")).unwrap();
    assert!(!directory.run("sweep --runs 1").expect(0, "ok").stderr.contains(note));
    directory.run("shrink --out small.json").expect(2, "`shrink` or `keep`, use -o");
}

#[test]
fn the_failure_of_a_server_leads_to_the_command_with_its_system() {
    require!(linux_host);
    let directory = directory();
    let system = "name = 'db'\nstart = 'sleep 99'\ncluster_sizes = [1]\nworkloads = ['register']
        operations = { read = ': $KEY; echo 7', write = ': $KEY $VALUE' }";
    fs::write(directory.path("db.toml"), system).unwrap();
    let scenario = r#"{"name": "x", "claim": "It reads.", "duration": "1s", "workload": {"clients": 1}}"#;
    fs::write(directory.path("x.json"), scenario).unwrap();
    let run = json(&directory.run("--system db.toml run x.json --format json").expect(1, "").stdout);
    let failure = run["artifact"].as_str().unwrap();
    let program = "seaworthy --system db.toml --system-timeout 120s";
    directory.run("replay --trace").expect(2, &format!("try: {program} replay --trace\n"));
    directory.run(&format!("run {failure}")).expect(2, &format!("{program} replay {failure}"));
    directory.run(&format!("explain {failure}")).expect(2, &format!("try: seaworthy replay {failure}"));
    directory.run(&format!("check {failure}/history.jsonl")).expect(2, "--workload register");
    directory.run(&format!("check {failure}/history.jsonl --workload register")).expect(1, "VIOLATION");
    directory.run("--system db.toml schema").expect(0, "run `schema --system`");
}

#[test]
fn a_scenario_is_not_taken_for_another_kind_of_file() {
    let directory = directory();
    fs::copy(directory.path("calm.json"), directory.path("calm.toml")).unwrap();
    directory.run("run calm.toml").expect(0, "scenario calm");
    fs::write(directory.path("a.toml"), "name = 'a'\nclaim = 'Nothing happens.'\n").unwrap();
    fs::write(directory.path("a.yaml"), "name: a\n").unwrap();
    for file in ["a.toml", "a.yaml"] {
        directory.run(&format!("run {file}")).expect(2, "a scenario is JSON");
    }
}

#[test]
fn the_words_of_other_tools_and_a_wrong_order_get_the_right_command() {
    require!(bash);
    assert_suggested(&[
        ("test --time=10s --threads 2", "sweep --for 10s --jobs 2"),
        ("init mine", "new mine"),
        ("minimize --runs 5", "shrink --candidates 5"),
        ("version", "--version"),
        ("faults", "list faults"),
        ("help crash", "explain crash"),
        ("explain bugs", "list bugs"),
        ("help suites", "explain suites"),
        ("explain sweep", "sweep --help"),
        ("sweep help", "sweep --help"),
        ("replay last --trace", "replay --trace"),
        ("--jobs 1 sweep swarm", "sweep --jobs 1 swarm"),
        ("--runs 5", "sweep --runs 5"),
        ("list --json", "list --format json"),
        ("sweep --generator staged", "sweep staged"),
        ("sweep calm.json --seed 7", "run calm.json --seed 7"),
        ("sweep --seed 7", "sweep --seeds 7..8 --swarm-seeds 7..8"),
        ("run calm.json --seeds 7", "sweep calm.json --seeds 7"),
        ("compose up", "new --compose compose.yaml"),
        ("new --template raft mine", "new --kind raft mine"),
        ("new --python mine", "new --language python mine"),
        ("schema redis.toml", "schema --system"),
        ("check --format edn history.csv", "check --input edn history.csv"),
        ("check history.csv --workload set", "check history.csv --model set"),
    ]);
    let directory = directory();
    directory.run("sweep --trace").expect(2, "--trace is an option of `replay`, `run`");
    directory.run("sweep --time 10").expect(2, "`sweep` has the option --for");
    directory.run("sweep --nodes 5").expect(2, "`cluster_sizes`");
    assert!(!directory.run("sweep --zzz").expect(2, "unexpected").stderr.contains("-- --zzz"));
    directory.run("init").expect(2, "the command for that is `new`");
    directory.run("new").expect(2, "seaworthy new --program my-server");
    fs::rename(directory.path("redis.toml"), directory.path("seaworthy.toml")).unwrap();
    directory.run("check").expect(2, "try: seaworthy process check\n");
    assert!(
        !directory.run("check history.csv --allow trims").expect(2, "--workload").stderr.contains("tip:")
    );
}

#[test]
fn the_options_of_the_system_may_follow_the_command() {
    require!(linux_host);
    let directory = directory();
    let before = directory.run("--system redis.toml --system-timeout 99s list faults").expect(0, "zero_tail");
    assert_eq!(directory.run("list faults --system redis.toml --system-timeout 99s").stdout, before.stdout);
    assert_ne!(directory.run("list faults").stdout, before.stdout);
    for command in ["sweep", "replay", "process check", "process transcript swarm"] {
        directory.run(&format!("{command} --system missing.toml")).expect(2, "the file cannot be read");
    }
    directory.run("--system redis.toml sweep --system redis.toml").expect(2, "--system is given twice");
    directory.run("schema --system").expect(0, "\"unsupported_faults\"");
}

#[test]
fn a_sweep_says_that_seeds_do_not_limit_its_random_runs() {
    // The bug ends the sweep early.
    let has_note = |options: &str| {
        let sweep = format!("sweep --seeds 0 --inject votes_twice --max-failures 1 --jobs 1{options}");
        directory()
            .run(&sweep)
            .expect(1, "vote")
            .stderr
            .contains("--seeds does not limit the random runs; --runs")
    };
    assert!(has_note("") && !has_note(" --swarm-seeds 9"));
}

#[test]
fn each_option_of_a_project_creates_one() {
    let directory = directory();
    for (options, file) in [
        ("a --program", "a/seaworthy.toml"),
        ("b --server", "b/src/store.rs"),
        ("c --language go", "c/go.mod"),
        ("d --kind raft", "d/src/raft.rs"),
    ] {
        directory.run(&format!("new {options}")).expect(0, "has a bug");
        assert!(directory.path(file).is_file(), "{file}");
    }
    directory.run("new my-project").expect(0, "use `new --system NAME` for a protocol");
    directory.run("run my-project").expect(0, "scenario my-project");
}

#[test]
fn the_options_that_the_help_hides_are_accepted() {
    let directory = directory();
    for command in ["explain crash", "schema", "completions bash", "new -"] {
        directory.run(&format!("{command} --without vote_once --harms-only")).expect(0, "");
        directory.run(&format!("{command} --upgrade-from old")).expect(2, "names only the old version");
    }
}

#[test]
fn a_list_has_what_the_system_gets_and_names_the_rest_for_a_reader() {
    let directory = directory();
    // A folder without scenarios does not hide a list.
    fs::create_dir(directory.path("generators")).unwrap();
    for (list, own, of_servers) in [("generators", "staged", "servers"), ("faults", "crash", "zero_tail")] {
        let text = directory.run(&format!("list {list}")).expect(0, &format!("\n{own} ")).stdout;
        let (_, rest) = text.split_once(&format!("{list} that this system does not get:")).unwrap();
        assert!(rest.contains(&format!("\n  {of_servers} ")), "{text}");
        let names = directory.run(&format!("list {list} -q")).stdout;
        assert!(names.lines().any(|name| name == own) && names.lines().all(|name| name != of_servers));
    }
    for (list, kind) in [("faults", "fault"), ("workloads", "workload"), ("excuses", "excuse")] {
        let lines = directory.run(&format!("list {list} --format json")).stdout;
        assert_eq!(json(lines.lines().next().unwrap())["type"], kind);
    }
    directory.run("list fault").expect(2, "did you mean \"faults\"?");
}

#[test]
fn a_name_of_another_system_is_explained() {
    let directory = directory();
    for (name, text) in [
        ("register.lost", "register.lost: "),
        ("queue", "queue: "),
        ("no_panic.child", "no_panic.child: "),
        ("zero-tail", "servers:        all"),
        ("power_loss", "crash: A node loses power."),
        ("stall", "stall: One thread stalls"),
        ("staged", "staged: "),
    ] {
        directory.run(&format!("explain {name}")).expect(0, text);
    }
}
