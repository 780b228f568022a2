//! The lines that a sweep lists as logged only under faults.

use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use std::fs;

/// A server whose periodic job happens to run after the fault, but would also run without it.
const SERVER: &str = r#"
start = """
echo "INFO starts as process $$"
if [ -e /data/started ]; then
    printf 'INFO recovers %s entries\\nWARN request has ended with status 200\\n' $$
    printf 'WARN request has ended with status 503\\n\\tat Server.run(Server.java:1)\\n'
    printf 'ERROR the <index> ' >> /data/server.log; echo "is stale at $$" >> /data/server.log
    printf 'record \\001\\n' >> /data/wal.log
fi
: > /data/started
echo 'WARN request has ended with status 200'
sleep 1; echo 'INFO periodic job'; sleep 0.5
"""
"#;

fn restarted_server() -> TestDirectory {
    let directory = system(SERVER);
    let events = r#"{"at": "300ms", "do": {"kill": [1]}}, {"at": "400ms", "do": {"restart": 1}}"#;
    write_scenario(&directory, &format!(r#""timeline": [{events}]"#));
    directory
}

#[test]
fn a_sweep_that_passes_lists_them_with_errors_first_and_with_their_commands() {
    require!(linux_host);
    let directory = restarted_server();
    let text = directory
        .run("sweep x.json --seeds 2 --jobs 1 --html page.html --all-rows")
        .expect(0, "ok: 2 runs")
        .stdout;
    let listed = text.lines().skip_while(|line| !line.starts_with("logged only under faults")).skip(1);
    let listed = Vec::from_iter(listed.take_while(|line| !line.is_empty()).map(str::trim));
    assert_eq!(
        Vec::from_iter(listed.iter().step_by(2).copied()),
        [
            "error, 2 runs: ERROR the <index> is stale at #",
            "warning, 2 runs: WARN request has ended with status 503",
            "info, 2 runs: INFO recovers # entries"
        ]
    );
    directory.shell(listed[5]).expect(0, "INFO recovers");
    assert!(listed[1].ends_with(", in /data/server.log"), "{text}");
    directory.shell(listed[1]).expect(0, "");
    directory.shell("grep -r stale logs").expect(0, "the <index> is stale");
    let page = fs::read_to_string(directory.path("page.html")).unwrap();
    assert!(page.contains("ERROR the &lt;index&gt; is stale at #"), "{page}");
}

#[test]
fn merged_shards_have_those_of_the_whole_sweep_with_any_number_of_jobs() {
    require!(linux_host);
    let directory = restarted_server();
    let sweep = "seaworthy sweep x.json --seeds 3 --format json";
    let lines =
        |command: &str| json(&directory.shell(command).expect(0, "").stdout)["lines_under_faults"].take();
    let whole = lines(&format!("{sweep} --jobs 2"));
    assert_eq!((&whole[0]["severity"], &whole[0]["runs"]), (&"error".into(), &3.into()));
    let shards =
        format!("for k in 2 1; do {sweep} --jobs 1 --shard $k/2; done | seaworthy merge - --format json");
    assert_eq!(lines(&shards), whole);
}

#[test]
fn a_flood_of_lines_hides_no_error_and_is_reported() {
    require!(linux_host);
    let directory = system(
        r#"start = '''
[ -e /data/started ] || { touch /data/started; sleep 999; }
seq -f 'INFO replays key k%07g' 5000 | tr 0-9 a-j
seq -f 'ERROR skips key k%07g' 200 | tr 0-9 a-j
echo 'ERROR index is stale'; echo 'WARN disk is slow'; echo 'INFO skipped: KeyError(7)'
'''"#,
    );
    let events = r#"{"at": "300ms", "do": {"kill": [1]}}, {"at": "400ms", "do": {"restart": 1}}"#;
    write_scenario(&directory, &format!(r#""timeline": [{events}]"#));
    let sweep = json(&directory.run("sweep x.json --seeds 1 --format json").expect(3, "suspect.").stdout);
    let lines = sweep["lines_under_faults"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(lines.iter().map(|line| line["template"].as_str().unwrap())),
        [
            "INFO skipped: KeyError(7)",
            "ERROR index is stale",
            "ERROR skips key #",
            "WARN disk is slow",
            "INFO replays key #"
        ]
    );
    directory
        .run("sweep x.json --seeds 1 --all-rows")
        .expect(3, "some log lines, including errors, were not compared");
}
