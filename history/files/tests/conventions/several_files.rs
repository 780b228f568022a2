//! The files of the clients of one run are joined, and told from those of separate runs.

use seaworthy_history_files::report::{
    FileError, FileOptions, FileReport, NamedFile, ReportedVerdict, check_file, check_joined,
    notice_shared_runs,
};
use std::io::Cursor;

const NAMES: [&str; 3] = ["a", "b", "c"];

fn joined(texts: &[&str]) -> Result<FileReport, FileError> {
    let files = NAMES
        .iter()
        .zip(texts)
        .map(|(name, text)| NamedFile::new(*name, || Ok(Box::new(Cursor::new(text.to_string())))));
    check_joined(&mut Vec::from_iter(files), &FileOptions::default())
}

/// `ok`, the clients and places of the operations that cannot be ordered, or the error.
fn result(texts: &[&str]) -> String {
    match joined(texts) {
        Ok(FileReport { report, places, .. }) => match report.verdict {
            ReportedVerdict::NotLinearizable(found) => {
                let involved = found.operations.iter().zip(places).filter(|(shown, _)| shown.is_involved);
                Vec::from_iter(
                    involved.map(|(shown, place)| format!("{} {}:{}", shown.process, place.file, place.line)),
                )
                .join(", ")
            }
            verdict => format!("{verdict:?}").replace("Linearizable", "ok"),
        },
        Err(error) => error.to_string(),
    }
}

fn table(rows: &str) -> String {
    format!("client,op,key,value,start,end\n{rows}")
}

#[test]
fn a_violation_names_the_file_and_the_line_of_each_operation() {
    let first = format!("Run 7\n\n{}", table("1,put,k,a,1,2\n\n1,get,k,a,9,10\n"));
    for (second, expected) in [
        (table("2,put,k,b,5,6\n"), "1 a:4, 2 b:2, 1 a:6"),
        (table("1,put,k,b,5,6\n"), "1#1 a:4, 1#2 b:2, 1#1 a:6"),
        ("op;value;key;start;end\r\nput;b;k;5,5;6\r\n".to_owned(), "1 a:4, 2 b:2, 1 a:6"),
        ("[\n{\n\"client\": 2, \"op\": \"put\", \"key\": \"k\", \"value\": \"b\",\n\"start\": 5, \"end\": 6}]".to_owned(), "1 a:4, 2 b:3, 1 a:6"),
        ("\n{:process 2, :type :invoke, :f :write, :key :k, :value :b, :time 5}\n{:process 2, :type :ok, :f :write, :time 6}\n".to_owned(), "1 a:4, 2 b:2, 1 a:6"),
        (table("2,put,k,b,5,9\n"), "ok"),
        (String::new(), "ok"),
    ] {
        assert_eq!(result(&[&first, &second]), expected, "{second}");
    }
}

#[test]
fn clients_with_one_name_in_two_files_stay_apart() {
    let first = "0,invoke,write,a,1\n0,ok,write,,5\n0,invoke,write,b,6\n";
    let second = "0,invoke,read,,2\n0,ok,read,a,3\n";
    let report = joined(&[first, second]).unwrap().report;
    assert_eq!((result(&[first, second]).as_str(), report.operations, report.abandoned), ("ok", 3, 0));
    assert!(result(&[first, "0,ok,write,,7\n"]).starts_with("b: "));
}

#[test]
fn a_file_is_read_with_the_habits_that_the_others_show() {
    // Go leaves out `false`, and the second client has had no success.
    let put = |value, rest| {
        format!(r#"{{"op": "cas", "old": null, "new": "{value}", "start": 1, "end": 2{rest}}}"#)
    };
    assert_eq!(result(&[&put("b", ""), &put("a", r#", "swapped": true"#)]), "ok");
    // Reads alone do not tell that it is a counter.
    assert_eq!(result(&[&table("1,get,k,4,5,6\n"), &table("2,add,k,2,1,2\n2,add,k,2,3,4\n")]), "ok");
}

#[test]
fn times_in_different_units_are_converted() {
    for (first, second) in [
        ("start_ms,end_ms\nput,a,1,2\nget,a,9,10", "start_us,end_us\nput,b,5000,6000"),
        (
            "start,end\nput,a,1700000001,1700000002\nget,a,1700000009,1700000010",
            "start,end\nput,b,1700000005000,1700000006000",
        ),
        (
            "start,end\nput,a,1700000001.5,1700000002\nget,a,1700000009,1700000010",
            "start,end\nput,b,2023-11-14T22:13:25Z,2023-11-14T22:13:26Z",
        ),
    ] {
        let [first, second] = [first, second].map(|rest| format!("op,value,{rest}\n"));
        assert_eq!(result(&[&first, &second]), "1 a:2, 2 b:2, 1 a:3", "{first}");
        assert_eq!(result(&[&second, &first]), "2 b:2, 1 a:2, 2 b:3", "{first}");
    }
}

#[test]
fn files_that_do_not_fit_together_are_refused() {
    let first = table("1,put,k,a,1,2\n1,get,k,a,9,10\n");
    for (second, part) in [
        ("2,invoke,write,b\n2,ok,write,\n", "b: line 1, column 17: this event has no time"),
        ("2,invoke,write,b,-1\n2,ok,write,,-1\n", "this event has no time"),
        ("2 :invoke :write 1\n2 :ok :write 1\n", "this event has no time"),
        (
            &table("2,put,k,b,5000000,6000000\n"),
            "the times of b are hundreds of times as large as those of a",
        ),
        (&table("2,put,k,b,2030-01-02T03:04:05Z,2030-01-02T03:04:06Z\n"), "hundreds of times as large"),
        ("client,op,account,value,start,end\n2,put,k,b,5,6\n", "a has keys, and b has none"),
        (&table("2,put,k,b,5,6\n2,fetch,k,b,7,8\n"), "b: line 3, column 3: unknown operation"),
        ("Notes\n", "b: this is not a history"),
    ] {
        let result = result(&[&first, second]);
        assert!(result.contains(part), "{second}\n{result}");
    }
}

#[test]
fn signs_of_several_clocks_and_incomplete_files_are_named() {
    let whole = table("1,put,k,a,1,2\n1,get,k,a,3,4\n");
    for empty in ["", &table("")] {
        assert_eq!(joined(&[&whole, empty]).unwrap().warnings, ["b has no operations"]);
    }
    for [first, second] in [[0, 0], [900_000, 1_000_000]] {
        let put = table(&format!("1,put,k,a,{first},{}\n", first + 2));
        let get = table(&format!("2,get,k,a,{second},{}\n", second + 2));
        assert!(joined(&[&put, &get]).unwrap().warnings.concat().contains("one clock"), "{first}");
    }
    let report =
        joined(&["0,invoke,write,a,1\n0,ok,write,,2\n0,invo", "0,invoke,read,,3\n0,ok,read,a,4\n"]).unwrap();
    assert_eq!((report.answered, &*report.cut_offs[0].file, report.cut_offs[0].line), (2, "a", 3));
}

/// Whether two files that are checked one by one are taken for parts of one run.
fn share_a_run(texts: [&str; 2]) -> bool {
    let check = |text: &str| {
        check_file(&mut || Ok(Box::new(Cursor::new(text.to_owned()))), true, &FileOptions::default())
    };
    let [mut first, mut second] = texts.map(|text| check(text).unwrap());
    notice_shared_runs(&mut [("a", &mut first), ("b", &mut second)]);
    let [first, second] = [first, second].map(|report| {
        report.rests_on_guess && report.dependences.iter().any(|dependence| dependence.flag == "--join")
    });
    assert_eq!(first, second);
    first
}

#[test]
fn the_files_of_one_run_are_noticed() {
    let one = table("1,put,k,a,1,2\n1,get,k,a,9,10\n");
    let two = table("1,put,k,a,1,2\n2,put,k,c,3,4\n2,get,k,b,9,10\n");
    for files in [
        [&*one, &table("2,put,k,b,5,6\n")],
        [&one, &table("1,put,k,b,5,6\n")],
        [&one, &table("2,get,k,,15,16\n")],
        [&one, &table("2,put,k,b,5.5,6\n3,get,k,b,7,8\n")],
        [&one, "op,key,value,start,end\nput,k,b,5,6\n"],
        [&two, &table("1,put,k,b,5,6\n2,get,k,c,4,7\n")],
        ["1,invoke,write,a\n1,ok,write,\n", "2,invoke,read,\n2,ok,read,\n"],
    ] {
        assert!(share_a_run(files), "{files:?}");
    }
}

#[test]
fn separate_runs_are_not_taken_for_one() {
    let one = table("1,put,k,a,1,2\n1,get,k,a,9,10\n");
    let two = table("1,put,k,a,1,2\n2,get,k,a,9,10\n");
    for files in [
        [&*one, &one],
        [&one, &table("1,put,k,b,21,22\n")],
        [&one, &table("2,put,other,b,5,6\n")],
        [&one, &table("2,put,k,b,90000,90001\n")],
        [&one, &table("2,acquire,k,,5,6\n")],
        [&two, &table("2,put,k,b,3,4\n1,get,k,b,5,6\n")],
        [&two, &table("3,put,k,b,21,22\n4,get,k,b,23,24\n")],
        ["1,invoke,write,a\n1,ok,write,\n", "1,invoke,read,\n1,ok,read,\n"],
    ] {
        assert!(!share_a_run(files), "{files:?}");
    }
}
