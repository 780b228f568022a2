//! A word in the place of a value may stand for no value, or for an error.

use super::{assert_in_each_format, in_each_format, result, result_with, warnings};
use seaworthy_history::safe_text::{Shell, shell_quoted};
use seaworthy_history_files::formats::ValueMeaning;
use seaworthy_history_files::report::FileOptions;

const WRITE: [&str; 3] = ["write", "1", "1"];
const DELETE: [&str; 3] = ["delete", "nil", "nil"];

#[test]
fn a_usual_word_for_no_value_is_nil() {
    for word in [r#""(null)""#, r#""<null>""#, r#""undefined""#, r#""NOT_FOUND""#, r#""none""#] {
        let read = ["read", "nil", word];
        let ok = |model| format!("ok {model} --value text={}", Shell::Posix.word(word.trim_matches('"')));
        assert_in_each_format(&ok("register"), &[read, WRITE, DELETE, read]);
        assert_in_each_format("violation register", &[WRITE, read]);
        assert_in_each_format(&ok("queue"), &[["dequeue", "nil", word]]);
        assert_in_each_format(&ok("register"), &[["cas", &format!("[{word} 1]"), "true"]]);
        assert_in_each_format(&ok("transactions"), &[["txn", "[[:r 1 nil]]", &format!("[[:r 1 {word}]]")]]);
        assert_in_each_format(
            &ok("register"),
            &[["write", "[1 1]", "nil"], ["read", "[2 nil]", &format!("[2 {word}]")]],
        );
    }
    assert_eq!(
        result("op,value,start,end,error\nget,\\N,1,2,\\N\nput,a,3,\\N,\\N\n"),
        format!("ok register --value text={}", shell_quoted(r"\N"))
    );
}

#[test]
fn a_word_that_is_written_anywhere_is_a_value() {
    let write = ["write", r#""none""#, "nil"];
    let read = ["read", "nil", r#""none""#];
    assert_in_each_format("ok register", &[write, read]);
    assert_in_each_format("violation register --value nil=none", &[write, DELETE, read]);
    assert_in_each_format("violation register --initial none", &[read, write]);
    assert_in_each_format("ok register", &[["append", r#""no""#, "nil"], ["append", r#""ne""#, "nil"], read]);
    assert_eq!(result("op,value,start,end\nput,None,1,2\nget,,3,4\n"), "ok register --value text=None");
    assert_eq!(result("op,value,start,end\nget,(nil),3,4\nput,(nil),1,2\n"), "ok register");
}

#[test]
fn another_word_is_named_with_the_flag_that_settles_it() {
    for (last, meaning, word, flag) in [
        ([DELETE, ["read", "nil", "-1"]], ValueMeaning::Nil, "-1", "nil"),
        ([WRITE, ["read", "nil", r#""TIMEOUT""#]], ValueMeaning::Unknown, "TIMEOUT", "unknown"),
        ([["write", "2", r#""error""#], ["read", "nil", "1"]], ValueMeaning::Unknown, "error", "unknown"),
    ] {
        let mut options = FileOptions::default();
        options.reading.values.push((meaning, word.to_owned()));
        for file in in_each_format(&[WRITE, last[0], last[1]]) {
            assert_eq!(result(&file), format!("violation register --value {flag}={word}"));
            assert_eq!(result_with(file.as_bytes(), &options), "ok register");
        }
    }
}

#[test]
fn reads_in_another_form_than_the_writes_get_a_warning() {
    for (read, count) in [("b'1'", 1), ("Some(1)", 1), ("[[1]]", 1), ("20", 0)] {
        assert_eq!(
            warnings(&format!("op,value,start,end\nput,1,1,2\nget,{read},3,4\n")).len(),
            count,
            "{read}"
        );
    }
}
