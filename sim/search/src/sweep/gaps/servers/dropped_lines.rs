//! Warns that some log lines were never compared with those of runs without faults.

use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::DroppedLines;

pub(crate) fn gap(dropped: &DroppedLines) -> Option<Gap> {
    let reason = match dropped.runs {
        0 if dropped.is_sample => "the sweep saw too many different log patterns".to_owned(),
        0 => return None,
        1 => "a node logged too many different lines in 1 run".to_owned(),
        runs => format!("a node logged too many different lines in {runs} runs"),
    };
    let errors = if 0 < dropped.runs_with_errors { ", including errors," } else { "" };
    Some(Gap {
        what: format!("some log lines{errors} were not compared with runs without faults, because {reason}"),
        remedy: "Lower the log level, or keep keys and other data out of log messages. `forbidden_lines` still checks every line."
            .into(),
    })
}
