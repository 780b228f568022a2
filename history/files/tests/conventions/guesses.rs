//! A verdict says how the file was read, and whether it rests on guesses.

use super::{assert_error, result, result_with};
use seaworthy_history_files::formats::Role;
use seaworthy_history_files::report::{FileError, FileOptions, FileReport, check_file};
use std::io::Cursor;

/// The result for a file, and how often it was read.
fn read(file: &str, options: &FileOptions) -> (Result<FileReport, FileError>, usize) {
    let mut readings = 0;
    let mut open = || -> std::io::Result<Box<dyn std::io::Read>> {
        readings += 1;
        Ok(Box::new(Cursor::new(file.to_owned())))
    };
    (check_file(&mut open, true, options), readings)
}

fn with_columns(columns: &[(Role, &str)]) -> FileOptions {
    let mut options = FileOptions::default();
    options.reading.columns.extend(columns.iter().map(|(role, name)| (*role, (*name).to_owned())));
    options
}

#[test]
fn a_stated_failure_overrules_a_vague_error_but_not_a_timeout() {
    let file = |field, word, error| {
        format!("op,value,start,end,{field},error\nput,a,1,2,{word},{error}\nget,a,3,4,,\n")
    };
    for (field, word, error, expected) in [
        ("outcome", "fail", "server unavailable", "violation register"),
        ("outcome", "fail", "unknown error", "violation register"),
        ("outcome", "", "server unavailable", "ok register"),
        ("success", "false", "context canceled", "violation register --outcome info=false"),
        ("outcome", "fail", "unavailable: i/o timeout", "ok register --failed-timeout fail"),
        ("outcome", "fail", "commit outcome unknown", "ok register --failed-timeout fail"),
        ("status", "rejected", "connection reset by peer", "ok register --failed-timeout fail"),
        ("success", "false", "timeout", "ok register"),
        ("type", "fail", "timeout", "violation register --failed-timeout info"),
    ] {
        assert_eq!(result(file(field, word, error)), expected, "{word} {error}");
    }
    for (is_unknown, expected) in [(true, "ok register"), (false, "violation register")] {
        let mut options = FileOptions::default();
        options.reading.is_failed_timeout_unknown = Some(is_unknown);
        assert_eq!(result_with(file("outcome", "fail", "timeout").as_bytes(), &options), expected);
    }
}

const TWO_UNKNOWN_FIELDS: &str = r#"
    {"op": "put", "value": "a", "start": 1, "end": 2, "acked": "ok"}
    {"op": "cas", "old": "z", "new": "b", "start": 3, "end": 4, "acked": "ok", "output": {"exchanged": false}}
    {"op": "put", "value": "c", "start": 5, "end": 6, "acked": "fail"}
    {"op": "get", "value": "a", "start": 7, "end": 8, "acked": "ok"}"#;

#[test]
fn guesses_that_decide_only_together_are_named_together() {
    assert_eq!(
        result(TWO_UNKNOWN_FIELDS),
        "violation register --column outcome=acked --column swapped=output.exchanged"
    );
    let options = with_columns(&[(Role::Outcome, "acked"), (Role::Swapped, "output.exchanged")]);
    assert_eq!(result_with(TWO_UNKNOWN_FIELDS.as_bytes(), &options), "ok register");
    let two_words = "op,key,value,start,end,error\nput,x,a,1,2,refused\nput,y,b,1,2,denied\nput,z,c,1,2,aborted\n\
                     get,x,a,3,4,\nget,y,b,3,4,\n";
    assert_eq!(result(two_words), "violation register --outcome info=refused --outcome info=denied");
}

#[test]
fn a_guess_that_only_another_reading_makes_is_tried() {
    let file = "op,value,start,end,verdict\nput,a,1,2,ok\nput,b,3,4,refused\nget,a,5,6,ok\nget,b,7,8,ok\n";
    assert_eq!(result(file), "violation register --column outcome=verdict --outcome info=refused");
}

#[test]
fn the_report_has_the_role_in_which_each_field_was_used() {
    let file = r#"{"ops": [
        {"call": 1, "return": 2, "input": {"client": 1, "kind": "put", "value": 1}, "result": "ok", "meta": {"dc": "a"}},
        {"call": 3, "return": 4, "input": {"client": 1, "kind": "get"}, "output": {"value": 1, "hops": 2}}]}"#;
    let report = read(file, &FileOptions::default()).0.unwrap();
    let fields = Vec::from_iter(report.fields.iter().map(|(role, name)| format!("{}={name}", role.name())));
    assert_eq!(
        fields.join(" "),
        "process=input.client operation=input.kind start=call end=return input=input.value output=output.value outcome=result"
    );
    assert_eq!(report.ignored_fields, ["meta.dc", "output.hops"]);
}

#[test]
fn flags_reach_fields_at_any_depth() {
    let file = r#"{"log": [
        {"a": {"who": 1, "b": {"does": "put", "what": 1}}, "span": {"from": 1, "to": 2}},
        {"a": {"who": 1, "b": {"does": "get", "what": 2}}, "span": {"from": 3, "to": 4}}]}"#;
    let options = with_columns(&[
        (Role::Process, "a.who"),
        (Role::Function, "a.b.does"),
        (Role::Value, "a.b.what"),
        (Role::Start, "span.from"),
        (Role::End, "span.to"),
    ]);
    assert!(result_with(file.as_bytes(), &options).starts_with("violation register"));
}

#[test]
fn a_column_that_matches_no_field_keeps_the_doubt() {
    let file = "op,value,start,end,acked\nput,a,1,2,false\nget,a,3,4,true\n";
    // A file without errors has no field for them.
    let report = read(file, &with_columns(&[(Role::Error, "akced")])).0.unwrap();
    assert_eq!(report.warnings, ["`--column error=akced` matches no field"]);
    assert!(report.rests_on_guess && report.dependences[0].flag == "--column outcome=acked");
    assert_eq!(report.dependences[0].confirmation, "--column ignored=acked");
    let options = with_columns(&[(Role::Outcome, "akced")]);
    assert!(matches!(read(file, &options).0, Err(FileError::UnmatchedColumn(Role::Outcome, _))));
    assert_eq!(result_with(file.as_bytes(), &with_columns(&[(Role::Ignored, "acked")])), "ok register");
}

#[test]
fn a_read_that_says_that_it_found_nothing_is_never_unknown() {
    let mut options = FileOptions::default();
    options.reading.is_nil_unknown = Some(true);
    for absent in
        [r#""found": false"#, r#""status": 404"#, r#""error": "key not found""#, r#""value": "(nil)""#]
    {
        let json = format!(
            r#"{{"op": "put", "value": 1, "start": 1, "end": 2}} {{"op": "get", {absent}, "start": 3, "end": 4}}"#
        );
        let edn = json.replace("{\"", "{:").replace(", \"", ", :").replace("\":", "");
        for file in [json, edn] {
            assert_eq!(result(&file), "violation register", "{file}");
            assert_eq!(result_with(file.as_bytes(), &options), "violation register", "{file}");
        }
    }
    assert_eq!(result("op,value,start,end,outcome\nput,a,1,2,ok\nget,,3,4,ok\n"), "violation register");
}

#[test]
fn a_word_for_nil_is_a_guess_in_any_field() {
    for file in ["op,value,start,end\nget,missing,1,2\n", "op,result,start,end\nget,missing,1,2\n"] {
        assert_eq!(result(file), "ok register --value text=missing");
    }
}

#[test]
fn a_setting_with_the_name_timeout_is_no_outcome() {
    let file = |[a, b, c]: [u8; 3]| {
        format!("op,value,start,end,timeout\nput,a,1,2,{a}\nput,b,3,4,{b}\nget,a,5,6,{c}\n")
    };
    assert_eq!(
        [[1, 1, 1], [5, 1, 5], [0, 1, 0]].map(file).map(result),
        ["violation register", "violation register", "ok register"]
    );
}

#[test]
fn keys_may_have_had_values_before_the_recording() {
    let mut options = FileOptions::default();
    options.is_initial_unknown = true;
    for (rows, expected) in [
        ("get,x,7,1,2\nget,y,8,3,4\nput,x,1,5,6\n", "ok register"),
        ("append,x,b,1,2\nget,x,ab,3,4\nappend,y,d,1,5\nget,y,cd,2,3\nget,y,cd,6,7\n", "ok register"),
        ("get,x,7,1,2\nput,x,1,3,4\nget,x,7,5,6\n", "violation register"),
        ("get,x,7,1,2\nget,x,8,3,4\n", "violation register"),
    ] {
        let file = format!("op,key,value,start,end\n{rows}");
        assert!(result_with(file.as_bytes(), &options).starts_with(expected), "{file}");
        assert_eq!(
            result(&file) == "violation register --unknown-initial",
            expected == "ok register",
            "{file}"
        );
    }
    assert!(
        result_with(b"1,invoke,acquire\n1,ok,acquire\n", &options).contains("only to the model `register`")
    );
}

#[test]
fn a_file_without_doubts_is_read_once() {
    for read_value in ["a", "b"] {
        let file = format!(
            "op,key,value,start,end,node\nput,x,a,1,2,n1\nput,x,b,3,4,n2\nget,x,{read_value},5,6,n1\n"
        );
        assert_eq!(read(&file, &FileOptions::default()).1, 1);
    }
}

#[test]
fn the_mistake_of_a_missing_field_is_on_the_line_of_its_map() {
    let first = r#"{"process":1,"type":"invoke","f":"read"}"#;
    for second in
        [r#"{"process":2,"type":"invoke","f":"cas"}"#, r#"{"client":2,"type":"invoke","f":"cas","from":1}"#]
    {
        assert_error("line 2, column 1:", &format!("{first}\n{second}\n"));
    }
}

#[test]
fn a_written_value_as_an_output_is_no_word_for_an_outcome() {
    let file = "op,input,output,start,end\nput,b,a,3,4\nput,a,,1,2\nput,c,b,5,6\nget,,c,7,8\n";
    assert_eq!(result(file), "ok register");
}

#[test]
fn a_value_that_an_update_reports_is_judged() {
    let start =
        "op,value,expected,output,ok,start,end\nput,a,,,true,1,2\nput,b,,,true,3,4\nget,,,b,true,5,6\n";
    for update in ["cas,c,z,FOUND,false", "put,c,,FOUND,true", "delete,,,FOUND,true"] {
        for (found, expected) in [("a", "violation register"), ("b", "ok register")] {
            let file = format!("{start}{},7,8\n", update.replace("FOUND", found));
            assert_eq!(result(&file), expected, "{file}");
            let numbers = file.replace(",a,", ",7,").replace(",b,", ",8,");
            let is_doubted = update.starts_with("cas") && found == "a";
            assert_eq!(
                result(&numbers),
                if is_doubted { "ok register --failed-cas compared" } else { "ok register" }
            );
        }
    }
    let events = |found: &str| {
        let writes =
            "process,type,op,value,output\n1,invoke,put,a,\n1,ok,put,,\n1,invoke,put,b,\n1,ok,put,,\n";
        result(format!("{writes}2,invoke,cas,z c,\n2,fail,cas,,{found}\n"))
    };
    assert_eq!(["a", "b"].map(events), ["violation register", "ok register"]);
}

#[test]
fn an_extra_field_in_a_file_of_jepsen_has_no_role() {
    let file = |extra: &str, answer: u8| {
        format!(
            "{{:index 0, :type :invoke, :process 0, :f :write, :value 0}}
             {{:index 1, :type :ok, :process 0, :f :write, :value 0, {extra}}}
             {{:index 2, :type :invoke, :process 0, :f :read, :value nil}}
             {{:index 3, :type :ok, :process 0, :f :read, :value {answer}, :retries 1}}"
        )
    };
    for extra in [":retries 0", ":cached false", ":attempt 3"] {
        assert_eq!(result(file(extra, 0)), "ok register", "{extra}");
    }
    assert_eq!(result(file(":retries 2", 0).replace(":index", ":n")), "ok register");
}

#[test]
fn a_flag_beside_the_outcome_is_a_remark() {
    let file = "op,value,start,end,outcome,retries\nput,a,1,2,ok,0\nget,a,3,4,ok,1\n";
    assert_eq!(result(file), "ok register");
    assert_ne!(
        result(file.replace("retries", "has_error").replace(",0", ",true").replace("ok,1", "ok,false")),
        "ok register"
    );
}

#[test]
fn an_answer_that_says_missing_does_not_make_a_flag_a_remark() {
    let file = r#"
        {"op": "get", "key": "x", "start": 1, "end": 2, "output": {"value": "missing", "bounced": false}}
        {"op": "put", "key": "x", "value": "a", "start": 3, "end": 4, "output": {"bounced": false}}
        {"op": "put", "key": "x", "value": "b", "start": 5, "end": 6, "output": {"bounced": true}}
        {"op": "get", "key": "x", "start": 7, "end": 8, "output": {"value": "a", "bounced": false}}"#;
    let report = read(file, &FileOptions::default()).0.unwrap();
    assert_eq!(report.dependences[0].confirmation, "--column ignored=output.bounced");
}

#[test]
fn answers_inside_an_unknown_map_give_no_firm_violation() {
    let file = |answer: &str| {
        format!(
            r#"{{"op": "put", "value": "a", "start": 1, "end": 2}}
               {{"op": "put", "value": "b", "start": 3, "end": 4}}
               {{"op": "get", "start": 5, "end": 6, "output": {{"seen": "{answer}"}}}}"#
        )
    };
    let report = read(&file("b"), &FileOptions::default()).0.unwrap();
    assert!(report.rests_on_guess);
    assert!(
        matches!(&report.warnings[..], [only] if only.ends_with("--column output=MAP.FIELD")),
        "{report:?}"
    );
    let named = with_columns(&[(Role::Output, "output.seen")]);
    for (answer, expected) in [("b", "ok register"), ("a", "violation register")] {
        assert_eq!(result_with(file(answer).as_bytes(), &named), expected);
        assert!(!read(&file(answer), &named).0.unwrap().rests_on_guess);
    }
}

#[test]
fn no_flag_is_said_to_confirm_a_guess_if_it_changes_the_verdict() {
    // `--outcome ok=-1` would make the answer of the last read an outcome.
    let file = "op,key,input,output,start,end\nput,x,a,-1,1,2\nget,x,,a,3,4\nput,y,-1,,5,6\nget,y,,-1,7,8\n";
    let report = read(file, &FileOptions::default()).0.unwrap();
    assert_eq!(
        (&*report.dependences[0].flag, &*report.dependences[0].confirmation),
        ("--outcome fail=-1", "")
    );
}
