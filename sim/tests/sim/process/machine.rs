//! The machine around the calls of a Linux program: what a restart keeps, how nodes differ, its date and its limits.

use super::system_files::{run, system, write_scenario};
use crate::program::CommandResult;
use crate::test_directory::TestDirectory;
use seaworthy_test_support::skip;
use std::collections::BTreeSet;

const SOURCE: &str = include_str!("machine.c");

pub(super) fn script(text: &str) -> TestDirectory {
    system(&format!("cluster_sizes = [1, 3]\nstart = '''\n{text}\n'''"))
}

/// A script that can run `./machine`, which is compiled with these flags.
fn with_program(text: &str, flags: &str) -> TestDirectory {
    let directory = script(text);
    std::fs::write(directory.path("machine.c"), SOURCE).unwrap();
    directory.shell(&format!("cc -g -fno-builtin {flags} machine.c -o machine")).expect(0, "");
    directory
}

/// The lines after `= ` that the programs of a passing run have printed.
#[track_caller]
pub(super) fn results(run: CommandResult) -> Vec<String> {
    run.expect(0, "").stdout.lines().filter_map(|line| Some(line.split_once(" = ")?.1.to_owned())).collect()
}

/// The fields of a scenario in which a node is killed twice, and then loses power.
fn restarts(faults: &[&str]) -> String {
    let events = [(1, "kill"), (2, "restart"), (3, "kill"), (4, "restart"), (5, "crash"), (6, "restart")];
    let events =
        events.map(|(second, action)| format!(r#"{{"at": "{second}s", "do": {{"{action}": [1]}}}}"#));
    format!(r#""duration": "7s", {}, "timeline": [{}]"#, only(faults), events.join(","))
}

/// The fields that enable these host faults, and no others.
fn only(faults: &[&str]) -> String {
    let without = if faults.contains(&"real_machine") { "" } else { r#""real_machine""# };
    format!(r#""host_faults": {faults:?}, "without_host_faults": [{without}]"#)
}

#[track_caller]
fn of_four_starts(directory: &TestDirectory, faults: &[&str]) -> Vec<String> {
    let printed = results(run(directory, &restarts(faults), ""));
    assert_eq!(printed.len(), 4, "{printed:?}");
    printed
}

#[track_caller]
fn of_three_nodes(directory: &TestDirectory, faults: &[&str]) -> Vec<String> {
    results(run(directory, &format!(r#""cluster": {{"nodes": 3}}, {}"#, only(faults)), ""))
}

fn report(directory: &TestDirectory, fields: &str) -> CommandResult {
    write_scenario(directory, fields);
    directory.run("run x.json")
}

fn numbers(texts: &[String]) -> Vec<u64> {
    texts.iter().map(|text| text.parse().unwrap()).collect()
}

#[test]
fn process_ids_go_on_after_a_kill_and_only_a_power_loss_is_a_boot() {
    require!(linux_host);
    let directory = script("/bin/true; echo = $$");
    assert_eq!(of_four_starts(&directory, &[]), ["100"; 4]);
    let ids = numbers(&of_four_starts(&directory, &["real_machine"]));
    assert!(ids[..3] == [ids[0], ids[0] + 2, ids[0] + 4] && ids[3] != ids[0] + 6, "{ids:?}");
    let boots = of_four_starts(&script("echo = $(cat /proc/sys/kernel/random/boot_id)"), &["real_machine"]);
    assert!(boots[0] == boots[2] && boots[2] != boots[3], "{boots:?}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_report_names_the_setting_that_decides_a_failure() {
    require!(linux_host);
    let pid_file = script("if kill -0 $(cat /data/pid); then exit 1; fi; echo $$ >/data/pid");
    report(&pid_file, &restarts(&[])).expect(1, "no_panic");
    let all = restarts(&["real_machine", "leftovers", "distinct_hosts", "coarse_file_times"]);
    run(&pid_file, &all, "").expect(0, "");
    let report = report(&script("mkdir /run/lock"), &all).expect(1, "Without the fault `leftovers`");
    assert_eq!(report.text().matches("Without the fault").count(), 1);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_kept_test_still_fails_if_the_program_needs_longer_to_get_to_its_bug() {
    require!(linux_host);
    let directory = script("[ ! -e /run/lock ] || { sleep $(cat delay); exit 1; }; : >/run/lock");
    std::fs::write(directory.path("delay"), "0").unwrap();
    report(&directory, &restarts(&["real_machine", "leftovers"])).expect(1, "no_panic");
    directory.run("keep").expect(0, "kept as");
    std::fs::write(directory.path("delay"), "3").unwrap();
    directory.run("run scenarios/regressions").expect(1, "no_panic");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn files_in_memory_outlast_a_kill_but_no_power_loss() {
    require!(linux_host);
    for folder in ["/run", "/tmp", "/var/tmp", "/dev/shm"] {
        let directory = script(&format!(
            r#"cd {folder}; odd=$(printf '\377'); echo = $(cat d/link) $(ls d) $(stat -c %a%h $odd).
            mkdir -p d; printf x >>$odd; chmod 600 $odd; ln -f $odd d/new; mv d/new d/$(cat $odd); ln -sf ../$odd d/link
            exec 3>gone; rm gone; echo more >&3; sync d"#
        ));
        assert_eq!(
            of_four_starts(&directory, &["leftovers"]),
            [".", "x link x 6002.", "xx link x xx 6003.", "."]
        );
    }
    assert_eq!(of_four_starts(&script("echo = $(ls /run).; touch /run/a"), &["real_machine"]), ["."; 4]);
}

#[test]
fn shared_memory_outlasts_a_kill_but_no_power_loss() {
    require!(linux_host);
    let directory = with_program("./machine shared_memory", "");
    let counts = |counts: [u8; 4]| counts.map(|count| format!("{count} {count}, attached 1"));
    assert_eq!(of_four_starts(&directory, &["real_machine", "leftovers"]), counts([1, 2, 3, 1]));
    assert_eq!(of_four_starts(&directory, &[]), counts([1; 4]));
}

#[test]
fn a_kill_within_a_step_leaves_only_what_came_before_it() {
    require!(linux_host);
    let directory = script("echo = $(ls /run).; sleep 0.5; : >/run/before; : >/data/file; : >/run/after");
    let fields = r#""host_faults": ["leftovers"], "timeline": [
        {"at": "100ms", "do": {"kill_at": {"node": 1, "point": "after_create"}}}, {"at": "1s", "do": {"restart": [1]}}]"#;
    assert_eq!(results(run(&directory, fields, "")), [".", "before."]);
}

#[test]
fn files_keep_their_times_and_numbers() {
    require!(linux_host);
    let directory = system(
        r#"install = "cd /data; : >gone; : >installed; rm gone"
        start = """cd /data; [ -e d ] || { mkdir d; sleep 0.1; echo a >d/written; touch -d @5 set; sync; }
        echo = $(stat -c '%i %w %x %y %z' . installed d d/written set | cksum) $(stat -c %Y set)""""#,
    );
    let printed = of_four_starts(&directory, &["real_machine"]);
    assert!(printed.iter().all(|line| *line == printed[0] && line.ends_with(" 5")), "{printed:?}");
    assert_eq!(BTreeSet::from_iter(of_four_starts(&directory, &[])).len(), 4);
}

#[test]
fn the_uptime_starts_again_only_after_a_power_loss() {
    require!(linux_host);
    let directory = script("timeout 0.1 sleep 9 || echo = $(cut -d. -f1 /proc/uptime)");
    assert_eq!(numbers(&of_four_starts(&directory, &[])), [1_000, 1_002, 1_004, 1_006]);
    let seconds = numbers(&of_four_starts(&directory, &["uptime_reset"]));
    assert!(seconds[2] == 1_004 && (5..=30).contains(&seconds[3]), "{seconds:?}");
}

#[test]
fn a_process_knows_the_uptime_of_its_start() {
    require!(linux_host);
    let directory = script("sleep 1; echo = $(cut -d' ' -f22 /proc/$$/stat /proc/self/stat)");
    assert_eq!(results(run(&directory, "", "")), ["100000 100100"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn distinct_hosts_differ_from_each_other_and_keep_their_order_of_listings() {
    require!(linux_host);
    let listing = "cd /data; touch a b c d e f g h; echo = $(ls -U)";
    let directory = script(&format!("{listing}; echo = $$; echo = $(cut -d. -f1 /proc/uptime)"));
    assert_eq!(BTreeSet::from_iter(of_three_nodes(&directory, &[])).len(), 3);
    assert_eq!(BTreeSet::from_iter(of_three_nodes(&directory, &["distinct_hosts"])).len(), 9);
    assert_eq!(BTreeSet::from_iter(of_four_starts(&script(listing), &["distinct_hosts"])).len(), 1);
}

#[test]
fn two_files_can_have_one_time_and_one_after_the_other_one_number() {
    require!(linux_host);
    let directory = script(
        "cd /data; : >a; : >b; [ b -nt a ] || echo = same time; old=$(stat -c %i a); exec 3<a; rm a
        : >c; [ $(stat -c %i c) != $old ]; exec 3<&-; : >d; [ $(stat -c %i d) != $old ] || echo = same number",
    );
    for (fault, printed) in
        [("real_machine", ""), ("coarse_file_times", "same time"), ("reused_inodes", "same number")]
    {
        assert_eq!(results(run(&directory, &format!(r#""host_faults": ["{fault}"]"#), "")).concat(), printed);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_connection_buffers_as_much_as_on_linux_unless_a_fault_shrinks_it() {
    require!(linux_host);
    let directory = with_program("[ $ID = 3 ] || ./machine buffers", "");
    assert_eq!(of_three_nodes(&directory, &[]), ["256 KiB"]);
    assert_eq!(of_three_nodes(&directory, &["real_machine"]), ["3840 KiB"]);
    assert_eq!(of_three_nodes(&directory, &["real_machine", "small_buffers"]), ["256 KiB"]);
}

#[test]
fn each_open_description_hears_of_a_failed_sync_once_and_may_then_give_up() {
    require!(linux_host);
    let directory = with_program("[ -e /data/file ] || ./machine failed_sync", "");
    let fields = r#""duration": "20s", "timeline": [{"at": "500ms", "do": {"fail_sync": 1}}]"#;
    assert_eq!(
        results(run(&directory, fields, "").expect(0, "exit code 3"))[..8].join(", "),
        "first -1, its duplicate 0, opened later 0, other file 0, second -1, second again 0, mapping -1, disk -1"
    );
}

#[test]
fn the_date_and_the_limit_of_descriptors_have_keys() {
    require!(linux_host);
    let with = |key: &str| {
        run(&system(&format!("{key}\nstart = 'echo = $(date +%F) $(ulimit -Sn) $(ulimit -Hn)'")), "", "")
    };
    assert_eq!(results(with("")), ["2030-07-23 4096 65536"]);
    assert_eq!(results(with("date = '2027-03-01'\nmax_descriptors = 90000")), ["2027-03-01 90000 90000"]);
    for day in ["1971-01-01", "2028-02-29", "2028-03-01", "2099-12-31"] {
        assert_eq!(results(with(&format!("date = {day}"))), [format!("{day} 4096 65536")]);
    }
    for wrong in ["'2027-02-29'", "'today'", "2100-01-01", "2027-01-01T10:00:00Z"] {
        with(&format!("date = {wrong}")).expect(2, "needs a date from 1971 to 2099");
    }
    run(&script("ulimit -n 90000"), "", "").expect(1, "`max_descriptors`");
}

#[test]
fn the_limit_of_descriptors_and_a_hidden_input_get_a_hint() {
    require!(linux_host);
    let opens = format!("paste{}", " /dev/null".repeat(20));
    let limited = system(&format!("max_descriptors = 16\nstart = '{opens}'"));
    report(&limited, "").expect(1, "Unless the program leaks them");
    limited.run("process check seaworthy.toml").expect(1, "Unless the program leaks them");
    assert!(
        !report(&script(&format!("ulimit -n 16; {opens}")), "")
            .expect(1, "open files")
            .text()
            .contains("max_descriptors")
    );
    let input = tempfile::NamedTempFile::new_in("/tmp").unwrap();
    let path = input.path().display();
    script(&format!("cat {path}"))
        .run("process check seaworthy.toml")
        .expect(1, &format!("cannot see the real {path}"));
}

#[test]
fn a_certificate_that_has_expired_gets_a_hint() {
    require!(linux_host);
    for complaint in [
        "'x509: certificate has expired' >&2",
        "CertificateExpiredException >/data/server.log",
        "SSL routines::certificate verify failed",
    ] {
        let directory = script(&format!("echo {complaint}; exit 1"));
        report(&directory, "").expect(1, "2030-07-23");
        directory.run("process check seaworthy.toml").expect(1, "2030-07-23");
    }
    assert!(
        !report(&script("echo the certificate is fine, the lease has expired; exit 1"), "")
            .text()
            .contains("2030-07-23")
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_limit_of_memory_counts_each_page_once_and_also_those_of_files() {
    require!(linux_host);
    for (case, timeout, cause) in
        [("workers", "500ms", "too slow"), ("unmapped", "60s", "more than 150 MiB of memory")]
    {
        let directory = with_program(&format!("./machine {case}"), "");
        write_scenario(&directory, "");
        directory
            .shell(&format!(
                "SEAWORTHY_MAX_MEMORY_MIB=150 SEAWORTHY_SYSTEM_TIMEOUT={timeout} seaworthy run x.json"
            ))
            .expect(3, cause);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_finding_of_address_sanitizer_is_a_crash_with_its_stack() {
    require!(linux_host);
    let directory = with_program(
        "./machine shared_memory; ASAN_OPTIONS=abort_on_error=1 ./machine overflow || sleep 1",
        "-fsanitize=address",
    );
    let line = SOURCE.lines().position(|line| line.contains("CASE(overflow)")).unwrap() + 1;
    run(&directory, "", "")
        .expect(1, "= 1 1, attached 1")
        .expect(1, "no_panic.child")
        .expect(1, "AddressSanitizer: heap-buffer-overflow (")
        .expect(1, &format!("machine.c:{line})"));
}

#[test]
fn thread_sanitizer_is_named_as_a_limit() {
    require!(linux_host);
    run(&with_program("./machine none", "-fsanitize=thread"), "", "").expect(3, "ThreadSanitizer, which");
}

#[test]
fn ss_lists_sockets_without_a_complaint() {
    require!(linux_host);
    let directory = script("echo = $(ss -Htuxan 2>&1)end");
    if directory.shell("command -v ss").code != 0 {
        return skip::needs("ss");
    }
    assert_eq!(results(run(&directory, "", "")), ["end"]);
}
