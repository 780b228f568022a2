//! The verdicts about files: however an answer is written, and however long the file is.

use seaworthy_history_files::formats::Events;
use seaworthy_history_files::report::{CheckOptions, ReportedVerdict, StandardModel, check_events};
use seaworthy_test_support::test_size::plain_or_gate;

fn verdict(text: &str, in_memory_max: usize) -> String {
    let mut events = Events::new(text.as_bytes(), None).unwrap();
    let model = StandardModel::recognise(&events);
    match check_events(&mut events, model, CheckOptions { in_memory_max, ..CheckOptions::default() }) {
        Ok(report) => match report.verdict {
            ReportedVerdict::NotLinearizable(found) => {
                format!("violation after {} of {}: {}", found.started, report.operations, found.reason)
            }
            verdict => format!("{verdict:?}: {}", report.operations),
        },
        Err(error) => format!("mistake in {error}"),
    }
}

/// One line of JSON with these operations of one process: function, argument and answer.
fn json(operations: &[[&str; 3]]) -> String {
    let events = operations.iter().flat_map(|[function, argument, answer]| {
        [("invoke", argument), ("ok", answer)].map(|(kind, value)| {
            format!(r#"{{"process":1,"type":"{kind}","f":"{function}","value":{value}}}"#)
        })
    });
    format!("[{}]", events.collect::<Vec<_>>().join(","))
}

fn assert_verdicts(start: &str, histories: &[&str]) {
    for history in histories {
        let verdict = verdict(history, usize::MAX);
        assert!(verdict.starts_with(start), "{history}\n{verdict}");
    }
}

fn assert_mistakes(message: &str, histories: &[&str]) {
    for history in histories {
        let verdict = verdict(history, usize::MAX);
        assert!(verdict.starts_with("mistake") && verdict.contains(message), "{history}\n{verdict}");
    }
}

#[test]
fn no_way_to_write_an_answer_hides_a_violation() {
    assert_verdicts(
        "violation",
        &[
            &json(&[["write", "[7,1]", "null"], ["read", "[7,null]", "[7,null]"]]),
            &json(&[
                ["txn", r#"[["w",7,1]]"#, r#"[["w",7,1]]"#],
                ["txn", r#"[["r",7,null]]"#, r#"[["r",7,null]]"#],
            ]),
            &json(&[["hset", r#"["f",1]"#, "null"], ["hgetall", "null", "{}"]]),
            "1,invoke,write,1,0\n1,ok,write,,0.25\n1,invoke,read,,5e-1\n1,ok,read,,0.75",
            "1,invoke,add,1\n1,ok,add,\n1,invoke,contains,1\n1,ok,contains,False",
        ],
    );
}

#[test]
fn no_way_to_write_an_answer_makes_up_a_violation() {
    assert_verdicts(
        "Linearizable",
        &[
            &json(&[["write", "7", "null"], ["read", "null", "\"7\""]]),
            &json(&[
                ["hset", r#"["f",1]"#, "null"],
                ["hgetall", "null", r#"{"f":1}"#],
                ["hdel", "\"f\"", "1"],
                ["hget", "\"f\"", "null"],
            ]),
            "1,invoke,append,1\n1,ok,append\n1,invoke,append,2\n1,ok,append\n1,invoke,read\n1,ok,read,12",
            "1,invoke,write,\"1\"\n1,ok,write\n1,invoke,cas,\"[1, \"\"b\"\"]\"\n1,ok,cas,\"true\"\n1,invoke,read\n1,ok,read,b",
            "Process,Type,Operation,Note,Value\n1,invoke,write,\"a, b\",1\n1,ok,write\n1,invoke,read\n1,ok,read,,1",
            "1,invoke,acquire\n1,ok,acquire,true\n2,invoke,acquire\n2,ok,acquire,false",
        ],
    );
}

#[test]
fn a_mistake_is_never_passed_over() {
    assert_verdicts(
        "mistake",
        &[
            &json(&[["write", "7", "null"], ["raed", "null", "8"], ["read", "null", "9"]]),
            "1,invoke,read\n1,okay,read,5",
            "process,type,operation,revision\n1,invoke,read\n1,ok,read,r7\n",
            "1,invoke,read,,0.5\n1,ok,read,,18446744073.9\n",
            "1,invoke,contains,1\n1,ok,contains,0\n",
        ],
    );
}

#[test]
fn a_read_that_ends_with_ok_has_an_answer() {
    assert_mistakes(
        "the answer is missing",
        &[
            "process,type,operation,seen,time\n1,invoke,read,,1\n1,ok,read,9,2\n",
            r#"{"process":1,"type":"invoke","f":"read"}{"process":1,"type":"ok","f":"read","seen":9}"#,
            "{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :seen 9}",
            "1,invoke,contains,1\n1,ok,contains\n",
            "1,invoke,hget,f\n1,ok,hget\n",
            "1,invoke,dequeue\n1,ok,dequeue\n",
            "1,invoke,txn,[[r x nil]]\n1,ok,txn\n",
        ],
    );
    assert_verdicts(
        "Linearizable",
        &[
            "1,invoke,read\n1,ok,read,\n",
            &json(&[["read", "null", "null"]]),
            "1,invoke,txn,[[w x 1]]\n1,ok,txn\n",
        ],
    );
}

#[test]
fn a_number_as_the_answer_of_a_set_is_not_ignored() {
    assert_mistakes(
        "is not the member",
        &["1,invoke,add,7\n1,ok,add,1\n", "1,invoke,remove,a\n1,ok,remove,0\n"],
    );
    assert_verdicts("Linearizable", &["1,invoke,add,1\n1,ok,add,1\n1,invoke,add,1\n1,ok,add,1\n"]);
}

#[test]
fn a_wrong_last_line_without_a_newline_is_not_taken_for_one_that_is_cut_off() {
    assert_verdicts(
        "mistake",
        &[
            "2,invoke,read,,3\n2,ok,read,9",
            "2,invoke,read,,3\n2,ok,read,9,2",
            "2,invoke,read,,3\n2,ok,read,9,noon",
            "2,invoke,read\n2,ok,raed",
            "2,invoke,cas,1 2\n2,ok,cas,maybe",
            "2 :invoke :read nil\n2 :o :read 9",
            "2 :invoke :read nil\nx ok :read 9",
            "2 :invoke :read nil\n3 :ok :read 9",
        ],
    );
}

#[test]
fn a_last_line_that_is_cut_off_is_left_out() {
    let files = [
        ("1,invoke,read,,1000\n", "2,invoke,cas,[1 2],1001"),
        ("1,invoke,read,,1000\n", "1,ok,read"),
        ("1 :invoke :read nil\n", "INFO  jepsen.util - 2\t:invoke\t:cas\t[1 2]"),
        ("1 :invoke :read nil\n", "INFO  jepsen.util - 1\t:ok\t:read\t"),
    ];
    for (first, last) in files {
        for length in 0..=last.len() {
            assert_verdicts("Linearizable", &[&[first, &last[..length]].concat()]);
        }
    }
    assert_verdicts("Linearizable", &["1,invoke,read,,1000\n1,ok,read,9,100"]);
}

#[test]
fn a_broken_event_in_a_log_is_not_taken_for_another_line() {
    let log = |line: &str| format!("INFO  jepsen.util - 0 :invoke :read nil\nINFO  {line}\n");
    for line in ["jepsen.util - 0 ok :read 5", "jepsen.util - :ok :read 5", "my.test - 0 ok :read 5"] {
        assert_mistakes("not an operation", &[&log(line)]);
    }
    for line in ["jepsen.core - 5 nodes are up", "jepsen.util - Waiting for n1"] {
        assert_verdicts("Linearizable", &[&log(line)]);
    }
}

const WITH_REVISIONS: &str = "process,type,operation,value,revision\n";

#[test]
fn revisions_order_all_members_of_a_set_and_all_transactions() {
    for (function, first, second) in [("add", "1", "2"), ("txn", "[[w x 1]]", "[[w y 1]]")] {
        let history = |revision: u64| {
            format!(
                "{WITH_REVISIONS}1,invoke,{function},{first}\n1,ok,{function},{first},2\n\
                 2,invoke,{function},{second}\n2,ok,{function},{second},{revision}\n"
            )
        };
        assert_verdicts("violation", &[&history(1)]);
        assert_verdicts("Linearizable", &[&history(3)]);
    }
}

#[test]
fn each_key_of_transactions_has_its_own_registers() {
    let history = |key: &str| {
        format!(
            "process,type,operation,key,value\n1,invoke,txn,a,[[w x 1]]\n1,ok,txn,a,[[w x 1]]\n\
             1,invoke,txn,{key},[[r x nil]]\n1,ok,txn,{key},[[r x nil]]\n"
        )
    };
    assert_verdicts("violation", &[&history("a")]);
    assert_verdicts("Linearizable", &[&history("b")]);
}

#[test]
fn an_operation_ends_with_the_key_of_its_start_or_with_none() {
    let table =
        |key: &str| format!("process,type,operation,key,value\n1,invoke,write,a,1\n1,ok,write,{key},1\n");
    let only_at_end =
        "{:process 0 :type :invoke :f :read :value nil} {:process 0 :type :ok :f :read :value [:a 1]}";
    assert_mistakes("did not start with this key", &[&table("b"), only_at_end]);
    assert_verdicts("Linearizable", &[&table("a"), &table(""), &json(&[["write", "[7,1]", r#"["7",1]"#]])]);
}

#[test]
fn a_violation_of_the_order_of_revisions_is_explained_with_them() {
    let explained = |lines: &str| verdict(&[WITH_REVISIONS, lines].concat(), usize::MAX);
    assert_eq!(
        explained("1,invoke,write,1\n1,ok,write,,2\n2,invoke,write,2\n2,ok,write,,1\n"),
        "violation after 2 of 2: write 2 (revision 1) of process 2 is impossible: write 1 (revision 2) of \
         process 1 ended before it began, but has a higher revision"
    );
    assert_eq!(
        explained(
            "1,invoke,write,1\n2,invoke,write,2\n1,ok,write,,2\n2,ok,write,,1\n1,invoke,read\n1,ok,read,2\n"
        ),
        "violation after 3 of 3: read 2 of process 1 is impossible: no order that follows the revisions gives \
         this answer and the answers of write 1 (revision 2) of process 1 and write 2 (revision 1) of process 2"
    );
    let stale_read = explained("1,invoke,write,1\n1,ok,write,,1\n1,invoke,read\n1,ok,read,,2\n");
    assert!(stale_read.starts_with("violation") && !stale_read.contains("revision"), "{stale_read}");
}

#[test]
fn a_long_queue_of_one_client_with_repeated_values_is_decided() {
    let enqueues = (0..8_000).map(|number| format!("0,invoke,enqueue,{}\n0,ok,enqueue\n", number % 3));
    let dequeues = (0..8_000).map(|number| format!("0,invoke,dequeue\n0,ok,dequeue,{}\n", number % 3));
    assert_eq!(verdict(&enqueues.chain(dequeues).collect::<String>(), usize::MAX), "Linearizable: 16000");
}

#[test]
fn tables_are_read_as_spreadsheets_save_them() {
    assert_verdicts(
        "violation",
        &[
            "process;type;operation;value\n1;invoke;write;a,b\n1;ok;write\n1;invoke;read\n1;ok;read;a,c\n;;;\n",
            "\"process\";\"type\";\"f\";\"value\"\n1;\"invoke\";\"read\";\n1;\"ok\";\"read\";\"a;b\"\n",
            "1,invoke,read,\n,,,\n1,ok,read,a;b\n,,,\n",
        ],
    );
}

#[test]
fn milliseconds_since_1970_may_have_a_fraction() {
    let history = |start: &str| {
        format!(
            "1,invoke,write,1,1700000000000\n1,ok,write,,1700000000000.25\n\
             2,invoke,read,,1700000000000.{start}\n2,ok,read,,1700000000001\n"
        )
    };
    assert_verdicts("violation", &[&history("251")]);
    assert_verdicts("Linearizable", &[&history("249")]);
}

#[test]
fn the_layout_of_the_log_file_of_jepsen_is_read() {
    let messages = ["core: Running test", "util: 0\t:invoke\t:read\tnil", "util: 0\t:ok\t:read\t5\ta - b"];
    let lines = messages
        .map(|message| format!("2020-01-01 10:00:00,123{{GMT}}\tINFO\t[worker 0] jepsen.{message}\n"));
    assert_verdicts("violation", &[&lines.concat()]);
}

#[test]
fn a_regular_expression_in_edn_is_a_value() {
    let history =
        r#"{:process 0 :type :invoke :f :read :match #"é\d\"}"} {:process 0 :type :ok :f :read :value 5}"#;
    assert_verdicts("violation", &[history]);
}

/// The two lines of each of 3,000 operations on three keys. They overlap, so the lines are only roughly in the order of time.
fn long_history() -> Vec<String> {
    let operation = |number: u64| {
        let process = number % 10;
        let key = number % 3;
        let value = number / 6;
        let function = if number % 6 < 3 { "write" } else { "read" };
        let end = if number % 97 == 5 { "info" } else { "ok" };
        let lines = [("invoke", number), (end, number + 8)];
        lines.map(|(kind, time)| format!("{process},{kind},{function},[{key} {value}],{time}\n")).concat()
    };
    (0..3_000).map(operation).collect()
}

#[test]
fn a_long_file_has_the_same_verdict_while_it_is_read() {
    let mut history = long_history();
    assert_eq!(verdict(&history.concat(), 500), "Linearizable: 3000");
    history[2_403] = history[2_403].replace("[0 400]", "[0 3]");
    for in_memory_max in [500, usize::MAX] {
        let verdict = verdict(&history.concat(), in_memory_max);
        assert!(verdict.starts_with("violation after 2412 of 3000: 0: read 3 of process 3 is"), "{verdict}");
        assert!(verdict.contains("nothing since then"), "{verdict}");
    }
}

#[test]
fn a_write_that_stands_much_too_late_in_a_long_file_is_no_violation() {
    for place in (2_900..=3_000).step_by(plain_or_gate(100, 10)) {
        let mut history = long_history();
        history[600..place].rotate_left(1);
        assert_eq!(verdict(&history.concat(), 500), "NeedsWholeHistory: 3000");
        assert_eq!(verdict(&history.concat(), usize::MAX), "Linearizable: 3000");
    }
}

#[test]
fn write_skew_is_explained_by_its_cycle() {
    let history = "process,f,value,start,end\n1,txn,[[w x 1] [w y 1]],1,2\n2,txn,[[r x 1] [w y 2]],3,5\n3,txn,[[r y 1] [w x 2]],4,6\n";
    insta::assert_snapshot!(verdict(history, usize::MAX), @r#"
        violation after 3 of 3: read "y" 1, write "x" 2 of process 3 is impossible: it is T1 in a cycle of 2 transactions.
        T1 must come before T2: T1 read 1 from the register "y", which T2 overwrote (T3 wrote it, and T2 read from T3).
        T2 must come before T1: T2 read 1 from the register "x", which T1 overwrote (T3 wrote it, and T1 read from T3).
        T2 is read "x" 1, write "y" 2 of process 2.
        T3 is write "x" 1, write "y" 1 of process 1.
    "#);
}

#[test]
fn the_member_that_a_large_set_has_lost_is_named() {
    let additions =
        (1..=9).map(|member| format!("1,invoke,add,{member}\n1,ok,add,\n")).collect::<Vec<_>>().concat();
    for (members, reason) in [("1 2 3 5 6 7 8 9", "it lacks 4,"), ("0 1 2 3 4 5 6 7 8 9", "it contains 0,")] {
        let verdict = verdict(&format!("{additions}1,invoke,read,\n1,ok,read,[{members}]\n"), usize::MAX);
        assert!(verdict.contains(reason), "{verdict}");
    }
}

#[test]
fn a_violation_among_repeated_values_is_explained_by_a_few_reads() {
    let mut history = "process,f,value,start,end\n".to_owned();
    for time in 1..200 {
        let end = if time % 5 == 0 { String::new() } else { (time + 9).to_string() };
        history +=
            &format!("{time},txn,[[w {} {}] [w {} 2]],{time},{end}\n", time % 4, 2 + time % 3, time % 7);
    }
    history += "1,txn,[[w 0 1] [w 1 1]],301,302\n1,txn,[[w 0 1] [w 1 1]],303,304\n";
    history += "2,txn,[[r 0 1] [w 1 2]],305,307\n3,txn,[[r 1 1] [w 0 2]],306,308\n";
    insta::assert_snapshot!(verdict(&history, usize::MAX), @r"
        violation after 203 of 203: read 1 1, write 0 2 of process 3 is impossible: it is T1, and no order of all writes gives the reads below.
        T1 read 1 from the register 1, and wrote 2 to the register 0.
        T2 read 1 from the register 0, and wrote 2 to the register 1.
        T2 is read 0 1, write 1 2 of process 2.
    ");
}

#[test]
fn a_stale_read_of_a_repeated_value_names_the_write_that_replaced_it() {
    let history = "process,f,value,start,end\n1,txn,[[w 0 1]],1,2\n1,txn,[[w 0 1]],3,4\n2,txn,[[w 0 2]],5,6\n3,txn,[[r 0 1]],7,8\n";
    let verdict = verdict(history, usize::MAX);
    assert!(verdict.contains("T2 wrote 2 to the register 0, and ended before T1 began."), "{verdict}");
}

#[test]
fn of_a_long_contradiction_among_repeated_values_ten_transactions_are_shown() {
    let mut history = "process,f,value,start,end\n".to_owned();
    // Each reads what the one before it in a circle writes. The second write of each value comes too late.
    for key in 0..14 {
        history +=
            &format!("{key},txn,[[r {key} 1] [w {} 1]],1,2\n{key},txn,[[w {key} 1]],3,4\n", (key + 1) % 14);
    }
    let verdict = verdict(&history, usize::MAX);
    assert!(verdict.contains("only the last 10 of 14 are shown"), "{verdict}");
}

#[test]
fn a_file_without_processes_gets_sentences_without_them() {
    let verdict = verdict("op,value,start,end\nwrite,a,1,2\nwrite,b,3,4\nread,a,5,6\n", usize::MAX);
    assert!(verdict.contains(r#"read "a" is impossible"#) && !verdict.contains("process"), "{verdict}");
}

#[test]
fn a_read_of_a_failed_write_is_shown_with_that_write() {
    let file =
        "op,value,start,end,outcome\nwrite,a,1,2,ok\nwrite,b,3,4,fail\nwrite,c,3,4,fail\nread,b,5,6,ok\n";
    let mut events = Events::new(file.as_bytes(), None).unwrap();
    let report = check_events(&mut events, StandardModel::Register, CheckOptions::default()).unwrap();
    let ReportedVerdict::NotLinearizable(found) = report.verdict else { panic!("{report:?}") };
    let involved = Vec::from_iter(found.involved().into_iter().map(|operation| operation.text));
    assert_eq!(involved, [r#"write "b" (failed)"#, r#"read "b""#]);
}
