//! The first runs of a sweep report each everyday way to lose or double accepted work, and say nothing once it is fixed.

use super::test_commands::Suite;
use crate::test_directory::json;
use seaworthy_test_support::test_size::plain_or_gate;
use std::fs;

const SYSTEM: &str = r#"
name = "shop"
unsupported_faults = ["stall"]
variables = { VARIABLES }

[[roles]]
name = "api"
count = 1
restart = "always"
start = "exec /usr/bin/python3 -S shop.py api"
ready = "bash -c '</dev/tcp/127.0.0.1/80'"
OF_API

[[roles]]
name = "tests"
count = 1
after = { api = "ready" }
start = "echo ready >/proc/seaworthy; exec sleep 1000000"
suite = "bash order.sh"
"#;

const BANK: &str = r#"
[[roles]]
name = "bank"
count = 1
restart = "always"
start = "exec /usr/bin/python3 -S shop.py bank"
ready = "bash -c '</dev/tcp/127.0.0.1/80'"
"#;

/// It checks nothing but the status, and leaves a job the time to finish.
const ORDER: &str = r#"exec 3<>/dev/tcp/api/80 && printf 'POST /orders/1%s HTTP/1.0\r\n\r\n' $RANDOM$RANDOM >&3 &&
    read -t 9 reply <&3 && [[ $reply == *200* ]] && sleep 0.4"#;

/// `variables` are further ones for the shop, and `of_api` further keys of its role.
fn shop(work: &str, variables: &str, of_api: &str) -> Suite {
    let journal = if variables.contains("JOURNAL") { "" } else { ", JOURNAL = 'delete'" };
    let system = SYSTEM
        .replace("VARIABLES", &format!("WORK = '{work}'{journal}{variables}"))
        .replace("OF_API", of_api);
    let shop = Suite::new(
        &(system + if ["retry", "swallowed", "saga", "notify"].contains(&work) { BANK } else { "" }),
        &[],
    );
    fs::write(shop.0.path("shop.py"), include_str!("accepted_work.py")).unwrap();
    fs::write(shop.0.path("order.sh"), ORDER).unwrap();
    shop
}

/// Writes `x.json`, in which the second order's call to the bank is lost.
fn write_scenario_with_lost_call(shop: &Suite) {
    let lose_charge = r#"{"interrupt_exchange": {"callers": [1], "callees": [3], "fault": "lose_request", "nth": 1, "for": "1s"}}"#;
    shop.scenario(&[(0, "suite"), (9, lose_charge), (9, "suite")]);
    shop.0.replace("x.json", r#""nodes": 2"#, r#""nodes": 3"#);
}

const FIRST_RUN: &str = "sweep first-faults --seeds 1 --jobs 1";

#[track_caller]
fn is_reported_until_fixed(work: &str, variables: &str, account: &str) {
    shop(work, variables, "").expect(FIRST_RUN, 3, &[account]);
    shop(work, &format!("{variables}, FIXED = '1'"), "").expect(FIRST_RUN, 0, &[]);
}

/// Gives the shop's data the names of logs, metrics, locks and reads, and gives its log the name of data.
fn rename_everything(shop: &Suite) {
    let names = [
        ("orders", "player_stats"),
        ("items", "time_logs"),
        ("outbox", "session_cache"),
        ("charges", "auth"),
        ("holds", "search"),
        ("totals", "retry_attempts"),
        ("state.", "door.lock."),
        ("shop.log", "ledger.dat"),
    ];
    for file in ["shop.py", "order.sh"].map(|name| shop.0.path(name)) {
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, names.iter().fold(text, |text, (old, new)| text.replace(old, new))).unwrap();
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn no_verdict_depends_on_what_a_table_a_file_or_a_path_is_called() {
    require!(linux_host);
    for work in ["two_commits", "retry", "swallowed", "two_copies", "saga", "job"] {
        for (variables, code) in [("", 3), (", FIXED = '1'", 0)] {
            let shop = shop(work, variables, "");
            rename_everything(&shop);
            shop.expect(FIRST_RUN, code, &[]);
        }
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_listed_suspect_accepts_only_its_own_writes() {
    require!(linux_host);
    let shop = shop("two_commits", "", "");
    let report = json(&shop.0.run("run first-faults --seed 0 --format json").expect(3, "").stdout);
    let [id, former_id] = ["id", "former_id"].map(|key| report["suspects"][0][key].as_str().unwrap());
    shop.expect("replay", 1, &["half done"]);
    let with_known = format!("{FIRST_RUN} --known known.txt");
    fs::write(shop.0.path("known.txt"), format!("{former_id} harmless")).unwrap();
    shop.expect(&with_known, 0, &[&format!("Replace it with {id}")]);
    fs::write(shop.0.path("known.txt"), format!("{id} harmless")).unwrap();
    shop.expect(&with_known, 0, &[]);
    shop.0.replace(
        "shop.py",
        "INSERT INTO items VALUES ({order});\"",
        "INSERT INTO items VALUES ({order}); INSERT INTO charges VALUES (1);\"",
    );
    shop.expect(&with_known, 3, &["but not `INSERT INTO charges`"]);
    fs::write(shop.0.path("known.txt"), format!("{former_id} harmless")).unwrap();
    shop.expect(&with_known, 3, &["is too coarse"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_sweep_prints_and_saves_a_suspect_at_once_and_counts_it_as_one_failure() {
    require!(linux_host);
    let shop = shop("two_commits", "", "");
    let sweep = "sweep first-faults --seeds 2 --jobs 1";
    let result = shop
        .0
        .run(&format!("{sweep} --max-failures 2"))
        .expect(3, "UNDECIDED: 2 runs, 2 distinct; 1 suspect");
    assert!(
        result.stderr.contains("seed 0: suspect: api left") && result.stderr.contains("is saved in"),
        "{}",
        result.stderr
    );
    shop.expect(&format!("{sweep} --max-failures 1"), 3, &["UNDECIDED: 1 run,"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_timer_that_adds_unrelated_rows_repairs_nothing() {
    require!(linux_host);
    shop("two_commits", ", TIMER = '1'", "").expect(FIRST_RUN, 3, &["but not `INSERT INTO items`"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_commit_to_sqlite_may_change_only_an_overflow_page_or_several_files() {
    require!(linux_host);
    shop("long_row", "", "").expect(FIRST_RUN, 3, &["but not `UPDATE charges`"]);
    shop("attached", "", "").expect("sweep first-faults --seeds 3 --jobs 1", 0, &[]);
}

#[test]
fn two_commits_to_sqlite_can_be_left_half_done() {
    require!(linux_host);
    let account = "left `POST /orders/#` half done: it made `INSERT INTO orders` in shop.db of api, but not `INSERT INTO items`";
    for &journal in plain_or_gate(&[""][..], &["", ", JOURNAL = 'wal'"]) {
        is_reported_until_fixed("two_commits", journal, account);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_power_loss_destroys_an_answered_write_unless_the_system_file_allows_that() {
    require!(linux_host);
    let runs = "sweep first-faults --seeds 16 --jobs 1";
    shop("unsynced", "", "").expect(runs, 3, &["a power loss then destroyed `write /data/orders` in api"]);
    shop("unsynced", ", FIXED = '1'", "").expect(runs, 0, &[]);
    shop("unsynced", "", "unsupported_faults = ['lost_writes']").expect(runs, 0, &[]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_retry_after_a_lost_reply_doubles_the_write_of_another_service() {
    require!(linux_host);
    is_reported_until_fixed("retry", "", "`INSERT INTO charges` (2 times) in shop.db of bank");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_missing_write_is_no_suspect_if_a_relay_makes_it_minutes_later() {
    require!(linux_host);
    is_reported_until_fixed("swallowed", "", "half done");
    for (variables, code, part) in
        [("", 3, "with success, but `POST /charges/#` in bank"), (", FIXED = '1'", 0, "")]
    {
        let shop = shop("swallowed", variables, "");
        write_scenario_with_lost_call(&shop);
        shop.expect("run x.json", code, &[part]);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_relay_doubles_a_write_whose_reply_its_request_has_lost() {
    require!(linux_host);
    let shop = shop("swallowed", ", FIXED = '1', CHARGES_AGAIN = '1'", "");
    shop.expect(FIRST_RUN, 3, &["`INSERT INTO charges` (2 times) in shop.db of bank"]);
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_file_may_be_rewritten_in_place_only_if_it_has_a_second_copy() {
    require!(linux_host);
    is_reported_until_fixed("two_copies", "", "it made `truncate /data/state.a` in api, but not");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_job_that_is_an_upsert_can_be_done_twice() {
    require!(linux_host);
    let two_orders = format!(
        "customer=$RANDOM$RANDOM\nfor item in 1 2; do {} || exit; done",
        ORDER.replace("$RANDOM$RANDOM", "$customer$item")
    );
    for (variables, code, part) in
        [("", 3, "repeated work of a job: it made `UPDATE totals`"), (", FIXED = '1'", 0, "")]
    {
        let shop = shop("tally", variables, "");
        fs::write(shop.0.path("order.sh"), &two_orders).unwrap();
        shop.expect("sweep first-faults --seeds 2 --jobs 1", code, &[part]);
    }
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn an_idle_database_takes_few_steps_while_a_run_waits_for_repairs() {
    require!(linux_host);
    let shop = shop("notify", "", "");
    write_scenario_with_lost_call(&shop);
    let report = json(&shop.0.run("run x.json --format json").expect(3, "half_done_request").stdout);
    let [seconds, steps] = ["virtual_seconds", "steps"].map(|key| report[key].as_f64().unwrap());
    // It would tick ten times per second.
    assert!(360.0 < seconds && steps < 3.0 * seconds, "{steps} steps in {seconds}s");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_record_in_another_service_is_half_done_unless_a_compensation_cancels_it() {
    require!(linux_host);
    is_reported_until_fixed(
        "saga",
        "",
        "half done: it made `PUT /holds/#` in bank, but not `INSERT INTO orders`",
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_job_in_memory_is_lost_with_its_process() {
    require!(linux_host);
    is_reported_until_fixed(
        "job",
        "",
        "left out work of a job: without faults, each `POST /orders/#` is followed by `INSERT INTO items`",
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_first_start_is_killed_between_its_migrations() {
    require!(linux_host);
    let runs = "sweep first-faults --seeds 2 --jobs 1";
    shop("migration", "", "").0.run(runs).expect(1, "table orders already exists");
    shop("migration", ", FIXED = '1'", "").expect(runs, 0, &[]);
    shop("migration", "", "unsupported_faults = ['interrupt_start']").expect(runs, 0, &[]);
}
