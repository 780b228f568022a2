//! The keys, defaults and variables of system files, and the lines of `/proc/seaworthy`, mean what they meant in the last release.

use super::json_subset::lost_value;
use crate::test_directory::{TestDirectory, json};

/// What `tests/system-files/run` printed with the release's program.
const RELEASED: &str = include_str!("../../released/594f6168/system-files.txt");

/// The lines of the released transcript that today's lacks. A command may print more lines, and its JSON may have more keys.
fn lost_lines(now: &str, released: &str) -> Vec<String> {
    let mut lost = Vec::new();
    for block in format!("\n{released}").split("\n$ ").skip(1) {
        let (command, lines) = block.split_once('\n').unwrap();
        let rest = now.split_once(&format!("$ {command}\n")).map_or("", |(_, rest)| rest);
        let printed = rest.split("\n$ ").next().unwrap();
        for line in lines.lines() {
            let loss = match printed.lines().find(|it| it.starts_with('{') && line.starts_with('{')) {
                Some(object) => lost_value(&json(object), &json(line), ""),
                None => printed.lines().all(|it| it != line).then(|| line.to_owned()),
            };
            lost.extend(loss.map(|loss| format!("{command}: {loss}")));
        }
    }
    lost
}

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn system_files_keep_their_meaning() {
    require!(linux_host);
    let script = concat!("'", env!("CARGO_MANIFEST_DIR"), "/tests/system-files/run'");
    let now = TestDirectory::new().shell(script).expect(0, "").stdout;
    let lost = lost_lines(&now, RELEASED);
    assert!(lost.is_empty(), "{lost:#?}");
}

#[test]
fn a_changed_line_value_or_exit_code_is_noticed_and_an_addition_passes() {
    for (from, to, loss) in [
        ("JOINS=true", "JOINS=1", "<<start at 2 has JOINS=true>>"),
        ("\"posix_names\"", "\"names\"", ".server.posix_names is missing"),
        (":1500", ":1", ".timeouts.heartbeat_interval is 1 instead of 1500"),
        ("exit code 1", "exit code 0", "exit code 1"),
        ("$ ../in/hello.sh", "$ hello", "exit code 0"),
    ] {
        let lost = lost_lines(&RELEASED.replace(from, to), RELEASED);
        assert!(lost.iter().any(|line| line.ends_with(loss)), "{from}: {lost:#?}");
    }
    let extended =
        RELEASED.replace("\n{\"", "\n{\"added\":1,\"").replace("\nexit code", "\nadded\nexit code");
    assert_eq!(lost_lines(&extended, RELEASED), [""; 0]);
}
