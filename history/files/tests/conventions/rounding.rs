//! Times of different precision, or from different zones, prove a violation only if every reading of them does.

use super::{firm_verdict, result, result_with, warnings};
use seaworthy_history_files::formats::Rounding;
use seaworthy_history_files::report::FileOptions;

/// One client writes `a` and then `b`, and another one reads `a`.
fn stale_read(times: [&str; 6]) -> String {
    let [a, a_end, b, b_end, read, read_end] = times;
    format!(
        "client,op,value,start,end\n1,write,a,{a},{a_end}\n1,write,b,{b},{b_end}\n2,read,a,{read},{read_end}\n"
    )
}

/// The history with these seconds, as plain numbers and as dates.
fn stale_reads(seconds: [&str; 6]) -> [String; 2] {
    let dates = seconds.map(|second| format!("2030-01-02T03:04:0{second}Z"));
    [stale_read(seconds), stale_read(dates.each_ref().map(String::as_str))]
}

#[test]
fn a_violation_within_a_coarse_time_is_undecided_and_names_the_flag() {
    for (seconds, expected) in [
        (["1", "2", "4", "5", "5.100", "5.200"], "ok register --rounding none"),
        (["1.0", "2.0", "5.0", "5.1", "5.15", "5.25"], "ok register --rounding none"),
        (["1.0", "2.0", "5.0", "5.7", "6", "6"], "violation register --rounding nearest"),
        (["1", "2", "5", "5", "6.000", "6.200"], "violation register"),
        (["1.5", "2", "4", "5", "6", "6"], "violation register"),
        (["1.000", "2.000", "5.000", "5.000", "5.100", "5.200"], "violation register"),
    ] {
        assert_eq!(stale_reads(seconds).map(result), [expected; 2], "{seconds:?}");
    }
    assert_eq!(result(stale_read(["1s", "2s", "3s", "4s", "4.5s", "6s"])), "ok register --rounding none");
    let [file, _] = stale_reads(["1", "2", "4", "5", "5.100", "5.200"]);
    for (rounding, expected) in [(Rounding::None, "violation register"), (Rounding::Down, "ok register")] {
        let mut options = FileOptions::default();
        options.reading.rounding = Some(rounding);
        assert_eq!(result_with(file.as_bytes(), &options), expected);
    }
}

#[test]
fn a_coarse_end_may_seem_to_precede_its_own_start() {
    assert_eq!(stale_reads(["1.5", "1", "5.2", "5", "5.3", "5.4"]).map(result), ["ok register"; 2]);
}

#[test]
fn the_errors_of_a_start_and_a_duration_add_up() {
    let file = |start| format!("op,value,start_ms,duration_ms\nput,a,1,1\nput,b,10,1\nget,a,{start},1\n");
    assert_eq!(result(file(12)), "ok register --rounding none");
    assert_eq!(result(file(13)), "violation register");
}

/// A correct history in milliseconds. Each read begins before the write that it misses, and the writer's times pass
/// through `coarse`.
fn with_coarse_writer(coarse: fn(u64) -> String, fine: fn(u64) -> String) -> String {
    let mut file = format!("client,op,value,start,end\n1,write,0,{},{}\n", coarse(1_000), coarse(1_100));
    for round in 1..30 {
        let time = 3_000 * round + 7 * round;
        file += &format!("2,read,{},{},{}\n", round - 1, fine(time + 300), fine(time + 400));
        file += &format!("1,write,{round},{},{}\n", coarse(time + 700), coarse(time + 750));
    }
    file
}

#[test]
fn a_client_that_rounds_its_times_never_makes_a_correct_history_fail() {
    let seconds = |time: u64| format!("{}.{:03}", time / 1_000, time % 1_000);
    assert_eq!(result(with_coarse_writer(|time| (time / 1_000).to_string(), seconds)), "ok register");
    let padded = with_coarse_writer(|time| (time / 1_000 * 1_000).to_string(), |time| time.to_string());
    assert_eq!(result(&padded), "ok register --rounding none");
    assert_eq!(firm_verdict(&(padded + "2,read,3,100123,100456\n")), "violation");
}

#[test]
fn dates_are_compared_only_if_their_zones_can_be() {
    for (writer, reader, expected) in [
        ("Z", "", "undecided"),
        (" CET", " EST", "undecided"),
        (" CET", "Z", "undecided"),
        ("", "", "violation"),
        (" CET", " CET", "violation"),
        (" +0100 CET m=+0.5", "+01:00[Europe/Paris]", "violation"),
        ("Z", "+01:00[Europe/Paris]", "ok"),
    ] {
        let date = |second, zone| format!("2030-01-02 03:04:0{second}{zone}");
        let first_write = [1, 2].map(|second| date(second, writer));
        let second_write = [3, 4].map(|second| date(second, writer));
        let file = stale_read([
            &first_write[0],
            &first_write[1],
            &second_write[0],
            &second_write[1],
            &date(5, reader),
            &date(6, writer),
        ]);
        assert_eq!(firm_verdict(&file), expected, "{file}");
        assert_eq!(warnings(&file).concat().contains("time zone"), expected == "undecided", "{file}");
    }
}
