//! How fast histories are read: `cargo bench -p seaworthy-history-files --bench reading`. Prints a table in Markdown.

#![allow(clippy::float_arithmetic, reason = "speeds are fractions")]

use cpu_time::ProcessTime;
use seaworthy_history::models::{Keyed, Register};
use seaworthy_history_files::formats::{Events, Format, read_history};
use std::fmt::Write;
use std::hint::black_box;

/// The number of operations in each file.
const OPERATIONS: u64 = 200_000;

/// A file in which 50 processes write and read 100 keys.
fn file(format: Format) -> String {
    let mut text =
        String::from(if format == Format::Csv { "process,type,operation,key,value,time\n" } else { "" });
    for number in 0..OPERATIONS {
        let process = number % 50;
        let key = number * 7 % 100;
        let value = number / 100;
        let function = if number % 3 == 0 { "write" } else { "read" };
        for kind in ["invoke", "ok"] {
            let time = number * 1_000_003 + if kind == "ok" { 800_000 } else { 0 };
            let result = match format {
                Format::Edn => writeln!(
                    text,
                    "{{:process {process}, :type :{kind}, :f :{function}, :key {key}, :value {value}, :time {time}}}"
                ),
                Format::Json => writeln!(
                    text,
                    r#"{{"process":{process},"type":"{kind}","f":"{function}","key":{key},"value":{value},"time":{time}}}"#
                ),
                Format::JepsenLog => {
                    writeln!(text, "INFO  jepsen.util - {process}\t:{kind}\t:{function}\t[{key} {value}]")
                }
                Format::Csv => writeln!(text, "{process},{kind},{function},{key},{value},{time}"),
            };
            result.expect("a string takes any text");
        }
    }
    text
}

/// The median CPU time of five runs, in seconds.
fn median(mut run: impl FnMut()) -> f64 {
    let mut times = [0.0; 5];
    for time in &mut times {
        let start = ProcessTime::now();
        run();
        *time = start.elapsed().as_secs_f64();
    }
    times.sort_by(f64::total_cmp);
    times[2]
}

fn main() {
    println!("| format | bytes per event | events | with operations |\n|---|---|---|---|");
    for format in [Format::Edn, Format::Json, Format::JepsenLog, Format::Csv] {
        let text = file(format);
        let events = median(|| {
            let mut count = 0;
            let mut events = Events::new(text.as_bytes(), None).expect("a known format");
            events
                .read(&mut |event| {
                    count += 1;
                    black_box(event);
                    Ok(())
                })
                .expect("the events are right");
            assert_eq!(count, 2 * OPERATIONS);
        });
        let operations = median(|| {
            let mut events = Events::new(text.as_bytes(), None).expect("a known format");
            let history = read_history::<Keyed<Register>, _>(&mut events);
            assert_eq!(history.expect("the events are right").operations.len() as u64, OPERATIONS);
        });
        let speed = |seconds: f64| format!("{:.0} MB/s", text.len() as f64 / 1e6 / seconds);
        let bytes = text.len() as u64 / 2 / OPERATIONS;
        println!("| {format:?} | {bytes} | {} | {} |", speed(events), speed(operations));
    }
}
