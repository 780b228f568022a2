//! Lists and runs the conformance checks of a Raft. Each check gets a new cluster, and is skipped if an earlier cluster
//! failed to reach the stage that it needs.

use super::cluster::Cluster;
use super::step::Step;
use super::{CheckResult, Results, design, inputs};
use crate::process::ProcessSystem;
use crate::process::hello::ProcessFeature;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use serde_json::json;

/// How far a cluster has come.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Started,
    Elected,
    Committed,
}

/// The checks of the timeouts run with settings of these sizes, in percent of the example's.
const LONG_TIMEOUTS_PERCENT: u64 = 1_000;
const SHORT_TIMEOUTS_PERCENT: u64 = 20;

/// The number of voters that a check needs.
#[derive(Clone, Copy)]
enum Size {
    Any,
    /// An even number if possible, because most designs differ from a simple majority only there.
    Even,
    /// Enough voters that one can be removed.
    Reducible,
}

type Run = fn(&mut Cluster<'_>) -> Result<(), String>;

struct Check {
    /// Rows with the same name share one result.
    name: &'static str,
    needs: Stage,
    /// Whether `run` starts the nodes. Otherwise it gets a cluster at the stage that it needs.
    starts_nodes: bool,
    size: Size,
    feature: Option<ProcessFeature>,
    run: Run,
    /// Turns an error of `run` into a failure or a warning.
    severity: fn(String) -> CheckResult,
}

const CHECKS: &[Check] = &[
    Check::new("start", Stage::Started, inputs::start),
    Check::new("unknown fields", Stage::Started, unknown_fields).starting_nodes(),
    Check::new("timeout", Stage::Started, inputs::timeout).starting_nodes(),
    Check::new("campaign", Stage::Started, inputs::campaign),
    Check::new("message", Stage::Elected, inputs::message),
    Check::new("heartbeat", Stage::Elected, inputs::heartbeat),
    Check::new("propose", Stage::Committed, inputs::entries_are_applied),
    Check::of_feature("persisted", ProcessFeature::Persisted, |_| Ok(())),
    Check::of_feature("read", ProcessFeature::Reads, inputs::read),
    Check::of_feature("snapshot", ProcessFeature::Snapshots, inputs::snapshot),
    Check::of_feature("transfer", ProcessFeature::Transfers, inputs::transfer),
    Check::of_feature("step_down", ProcessFeature::StepDown, inputs::step_down),
    Check::of_feature("change_membership", ProcessFeature::MembershipChanges, inputs::change_membership)
        .with(Size::Reducible),
    Check::new("max_batch_entries", Stage::Committed, design::batch_size).warning(),
    Check::of_setting("timeouts", design::timeouts::<LONG_TIMEOUTS_PERCENT>),
    Check::of_setting("timeouts", design::timeouts::<SHORT_TIMEOUTS_PERCENT>),
    Check::of_setting("pre_vote", design::pre_vote::<false>),
    Check::of_setting("pre_vote", design::pre_vote::<true>),
    Check::of_setting("check_quorum", design::check_quorum::<false>),
    Check::of_setting("check_quorum", design::check_quorum::<true>),
    Check::new("quorums", Stage::Committed, design::commit_quorum).with(Size::Even).warning(),
    Check::of_feature("removed node", ProcessFeature::MembershipChanges, design::removed_node)
        .with(Size::Reducible)
        .warning(),
    Check::new("no-op entry", Stage::Elected, design::no_op_entry).warning(),
    Check::new("idle cluster", Stage::Committed, design::idle).warning(),
];

/// Makes the checks, and passes the steps of each to `observe`. Returns whether the nodes start.
pub(super) fn make(system: &ProcessSystem, results: &mut Results, mut observe: impl FnMut(&[Step])) -> bool {
    // The lowest stage that a cluster has not reached, and the check that shows why.
    let mut blocked: Option<(Stage, &str)> = None;
    for check in CHECKS {
        let mut blocks_later_checks = false;
        let result = if let Some(feature) = check.feature.filter(|feature| !system.hello.has(*feature)) {
            CheckResult::Skipped(format!(
                "optional: the feature `{}` is not declared",
                serialized_name(&feature)
            ))
        } else if let Some((_, name)) = blocked.filter(|(stage, _)| *stage <= check.needs) {
            CheckResult::after(name)
        } else if let Some(voters) = check.size.voters(system) {
            let mut cluster = Cluster::new(system, voters);
            let prepared = check.prepare(&mut cluster);
            blocks_later_checks = prepared.is_err() && Some(voters) == Size::Any.voters(system);
            let result = prepared.and_then(|()| (check.run)(&mut cluster));
            // If the process printed a surplus line, the outputs no longer match their inputs, so only that is
            // reported.
            match cluster.finish() {
                Ok(()) => {
                    observe(&cluster.steps);
                    result.map_or_else(check.severity, |()| CheckResult::Passed)
                }
                Err(mistake) => CheckResult::Failed(mistake),
            }
        } else {
            CheckResult::Skipped("not possible with any supported number of voters".into())
        };
        let cause = results.add(check.name, result);
        if blocks_later_checks {
            blocked = Some((check.needs, cause));
        }
    }
    blocked.is_none_or(|(stage, _)| Stage::Started < stage)
}

impl Check {
    const fn new(name: &'static str, needs: Stage, run: Run) -> Self {
        Self {
            name,
            needs,
            starts_nodes: false,
            size: Size::Any,
            feature: None,
            run,
            severity: CheckResult::Failed,
        }
    }

    const fn of_feature(name: &'static str, feature: ProcessFeature, run: Run) -> Self {
        Self { feature: Some(feature), ..Self::new(name, Stage::Committed, run) }
    }

    const fn of_setting(name: &'static str, run: Run) -> Self {
        Self::new(name, Stage::Elected, run).starting_nodes().warning()
    }

    const fn starting_nodes(self) -> Self {
        Self { starts_nodes: true, ..self }
    }

    const fn with(self, size: Size) -> Self {
        Self { size, ..self }
    }

    const fn warning(self) -> Self {
        Self { severity: CheckResult::Warning, ..self }
    }

    fn prepare(&self, cluster: &mut Cluster<'_>) -> Result<(), String> {
        if self.starts_nodes {
            return Ok(());
        }
        cluster.start_nodes()?;
        match self.needs {
            Stage::Started => Ok(()),
            Stage::Elected => inputs::elect(cluster).map(drop),
            Stage::Committed => inputs::commit(cluster),
        }
    }
}

impl Size {
    fn voters(self, system: &ProcessSystem) -> Option<u64> {
        let supports = |voters: &u64| system.description.declaration.supports_voters(*voters);
        // Two voters are the last resort.
        let mut sizes = (3..=MAX_NODES).chain([2]).filter(supports);
        match self {
            Self::Any => sizes.next(),
            Self::Even => sizes.find(|voters| voters.is_multiple_of(2)).or_else(|| Self::Any.voters(system)),
            Self::Reducible => sizes.find(|voters| supports(&(voters - 1))),
        }
    }
}

fn unknown_fields(cluster: &mut Cluster<'_>) -> Result<(), String> {
    cluster.start["added_in_a_later_version"] = json!({"list": [1]});
    cluster.start_nodes()
}
