//! A file has the same verdict however it is saved, and a verdict that depends on a convention says so.

mod guesses;
mod last_line;
mod quotations;
mod recorders;
mod rounding;
mod several_files;
mod units;
mod unknown_words;
mod value_words;
mod weak_histories;

use seaworthy_history_files::formats::Role;
use seaworthy_history_files::report::{FileOptions, ReportedVerdict, check_file};
use std::io::Cursor;

/// The verdict, the workload, and the flags that would change the verdict; or the error.
fn result_with(file: &[u8], options: &FileOptions) -> String {
    let result = match check_file(&mut || Ok(Box::new(Cursor::new(file.to_vec()))), true, options) {
        Ok(result) => result,
        Err(error) => return with_unix_quotes(format!("error: {error}")),
    };
    let verdict = match result.report.verdict {
        _ if result.answered == 0 => "empty",
        ReportedVerdict::Linearizable => "ok",
        ReportedVerdict::NotLinearizable(_) => "violation",
        _ => "undecided",
    };
    let flags: String = result.dependences.iter().map(|dependence| format!(" {}", dependence.flag)).collect();
    with_unix_quotes(format!("{verdict} {}{flags}", result.workload.expect("a standard model").name()))
}

/// Rewrites a flag such as `--outcome fail="*"`, so that the tests need not expect another form on Windows.
fn with_unix_quotes(text: String) -> String {
    if cfg!(unix) {
        return text;
    }
    let mut rest = &*text;
    let mut rewritten = String::new();
    while let Some((before, (value, after))) =
        rest.split_once("=\"").and_then(|(before, quoted)| Some((before, quoted.split_once('"')?)))
    {
        rewritten += &format!("{before}='{value}'");
        rest = after;
    }
    rewritten + rest
}

fn result(file: impl AsRef<[u8]>) -> String {
    result_with(file.as_ref(), &FileOptions::default())
}

/// The verdict that the command would give.
fn firm_verdict(file: &str) -> &'static str {
    let open = &mut || Ok(Box::new(Cursor::new(file.to_owned())) as _);
    match check_file(open, true, &FileOptions::default()) {
        Err(_) => "error",
        Ok(result) if result.rests_on_guess => "undecided",
        Ok(result) if matches!(result.report.verdict, ReportedVerdict::Linearizable) => "ok",
        Ok(_) => "violation",
    }
}

fn warnings(file: &str) -> Vec<String> {
    check_file(&mut || Ok(Box::new(Cursor::new(file.to_owned()))), true, &FileOptions::default())
        .unwrap()
        .warnings
}

/// Operations of one process, each with its argument and answer in EDN, as a file in EDN, JSON, a log and a table.
fn in_each_format(operations: &[[&str; 3]]) -> [String; 4] {
    let file = |line: &dyn Fn(&str, &str, &str) -> String| -> String {
        operations
            .iter()
            .map(|[f, argument, answer]| line("invoke", f, argument) + &line("ok", f, answer))
            .collect()
    };
    let json = |value: &str| {
        let named = ["append", "r", "w", "a", "b"].iter().fold(value.to_owned(), |value, name| {
            let colon = if value.starts_with('{') { ":" } else { "," };
            value.replace(&format!(":{name} "), &format!("\"{name}\"{colon}"))
        });
        named.replace("nil", "null").replace(' ', ",")
    };
    [
        file(&|kind, f, value| format!("{{:process 1, :type :{kind}, :f :{f}, :value {value}}}\n")),
        file(&|kind, f, value| {
            format!("{{\"process\":1,\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{}}}\n", json(value))
        }),
        file(&|kind, f, value| format!("1\t:{kind}\t:{f}\t{value}\n")),
        file(&|kind, f, value| format!("1,{kind},{f},{value}\n")),
    ]
}

#[track_caller]
fn assert_in_each_format(expected: &str, operations: &[[&str; 3]]) {
    for file in in_each_format(operations) {
        assert_eq!(result(&file), expected, "{file}");
    }
}

#[track_caller]
fn assert_error(part: &str, file: &str) {
    let result = result(file);
    assert!(result.starts_with("error") && result.contains(part), "{file}\n{result}");
}

#[test]
fn a_verdict_that_depends_on_the_initial_value_names_the_flag() {
    assert_in_each_format("violation register --initial 0", &[["read", "nil", "0"]]);
    assert_in_each_format("violation register --initial 0", &[["cas", "[3 [0 1]]", "[3 [0 1]]"]]);
    assert_in_each_format("violation register --initial 7", &[["read", "nil", "7"]]);
    assert_in_each_format("violation transactions --initial 0", &[["txn", "[[:r 1 nil]]", "[[:r 1 0]]"]]);
    assert_in_each_format("violation register", &[["write", "1", "1"], ["read", "nil", "0"]]);
}

#[test]
fn a_read_of_nil_hides_no_lost_write() {
    let read = ["read", "nil", "nil"];
    assert_in_each_format("violation set", &[["add", "1", "1"], read]);
    let lost = [["txn", "[[:w 1 2]]", "[[:w 1 2]]"], ["txn", "[[:r 1 nil]]", "[[:r 1 nil]]"]];
    assert_in_each_format("violation transactions", &lost);
    let [edn, json, log, table] = in_each_format(&[["write", "1", "1"], read]);
    assert_eq!([edn, log].map(result), ["ok register --nil-read absent"; 2]);
    assert_eq!([json, table].map(result), ["violation register"; 2]);
    assert_in_each_format("ok register", &[read, ["write", "1", "1"], ["read", "nil", "1"]]);
}

#[test]
fn digits_and_spaces_are_named_only_if_they_matter() {
    let [edn, json, log, _] = in_each_format(&[["write", "4", "4"], ["read", "nil", "\"4\""]]);
    assert_eq!([edn, json, log].map(result), ["ok register --digits text"; 3]);
    assert_in_each_format("ok register", &[["write", "\"4\"", "\"4\""], ["read", "nil", "\"4\""]]);
    assert_in_each_format("ok register --digits text", &[["write", "4", "4"], ["read", "nil", "4.0"]]);
    let table =
        |written: &str| format!("1,invoke,write,{written}\n1,ok,write,\n1,invoke,read,\n1,ok,read,a\n");
    assert_eq!(result(table("a ")), "ok register --spaces keep");
    assert_eq!(result(table("\"a \"")), "violation register");
}

#[test]
fn counters_lists_and_composite_values_are_judged() {
    let add = ["add", "2", "2"];
    assert_in_each_format("ok counter", &[add, add, ["read", "nil", "4"]]);
    assert_in_each_format("violation counter", &[add, ["read", "nil", "2"], add, ["read", "nil", "2"]]);
    assert_in_each_format("ok counter", &[["add", "[7 2]", "[7 2]"], ["read", "[7 nil]", "[7 2]"]]);
    let append = |element| ["txn", element, element];
    for (read, expected) in
        [("[[:r 1 [5 6]]]", "ok list-append"), ("[[:r 1 [6 5]]]", "violation list-append")]
    {
        let history = [append("[[:append 1 5]]"), append("[[:append 1 6]]"), ["txn", "[[:r 1 nil]]", read]];
        assert_in_each_format(expected, &history);
    }
    assert_in_each_format(
        "ok list-append",
        &[["append", "5", "5"], ["append", "6", "6"], ["read", "nil", "[5 6]"]],
    );
    for (written, same, other) in [("{:a 1 :b 2}", "{:b 2 :a 1}", "{:a 2 :b 1}"), ("[1 2]", "[1 2]", "[2 1]")]
    {
        assert_in_each_format("ok register", &[["write", written, written], ["read", "nil", same]]);
        assert_in_each_format("violation register", &[["write", written, written], ["read", "nil", other]]);
    }
    for file in in_each_format(&[["transfer", "1", "1"]]) {
        assert_error("not supported", &file);
    }
}

#[test]
fn an_answer_that_may_mean_no_is_never_a_success() {
    for operation in [
        ["acquire", "nil", "0"],
        ["acquire", "nil", "\"no\""],
        ["write", "1", "false"],
        ["contains", "1", "nil"],
    ] {
        in_each_format(&[operation]).iter().for_each(|file| assert_error("answer", file));
    }
    assert_in_each_format("ok lock", &[["acquire", "0", "0"], ["release", "0", "0"]]);
}

/// A stale read of a key with an accent, and a correct one.
const READS: [(&str, &str); 2] = [("1", "violation register"), ("2", "ok register")];

#[test]
fn the_way_a_file_is_saved_does_not_change_its_verdict() {
    for (read, expected) in READS {
        let key = |value: &str| format!("[\"é\" {value}]");
        let [one, two, nil, read] = ["1", "2", "nil", read].map(key);
        for text in in_each_format(&[["write", &one, &one], ["write", &two, &two], ["read", &nil, &read]]) {
            let utf_16 =
                |text: &str, bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect();
            let marked = format!("\u{feff}{text}");
            let files: [Vec<u8>; 8] = [
                utf_16(&marked, u16::to_le_bytes),
                utf_16(&marked, u16::to_be_bytes),
                marked.into(),
                text.replace('\n', "\r").into(),
                text.replace('\n', "\r\n\r\n").into(),
                text.replace("write", "WRITE")
                    .replace("invoke", "Invoke")
                    .replace("process", "Process")
                    .into(),
                format!("Run 7, at night\n\n{text}").into(),
                format!("# A comment with \"one quote\n{text}").into(),
            ];
            for file in files {
                assert_eq!(result(&file), expected, "{}", file.escape_ascii());
            }
        }
    }
}

#[test]
fn a_long_file_in_utf_16_keeps_the_characters_at_the_ends_of_its_blocks() {
    let text = "1,invoke,write,𝄞é\n1,ok,write,\n1,invoke,read,\n1,ok,read,𝄞é\n\n".repeat(20_000);
    let file = Vec::from_iter(format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes));
    assert_eq!(result(file), "ok register");
}

/// With replacement characters, the last read would seem to return the value that was written.
#[test]
fn a_file_that_is_invalid_in_its_encoding_is_refused_with_its_line() {
    let start = "1,invoke,read,\n1,ok,read,\n";
    let text = format!("{start}1,invoke,write,café\n1,ok,write,\n1,invoke,read,\n1,ok,read,cafè\n");
    let latin_1 = |text: &str| Vec::from_iter(text.chars().map(|character| character as u8));
    let half_pairs = format!("\u{feff}{text}")
        .encode_utf16()
        .map(|unit| if unit == 0xe9 { 0xd800 } else { unit })
        .collect::<Vec<_>>();
    for (file, error) in [
        (latin_1(&text), "line 3 is not valid UTF-8"),
        (latin_1(&text.replace('\n', "\r\n")), "line 3 is not valid UTF-8"),
        (latin_1(&(start.repeat(50_000) + &text)), "line 100003 is not valid UTF-8"),
        (half_pairs.into_iter().flat_map(u16::to_le_bytes).collect(), "line 3 is not valid UTF-16LE"),
        (text.encode_utf16().flat_map(u16::to_le_bytes).collect(), "UTF-16 without a byte order mark"),
        (start.encode_utf16().flat_map(u16::to_be_bytes).collect(), "UTF-16 without a byte order mark"),
        (format!("\u{feff}{text}").chars().flat_map(|it| u32::from(it).to_le_bytes()).collect(), "UTF-32"),
    ] {
        let found = result(file);
        assert!(found.contains(error) && found.ends_with("save the file as UTF-8"), "{found}");
    }
}

#[test]
fn a_record_may_be_a_whole_operation() {
    for (read, expected) in READS {
        let table = format!(
            "Client ID;Op;Value;Start;End\na;put;1;0;1,25\nb;put;2;2;3\nb;put;3;3;\na;get;{read};4;5\n"
        );
        assert_eq!(result(table), expected);
        let map = |input: &str, call: u64, output: &str| {
            format!(
                r#"{{"ClientId":0,"Input":{{{input}}},"Call":{call},"Output":{output},"Return":{}}}"#,
                call + 1
            )
        };
        let maps = [
            map(r#""Op":"get","Key":"k""#, 4, &format!(r#"{{"Value":{read}}}"#)),
            map(r#""Op":"put","Key":"k","Value":1"#, 0, "null"),
            map(r#""Op":"put","Key":"k","Value":2"#, 2, "null"),
        ];
        assert_eq!(result(format!("[\n{}\n]", maps.join(",\n"))), expected);
    }
}

#[test]
fn a_column_that_matters_is_recognised_or_named() {
    let keys = |name: &str| {
        format!(
            "process,type,f,{name},value\n0,invoke,w,x,1\n0,ok,w,x,1\n0,invoke,w,y,2\n0,ok,w,y,2\n0,invoke,r,x,\n0,ok,r,x,1\n"
        )
    };
    assert_eq!(result(keys("Register")), "ok register");
    assert_error("--column key=account", &keys("account"));
    for (name, expected) in [("account", "ok register"), ("", "violation register")] {
        let mut options = FileOptions::default();
        options.reading.columns.push((Role::Key, name.to_owned()));
        assert_eq!(result_with(keys("account").as_bytes(), &options), expected);
    }
    let times = |name: &str| {
        format!("process,type,f,value,{name}\n1,invoke,r,,5\n1,ok,r,1,6\n0,invoke,w,1,1\n0,ok,w,,2\n")
    };
    assert_eq!(result(times("timestamp_ms")), "ok register");
    assert_eq!(result(times("wall")), "violation register --column time=wall --initial 1");
}

#[test]
fn times_order_the_events_of_edn_if_they_go_back() {
    let operation = |f: &str, value: u64, time: u64| {
        let event =
            |(kind, time)| format!("{{:process 0, :type :{kind}, :f :{f}, :value {value}, :time {time}}}\n");
        [("invoke", time), ("ok", time + 1)].map(event).concat()
    };
    let joined = [operation("write", 1, 10), operation("read", 1, 30), operation("write", 2, 20)].concat();
    for earlier in [0, 2_000] {
        assert_eq!(
            result(operation("write", 0, 0).repeat(earlier).replace(":time 1}", ":time 0}") + &joined),
            "violation register --order lines"
        );
    }
    let coarse = "1,invoke,write,1,5\n1,ok,write,,5\n1,invoke,read,,5\n1,ok,read,,5\n";
    assert_eq!(result(coarse), "ok register --order lines");
}

#[test]
fn the_files_of_one_run_of_jepsen_have_the_verdict_of_their_lines() {
    for (earlier, read, verdict) in
        [(0, "2", "ok"), (0, "1", "violation"), (600, "2", "ok"), (600, "1", "violation")]
    {
        let mut operations = vec![["write", "1", "1"]; earlier + 1];
        operations.extend([["write", "2", "2"], ["read", "nil", read]]);
        let [edn, json, log, _] = in_each_format(&operations);
        // By its times, the read comes before the last write.
        let time = |index: usize| 10 * index - if index < 2 * earlier + 4 { 0 } else { 25 + 9 * (index % 2) };
        let with = |file: &str, fields: fn(usize, usize) -> String| -> String {
            let lines = file.lines().enumerate();
            lines.map(|(index, line)| format!("{{{}, {}\n", fields(index, time(index)), &line[1..])).collect()
        };
        assert_eq!(result(log), format!("{verdict} register"));
        for file in [
            with(&edn, |index, time| format!(":index {index}, :time {time}")),
            with(&json, |index, time| format!(r#""index":{index}, "time":{time}"#)),
            "{:process :nemesis, :type :info, :f :start}\n".to_owned()
                + &with(&edn, |_, time| format!(":time {time}")),
        ] {
            assert_eq!(result(file), format!("{verdict} register"));
        }
        let joined = result(with(&json, |index, time| format!(r#""index":{}, "time":{time}"#, index % 4)));
        assert_eq!(joined, if verdict == "ok" { "violation register --order lines" } else { "ok register" });
    }
}

#[test]
fn all_of_edn_is_read() {
    let ignored = r#"#'a/b ##Inf \; \newline 1.5M 2/3 ^{:a 1} [x] #:a{:b 1} #inst "2030" #_ #_ 1 2 {[1] #{}} (a;b
        )"#;
    for one in ["1N", "+1", "1;c\n", "#_2 1", "#my/tag 1"] {
        let history = format!(
            "{{:process 0 :type :invoke :f :write :value 1 [:a] [{ignored}]}} {{:process 0 :type :ok :f :write}}
             {{:process :nemesis :type :info :f [:a :b] :value {{}} :time :never :position -1}}
             {{:process 0 :type :invoke :f :read}} {{:process 0 :type :ok :f :read :value {one}}}"
        );
        assert_eq!(result(&history), "ok register", "{history}");
    }
}

#[test]
fn an_event_beyond_the_limit_is_refused_for_that_reason() {
    assert_error("32 MiB", &format!("1,invoke,read,\n1,ok,read,{}\n", "a".repeat(32 << 20)));
}

#[test]
fn an_answer_may_have_a_column_of_its_own() {
    let table = |cas: &str, read: &str| {
        format!(
            "process,type,f,value,result\n1,invoke,write,1,\n1,ok,write,1,OK\n1,invoke,cas,1 2,\n1,ok,cas,1 2,{cas}\n\
             1,invoke,read,,\n1,ok,read,,{read}\n"
        )
    };
    assert_eq!(result(table("true", "2")), "ok register");
    assert_eq!(result(table("true", "1")), "violation register");
    assert_eq!(result(table("false", "2")), "violation register");
}

#[test]
fn a_number_for_each_operation_is_not_taken_for_its_key() {
    let table = |read: &str| {
        format!("process,type,f,value,trace\n1,invoke,w,1,a\n1,ok,w,,a\n1,invoke,r,,b\n1,ok,r,{read},b\n")
    };
    assert_eq!(result(table("1")), "ok register");
    assert_eq!(result(table("")), "violation register --column key=trace");
}
