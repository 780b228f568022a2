//! A word that decides something and is not known is refused, with the flag that explains it.

use super::recorders::in_each_layout;
use super::{assert_error, assert_in_each_format, in_each_format, result, result_with};
use seaworthy_history_files::formats::{EventKind, Unit, ValueMeaning};
use seaworthy_history_files::report::FileOptions;

fn explaining(meaning: ValueMeaning, word: &str) -> FileOptions {
    let mut options = FileOptions::default();
    options.reading.values.push((meaning, word.to_owned()));
    options.reading.is_nil_unknown = Some(false);
    options.initial = Some(seaworthy_history::Value::Nil);
    options
}

/// The word is `jein`. The history passes if it has the meaning that `passes_with` says, and else it fails.
#[track_caller]
fn assert_explained(files: impl IntoIterator<Item = String>, passes_with: bool) {
    for file in files {
        assert_error("--value true=jein or --value false=jein", &file);
        for (meaning, flag) in [(ValueMeaning::True, true), (ValueMeaning::False, false)] {
            let result = result_with(file.as_bytes(), &explaining(meaning, "jein"));
            assert!(
                result.starts_with(if flag == passes_with { "ok" } else { "violation" }),
                "{file}\n{result}"
            );
        }
    }
}

#[test]
fn a_field_for_yes_or_no_takes_no_other_word() {
    assert_explained(in_each_layout("op,value,found", &["put,a,", "get,a,jein"]), true);
    for field in ["indeterminate", "timeout", "pending", "failed"] {
        let rows = ["put,a,false", "put,b,jein", "get,a,false"];
        assert_explained(in_each_layout(&format!("op,value,{field}"), &rows), true);
    }
    for field in ["swapped", "cas_ok"] {
        let rows = ["put,a,", "cas,[a c],jein", "get,c,"];
        assert_explained(in_each_layout(&format!("op,value,{field}"), &rows).into_iter().take(1), true);
        let maps = format!(
            r#"{{"op": "put", "value": "a", "start": 1, "end": 2}}
            {{"op": "cas", "old": "z", "new": "c", "output": {{"{field}": "jein"}}, "start": 3, "end": 4}}"#
        );
        assert_error("line 2", &maps);
        assert_explained([maps], false);
    }
}

#[test]
fn an_answer_that_must_be_yes_or_no_takes_no_other_word() {
    let word = r#""jein""#;
    assert_explained(in_each_format(&[["write", "1", "1"], ["cas", "[1 2]", word]]), true);
    assert_explained(in_each_format(&[["acquire", "nil", "nil"], ["acquire", "nil", word]]), false);
    for function in ["add", "contains"] {
        assert_explained(
            in_each_format(&[["add", "7", "true"], [function, "7", word]]),
            function == "contains",
        );
    }
    let events = "process,type,f,expected,value\n1,invoke,cas,z,c\n1,ok,cas,z,jein\n";
    assert_explained([events.to_owned()], false);
    assert_eq!(result(events.replace("z,", ",").replace("jein", "c")), "ok register");
}

#[test]
fn true_and_false_may_be_in_quotes_in_each_format() {
    for (answer, expected) in [("true", "violation lock"), ("false", "ok lock")] {
        let quoted = format!("{answer:?}");
        assert_in_each_format(expected, &[["acquire", "nil", "nil"], ["acquire", "nil", &quoted]]);
        let map = format!(r#"{{"op": "acquire", "output": {quoted}, "start": 3, "end": 4}}"#);
        assert_eq!(result(format!(r#"{{"op": "acquire", "start": 1, "end": 2}} {map}"#)), expected);
    }
}

#[test]
fn a_word_is_not_read_where_it_decides_nothing() {
    for (header, rows) in [
        ("op,value,swapped", ["put,a,n/a", "get,a,unused"]),
        ("op,value,found", ["put,a,unused", "get,a,true"]),
        ("op,value,timeout", ["put,a,5s", "get,a,none"]),
        ("op,value,unit", ["put,a,kg", "get,a,cm"]),
    ] {
        in_each_layout(header, &rows)
            .iter()
            .for_each(|file| assert_eq!(result(file), "ok register", "{file}"));
    }
}

#[test]
fn an_empty_field_means_no_only_if_no_is_never_written() {
    let file = "op,old,value,swapped,start,end\ncas,,a,true,1,2\ncas,y,b,,3,4\n";
    assert_eq!(result(file), "ok register");
    let file = format!("{file}cas,z,c,false,5,6\n");
    assert_error("--value false=''", &file);
    assert_eq!(result_with(file.as_bytes(), &explaining(ValueMeaning::False, "")), "ok register");
}

#[test]
fn a_word_in_such_a_field_may_stand_for_an_error() {
    for read in ["a", "c"] {
        let file =
            format!("op,old,value,swapped,start,end\nput,,a,,1,2\ncas,a,c,lost,3,4\nget,,{read},,5,6\n");
        assert_eq!(result_with(file.as_bytes(), &explaining(ValueMeaning::Unknown, "lost")), "ok register");
    }
}

#[test]
fn an_unknown_unit_among_known_ones_is_refused() {
    let file = "op,value,start,end,unit\nput,b,3000,4000,mikros\nput,a,1,2,ms\nget,b,5,6,ms\n";
    assert_error("line 2, column 17: unknown unit", file);
    let mut options = FileOptions::default();
    options.reading.units.push(("*".to_owned(), Unit::of_name("us").unwrap()));
    assert!(result_with(file.as_bytes(), &options).starts_with("ok register"));
}

#[test]
fn an_unknown_type_is_refused_and_explained_in_each_format() {
    let mut options = FileOptions::default();
    options.reading.outcomes.push((EventKind::Ok, "fine".to_owned()));
    let files = in_each_format(&[["write", "1", "1"], ["write", "2", "2"], ["read", "nil", "1"]]);
    let named = String::from_iter(files[2].lines().map(|line| format!("INFO  jepsen.util - c{line}\n")));
    for file in
        files.iter().chain([&named]).map(|file| file.replace("ok", "fine").replace("invfinee", "invoke"))
    {
        assert_error("--outcome", &file);
        assert_eq!(result_with(file.as_bytes(), &options), "violation register", "{file}");
    }
    assert_error("--operation", &named.replace("read", "fetch"));
}
