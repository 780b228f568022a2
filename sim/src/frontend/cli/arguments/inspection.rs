//! The options of `replay` for inspecting a run of Linux programs with gdb, a shell or an export.

use super::values::positive;
use clap::{ArgGroup, Args};
use seaworthy_engine::base::time::Span;
use std::num::NonZeroU64;
use std::path::PathBuf;

const HEADING: &str = "Debugging with a system file";

#[derive(Clone, Debug, Args)]
#[command(
    group = ArgGroup::new("tool").args(["gdb", "exec", "shell", "export"]).conflicts_with("fuzz_input"),
    group = ArgGroup::new("debugger").args(["gdb", "break_at"]).multiple(true),
    group = ArgGroup::new("on_node").args(["gdb", "break_at", "exec", "shell"]).multiple(true),
    group = ArgGroup::new("script").args(["exec", "shell"]).conflicts_with_all(["break_at", "trace", "html", "format"]),
)]
pub(crate) struct InspectionArguments {
    /// Attach gdb to one of a node's processes; use COMMAND to choose a different gdb or to pass it options
    #[arg(long, value_name = "COMMAND", num_args = 0..=1, require_equals = true, default_missing_value = "gdb", help_heading = HEADING)]
    pub(crate) gdb: Option<String>,
    /// Run a shell command on a node, and exit with the command's exit code
    #[arg(long, value_name = "COMMAND", help_heading = HEADING)]
    pub(crate) exec: Option<String>,
    /// Open a shell on a node
    #[arg(long, help_heading = HEADING)]
    pub(crate) shell: bool,
    /// Export every node's files, logs and core dumps, plus the history and a packet capture, to this new folder
    #[arg(long, value_name = "DIR", conflicts_with = "break_at", help_heading = HEADING)]
    pub(crate) export: Option<PathBuf>,
    /// Stop for --gdb, --exec, --shell or --export just before this step (such as 61) or virtual time (such as 2.5s) [default: at
    /// the failure, or at the end]
    #[arg(long, value_name = "STEP|T", value_parser = moment, requires = "tool", conflicts_with = "break_at", help_heading = HEADING)]
    pub(crate) at: Option<Moment>,
    /// Node to inspect, such as 1, n1 or a service name [default: the node that runs the chosen step, or else the one that failed,
    /// or else n1]
    #[arg(long, value_name = "N", requires = "on_node", help_heading = HEADING)]
    pub(crate) on: Option<String>,
    /// Process to attach gdb to [default: the one that fails, or the server that runs next]
    #[arg(long, value_name = "NAME|PID", requires = "debugger", help_heading = HEADING)]
    pub(crate) process: Option<String>,
    /// Whether `--break` was converted to `at`. The user then attaches gdb by hand, unless `gdb` is set.
    #[arg(skip)]
    pub(crate) breaks: bool,
}

/// A point in a run, just before the given step or the events at the given time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    Step(u64),
    Time(Span),
}

impl InspectionArguments {
    pub(crate) fn has_tool(&self) -> bool {
        self.debugs() || self.exec.is_some() || self.shell || self.export.is_some()
    }

    pub(crate) fn debugs(&self) -> bool {
        self.breaks || self.gdb.is_some()
    }
}

fn moment(text: &str) -> Result<Moment, String> {
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        positive::<NonZeroU64>(text).map(|step| Moment::Step(step.get()))
    } else {
        text.parse().map(Moment::Time)
    }
}
