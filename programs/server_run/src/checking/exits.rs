//! Decides whether a server's process was allowed to end by itself.
//!
//! Each excuse covers only what its fault explains. SIGTERM and disk faults explain an exit or a panic, a supervisor
//! explains only an exit, and nothing explains a crash. If a role has its own supervisor, a network fault may explain a
//! panic too. An end that these rules allow is still reported as a suspect unless one of the program's calls has just
//! failed.

use super::failure_context::{FailureContext, REACTION_TIME};
use super::{ServerJudge, ServerWorldView};
use crate::machine::process::Supervisor;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::{About, Property, PropertyRule, Quoted, Violation, rule};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::storage::DiskFailure;
use seaworthy_engine::engine::host::{Host, Standing, position};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::Reason;
use seaworthy_log_parsers::panic_signature::signature_of_threads;
use seaworthy_log_parsers::stack::place_of_panic;
use seaworthy_shared_types::server_counts::{EndExcuse, ExcusedEnds};
use seaworthy_shared_types::{HostId, RestartPolicy};
use seaworthy_wire::process_end::{EndKind, ProcessEnd};

/// Why an exit is not a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    /// The process was asked to stop.
    Stopped,
    AfterFault(DiskFailure),
    /// The node's disk is damaged, so it stays down.
    OnDamagedDisk,
    /// A supervisor starts the node again.
    Supervised,
}

/// The exits of a run that were not violations.
#[derive(Default)]
pub(super) struct Exits {
    /// The excuse for the first exit that needed one. It is `None` if every exit followed a signal.
    pub(super) excuse: Option<Excuse>,
    /// For each node, the violation that its last exit would have been without a supervisor, unless that was a regular
    /// exit.
    supervised: SortedMap<NodeId, Violation>,
    pub(super) excused: ExcusedEnds,
}

/// What the faults of a node say about the end of one of its processes.
enum Explanation {
    Fault(EndExcuse),
    /// The node's disk had a fault, but it doesn't explain the exit. The text says why not.
    Unrelated(String),
    None,
}

/// Finds the fault that explains why this host's process has ended, if there is one.
fn explain<R: Replica>(run: &ServerWorldView<'_, R>, host: &Host<R>) -> Explanation {
    let process = &run.machine(host).process;
    let faults = &host.disk.faults;
    let recent = |time: Option<Span>| time.filter(|time| *time <= REACTION_TIME);
    let since_failed_sync = recent(process.fault_times.since_failed_sync(run.now));
    let since_failed_read = recent(process.fault_times.since_failed_read(run.now));
    let since_full = if faults.is_full {
        Some(Span::ZERO)
    } else {
        recent(process.fault_times.since_freed_space(run.now))
    };
    // If both a full disk and a failed sync are recent, the later one is named.
    let blames_full_disk = process.has_met_full_disk
        && since_full.is_some_and(|full| since_failed_sync.is_none_or(|sync| full < sync));
    // Damage lasts, and a server may read the damaged block at any time.
    let explains_any_end = faults.is_damaged || run.declaration.unchecked.names(rule::EXIT_FOLLOWS_FAULT);
    Explanation::Fault(match process.disk_fault {
        _ if host.is_stopping => EndExcuse::Stop,
        None if faults.is_damaged => EndExcuse::DamagedDisk,
        None => return Explanation::None,
        Some(_) if blames_full_disk => EndExcuse::FullDisk,
        Some(_) if since_failed_sync.is_some() => EndExcuse::FailedSync,
        Some(_) if since_failed_read.is_some() => EndExcuse::FailedRead,
        Some(DiskFailure::Sync) if explains_any_end => EndExcuse::FailedSync,
        Some(DiskFailure::Read) if explains_any_end => EndExcuse::FailedRead,
        Some(_) if explains_any_end => EndExcuse::FullDisk,
        Some(_) if since_full.is_some() => {
            return Explanation::Unrelated("although no call had met its full disk".into());
        }
        Some(_) => {
            return Explanation::Unrelated(format!("more than {REACTION_TIME} after the fault of its disk"));
        }
    })
}

fn exit_after_disk_fault(fault: EndExcuse, is_supervised: bool) -> Exit {
    match fault {
        EndExcuse::DamagedDisk => Exit::OnDamagedDisk,
        _ if is_supervised => Exit::Supervised,
        EndExcuse::FailedSync => Exit::AfterFault(DiskFailure::Sync),
        EndExcuse::FailedRead => Exit::AfterFault(DiskFailure::Read),
        _ => Exit::AfterFault(DiskFailure::Full),
    }
}

fn is_forbidden_crash<R: Replica>(run: &ServerWorldView<'_, R>, end: &ProcessEnd) -> bool {
    end.kind == EndKind::Crash && !run.declaration.unchecked.names(rule::NO_CRASH_AFTER_FAULT)
}

/// Whether a node may keep exiting. That is so only if another node, which it may need, is down for good, or if the
/// rule is switched off.
pub(super) fn is_loop_excused<R: Replica>(run: &ServerWorldView<'_, R>) -> bool {
    run.hosts.iter().any(|host| host.shut_down) || run.declaration.unchecked.names(rule::NO_EXIT_LOOP)
}

/// Whether this is a worker that exits with 0 after each piece of work. A node that serves clients must stay up
/// instead.
fn is_regular_exit<R: Replica>(run: &ServerWorldView<'_, R>, node: NodeId, end: &ProcessEnd) -> bool {
    let roles = run.declaration.roles;
    let has_exited_with_zero = end.kind == EndKind::Exit && end.code == Some(0);
    let serves_clients = run.declaration.has_clients && roles.has_clients_at(node);
    has_exited_with_zero && roles.deployment_of(node).supervised == Some(true) && !serves_clients
}

/// Whether an exit with an error is plausible although no call failed. No call fails for a process that was paused past
/// its lease, or that finds another service still starting. A top-level `supervised` counts too, because it says that
/// the server exits on purpose. A role's `restart` does not, because nearly every service has one.
fn may_exit_without_failed_call<R: Replica>(
    run: &ServerWorldView<'_, R>,
    node: NodeId,
    excuse: EndExcuse,
) -> bool {
    let exits_on_purpose =
        excuse == EndExcuse::Supervised && run.declaration.roles.deployment_of(node).supervised.is_none();
    let was_paused =
        run.machines[position(node)].process.fault_times.was_paused_within(run.now, REACTION_TIME);
    exits_on_purpose || was_paused || run.is_other_starting(node)
}

/// Builds the violation for the end of a process. Without a `rule`, it counts as a panic.
fn violation_by<R: Replica>(
    run: &ServerWorldView<'_, R>,
    end: &ProcessEnd,
    rule: Option<&'static PropertyRule>,
    id: HostId,
    what: &str,
) -> Violation {
    let detail = format!("{what}: {}", end.text).about(&[&Quoted(&end.text)]);
    let mut violation = match rule {
        Some(rule) => rule.violation(None, detail),
        None => Violation::new(Property::NoPanic, detail),
    };
    let role = id.node().map(|node| run.declaration.roles.of(node).name).filter(|name| !name.is_empty());
    let evidence = &mut violation.evidence;
    evidence.exit_code = end.code;
    evidence.role = role.map(str::to_owned);
    evidence.templates.0.clone_from(&end.templates);
    evidence.former.0 =
        end.former.as_ref().map(|former| violation_by(run, former, rule, id, what).into_former());
    Violation { node: id.node(), ..violation }
        .with_message(end.place.clone())
        .at_place(end.source_line.clone())
        .with_signature((*end.signature).clone())
}

/// What a program blames for its end. Without a message of its own, that is the last error that it printed.
pub(super) fn reason_of(end: &ProcessEnd) -> Reason {
    let text = match end.templates.iter().flatten().last() {
        Some(last_error) if end.reason.trim().is_empty() => last_error,
        _ => &end.reason,
    };
    Reason::read(text.trim_start())
}

/// The templates that distinguish this end from others in the id of a suspect.
pub(super) fn templates_of(end: &ProcessEnd) -> Vec<String> {
    let mut templates = Vec::from_iter(end.code.map(|code| format!("exit code {code}")));
    match &end.templates {
        Some(panic_templates) if end.kind != EndKind::Exit => {
            templates.extend(panic_templates.iter().chain(&end.signature.functions).cloned());
        }
        // What a server logged before its last line differs from run to run.
        _ => templates.push(end.place.clone()),
    }
    templates
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Judges the end of a host's program.
    pub(crate) fn on_exit(
        &mut self,
        run: &ServerWorldView<'_, R>,
        id: HostId,
        end: &ProcessEnd,
    ) -> Result<Exit, Violation> {
        let kind = end.kind;
        let name = run.name_of(id);
        let violation = violation_by(run, end, None, id, &format!("{name} has ended"));
        let Some(node) = id.node() else { return Err(violation) };
        if kind == EndKind::SetupError {
            return Err(violation);
        }
        let host = &run.hosts[position(node)];
        let unchecked = &run.declaration.unchecked;
        let deployment = run.declaration.roles.deployment_of(node);
        let exhausted_restart_limit = deployment
            .restart
            .and_then(RestartPolicy::limit)
            .filter(|limit| *limit <= run.machine(host).process.restarts);
        let is_explained_exception =
            exhausted_restart_limit.is_none() && self.may_explain_panic(run, node, end);
        // A node that cannot reach the cluster yet, or learns of its removal, may give up. The operator starts it again.
        let supervisor = match &run.declaration.server {
            _ if host.standing == Standing::Changing => {
                Some((EndExcuse::MembershipChange, Excuse::MembershipChange))
            }
            _ if is_explained_exception => Some((EndExcuse::ExceptionDuringFault, Excuse::Supervised)),
            Some(server)
                if exhausted_restart_limit.is_none()
                    && deployment.supervised.unwrap_or(server.is_supervised) =>
            {
                Some((EndExcuse::Supervised, Excuse::Supervised))
            }
            _ => None,
        };
        let is_supervised = (supervisor.is_some() && kind == EndKind::Exit) || is_explained_exception;
        let (exit, end_excuse, run_excuse) = match (explain(run, host), supervisor) {
            (Explanation::Fault(fault), _) if is_forbidden_crash(run, end) => {
                let what = format!("{name} has crashed {}", fault.words());
                return Err(violation_by(run, end, Some(rule::NO_CRASH_AFTER_FAULT), id, &what));
            }
            (Explanation::Fault(EndExcuse::Stop), _) => {
                return self.on_stopped(run, host, end).map(|()| Exit::Stopped);
            }
            (Explanation::Fault(fault), _) => {
                (exit_after_disk_fault(fault, is_supervised), fault, Some(Excuse::DiskFault))
            }
            (_, Some((end_excuse, run_excuse)))
                if is_supervised || unchecked.names(rule::SUPERVISED_NODE_EXITS) =>
            {
                (Exit::Supervised, end_excuse, Some(run_excuse))
            }
            (_, None) if unchecked.names(rule::NODE_KEEPS_RUNNING) => {
                (Exit::Supervised, EndExcuse::Supervised, None)
            }
            _ if let Some(limit) = exhausted_restart_limit => {
                let what = format!("{name} has used up the restarts of `on-failure:{limit}`, and has ended");
                return Err(violation_by(run, end, None, id, &what));
            }
            (Explanation::Unrelated(why), _) => {
                let what = format!("{name} has ended {why}");
                return Err(violation_by(run, end, Some(rule::EXIT_FOLLOWS_FAULT), id, &what));
            }
            (Explanation::None, _) => return Err(violation),
        };
        if exit == Exit::Supervised && is_regular_exit(run, node, end) {
            self.checks.exits.supervised.remove(&node);
        } else if exit == Exit::Supervised {
            if run_excuse == Some(Excuse::Supervised) && end.code != Some(0) {
                self.note_failure(run, host, &violation);
            }
            self.checks.exits.supervised.insert(node, violation);
        }
        self.excuse_or_suspect(run, node, end, end_excuse)?;
        self.checks.exits.excuse = self.checks.exits.excuse.or(run_excuse);
        Ok(exit)
    }

    /// Whether this is a panic of a supervised role that a fault, or a service that is still starting, may have cut off
    /// from a peer.
    fn may_explain_panic(&mut self, run: &ServerWorldView<'_, R>, node: NodeId, end: &ProcessEnd) -> bool {
        end.kind == EndKind::Panic
            && run.declaration.roles.deployment_of(node).supervised == Some(true)
            && self.failure_context(run, node).may_lack_peer
    }

    /// Counts an end that is not a violation. A panic or an exit with an error is reported as a suspect instead, unless
    /// a failed call explains it.
    fn excuse_or_suspect(
        &mut self,
        run: &ServerWorldView<'_, R>,
        node: NodeId,
        end: &ProcessEnd,
        excuse: EndExcuse,
    ) -> Result<(), Violation> {
        let unchecked = &run.declaration.unchecked;
        let is_allowed_by_user = match excuse {
            EndExcuse::FailedSync | EndExcuse::FailedRead | EndExcuse::FullDisk => {
                unchecked.names(rule::EXIT_FOLLOWS_FAULT)
            }
            _ => unchecked.names(rule::SUPERVISED_NODE_EXITS) || unchecked.names(rule::NODE_KEEPS_RUNNING),
        };
        let reason = reason_of(end);
        let reports_failure = match end.kind {
            EndKind::Exit => {
                end.code.is_some_and(|code| code != 0)
                    && excuse != EndExcuse::MembershipChange
                    && (reason.is_assertion() || !may_exit_without_failed_call(run, node, excuse))
            }
            _ => end.kind == EndKind::Panic,
        };
        let needs_failed_call = reports_failure && !is_allowed_by_user;
        if !needs_failed_call || self.failure_context(run, node).excuse(&reason).is_some() {
            self.checks.exits.excused.count(excuse, &end.place, 1);
            return Ok(());
        }
        self.checks.logged_mistakes.note_judged_end(node, run.now, end);
        let what = format!("{} ended {}", run.name_of(node.into()), FailureContext::why_unexcused(&reason));
        let suspect = violation_by(run, end, Some(rule::LOGGED_EXCEPTION), node.into(), &what);
        self.common.suspect(run, suspect.with_templates(templates_of(end)))
    }

    /// Judges a child process that panicked or crashed while its node keeps running. A supervisor alone is no excuse
    /// for that.
    pub(crate) fn on_child_end(
        &mut self,
        run: &ServerWorldView<'_, R>,
        id: HostId,
        end: &ProcessEnd,
    ) -> Result<(), Violation> {
        let is_allowed = run.declaration.unchecked.names(rule::NO_FAILED_CHILD);
        let excuse = id.node().and_then(|node| match explain(run, &run.hosts[position(node)]) {
            Explanation::Fault(fault) if !is_forbidden_crash(run, end) => Some((node, fault)),
            _ => self.may_explain_panic(run, node, end).then_some((node, EndExcuse::ExceptionDuringFault)),
        });
        match excuse {
            Some((_, excuse)) if is_allowed => {
                self.checks.exits.excused.count(excuse, &end.place, 1);
                Ok(())
            }
            Some((node, excuse)) => self.excuse_or_suspect(run, node, end, excuse),
            None if is_allowed => Ok(()),
            None => {
                let what = format!("a process of {} has ended", run.name_of(id));
                Err(violation_by(run, end, Some(rule::NO_FAILED_CHILD), id, &what))
            }
        }
    }

    /// Reports a program that tests itself, and whose threads can never be woken again.
    pub(crate) fn on_deadlock(
        run: &ServerWorldView<'_, R>,
        id: HostId,
        stacks: &[String],
    ) -> Result<(), Violation> {
        let signature = signature_of_threads(stacks);
        let stacks = String::from_iter(stacks.iter().map(|stack| format!("\n  {stack}")));
        let name = run.name_of(id);
        let detail = format!("{name} is deadlocked: all its threads wait, and nothing can wake one{stacks}");
        let violation = rule::NO_DEADLOCK.violation(id.node(), detail).with_signature(signature);
        run.declaration.unchecked.filter(Err(violation.at_place(place_of_panic(&stacks))))
    }

    pub(crate) fn take_excused_ends(&mut self) -> ExcusedEnds {
        std::mem::take(&mut self.checks.exits.excused)
    }

    /// Whether a supervisor has recently restarted a node, which may not stay up.
    pub(crate) fn has_recent_exit(&self, run: &ServerWorldView<'_, R>) -> bool {
        !self.checks.exits.supervised.is_empty()
            && run.hosts.iter().any(|host| run.machine(host).supervisor.is_in_row(run.now))
    }

    /// Whether a run should go on after its time to recover, because a node exits too slowly to have shown a loop.
    pub(crate) fn awaits_exit_loop(run: &ServerWorldView<'_, R>) -> bool {
        let end = Time::ZERO + run.scenario.duration + run.scenario.time_to_recover() + Supervisor::LOOP_TIME;
        run.hosts.iter().any(|host| run.machine(host).supervisor.may_be_in_loop(run.now))
            && run.now < end
            && !is_loop_excused(run)
    }

    /// Once the time to recover is over, reports a node that still keeps exiting.
    pub(crate) fn check_exit_loops(&self, run: &ServerWorldView<'_, R>) -> Result<(), Violation> {
        for host in run.hosts.iter() {
            if run.machine(host).supervisor.is_in_loop(run.now)
                && !is_loop_excused(run)
                && let Some(last_exit) = self.checks.exits.supervised.get(&host.id)
            {
                return Err(exit_loop(last_exit));
            }
        }
        Ok(())
    }
}

/// The violation for a node that keeps exiting. `last` is what its last exit would have been without a supervisor.
pub(super) fn exit_loop(last: &Violation) -> Violation {
    let detail = format!("a supervisor keeps starting a node again, and {}", last.detail);
    Violation { detail, ..last.clone() }
}
