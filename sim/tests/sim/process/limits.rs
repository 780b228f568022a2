//! The mistakes and the limits of Seaworthy are never a violation of the system.

use super::{Seaworthy, after_start};
use crate::program::{CommandResult, seaworthy};

const SERVER: &str = r#"{"protocol":1,"name":"sh","guarantee":"linearizability","server":{}}"#;

/// The command of a server whose hosts run this shell command for each input, which is in `$line`.
pub(super) fn server(step: &str) -> String {
    format!(
        "while read -r line; do case $line in *hello*) echo '{SERVER}';; *'\"reset\"}}') echo {{}};; *) {step};; esac; done"
    )
}

#[test]
fn a_mistake_of_the_sdk_is_an_internal_error_with_its_seed() {
    let output =
        r#"printf '%s\n' '{"deadline":null,"error":"x","internal_error":"no table\n at kernel.go:7"}'"#;
    let parts = ["internal error in the SDK", "no table", "at kernel.go:7", "seed 4"];
    for system in [server(output), after_start(output)] {
        for command in ["run calm.json --seed 4", "replay calm.json --seed 4", "shrink calm.json --seed 4"] {
            assert!(!Seaworthy::new().expect(&system, command, 70, &parts).contains("VIOLATION"));
        }
    }
    let sweep = "sweep calm.json --seeds 3 --jobs 1 --format json";
    Seaworthy::new().expect(&server(output), sweep, 70, &[r#""violations":0"#, r#""panics":3"#]);
}

/// Sweeps two seeds of a server with a limit of 1 MiB, and checks that both end undecided for this cause.
#[track_caller]
fn exceeds(variable: &str, step: &str, cause: &str) {
    let folder = Seaworthy::new();
    let mut sweep = seaworthy(&folder.0);
    sweep
        .env(variable, "1")
        .args(["--system", &server(step)])
        .args("sweep calm.json --seeds 2 --jobs 1".split(' '));
    CommandResult::of(&mut sweep)
        .expect(3, &format!("more than 1 MiB {cause} (raise {variable})"))
        .expect(3, "replay calm.json --seed 1");
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_server_that_loops_or_waits_is_undecided_with_its_place() {
    require!(linux);
    let handler = "trap 'echo seaworthy: at main.sh:3 >&2; exit' WINCH";
    for (step, cause) in [
        ("while :; do :; done", "of CPU time, at main.sh:3"),
        ("(while :; do :; done) & wait", "of CPU time, at main.sh:3"),
        ("sleep 600 & wait", "of real time, at main.sh:3"),
    ] {
        let command = "--system-timeout 100ms run calm.json --trace";
        let parts = ["UNDECIDED", "n1 is too slow: raise --system-timeout", cause];
        Seaworthy::new().expect(&server(&format!("{handler}; {step}")), command, 3, &parts);
    }
}

#[test]
fn a_step_that_is_too_slow_only_once_is_no_difference_between_runs() {
    let raft = |step: &str| {
        format!(
            r#"while read -r line; do case $line in *hello*) echo '{{"protocol":1,"name":"sh"}}';; *reset*) echo {{}};;
            *) {step}; echo '{{"role":"follower","term":0,"commit":0}}';; esac; done"#
        )
    };
    let seaworthy = Seaworthy::new();
    let idle = r#"{"name": "idle", "claim": "It holds.", "duration": "1ms", "liveness": {"check": false}}"#;
    std::fs::write(seaworthy.0.path().join("idle.json"), idle).unwrap();
    let hangs_once = raft("mkdir once 2>/dev/null && sleep 600");
    let run = "--system-timeout 100ms run idle.json";
    seaworthy.expect(&hangs_once, run, 3, &["UNDECIDED", "too slow: raise --system-timeout"]);
    seaworthy.expect(&raft("sleep 600"), run, 1, &["VIOLATION process_protocol", "it hangs"]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn memory_and_output_have_limits() {
    require!(linux);
    let holds_memory = "trap exit WINCH; text=$(seq 500000); sleep 600 & wait";
    exceeds("SEAWORTHY_MAX_MEMORY_MIB", holds_memory, "of memory");
    let folder = Seaworthy::new();
    let mut run = seaworthy(&folder.0);
    run.envs([("SEAWORTHY_MAX_DATA_MIB", "1"), ("SEAWORTHY_MAX_LOG_MIB", "1")]);
    run.args(["--system", &server("trap exit WINCH; cat /dev/zero & wait"), "run", "calm.json"]);
    CommandResult::of(&mut run).expect(3, "of output in one step (raise SEAWORTHY_MAX_DATA_MIB)");
    CommandResult::of(run.env("SEAWORTHY_MAX_LOG_MIB", "1G"))
        .expect(2, "SEAWORTHY_MAX_LOG_MIB must be a whole number");
}

#[test]
fn files_and_sockets_have_a_limit_although_the_program_keeps_none() {
    let step = |first: &str, call: &str| {
        format!(
            r#"case $line in *'"start"'*) data=$(head -c 60000 /dev/zero | tr '\0' B); calls='{first}';;
            *'"timeout"'*) calls='{{{call},"data":"'$data'"}}';; *) calls=;; esac;
            echo '{{"deadline":1,"calls":['$calls']}}'"#
        )
    };
    let create = r#"{"type":"create","directory":1,"name":"a","file":2,"mode":0}"#;
    let overwrite = step(create, r#""type":"write","file":2,"offset":0"#);
    exceeds("SEAWORTHY_MAX_DATA_MIB", &overwrite, "in its files, with unsynced and removed data");
    let datagrams = step("", r#""type":"datagram","to":'$to',"port":1,"from_port":1"#);
    let peer = r#"case $line in *'"node":1,'*) to=2;; *) to=1;; esac"#;
    exceeds("SEAWORTHY_MAX_DATA_MIB", &format!("{peer}; {datagrams}"), "on their way in sockets");
}

const FORKS: &str = r#"echo '{"deadline":null,"unsupported":"fork, at main.sh:7"}'"#;

#[test]
fn a_sweep_stops_if_its_first_runs_are_all_undecided_for_one_cause() {
    let seaworthy = Seaworthy::new();
    let parts = ["stopped early", "10 UNDECIDED: 10 runs, 0 ok", "stopped, 20 runs not started"];
    for jobs in [1, 3] {
        let text =
            seaworthy.expect(&server(FORKS), &format!("sweep calm.json --seeds 30 --jobs {jobs}"), 3, &parts);
        assert!(!text.contains("--max-failures"), "{text}");
    }
    let two_causes = format!(
        r#"case $SEAWORTHY_START_SEED in *[02468]) {FORKS};; *) echo '{{"deadline":null,"unsupported":"mmap"}}';; esac"#
    );
    let parts = ["12 UNDECIDED: 12 runs", "simulated: fork, at main.sh:7: ", "simulated: mmap: "];
    seaworthy.expect(&server(&two_causes), "sweep calm.json --seeds 12 --jobs 1 --all-rows", 3, &parts);
}

#[test]
fn json_says_that_a_run_is_unsupported_and_merge_reads_that() {
    let seaworthy = Seaworthy::new();
    let system = server(FORKS);
    let cutoff = [r#""cutoff":"unsupported""#, "fork, at main.sh:7"];
    assert!(
        seaworthy.expect(&system, "run calm.json --format json", 3, &cutoff).starts_with(r#"{"type":"run","#)
    );
    let shard = seaworthy.expect(
        &system,
        "sweep calm.json --seeds 30 --shard 1/1 --jobs 1 --format json",
        3,
        &cutoff,
    );
    assert!(!shard.contains(r#""cutoff":"steps""#), "{shard}");
    std::fs::write(seaworthy.0.path().join("shard.json"), shard.lines().last().unwrap()).unwrap();
    seaworthy.expect(&system, "merge shard.json --format json", 3, &cutoff);
    seaworthy.expect(&system, "merge shard.json", 3, &["stopped early", "fork, at main.sh:7"]);
}
