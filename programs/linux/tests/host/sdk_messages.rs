//! The three ways on which the messages of Antithesis's SDKs arrive.

use crate::assertions::assertions;
use crate::compile;
use crate::simulator::run;

/// A false assertion as a word of the shell.
fn message(name: &str, details: &str) -> String {
    let kind = r#""assert_type":"always","hit":true,"must_hit":true,"condition":false"#;
    let place = r#""location":{"file":"a.c","function":"f","begin_line":4}"#;
    format!(r#"'{{"antithesis_assert":{{"message":"{name}",{kind},{place},"details":{details}}}}}'"#)
}

#[test]
fn a_dynamic_program_gets_the_library_of_the_host_in_place_of_any_other() {
    let program = compile("sdk", &["-ldl"]);
    let [a, b] = ["a: b", "c"].map(|name| message(name, "[1]"));
    let script = format!(
        "'{program}' {a}; echo own >x; mv x libvoidstar.so; LIBRARY=./libvoidstar.so '{program}' {b}"
    );
    let [first, again, other] = [1, 1, 2].map(|seed| run(&script, seed));
    assert_eq!(assertions(&first), ["false a: b|at a.c:4 in f with [1]", "false c|at a.c:4 in f with [1]"]);
    assert_eq!(first.log.iter().filter(|line| *line == "library").count(), 2);
    assert!(first.log == again.log && first.log != other.log);
}

#[test]
fn a_static_program_sees_no_library_and_cannot_spoil_the_file() {
    let program = compile("sdk", &["-static", "-ldl"]);
    let [a, b] = ["a", "b"].map(|name| message(name, "null"));
    let run = run(&format!("'{program}' {a}; '{program}' {b}"), 1);
    assert_eq!(assertions(&run), ["false a|at a.c:4 in f", "false b|at a.c:4 in f"]);
    assert_eq!(run.log.iter().filter(|line| *line == "file").count(), 2);
}

#[test]
fn the_folder_joins_lines_per_description_and_keeps_other_files() {
    let [a, b, c] = ["a", "b", "c"].map(|name| message(name, "{}"));
    let script = format!(
        r#"set -e; cd $ANTITHESIS_OUTPUT_DIR; mkdir -p $PWD/sub; touch sdk.jsonl; echo {a} >kept; exec 3>>sdk.jsonl
        head -c 30 kept >&3; echo {b} >sdk.json; printf %s {c} >sub/own.jsonl; tail -c +31 kept >&3
        head -c 30 kept >sdk.jsonl; echo no json >&3; echo '{{"paid":7}}' >&3; wc -c <sdk.jsonl"#
    );
    let run = run(&script, 1);
    assert_eq!(assertions(&run), ["b", "c", "a"].map(|name| format!("false {name}|at a.c:4 in f")));
    assert!(run.log.ends_with(&["no json", "event paid: 7", "0"].map(String::from)), "{run:?}");
}

#[test]
fn any_name_and_any_details_are_taken_and_a_broken_assertion_is_named() {
    let long = "é".repeat(60);
    let messages = [
        message("Go application under test compiled with CGO enabled", "{}"),
        message("odd", r#"[NaN,-Infinity,"\" NaN \ud800",1e999]"#),
        message(&format!("{long}1"), "{}"),
        message(&format!("{long}2"), "{}"),
        message("broken", "{"),
    ];
    let run = run(&format!(r"printf '%s\n' {} >$ANTITHESIS_SDK_LOCAL_OUTPUT", messages.join(" ")), 1);
    let [odd, first, second] = &assertions(&run)[..] else { panic!("{run:?}") };
    assert_eq!(odd, r#"false odd|at a.c:4 in f with ["NaN","-Infinity","\" NaN \ud800",1e999]"#);
    assert!(first != second && first.find('|') == Some("false ".len() + 100), "{first}");
    assert!(run.last["error"].as_str().is_some_and(|error| error.contains("broken")), "{run:?}");
}
