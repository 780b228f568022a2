//! The former names of fuzz targets. `fuzz/src/bin` has a program for each.

/// Each former name, and the current one.
const RENAMED: [(&str, &str); 5] = [
    ("command", "kv_command"),
    ("differential", "restart_equivalence"),
    ("history_text", "parse_history"),
    ("message", "node_inputs"),
    ("scenario_text", "parse_scenario"),
];

/// The current name of a target; `name` itself unless it is a former one.
pub(crate) fn current(name: &str) -> &str {
    RENAMED.iter().find(|(former, _)| *former == name).map_or(name, |(_, current)| current)
}
