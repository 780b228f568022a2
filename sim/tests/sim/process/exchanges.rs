//! Faults between the steps of a request.

use super::test_commands::Suite;

/// For each order, the API writes two lines into the ledger, and tries again after an error. The ledger ignores a repetition.
const SHOP: &str = r#"
name = "shop"
unsupported_faults = ["crash", "corrupt_disk", "fill_disk", "fail_sync", "stall"]

[[roles]]
name = "ledger"
count = 1
unsupported_faults = ["kill"]
start = '''exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9;
    while (accept C, S) { $_ = <C>; /^(\w+) (\d+)/ and $n{$1}{$2}++;
        syswrite C, /^COUNT/ ? join(" ", map { $k = $_; COUNTED } "DEBIT", "CREDIT") . "\n" : "OK\n"; close C }'
'''

[[roles]]
name = "api"
count = 1
restart = "always"
start = '''exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; setsockopt S, SOL_SOCKET, SO_REUSEADDR, 1;
    bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9;
    sub call { do { socket L, PF_INET, SOCK_STREAM, 0; connect L, sockaddr_in(7000, inet_aton "10.0.0.1"); syswrite L, "@_\n" } until <L> }
    while (accept C, S) { ($id) = <C> =~ /(\d+)/ or next; call "DEBIT $id"; call "CREDIT $id"; syswrite C, "done\n"; close C }'
'''

[[roles]]
name = "tester"
count = 1
tests = "tests"
start = "sleep 1; echo ready >/proc/seaworthy"
"#;

const CHECK: &str = "sleep 5; exec 3<>/dev/tcp/10.0.0.1/7000; echo COUNT >&3; read a b <&3; echo $a debits, $b credits; [ $a = $b ]";

/// With `ignores_repetitions` and a driver that tries again, it is correct.
fn shop(ignores_repetitions: bool, attempts: u32) -> Suite {
    let counted =
        if ignores_repetitions { "scalar keys %{$n{$k}}" } else { "eval join q(+), 0, values %{$n{$k}}" };
    let order = format!(
        "id=$RANDOM$RANDOM; for n in $(seq {attempts}); do
            (exec 3<>/dev/tcp/10.0.0.2/7000; echo ORDER $id >&3; read <&3) && break; sleep 0.3; done; true"
    );
    Suite::new(
        &SHOP.replace("COUNTED", counted),
        &[("serial_driver_order", &order), ("finally_balanced", CHECK)],
    )
}

fn write_scenario(shop: &Suite, timeline: &[(u32, &str)]) {
    shop.scenario(timeline);
    let path = shop.0.path("x.json");
    let text = std::fs::read_to_string(&path).unwrap();
    std::fs::write(&path, text.replace("\"nodes\": 2", "\"nodes\": 3")).unwrap();
}

#[test]
fn the_kill_that_left_a_request_half_done_is_told_and_no_pause() {
    require!(linux_host);
    let shop = shop(true, 1);
    let timeline = [
        (4, r#"{"pause": 1}"#),
        (5, "serial_driver_order"),
        (6, r#"{"pause": 2}"#),
        (7, r#"{"kill": [2]}"#),
        (29, "finally_balanced"),
    ];
    write_scenario(&shop, &timeline);
    let report = shop.0.run("run x.json").expect(1, "").stdout;
    let (_, story) = report.split_once("What happened:").expect(&report);
    let (story, _) = story.split_once("This seed passes without the faults from 7.000s on").expect(&report);
    let steps = ["api handles ORDER", "api → ledger  DEBIT", "7.000s  api is killed"];
    assert!(steps.iter().all(|step| story.contains(step)) && !story.contains("paused"), "{report}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn no_interruption_is_blamed_for_a_failure_that_needs_none() {
    require!(linux_host);
    let order = "(exec 3<>/dev/tcp/10.0.0.2/7000; echo ORDER 1 >&3; read <&3) || true";
    let shop = Suite::new(
        &SHOP.replace("COUNTED", "1"),
        &[("serial_driver_order", order), ("finally_fails", "false")],
    );
    let report = shop.0.run("run windows/exchanges").expect(1, "fails without any scheduled fault").stdout;
    assert!(!report.contains("What happened"), "{report}");
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn each_exchange_is_tried_and_the_report_names_the_interrupted_request() {
    require!(linux_host);
    let list = "11 runs interrupt these exchanges: serial_driver_order: tester → api: ORDER serial_driver_order: api → ledger: DEBIT";
    shop(true, 99).expect("sweep --exchanges --jobs 1", 0, &[list, "finally_balanced 11 of 11"]);
    let parts = [
        "2 debits, 1 credits",
        "api → ledger DEBIT",
        "api is killed before it reads the reply",
        "api handles ORDER",
    ];
    let half = shop(true, 1);
    half.expect("sweep --exchanges --jobs 1 --max-failures 1", 1, &parts);
    half.expect("replay each-exchange --seed 0", 1, &parts);
    let of_window = ["This seed passes without the faults from", parts[1], parts[2]];
    half.expect("sweep windows/exchanges --seeds 2 --jobs 1 --max-failures 1", 1, &of_window);
}

#[test]
fn a_sweep_of_exchanges_gives_only_advice_that_can_help() {
    require!(linux_host);
    let output = shop(true, 99)
        .0
        .run("sweep --exchanges --runs 1 --jobs 1 --all-rows")
        .expect(0, "\n\nNot tested:\n")
        .stdout;
    let text = Vec::from_iter(output.split_whitespace()).join(" ");
    assert!(text.contains("let it finish") && text.contains("sweep without --exchanges"), "{text}");
    assert!(!text.contains("Run `sweep --exchanges`") && !text.contains("never generated"), "{text}");
}

#[test]
fn only_a_lost_reply_makes_a_retry_do_its_work_twice() {
    require!(linux_host);
    let shop = shop(false, 1);
    for (fault, request, code, part) in [
        ("lose_reply", "CREDIT", 1, "the reply never reaches api"),
        ("lose_request", "CREDIT", 0, "finally_balanced 1 of 1"),
        ("delay_reply", "CREDIT", 0, "finally_balanced 1 of 1"),
        ("lose_reply", "REFUND", 4, "no test command was exposed to a fault"),
    ] {
        let action = format!(
            r#"{{"interrupt_exchange": {{"callers": [2], "callees": [1], "fault": "{fault}", "request": "{request}", "nth": 1, "for": "9s"}}}}"#
        );
        write_scenario(&shop, &[(5, &action), (5, "serial_driver_order"), (29, "finally_balanced")]);
        shop.expect("sweep x.json --seeds 1", code, &[part]);
    }
}

/// The API makes the `CALLS` for each order, all to one path, and repeats a call that gets no reply. The ledger counts repeated charges.
const RPC: &str = r#"
name = "shop"
unsupported_faults = ["crash", "corrupt_disk", "fill_disk", "fail_sync", "stall"]

[[roles]]
name = "ledger"
count = 1
unsupported_faults = ["kill", "stop"]
start = '''exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9;
    while (accept C, S) { sysread C, $_, 4096; $twice++ if /"charge", "order": (\d+)/ and $seen{$1}++;
        syswrite C, "HTTP/1.0 200 OK\r\n\r\n" . ($twice + 0) . "\n"; close C }'
'''

[[roles]]
name = "api"
count = 1
restart = "always"
start = '''exec perl -MSocket -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0; setsockopt S, SOL_SOCKET, SO_REUSEADDR, 1;
    bind S, sockaddr_in(7000, INADDR_ANY); listen S, 9; $headers = "Accept: all of these types\r\n" x 20;
    sub call { do { socket L, PF_INET, SOCK_STREAM, 0; connect L, sockaddr_in(7000, inet_aton "10.0.0.1");
        syswrite L, qq(POST /rpc HTTP/1.0\r\n$headers\r\n{"method": "$_[0]", "order": $_[1]}) } until <L> }
    if (!fork) { close S; while (1) { call "ping", 0; sleep 1 } }
    while (accept C, S) { ($id) = <C> =~ /(\d+)/ or next; CALLS; close C }'
'''

[[roles]]
name = "tester"
count = 1
tests = "tests"
start = "sleep 1; echo ready >/proc/seaworthy"
"#;

const ORDER: &str = "(exec 3<>/dev/tcp/10.0.0.2/7000; echo ORDER $RANDOM$RANDOM >&3; read -t 20 <&3)";

const CHARGED_ONCE: &str = "sleep 20; exec 3<>/dev/tcp/10.0.0.1/7000; echo COUNT >&3; read <&3; read <&3; read twice <&3; [ $twice = 0 ]";

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_late_call_that_differs_from_others_only_in_its_body_is_interrupted() {
    require!(linux_host);
    let calls = r#"call $_, $id for qw(price check); syswrite C, "done\n"; sleep 7; call "charge", $id"#;
    let commands =
        [("serial_driver_order", &*format!("{ORDER} || true")), ("finally_charged_once", CHARGED_ONCE)];
    Suite::new(&RPC.replace("CALLS", calls), &commands).expect(
        "sweep --exchanges --jobs 1 --max-failures 1 --without suspect",
        1,
        &["all of charge", "VIOLATION"],
    );
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn the_first_window_of_a_suite_finds_a_half_done_request() {
    require!(linux_host);
    let shop = |methods: &str, code| {
        let calls = format!(r#"call $_, $id for qw({methods}); syswrite C, "done\n""#);
        let file = RPC
            .replace("CALLS", &calls)
            .replace("tests = \"tests\"", &format!("suite = \"bash -c '{ORDER}'\""));
        Suite::new(&file, &[]).0.run("sweep windows --seeds 1 --format jsonl").expect(code, "").stdout
    };
    let text = "api left `ORDER` half done: it made `POST /rpc reserve` in ledger, but not `POST /rpc charge` in ledger";
    let broken = shop("reserve charge", 3);
    assert!(broken.contains(text), "{broken}");
    let correct = shop("charge", 0);
    assert!(!correct.contains("half done"), "{correct}");
}
