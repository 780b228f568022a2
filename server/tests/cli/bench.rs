//! The benchmark.

use crate::invocation::{run, stderr, stdout};

#[test]
fn bench_reports_every_cluster_operation_and_number_of_clients() {
    let root = tempfile::tempdir().expect("the directory can be created");
    let data = root.path().to_str().expect("the path is UTF-8");
    let clients = ["bench", "--rounds", "1", "--duration", "500", "--clients", "1,4", "--data", data];
    let large = ["--keys", "100", "--mixed", "2", "--format", "json"];
    let output = run(&[&clients[..], &large].concat());
    assert!(output.status.success(), "{}", stderr(&output));
    let report: serde_json::Value = serde_json::from_str(stdout(&output)).expect("the output is JSON");
    assert_eq!(report["schema_version"], 1);
    let is_positive = |value: &serde_json::Value| value.as_u64().is_some_and(|number| 0 < number);
    assert!(is_positive(&report["calls_per_second"]), "{report}");
    let figures = report["figures"].as_array().expect("`figures` is a list");
    let of_disk = figures.iter().filter(|figure| figure["cluster"] == "disk");
    let names = of_disk.map(|figure| format!("{} {}", figure["kind"], figure["clients"]));
    assert_eq!(names.collect::<Vec<_>>(), [r#""write" 1"#, r#""write" 4"#, r#""read" 1"#, r#""read" 4"#]);
    assert!(figures.iter().all(|figure| is_positive(&figure["median_us"]) && is_positive(&figure["p99_us"])));
    assert!(figures.iter().any(|figure| figure["cluster"] == "filled"), "{report}");
    let writes = |cluster: &str| -> u64 {
        let own = figures.iter().filter(|figure| figure["cluster"] == cluster && figure["kind"] == "write");
        own.filter_map(|figure| figure["per_second"].as_u64()).sum()
    };
    assert_eq!(
        report["filled_writes_percent"].as_u64(),
        (100 * writes("filled")).checked_div(writes("disk"))
    );
    let mixed = &report["mixed_load"];
    let names = ["per_second", "longest_pause_us", "peak_memory_bytes", "restart_entries", "restart_us"];
    assert!(names.iter().all(|name| is_positive(&mixed[name])), "{mixed}");
    assert_eq!(mixed["keys"], 100);
    // A busy machine may stall during one measurement, but not during all of them.
    assert!(figures.iter().any(|figure| is_positive(&figure["per_second"])), "{report}");
}
