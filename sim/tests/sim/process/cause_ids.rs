//! What a Linux program prints tells its bugs apart, and a listed id hides no other bug.

use super::folders::checkout;
use crate::test_directory::{TestDirectory, json};
use std::collections::BTreeSet;
use std::fs;

const SYSTEM: &str = "--system checkout/test/s.toml";

/// The ids that 0.1.5 gives an exit with 1 after no words and after `shutting down`, any standstill, and the test command.
const WORDLESS: &str = "no_panic-479be706";
const OF_LAST_LINE: &str = "no_panic-5e6bfb93";
const OF_STANDSTILL: &str = "liveness.answers-85e1515c";
const OF_TEST: &str = "serial_driver_check-d07ff902";

/// The ids that 0.1.6 gives the failures of the tests below, whose masks or missing logs made two bugs look alike.
const OF_CHINESE_LINE: &str = "no_panic-0654cd37";
const OF_MASKED_TEST: &str = "suite-d2041274";
const OF_ORDER_TEST: &str = "suite-5cea4e9a";
pub(super) const OF_LOSS: &str = "register.lost-10386b58";
const OF_LOSS_AND_FULL_DISK: &str = "register.lost-7aee055a";

/// The API runs `./script` after a restart. The suite then fails with the output that the script leaves for it.
const STUCK_AFTER_RESTART: &str = "cluster_sizes = [2]
    [[roles]]\nname = 'api'\ncount = 1\nmounts = [{ target = '/shared', volume = 'shared' }]
    start = '[ ! -e /data/started ] || ./script; touch /data/started; exec sleep 9999'
    [[roles]]\nname = 'tests'\ncount = 1\nmounts = [{ target = '/shared', volume = 'shared' }]
    suite = '[ ! -e /shared/output ] || { cat /shared/output; exit 1; }'";

/// Every write is acknowledged, and every read finds nothing.
const FORGETFUL_REGISTER: &str = "cluster_sizes = [1]\nworkloads = ['register']\noperations = { read = ': $KEY', write = ': $KEY $VALUE' }";

/// Sets `$coin` to 0 or 1 and `$key` to a key of a workload, by the seed.
const DRAW: &str =
    "n=$(($(od -An -N2 -tu2 /dev/urandom))); coin=$((n % 2)); key=k$(echo $((n + 1000000)) | tr 0-9 a-j)";

const TWO_BUGS: &str = r#"[ $coin = 0 ] && echo "ERROR no index entry for $key" || echo "ERROR bad checksum of $key"
    echo shutting down; exit 1"#;

struct Program(TestDirectory);

impl Program {
    /// The `keys` of its system file run `./script`.
    fn new(keys: &str, script: &str) -> Self {
        let program = Self(checkout("/tmp", "mkdir tests; touch script; chmod +x script", keys));
        program.scenario(1, "");
        program.change(script);
        program
    }

    fn exiting(script: &str) -> Self {
        Self::new("start = 'exec ./script'", script)
    }

    fn stuck_after_restart(script: &str) -> Self {
        let program = Self::new(STUCK_AFTER_RESTART, script);
        program.scenario(
            2,
            r#", "setup": {}, "liveness": {"within": "20s"}, "timeline": [{"at": "0s", "do": {"test": {"command": "suite"}}},
            {"at": "500ms", "do": {"kill": [1]}}, {"at": "600ms", "do": {"restart": [1]}}]"#,
        );
        program
    }

    fn scenario(&self, nodes: u8, more: &str) {
        let text = format!(
            r#"{{"name": "x", "claim": "It works.", "duration": "1s", "cluster": {{"nodes": {nodes}}}{more}}}"#
        );
        fs::write(self.0.path("x.json"), text).unwrap();
    }

    fn change(&self, script: &str) {
        fs::write(self.0.path("checkout/test/script"), format!("#!/bin/bash\n{DRAW}\n{script}\n")).unwrap();
    }

    /// The ids of a sweep in which each is a cause of its own.
    fn ids(&self) -> Vec<String> {
        let sweep = json(&self.sweep(&[], "--format json", 1));
        let causes = sweep["causes"].as_array().unwrap();
        let of_runs =
            sweep["failures"].as_array().unwrap().iter().map(|run| run["cause_id"].as_str().unwrap());
        let ids = Vec::from_iter(BTreeSet::from_iter(of_runs.map(str::to_owned)));
        assert_eq!(ids.len(), causes.len(), "{sweep}");
        ids
    }

    /// Runs a sweep, and returns its stdout, plus its stderr for the human-readable format.
    #[track_caller]
    fn sweep(&self, known: &[&str], options: &str, code: i32) -> String {
        fs::write(
            self.0.path("known.txt"),
            String::from_iter(known.iter().map(|id| format!("{id} a bug\n"))),
        )
        .unwrap();
        let result = self
            .0
            .run(format!("{SYSTEM} sweep x.json --seeds 6 --known known.txt --all-rows {options}").trim_end())
            .expect(code, "");
        if options.is_empty() { result.text() } else { result.stdout }
    }

    /// Asserts that the program's two bugs get two ids, neither of which covers the other. The `former` id covers both,
    /// and the sweep shows their `forms`.
    #[track_caller]
    fn has_two_causes(&self, former: &str, forms: [&str; 2]) {
        let ids = self.ids();
        let [one, other] = &ids[..] else { panic!("{ids:?}") };
        assert!(self.sweep(&[one], "", 1).contains(&format!("Cause:   {other}")));
        assert!(!self.sweep(&[one, other], "", 0).contains("too coarse"));
        let text = self.sweep(&[former], "", 3);
        let parts = forms.into_iter().chain([one, other, "Replace it with the ids", "covers several causes"]);
        parts.for_each(|part| assert!(text.contains(part), "{part}: {text}"));
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_error_before_a_generic_last_line_is_the_cause_whatever_its_key() {
    require!(linux_host);
    let forms = ["ERROR no index entry for #", "ERROR bad checksum of #"];
    Program::exiting(TWO_BUGS).has_two_causes(OF_LAST_LINE, forms);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn what_a_test_command_has_printed_is_its_cause() {
    require!(linux_host);
    let script = r#"[ $coin = 0 ] && echo "the stock is -$n" || echo "order $n was never shipped"
        for i in $(seq 30); do echo "INFO closing connection $i of the pool"; done; echo 1 failed; exit 1"#;
    let program = Program::new("cluster_sizes = [1]\ntests = 'tests'\nstart = 'sleep 1000'", script);
    program.0.shell("cp checkout/test/script checkout/test/tests/serial_driver_check").expect(0, "");
    program.scenario(
        1,
        r#", "setup": {}, "timeline": [{"at": "0s", "do": {"test": {"command": "serial_driver_check"}}}]"#,
    );
    program.has_two_causes(OF_TEST, ["the stock is #", "order # was never shipped"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_test_command_has_another_cause_after_a_power_loss_and_the_same_id_of_0_1_5() {
    require!(linux_host);
    let keys = "cluster_sizes = [2]
        [[roles]]\nname = 'store'\ncount = 1\nstart = 'for i in 1 2 3 4 5 6 7 8; do seq 999 >/data/$i; done; sleep 1000'
        [[roles]]\nname = 'tester'\ntests = 'tests'\nstart = 'sleep 1000'";
    let program = Program::new(keys, "echo the stock is negative; exit 1");
    program.0.shell("cp checkout/test/script checkout/test/tests/serial_driver_check").expect(0, "");
    let test = r#"{"at": "900ms", "do": {"test": {"command": "serial_driver_check"}}}"#;
    let loss = r#"{"at": "300ms", "do": {"crash": [1]}}, {"at": "400ms", "do": {"restart": [1]}},"#;
    program.scenario(2, &format!(r#", "setup": {{}}, "timeline": [{test}]"#));
    let calm = program.ids().remove(0);
    program.scenario(2, &format!(r#", "setup": {{}}, "timeline": [{loss} {test}]"#));
    program.sweep(&[&calm], "", 1);
    assert!(program.sweep(&[OF_TEST], "", 0).contains("the stock is negative after a power loss"));
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn what_stuck_nodes_keep_logging_is_their_cause() {
    require!(linux_host);
    let keys = "start = 'exec ./script'\ncluster_sizes = [1]\nworkloads = ['register']\noperations = { read = 'sleep 99; echo $KEY', write = 'sleep 99; echo $KEY $VALUE' }";
    let script = r#"[ $coin = 0 ] && what="snapshot $n is stale" || what="$key is locked"
        while sleep 1; do echo "INFO tick"; echo "WARN $what"; done"#;
    let program = Program::new(keys, script);
    program.scenario(1, r#", "workload": {"clients": 1}, "liveness": {"within": "8s"}"#);
    program.has_two_causes(OF_STANDSTILL, ["WARN snapshot # is stale", "WARN # is locked"]);
}

#[test]
fn a_non_latin_sentence_with_a_number_keeps_its_words() {
    require!(linux_host);
    let script =
        r#"[ $coin = 0 ] && echo "FATAL 第${n}条索引已损坏" || echo "FATAL 快照${n}比日志更新"; exit 1"#;
    Program::exiting(script).has_two_causes(OF_CHINESE_LINE, ["第#条索引已损坏", "快照#比日志更新"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn tests_whose_names_differ_in_a_number_are_two_causes() {
    require!(linux_host);
    let script = "echo FAILED a.py::test_returns_$((200 + 204 * coin)) >/shared/output";
    Program::stuck_after_restart(script)
        .has_two_causes(OF_MASKED_TEST, ["test_returns_200", "test_returns_404"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_lasting_error_tells_two_failures_of_one_test_apart_however_the_connection_failed() {
    require!(linux_host);
    let script = r#"echo "not ok 1 - test_order" >/shared/output
        peers=(db cache); errors=(BrokenPipeError OSError TimeoutError)
        for i in 1 2 3; do echo "ERROR attempt $i to join has failed"; done
        for i in {1..20}; do sleep 3; echo "ERROR cannot write to ${peers[coin]}: ${errors[n % 3]}"; done"#;
    let program = Program::stuck_after_restart(script);
    let forms = [
        "lasting error: api: ERROR cannot write to db: #\n",
        "lasting error: api: ERROR cannot write to cache: #\n",
    ];
    program.has_two_causes(OF_ORDER_TEST, forms);
    let report = program.sweep(&[], "--max-failures 1", 1);
    assert!(report.contains("kept logging this until the end: ERROR cannot write to"), "{report}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_lasting_error_tells_two_wrong_answers_apart() {
    require!(linux_host);
    let script = r#"parts=(index journal); while sleep 1; do echo "ERROR the ${parts[coin]} is stale"; done"#;
    let program = Program::new(&format!("start = 'exec ./script'\n{FORGETFUL_REGISTER}"), script);
    let scenario = r#"{"name": "x", "claim": "It works.", "duration": "16s", "cluster": {"nodes": 1},
        "workload": {"clients": 1, "start": "15s"}}"#;
    fs::write(program.0.path("x.json"), scenario).unwrap();
    program.has_two_causes(OF_LOSS, ["the index is stale", "the journal is stale"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_exact_id_does_not_cover_the_finer_ones() {
    require!(linux_host);
    let script = r#"echo "not ok 1 - test_order" >/shared/output
        [ $coin = 0 ] || for i in {1..20}; do sleep 3; echo "ERROR the pool is exhausted"; done"#;
    let program = Program::stuck_after_restart(script);
    let exact = format!("={OF_ORDER_TEST}");
    assert!(program.sweep(&[OF_ORDER_TEST], "", 3).contains("This id is too coarse"));
    let text = program.sweep(&[&exact], "", 1);
    assert!(
        text.contains(&format!("known cause {exact} in ")) && text.contains("pool is exhausted"),
        "{text}"
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_disk_fault_after_the_first_wrong_answer_is_not_part_of_the_cause() {
    require!(linux_host);
    let program = Program::new(&format!("start = 'sleep 9999'\n{FORGETFUL_REGISTER}"), "");
    // The final reads would end the run before its disk is full.
    let clients = r#", "workload": {"clients": 1}, "read_back": false"#;
    program.scenario(1, clients);
    let without_fault = program.ids();
    program.scenario(1, &format!(r#"{clients}, "timeline": [{{"at": "950ms", "do": {{"fill_disk": 1}}}}]"#));
    assert_eq!(program.ids(), without_fault);
    assert!(!program.sweep(&[], "", 1).contains("after a full disk"));
    program.sweep(&[OF_LOSS_AND_FULL_DISK], "", 0);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_id_without_words_matches_nothing_and_a_warning_names_the_new_one() {
    require!(linux_host);
    let program = Program::exiting(r#"echo '{"level": "fatal", "msg": "too many open sessions"}'; exit 1"#);
    let new = program.ids().remove(0);
    let text = program.sweep(&[WORDLESS], "", 1);
    assert!(text.contains(&format!("warning: the known cause {WORDLESS} matches nothing")), "{text}");
    assert!(text.contains(&format!("replace it with {new}")), "{text}");
    program.change("exit 1");
    let silent = program.ids().remove(0);
    program.sweep(&[WORDLESS, &new], "", 1);
    program.sweep(&[&silent], "", 0);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_forms_of_a_listed_assertion_are_shown_also_after_a_merge() {
    require!(linux_host);
    let keys = "start = 'exec ./script'\nforbidden_lines = { no_error = 'ERROR' }";
    let program = Program::new(keys, &TWO_BUGS.replace("exit 1", "sleep 9"));
    let id = program.ids().remove(0);
    let text = program.sweep(&[&id], "", 0);
    for part in ["failures that look different", "ERROR no index entry for #", "ERROR bad checksum of #"] {
        assert!(text.contains(part), "{text}");
    }
    for shard in 1..=2 {
        let result = program.sweep(&[&id], &format!("--format json --shard {shard}/2"), 0);
        fs::write(program.0.path(&format!("{shard}.json")), result).unwrap();
    }
    let merged =
        json(&program.0.run(&format!("{SYSTEM} merge 1.json 2.json --format json")).expect(0, "").stdout);
    assert_eq!(merged["known_causes"], json(&program.sweep(&[&id], "--format json", 0))["known_causes"]);
}

#[test]
fn a_replay_finds_its_bug_with_another_key_and_shows_other_failures() {
    require!(linux_host);
    let program = Program::exiting(r#"[ $coin = 0 ] || { echo "no index entry for $key"; exit 1; }"#);
    program.sweep(&[], "--max-failures 1", 1);
    let replay =
        |code, part| program.0.run(&format!("{SYSTEM} replay --similar 8")).expect(code, part).stdout;
    program.change(r#"[ $coin = 1 ] || { echo "no index entry for $key"; exit 1; }"#);
    program
        .0
        .run(&format!("{SYSTEM} replay --out found seaworthy.out"))
        .expect(1, "same violation, found in");
    program.change(r#"[ $coin = 1 ] || { echo "the index lacks $key"; exit 1; }"#);
    let text = replay(1, "another failure, in ");
    assert!(text.contains("the index lacks") && !text.contains("passes"), "{text}");
    let folder = text.lines().find_map(|line| line.strip_prefix("  Replay:  ")?.rsplit(' ').next()).unwrap();
    program.0.run(&format!("{SYSTEM} replay {folder}")).expect(1, "same fingerprint");
    program.change("true");
    replay(0, "8 of 8 similar runs pass\npasses: ");
}
