//! The layouts of people's own recorders are read, and no field that matters is ignored silently.

use super::{assert_error, assert_in_each_format, in_each_format, result, result_with, warnings};
use seaworthy_history::safe_text::shell_quoted;
use seaworthy_history_files::formats::{EventKind, Function, Role};
use seaworthy_history_files::report::{FileOptions, check_file};
use std::io::Cursor;

/// Operations in a row with these columns, as a table and as maps, each whole and as two events. A map lacks empty cells.
pub(super) fn in_each_layout(header: &str, rows: &[&str]) -> Vec<String> {
    let mut whole = format!("client,start_ns,end_ns,{header}\n");
    let mut events = format!("client,event,{header}\n");
    for (number, row) in rows.iter().enumerate() {
        whole += &format!("1,{number}1,{number}2,{row}\n");
        let request: Vec<_> = row.split(',').take(if row.starts_with("get") { 1 } else { 2 }).collect();
        events += &format!("1,call,{}\n1,return,{row}\n", request.join(","));
    }
    let maps = |table: &str, name: fn(&str) -> String| {
        let (header, rows) = table.split_once('\n').unwrap();
        let field = |(column, cell): (&str, &str)| match cell {
            "" => None,
            "true" | "false" | "0" | "1" => Some(format!("{} {cell}", name(column))),
            _ => Some(format!("{} {cell:?}", name(column))),
        };
        let map =
            |row: &str| Vec::from_iter(header.split(',').zip(row.split(',')).filter_map(field)).join(", ");
        Vec::from_iter(rows.lines().map(|row| format!("{{{}}}", map(row)))).join(",\n")
    };
    let layouts = [whole, events].map(|table| {
        let json = maps(&table, |name| format!("{name:?}:"));
        let edn = maps(&table, |name| format!(":{name}"));
        let in_object = format!(r#"{{"faults": [{{"kind": "crash", "start": 1, "end": 2}}], "run": {{"ops": [{json}]}}, "seed": 7}}"#);
        [table, json, in_object, format!("{{:history [{edn}]}}"), edn]
    });
    layouts.concat()
}

#[track_caller]
fn assert_in_each_layout(expected: &str, header: &str, rows: &[&str]) {
    let mut options = FileOptions::default();
    options.reading.is_nil_unknown = Some(false);
    for file in in_each_layout(header, rows) {
        assert_eq!(result_with(file.as_bytes(), &options), expected, "{file}");
    }
}

#[test]
fn an_outcome_counts_in_any_field() {
    // The field, its words for two successes and for the write between them, and the result if that write is read.
    let cases = [
        ("success", "true", "false", "violation register --outcome info=false"),
        ("OK", "1", "0", "violation register --outcome info=0"),
        ("ok", "true", "", "ok register --outcome fail=''"),
        ("status", "OK", "fail", "violation register"),
        ("status", "200", "504", "ok register"),
        ("result", "ok", "fail", "violation register"),
        ("result", "true", "false", "violation register --outcome info=false"),
        ("outcome", "success", "TIMED_OUT", "ok register"),
        ("error", "", "context deadline exceeded", "ok register"),
        ("error", "", "write refused", "violation register --outcome info='write refused'"),
        ("Err", "OK", "ErrWrongLeader", "ok register --outcome fail=ErrWrongLeader"),
        ("result", "", "BUSY", "ok register --outcome fail=BUSY"),
        ("indeterminate", "false", "true", "ok register"),
    ];
    for (field, good, bad, expected) in cases {
        for (read, expected) in [("b", expected), ("a", "ok register")] {
            let rows = [format!("put,a,{good}"), format!("put,b,{bad}"), format!("get,{read},{good}")];
            let expected = match (bad, read) {
                ("", "a") => "ok register --outcome ok=''",
                ("BUSY", "a") => "violation register --outcome info=BUSY",
                _ => expected,
            };
            assert_in_each_layout(
                expected,
                &format!("op,value,{field}"),
                &rows.each_ref().map(String::as_str),
            );
        }
    }
}

#[test]
fn a_field_or_word_in_doubt_is_named_with_the_flag_that_settles_it() {
    let rows = ["put,a,true", "put,b,false", "get,b,true"];
    assert_in_each_layout("ok register --column outcome=acked", "op,value,acked", &rows);
    let rows = ["put,a,false", "put,b,true", "get,b,false"];
    assert_in_each_layout("ok register --column failed=bounced", "op,value,bounced", &rows);
    assert_in_each_layout("ok register --column found=ok", "op,value,ok", &["put,a,true", "get,,false"]);
    let mut options = FileOptions::default();
    options.reading.outcomes.push((EventKind::Fail, "busy".to_owned()));
    options.reading.operations.push((Function::Write, "store".to_owned()));
    for file in in_each_layout("op,value,status", &["put,b,busy", "store,a,ok", "get,b,ok"]) {
        assert_error("--outcome ok=busy", &file);
        assert_eq!(result_with(file.as_bytes(), &options), "violation register", "{file}");
    }
    let rows = ["put,a,", "put,b,disk full", "get,b,"];
    assert_in_each_layout("ok register --column error=reason --outcome fail='*'", "op,value,reason", &rows);
    let nested = r#"{"version": 1}
        {"op": "put", "value": 1, "start": 1, "end": 2, "meta": {"ok": false}}
        {"op": "get", "value": 1, "start": 3, "end": 4, "meta": {"ok": true}}"#;
    assert_eq!(result(nested), "ok register --column outcome=meta.ok");
    assert_error("--column", "client,op,value,from,until\n1,put,a,1,2\n");
    assert_error("`process` and `f`", "{:type :invoke, :value [[:append 1 2]]}\n");
}

#[test]
fn an_answer_counts_in_any_field() {
    for (read, expected) in [("b", "ok register"), ("a", "violation register")] {
        assert_in_each_layout(expected, "kind,value,result", &["put,a,", "put,b,", &format!("get,0,{read}")]);
        assert_in_each_layout(
            expected,
            "type,input,output",
            &["put,a,OK", "put,b,OK", &format!("get,,{read}")],
        );
        let maps = format!(
            r#"{{"op": "get", "output": {{}}, "call": 1, "return": 2}}
            {{"op": "put", "input": {{"value": "a"}}, "call": 3, "return": 4}}
            {{"op": "cas", "input": {{"old": "a", "new": "b"}}, "output": {{"ok": true}}, "call": 5, "return": 6}}
            {{"op": "put", "input": {{"value": "c"}}, "call": 5}}
            {{"op": "get", "output": {{"value": "{read}", "found": true}}, "call": 7, "return": 8}}"#
        );
        assert_eq!(result(maps), expected);
    }
    assert_in_each_layout(
        "ok register",
        "op,value,result",
        &["put,ok,", "get,,ok", "put,fail,", "get,,fail"],
    );
    for (header, absent) in [("op,value,found", "get,0,false"), ("op,value,err", "get,,ErrNoKey")] {
        assert_in_each_layout("ok register", header, &[absent, "put,a,"]);
        assert_in_each_layout("violation register", header, &["put,a,", absent]);
    }
}

#[test]
fn several_lists_of_operations_are_one_history_only_if_that_is_clear() {
    let write = r#"[{"op": "put", "value": 1, "start": 1, "end": 2}]"#;
    let read = r#"[{"op": "get", "value": 2, "start": 3, "end": 4}]"#;
    assert_eq!(
        result(format!(r#"[{{"client": 1, "ops": {write}}}, {{"client": 2, "ops": {read}}}]"#)),
        "violation register"
    );
    let file = format!(r#"{{"a": {write}, "b": {read}}}"#);
    assert_error("--column operations=", &file);
    for (name, expected) in [("a", "ok register"), ("*", "violation register")] {
        let mut options = FileOptions::default();
        options.reading.columns.push((Role::Operations, name.to_owned()));
        assert_eq!(result_with(file.as_bytes(), &options), expected);
    }
}

#[test]
fn a_row_may_start_like_a_comment() {
    for key in ["#a", "# a", "//a"] {
        let file = format!("key,op,value,start,end\n# a, remark\n{key},put,x,0.5,1.5\n{key},get,y,2.5,3.5\n");
        assert_eq!(result(file), "violation register");
    }
}

#[test]
fn a_transaction_may_follow_its_key_and_start_a_read_without_nil() {
    for (key, expected) in [(7, "ok list-append"), (8, "violation list-append")] {
        let append = "[7 [[:append 1 2]]]";
        let read = format!("[{key} [[:r 1]]]");
        assert_in_each_format(
            expected,
            &[["txn", append, append], ["txn", &read, &read.replace('1', "1 [2]")]],
        );
    }
    let lost = [["txn", "[[:append 1 2]]", "[[:append 1 2]]"], ["txn", "[[:r 1]]", "[[:r 1 nil]]"]];
    assert_in_each_format("violation list-append", &lost);
}

#[test]
fn a_history_without_the_answer_of_a_read_constrains_nothing() {
    for (operation, expected) in [
        (["write", "1", "1"], false),
        (["txn", "[[:w 1 2]]", "[[:w 1 2]]"], false),
        (["read", "nil", "1"], true),
    ] {
        for file in in_each_format(&[operation]) {
            let report =
                check_file(&mut || Ok(Box::new(Cursor::new(file.clone()))), true, &FileOptions::default());
            assert_eq!(report.unwrap().is_constraining, expected, "{file}");
        }
    }
}

#[test]
fn a_suggested_flag_is_safe_to_paste() {
    for (cell, value) in [("\"a\n'\"", "a\n'"), ("$(a)'`b`", "$(a)'`b`")] {
        let expected = format!("violation register --initial {}", shell_quoted(value));
        assert_eq!(result(format!("1,invoke,read,\n1,ok,read,{cell}\n")), expected);
    }
    assert_error(
        "--column key='$k!y'",
        "client,op,$k!y,value,start,end\n1,w,x,1,1,2\n1,w,y,2,3,4\n1,r,x,1,5,6\n",
    );
}

#[test]
fn a_code_a_list_or_a_map_that_may_be_an_error_is_named() {
    for (good, bad, flag) in [
        (r#""rc": 0"#, r#""rc": -1"#, "--column error=rc"),
        (r#""errors": []"#, r#""errors": ["timeout"]"#, "--column error=errors"),
        (r#""failure": null"#, r#""failure": {"why": "quorum"}"#, "--column error=failure"),
        (r#""rpc": {"code": "OK"}"#, r#""rpc": {"code": "ABORTED"}"#, "--column outcome=rpc.code"),
    ] {
        let file = format!(
            r#"{{"op": "put", "key": 7, "value": 1, "start": 1, "end": 2, {good}}}
            {{"op": "put", "key": 7, "value": 2, "start": 3, "end": 4, {bad}}}
            {{"op": "get", "key": 7, "value": 1, "start": 5, "end": 6, {good}}}"#
        );
        assert_eq!(result(file), format!("violation register {flag}"));
    }
}

#[test]
fn a_key_may_consist_of_several_fields() {
    for (read, verdict) in [(1, "violation"), (2, "ok")] {
        let table =
            format!("op,table,key,value,start,end\nput,a,k,1,1,2\nput,b,k,2,3,4\nget,a,k,{read},5,6\n");
        assert_eq!(result(table), format!("{verdict} register --column key=table --column key=key"));
    }
}

#[test]
fn a_code_or_a_missing_confirmation_in_the_output_of_a_write_is_named() {
    for (good, bad, word) in [("OK", "", "''"), ("1", "0", "0"), ("0", "-1", "-1"), ("200", "409", "409")] {
        for (read, expected) in
            [("a", "violation register --outcome info"), ("b", "ok register --outcome fail")]
        {
            let rows = [&*format!("put,a,{good}"), &format!("put,b,{bad}"), &format!("get,,{read}")];
            assert_in_each_layout(&format!("{expected}={word}"), "op,value,result", &rows);
        }
    }
}

#[test]
fn an_answer_that_the_model_lacks_is_named() {
    for (field, row) in [("old_value", "put,a,b"), ("result", "del,,0"), ("status", "del,,not found")] {
        for file in in_each_layout(&format!("op,value,{field}"), &[row]) {
            assert!(warnings(&file).concat().contains(field), "{file}");
        }
    }
}

#[test]
fn the_values_of_a_cas_are_found_in_any_spelling() {
    for pair in ["1 -> 2", "(1, 2)", "1, 2", r#"{"old": 1, "new": 2}"#, "{:from 1 :to 2}"] {
        for (answer, expected) in [("true", "ok register"), ("[false 3]", "violation register")] {
            let file =
                format!("op;value;result;start;end\nput;1;;1;2\ncas;{pair};{answer};3;4\nget;;2;5;6\n");
            assert_eq!(result(&file), expected, "{file}");
        }
    }
}
