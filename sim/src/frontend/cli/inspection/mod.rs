//! `replay --gdb`, `--exec`, `--shell` and `--export`: inspects a run of Linux programs at a chosen moment.
//!
//! The run is made twice. The first pass produces its [`Outline`], which says at which event the moment falls, and which
//! processes run and crash. In the second pass, a [`Tool`] acts at that moment.

mod outline;
mod targets;
mod repetition;
mod gdb;
mod command;
mod export;

use super::arguments::inspection::{InspectionArguments, Moment};
use super::arguments::{Arguments, Command, values};
use super::terminal::interrupt::is_interrupted;
use super::terminal::output::{UNSURE, stderr_line};
use super::{Error, Exit};
use outline::Outline;
use repetition::{Tool, repeat};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_role::NodeRoles;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_process::debugger::set_least_timeout;
use seaworthy_server_search::process::system_file::FILE_TIMEOUT;
use std::ops::ControlFlow;
use std::rc::Rc;

type Run = (RunReport, Recording);

/// Rejects invalid options before any run is made. For a system file, it also converts `--break` to `--at`.
pub(super) fn prepare(arguments: &mut Arguments) -> Result<(), Error> {
    let has_programs = arguments.system.files().is_some() || arguments.system.unpacked.is_some();
    let Command::Replay(replay) = &mut arguments.command else { return Ok(()) };
    let inspection = &mut replay.inspection;
    if !has_programs && (inspection.has_tool() || inspection.on.is_some() || inspection.process.is_some()) {
        return Err(Error::Input(
            "--gdb, --exec, --shell, --export, --on and --process need a system file; to debug any other system, use --break STEP".into(),
        ));
    }
    if has_programs && let Some(step) = replay.break_at.take() {
        inspection.at = Some(Moment::Step(step.get()));
        inspection.breaks = true;
    }
    if inspection.has_tool() {
        // The first run must end even if a program loops endlessly.
        set_least_timeout(FILE_TIMEOUT);
    }
    inspection.export.as_deref().map_or(Ok(()), export::check_folder)
}

/// Makes both passes. Returns the run, so that it can be reported, or else the exit code with which a tool ended the
/// command. `saved` is the fingerprint that the user expects.
pub(super) fn inspect(
    arguments: &InspectionArguments,
    roles: NodeRoles,
    nodes: u64,
    saved: Option<u64>,
    run: &dyn Fn() -> Run,
) -> Result<ControlFlow<Exit, Run>, Error> {
    let named = match &arguments.on {
        Some(name) => Some(node_named(name, roles, nodes)?),
        None => None,
    };
    let (outline, report) = Outline::of(arguments.at, &roles.names_of_nodes(nodes), run);
    if is_interrupted() {
        return Ok(ControlFlow::Break(Exit::Interrupted));
    }
    if saved.is_some_and(|saved| saved != report.fingerprint) {
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} this run differs from the saved one, so its steps and times may differ too"
        );
    }
    let event = outline.event_of_moment(&report)?;
    let node = outline.node(named, &report)?;
    let tool: Rc<dyn Tool> = if let Some(folder) = &arguments.export {
        Rc::new(export::Export::new(folder, roles, targets::crashes(&outline, &report, event))?)
    } else if arguments.debugs() {
        let target = targets::for_gdb(&outline, &report, event, node, arguments)?;
        Rc::new(gdb::Gdb::new(arguments.gdb.clone(), target)?)
    } else {
        Rc::new(command::UserCommand::new(arguments, node, outline.name_of(node)))
    };
    let (second_report, recording) = repeat(&outline, event, Rc::clone(&tool), run);
    if let Some(exit) = tool.finish(&recording)? {
        return Ok(ControlFlow::Break(exit));
    }
    if second_report.fingerprint != report.fingerprint {
        let cause = if arguments.debugs() { "gdb changed a process, or the" } else { "the" };
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} the run was not reproduced: {cause} system is not deterministic"
        );
    }
    Ok(ControlFlow::Continue((second_report, recording)))
}

/// Resolves the value of `--on` to a node. The name of a role stands for the role's first node.
fn node_named(name: &str, roles: NodeRoles, nodes: u64) -> Result<NodeId, Error> {
    let mistake = match values::node(name) {
        Ok(node) => return Ok(node),
        Err(mistake) => mistake,
    };
    let names = roles.names_of_nodes(nodes);
    let mut first_nodes = roles.with_numbers(nodes).map(|(role, numbers)| (role.name(), numbers.start));
    let by_role = first_nodes.find(|(role, _)| *role == name);
    let by_name = names.iter().map(String::as_str).zip(1..).find(|(node_name, _)| *node_name == name);
    if let Some((_, number)) = by_role.or(by_name) {
        return Ok(NodeId::new(number));
    }
    let services = if names.is_empty() { String::new() } else { format!(", or one of {}", names.join(", ")) };
    Err(Error::Input(format!("there is no node {name:?}: {mistake}{services}")))
}
