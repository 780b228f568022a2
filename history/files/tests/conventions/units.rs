//! Times in different units are compared as what they stand for.

use super::{assert_error, result, result_with, warnings};
use seaworthy_history_files::formats::Unit;
use seaworthy_history_files::report::FileOptions;

/// Writes of `a` and `b` and a read, with these times, as a table, JSON and EDN.
fn files(names: &str, times: &str, read: &str) -> [String; 3] {
    let header = format!("op,value,{names}");
    let operations = ["put,a".to_owned(), "put,b".to_owned(), format!("get,{read}")];
    let rows = Vec::from_iter(
        operations.iter().zip(times.split("; ")).map(|(start, times)| format!("{start},{times}")),
    );
    let maps = |name: fn(&str) -> String| {
        let field = |(column, cell): (&str, &str)| match cell.parse::<f64>() {
            Ok(_) => format!("{} {cell}", name(column)),
            Err(_) => format!("{} {cell:?}", name(column)),
        };
        let fields =
            |row: &String| Vec::from_iter(header.split(',').zip(row.split(',')).map(field)).join(", ");
        Vec::from_iter(rows.iter().map(|row| format!("{{{}}}\n", fields(row)))).concat()
    };
    [
        format!("{header}\n{}\n", rows.join("\n")),
        maps(|name| format!("{name:?}:")),
        maps(|name| format!(":{name}")),
    ]
}

#[test]
fn units_count_wherever_they_are_stated() {
    for (names, times) in [
        ("start_ms,end_us", "1,2000; 3,4000; 5,6000"),
        ("STARTUS,endMilliSeconds", "1000,2; 3000,4; 5000,6"),
        ("start-secs,ns-end", "0.5,600000000; 7e-1,800000000; 1.0,1100000000"),
        ("start,end", "900µs,1.2ms; 3 ms,1.5s; 59s,1m0.5s"),
        ("start,end,unit", "1,2,ms; 3000,4000,us; 5,6,ms"),
        ("start_ms,latency_us", "1,900; 3,0; 5,900"),
        ("start_nsec,start_sec,end_sec,end_nsec", "8,1,1,9; 1,2,2,2; 3,2,2,10"),
        (
            "start,end",
            "1700000001.5,1700000002000; 1700000003000000,1700000004; 1700000005,2023-11-14T22:13:26Z",
        ),
    ] {
        assert_eq!(files(names, times, "b").map(result), ["ok register"; 3], "{names}");
        assert_eq!(files(names, times, "a").map(result), ["violation register"; 3], "{names}");
    }
}

#[test]
fn an_end_in_a_coarse_unit_is_concurrent_with_its_whole_tick() {
    for (start, expected) in [(4999, "ok register"), (5000, "violation register")] {
        assert_eq!(
            result(format!("op,value,start_us,end_ms\nput,a,1100,1\nput,b,3000,4\nget,a,{start},6\n")),
            expected
        );
    }
}

#[test]
fn a_unit_in_doubt_is_named_with_its_flag() {
    let mut options = FileOptions::default();
    options.reading.units.push(("start".to_owned(), Unit::of_name("ms").unwrap()));
    for file in files("start,end_us", "0,2000; 3,4000; 5,6000", "a") {
        assert!(result(&file).starts_with("ok register --unit start=ms --unit end_us=us"), "{file}");
        assert_eq!(result_with(file.as_bytes(), &options), "violation register");
    }
    assert_error("--unit latency=ms", "op,value,start_ns,latency\nput,a,1,2\n");
}

#[test]
fn a_unit_that_changes_far_into_a_file_is_a_mistake() {
    let part = |name: &str, time: u64| {
        format!("process,type,f,value,{name}\n")
            + &format!("1,invoke,read,,{time}\n1,ok,read,,{time}\n").repeat(501)
    };
    assert_error("--unit time_us=us", &(part("time_ms", 1) + &part("time_us", 2)));
    assert_error("a different unit", &(part("time", 1_700_000_000) + &part("time", 1_700_000_001_000)));
}

/// Writes of `a` and `b` and a read as events with these times, as a table, JSON and EDN.
fn events(times: [&str; 6], read: &str) -> [String; 3] {
    let events = [("write", "a"), ("write", "b"), ("read", read)]
        .map(|(f, value)| [("invoke", f, value), ("ok", f, value)]);
    let lines = |line: fn(&str, &str, &str, &str) -> String| {
        String::from_iter(
            events
                .as_flattened()
                .iter()
                .zip(times)
                .map(|((kind, f, value), time)| line(kind, f, value, time) + "\n"),
        )
    };
    [
        lines(|kind, f, value, time| format!("1,{kind},{f},{value},{time}")),
        lines(|kind, f, value, time| {
            format!(r#"{{"process":1,"type":"{kind}","f":"{f}","value":"{value}","time":{time}}}"#)
        }),
        lines(|kind, f, value, time| {
            format!(r#"{{:process 1, :type :{kind}, :f :{f}, :value "{value}", :time {time}}}"#)
        }),
    ]
}

#[test]
fn a_time_that_is_not_set_is_read_alike_in_all_formats() {
    for unset in ["-1", "-1.0", r#""-1""#, r#""N/A""#, r#""0001-01-01T00:00:00Z""#] {
        for times in [[unset; 6], ["1", "2", unset, unset, "5", "6"]] {
            assert_eq!(events(times, "b").map(result), ["ok register"; 3], "{times:?}");
            assert_eq!(events(times, "a").map(result), ["violation register"; 3], "{times:?}");
        }
        for file in events(["5", "6", unset, unset, "1", "2"], "a") {
            assert_error("only some events have a time", &file);
        }
        for file in events(["1", "2", "3", unset, "5", "6"], "a") {
            let lines = file
                .lines()
                .enumerate()
                .map(|(number, line)| line.replace("ok", if number == 3 { "info" } else { "ok" }) + "\n");
            assert_eq!(result(String::from_iter(lines)), "ok register");
        }
        assert_eq!(
            files("start,end", &format!("1,2; 3,{}; 5,6", unset.trim_matches('"')), "a").map(result),
            ["ok register"; 3]
        );
    }
}

#[test]
fn a_time_that_cannot_be_read_is_never_passed_over_silently() {
    let [table, json, edn] = events([r#""noon""#; 6], "b");
    assert_error("--order lines", &table);
    assert_error("--order lines", &json);
    assert!(warnings(&edn).concat().contains("--order lines"));
}
