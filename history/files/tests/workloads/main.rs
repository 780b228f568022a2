//! Files that are judged by the rules of workloads.

mod locks;

use seaworthy_history::workloads::{Isolation, Workload};
use seaworthy_history_files::formats::ReadError;
use seaworthy_history_files::report::{
    FileError, FileOptions, FileReport, NamedFile, ReportedVerdict, Rules, check_file, check_joined,
};
use std::io::{Cursor, Read};

fn options(rules: Rules) -> FileOptions {
    let mut options = FileOptions::default();
    options.rules = Some(rules);
    options
}

fn opened(file: impl AsRef<[u8]>) -> std::io::Result<Box<dyn Read>> {
    Ok(Box::new(Cursor::new(file.as_ref().to_vec())))
}

fn checked(file: impl AsRef<[u8]>, rules: Rules) -> Result<FileReport, FileError> {
    check_file(&mut || opened(&file), true, &options(rules))
}

/// The rule with its sentence, or "ok", and then the warnings.
fn summary(report: &FileReport) -> String {
    let verdict = match &report.report.verdict {
        ReportedVerdict::NotLinearizable(found) => {
            format!("{}: {}", report.rule.unwrap().name(), found.reason)
        }
        ReportedVerdict::Linearizable => "ok".to_owned(),
        _ => "undecided".to_owned(),
    };
    let dependences = report.dependences.iter().map(ToString::to_string);
    Vec::from_iter(
        [verdict]
            .into_iter()
            .chain(report.why_unchecked.clone())
            .chain(report.warnings.clone())
            .chain(dependences),
    )
    .join("\n")
}

fn judged(file: &str, workload: Workload) -> String {
    summary(&checked(file, Rules::new([workload])).unwrap())
}

/// Two lines for each command and its answer, all of one client. With `is_saved`, as in a saved failure.
fn lines(operations: &[(&str, &str)], is_saved: bool) -> String {
    let two_lines = |(number, (command, answer)): (usize, &(&str, &str))| match is_saved {
        true => {
            // A text has no quotes of its own there.
            let answer = answer.trim_matches('"');
            let start = format!(r#""process":1,"op":{number},"key":"","command":{command:?},"time":5"#);
            format!("{{{start},\"type\":\"invoke\"}}\n{{{start},\"type\":\"ok\",\"answer\":{answer:?}}}\n")
        }
        false => format!(
            "{{\"process\":1,\"type\":\"invoke\",\"command\":{command}}}\n{{\"process\":1,\"type\":\"ok\",\"answer\":{answer}}}\n"
        ),
    };
    operations.iter().enumerate().map(two_lines).collect()
}

const EACH_COMMAND: &[(&str, &str)] = &[
    (r#"{"type":"write","key":"a","value":"7_4096"}"#, r#""ok""#),
    (r#"{"type":"cas","key":"a","from":"7_4096","to":"error"}"#, "1"),
    (r#"{"type":"read","key":"a"}"#, r#""error""#),
    (r#"{"type":"delete","key":"a"}"#, "null"),
    (r#"{"type":"read","key":"a"}"#, r#""""#),
    (r#"{"type":"cas","key":"a","from":null,"to":8}"#, "true"),
    (r#"{"type":"add","key":"c","value":3}"#, r#""ok""#),
    (r#"{"type":"read_counter","key":"c"}"#, r#""3""#),
    (
        r#"{"type":"transaction","accesses":[{"type":"append","key":"x","value":1},{"type":"append","key":"x","value":2}]}"#,
        "[]",
    ),
    (
        r#"{"type":"transaction","accesses":[{"type":"read","key":"x"},{"type":"read","key":"x"},{"type":"read","key":"y"}]}"#,
        r#"[[1,"2"],"1, 2",null]"#,
    ),
    (r#"{"type":"append","key":"k","value":5}"#, "54"),
    (r#"{"type":"tombstone","key":"k"}"#, "56"),
    (r#"{"type":"tombstone","key":"k"}"#, "null"),
    (
        r#"{"type":"subscribe","from":"end-3","wait_ms":5}"#,
        r#"{"from":54,"entries":[{"position":54,"value":"5"}]}"#,
    ),
    (r#"{"type":"receive","wait_ms":5}"#, r#"{"entries":[{"position":56,"value":null}],"ended":true}"#),
    (r#"{"type":"put","value":6}"#, r#""ok""#),
    (r#"{"type":"take"}"#, "6"),
    (r#"{"type":"confirm"}"#, r#""ok""#),
    (r#"{"type":"settle"}"#, r#""ok""#),
];

#[test]
fn each_command_is_read_from_plain_json_and_from_a_saved_failure() {
    for (command, answer, rule) in [
        (r#"{"type":"take"}"#, "null", None),
        (r#"{"type":"take"}"#, "6", Some("queue.repeated")),
        (r#"{"type":"read","key":"a"}"#, "null", Some("register.lost")),
        (r#"{"type":"read_counter","key":"c"}"#, "null", Some("counter.lost")),
        (
            r#"{"type":"transaction","accesses":[{"type":"read","key":"x"}]}"#,
            "[[]]",
            Some("transactions.lost"),
        ),
        (
            r#"{"type":"subscribe","from":55}"#,
            r#"{"entries":[{"position":54,"value":5}]}"#,
            Some("log.early_start"),
        ),
        (r#"{"type":"subscribe","from":0}"#, r#"{"trimmed":55}"#, Some("log.lost")),
    ] {
        for is_saved in [false, true] {
            let file = lines(&[EACH_COMMAND, &[(command, answer)]].concat(), is_saved);
            let report =
                checked(&file, Rules::new(Workload::ALL.iter().copied().filter(|it| *it != Workload::Lock)))
                    .unwrap();
            // Nothing reads the log after the `settle`.
            let warnings = usize::from(rule.is_none());
            assert_eq!(
                (report.rule.map(|rule| rule.name()), report.warnings.len()),
                (rule, warnings),
                "{file}"
            );
            assert_eq!((report.answered, report.rests_on_guess), (EACH_COMMAND.len(), false));
        }
    }
}

#[test]
fn the_report_has_the_lines_however_the_file_was_saved() {
    let file = format!("# a run\n\n{}", lines(&[EACH_COMMAND[15], (r#"{"type":"take"}"#, "9")], false));
    let utf_16: Vec<u8> = format!("\u{feff}{file}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [file.as_bytes(), format!("\u{feff}{}", file.replace('\n', "\r\n")).as_bytes(), &utf_16] {
        let report = checked(bytes, Rules::new([Workload::Queue])).unwrap();
        assert_eq!(
            summary(&report),
            "queue.phantom: `take` (line 5, process 1) got 9, but no operation had put that message"
        );
        let ReportedVerdict::NotLinearizable(found) = &report.report.verdict else { unreachable!() };
        let shown = found.operations.iter().zip(&report.places);
        let shown = Vec::from_iter(shown.map(|(shown, place)| (&*shown.text, shown.is_involved, place.line)));
        assert_eq!((shown, found.wrong), (vec![("put 6", false, 3), ("take → 9", true, 5)], Some(1)));
    }
}

#[test]
fn a_pass_that_says_little_has_a_warning() {
    let report =
        checked(lines(&EACH_COMMAND[10..16], false), Rules::new([Workload::Log, Workload::Counter])).unwrap();
    insta::assert_snapshot!(summary(&report), @r"
        ok
        no answer tested the workload `counter`, so any system would pass
        without a `settle` and a read after it, a loss at the end of the workload `log` goes unnoticed
    ");
    let report = checked(lines(&EACH_COMMAND[10..16], false), Rules::new([Workload::Log])).unwrap();
    assert_eq!(
        report.why_unchecked.unwrap(),
        "it has operations that are not judged without `--workload queue`"
    );
    let queue = [
        (r#"{"type": "put", "value": 7}"#, "null"),
        (r#"{"type": "take"}"#, "7"),
        (r#"{"type": "settle"}"#, "null"),
    ];
    let log = [
        (r#"{"type": "receive"}"#, r#"{"entries": [{"position": 1, "value": 7}]}"#),
        (r#"{"type": "append", "value": 7}"#, "1"),
    ];
    let warnings = |operations: &[(&str, &str)], workload| judged(&lines(operations, false), workload);
    assert!(warnings(&queue, Workload::Queue).contains("a read after it"));
    assert!(!warnings(&[&queue[..], &[(queue[1].0, "null")]].concat(), Workload::Queue).contains("settle"));
    assert!(warnings(&[log[1], log[0]], Workload::Log).contains("no `subscribe`"));
    assert_eq!(checked(lines(&EACH_COMMAND[15..], false), Rules::new([Workload::Log])).unwrap().answered, 0);
}

#[test]
fn a_wrong_command_or_answer_is_an_error_with_its_line() {
    for (command, answer, line, message) in [
        (r#"{"type":"wirte"}"#, "null", 3, "the command has an unknown `type`"),
        (r#"{"key":"a"}"#, "null", 3, "this is not a command of a workload"),
        (r#"{"type":"write","key":"a"}"#, "null", 3, "`value` of the command is missing"),
        (r#"{"type":"add","key":"a","value":1.5}"#, "null", 3, "`value` of the command is wrong"),
        (
            r#"{"type":"transaction","accesses":[{"type":"write","key":"a"}]}"#,
            "[]",
            3,
            "`accesses` of the command is wrong",
        ),
        (
            r#"{"type":"transaction","accesses":[{"type":"read","key":"a"}]}"#,
            "[]",
            4,
            "`read a` has no such answer",
        ),
        (r#"{"type":"append","value":1}"#, "-1", 4, "`append 1` has no such answer"),
        (r#"{"type":"read","key":"a"}"#, "[1]", 4, "`read a` has no such answer"),
        (r#"{"type":"receive"}"#, r#"{"entires":[]}"#, 4, "`receive` has no such answer"),
        (r#"{"type":"subscribe","from":"end"}"#, "{}", 4, "the subscription has no first position"),
    ] {
        for is_saved in [false, true] {
            let file = lines(&[EACH_COMMAND[0], (command, answer), EACH_COMMAND[0]], is_saved);
            let Err(FileError::Read(ReadError::Format(error))) = checked(&file, Rules::new([Workload::Log]))
            else {
                panic!("{file}")
            };
            assert_eq!((error.line, &*error.message), (line, message));
        }
    }
}

#[test]
fn times_order_whole_operations_and_joined_files_but_not_those_of_one_client() {
    let operation = |process: u8, times: [u8; 2], command: &str, answer: &str| {
        let [start, end] = times;
        format!(
            "{{\"process\":{process},\"start\":{start},\"end\":{end},\"command\":{{\"type\":{command}}},\"answer\":{answer}}}\n"
        )
    };
    let first = [
        operation(1, [1, 2], r#""put","value":6"#, "null"),
        operation(1, [2, 3], r#""take""#, "6"),
        operation(1, [3, 4], r#""confirm""#, "null"),
    ]
    .concat();
    assert!(
        judged(&(first.clone() + &operation(2, [4, 6], r#""take""#, "6")), Workload::Queue).starts_with("ok")
    );
    let second = operation(2, [5, 6], r#""take""#, "6");
    assert!(judged(&(second.clone() + &first), Workload::Queue).starts_with("queue.repeated"));
    let mut files = [NamedFile::new("a", || opened(&first)), NamedFile::new("b", || opened(&second))];
    let report = check_joined(&mut files, &options(Rules::new([Workload::Queue]))).unwrap();
    insta::assert_snapshot!(summary(&report), @"queue.repeated: `take` (b:1, process 2) got 6, although `confirm` (a:3, process 1) had already removed it, and the message was put only once, by `put 6` (a:1, process 1)");
}

#[test]
fn list_append_histories_of_jepsen_are_judged_at_each_level() {
    let file = "{:index 0, :process 0, :type :invoke, :f :txn, :value [[:r :a nil] [:append :b 1]]}
                {:index 1, :process 1, :type :invoke, :f :txn, :value [[:r :b nil] [:append :a 2]]}
                {:index 2, :process :nemesis, :type :info, :f :kill}
                {:index 3, :process 0, :type :ok, :f :txn, :value [[:r :a nil] [:append :b 1]]}
                {:index 4, :process 1, :type :ok, :f :txn, :value [[:r :b []] [:append :a 2]]}
                {:index 5, :process 0, :type :invoke, :f :txn, :value [[:r :a nil]]}
                {:index 6, :process 0, :type :ok, :f :txn, :value [[:r :a [2]]]}\n";
    let mut rules = Rules::new([Workload::Transactions]);
    rules.promises.isolation = Isolation::Serializable;
    let found = summary(&checked(file, rules.clone()).unwrap());
    assert!(
        found.starts_with("transactions.write_skew")
            && found.contains("T1 is `read b, append a 2` (line 2, process 1)"),
        "{found}"
    );
    rules.promises.isolation = Isolation::SnapshotIsolation;
    assert_eq!(summary(&checked(file, rules).unwrap()), "ok");
    assert_eq!(
        judged(
            &file.replace(":append :b 1", ":append :a 2").replace("[:r :a nil] ", ""),
            Workload::Transactions
        ),
        "undecided"
    );
}

#[test]
fn tables_of_registers_and_counters_are_judged_too() {
    let table = "client,op,key,value,start,end\n1,write,x,a,1,2\n1,delete,x,,3,4\n2,read,x,a,5,6\n";
    assert!(
        judged(table, Workload::Register)
            .starts_with("register.resurrected: `read x` (line 4, process 2) returned a,")
    );
    let error = checked(table.replace("write", "append"), Rules::new([Workload::Register])).unwrap_err();
    assert!(
        error.to_string().starts_with("line 2, column 3: the workload `register` has no `append`"),
        "{error}"
    );
    let table = "client,op,value,start,end\n1,add,2,1,2\n2,read,4,5,6\n";
    assert!(judged(table, Workload::Counter).starts_with("counter.applied_twice"));
}

#[test]
fn an_option_applies_to_the_named_workloads_that_have_it() {
    let mut rules = Rules::new([Workload::Queue, Workload::Log, Workload::Transactions]);
    ["trims", "queue.repeated_deliveries"].into_iter().for_each(|option| rules.allow(option).unwrap());
    assert_eq!(
        rules.to_string(),
        "transactions, strict_serializable; log, trims; queue, repeated_deliveries"
    );
    let error = Rules::new([Workload::Counter]).allow("trims").unwrap_err();
    assert_eq!(error, "\"trims\" is not an option of the named workloads: they have counter.stale_reads");
}
