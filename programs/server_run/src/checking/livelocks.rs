//! Decides what it means that a node is still repeating the same work when a run ends.
//!
//! | the run | the repeated work |
//! |---|---|
//! | hits a limit | is a livelock if nothing else explains it, and is otherwise named in the undecided run's message |
//! | fails because the cluster is stuck | is added to the violation |
//! | passes | is a suspect |

use super::repeated_work::{Channel, RepeatedWork};
use super::{ServerJudge, ServerWorldView};
use crate::machine::limits::ServerLimits;
use seaworthy_engine::base::property::{About, Property, PropertyRule, Repeats, Violation, rule};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::{Host, position};
use seaworthy_engine::interface::replica::Replica;

/// Work with fewer repetitions than this is neither a livelock nor a suspect.
const REPETITIONS_MIN: u64 = 20;

/// A correct leader may resend the same entries many times while it looks for the end of a follower's log, or while the follower starts.
/// So a livelock must also be this frequent, or last this long, or use up half of the data limit.
const MANY_REPETITIONS: u64 = 200;
const LONG_TIME: Span = Span::seconds(10);

/// Work that was repeated this often, and much faster than heartbeats, ends the run early, because it is costly to
/// simulate.
const RAGING_REPETITIONS: u64 = 500;

/// "Much faster" means more than this many repetitions per heartbeat.
const RAGING_REPETITIONS_PER_HEARTBEAT: u64 = 10;

/// The most pieces of work that a message names.
const NAMED_MAX: usize = 3;

/// What repeated work says about a run that has hit a limit.
pub(crate) enum AtLimit {
    Livelock(Violation),
    /// The run stays undecided, and its message gets this clause.
    Undecided(String),
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Judges a run that has ended early, for the reason given in `limit`. Returns `None` if no node was repeating anything.
    pub(crate) fn judge_limit(&self, run: &ServerWorldView<'_, R>, limit: &str) -> Option<AtLimit> {
        let all = self.checks.work.repeated(run);
        let is_checked = self.common.is_checking() && !run.declaration.unchecked.excuses(rule::NO_LIVELOCK);
        let is_livelock = |work: &&RepeatedWork| {
            let is_persistent = MANY_REPETITIONS <= work.fruitless_count()
                || LONG_TIME <= work.duration()
                || ServerLimits::in_force().data.bytes / 2 <= work.total_bytes();
            work.is_unusual && is_persistent && self.is_unexplained(run, work)
        };
        let livelock = if is_checked { all.iter().find(is_livelock) } else { None };
        let Some(livelock) = livelock else {
            let clause = format!("after the last fault, {}", text(run, &mut all.iter()));
            return (!all.is_empty()).then_some(AtLimit::Undecided(clause));
        };
        let others = all.iter().filter(|work| !work.is_routine && work.channel != livelock.channel);
        let detail = format!(
            "the cluster is in a livelock: after the last fault, {}. That was still going on when the run ended: {limit}",
            text(run, &mut [livelock].into_iter().chain(others))
        );
        Some(AtLimit::Livelock(violation(rule::NO_LIVELOCK, livelock, detail)))
    }

    /// Whether a livelock is going on that would take most of a sweep's time, if it ran until the time to recover is over.
    pub(crate) fn has_raging_livelock(&self, run: &ServerWorldView<'_, R>) -> bool {
        let is_raging = |work: &RepeatedWork| {
            let is_fast = work.duration() * RAGING_REPETITIONS_PER_HEARTBEAT
                < run.scenario.cluster.heartbeat_interval * work.count();
            work.is_unusual
                && RAGING_REPETITIONS <= work.fruitless_count()
                && is_fast
                && self.is_unexplained(run, work)
        };
        !run.declaration.unchecked.excuses(rule::NO_LIVELOCK)
            && self.checks.work.repeated(run).iter().any(is_raging)
    }

    /// Extends the violation of a stuck cluster with what its nodes were doing instead of recovering.
    pub(crate) fn with_repeated_work(
        &self,
        run: &ServerWorldView<'_, R>,
        mut violation: Violation,
    ) -> Violation {
        let is_stuck = violation.property == Property::Liveness
            || violation.rule.is_some_and(|rule| rule::OF_LAGGING_NODES.contains(&rule));
        if !is_stuck || violation.evidence.repeats.is_some() {
            return violation;
        }
        let mut all = self.checks.work.repeated(run);
        all.retain(|work| !work.is_routine);
        if let Some(first) = all.first() {
            let earlier = violation.detail.trim_end_matches('.');
            violation.detail = format!("{earlier}. Meanwhile, {}", text(run, &mut all.iter()));
            violation.evidence.repeats = Some(repeats(first));
        }
        violation
    }

    /// Reports repeated work in a passing run as a suspect. A run can pass although one node never catches up, because
    /// the others answer for it.
    pub(crate) fn suspect_repeated_work(&mut self, run: &ServerWorldView<'_, R>) -> Result<(), Violation> {
        let all = self.checks.work.repeated(run);
        let Some(work) = all.iter().find(|work| work.is_unusual && self.is_unexplained(run, work)) else {
            return Ok(());
        };
        let detail =
            format!("after the last fault, {}. That was still going on when the run ended", work.text(run));
        let mut suspect =
            violation(rule::REPEATED_WORK, work, detail).with_templates(vec![work.channel.kind().to_owned()]);
        let role = run.declaration.roles.of(work.channel.node()).name;
        suspect.evidence.role = (!role.is_empty()).then(|| role.to_owned());
        self.common.suspect(run, suspect)
    }

    /// Whether neither clients nor a fault that outlasts the repair can account for the work.
    fn is_unexplained(&self, run: &ServerWorldView<'_, R>, work: &RepeatedWork) -> bool {
        // Test commands, and programs that test themselves, make requests that we cannot tell from the server's own work.
        let shows_requests = run.declaration.has_clients && !run.server_counts.has_started_test;
        let may_await_operator = |host: &Host<R>| {
            host.disk.faults.is_damaged
                || (host.has_had_disk_fault && !run.declaration.operates_after_faults())
        };
        let is_hindered = |node| {
            let host = &run.hosts[position(node)];
            host.shut_down || may_await_operator(host)
        };
        // A leader may prepare a new snapshot for each attempt to reach a node that stays down.
        let may_serve_absent_node = matches!(work.channel, Channel::Files(_))
            && run.hosts.iter().any(|host| is_hindered(host.id) || has_stopped(run, host));
        REPETITIONS_MIN <= work.fruitless_count()
            && shows_requests
            && !self.common.cannot_recover
            && !self.common.is_held_up_by_damage(run)
            && !work.channel.nodes().into_iter().any(is_hindered)
            && !may_serve_absent_node
    }
}

fn has_stopped<R: Replica>(run: &ServerWorldView<'_, R>, host: &Host<R>) -> bool {
    0 < host.incarnation && host.replica.is_none() && !run.machine(host).is_done(host)
}

fn text<R: Replica>(run: &ServerWorldView<'_, R>, all: &mut dyn Iterator<Item = &RepeatedWork>) -> String {
    let mut texts = Vec::from_iter(all.map(|work| work.text(run)));
    if NAMED_MAX < texts.len() {
        let more = texts.split_off(NAMED_MAX).len();
        texts.push(format!("{more} more like these"));
    }
    texts.join(", and ")
}

fn repeats(work: &RepeatedWork) -> Repeats {
    Repeats { nodes: work.channel.nodes(), since: work.since(), count: work.count() }
}

fn violation(rule: &'static PropertyRule, work: &RepeatedWork, detail: String) -> Violation {
    let mut violation = rule.violation(work.channel.node(), detail.about(&[&&work.channel.nodes()[..]]));
    violation.evidence.repeats = Some(repeats(work));
    violation
}
