//! Actions in the notation: `partition n1, n2 | n3`.

use crate::base::serialized_name::serialized_name;
use crate::engine::host::storage::DiskFailure;
use crate::scenarios::model::{Action, Distribution};
use crate::scenarios::scalar::{Ppm, Target};

/// `None` if the line that the action leaves in the trace says all about it.
pub fn action_text(action: &Action) -> Option<String> {
    Some(match action {
        Action::Partition { groups } => {
            let rest = if groups.len() == 1 { " | the others" } else { "" };
            format!(
                "partition {}{rest}",
                groups.iter().map(|group| names(group)).collect::<Vec<_>>().join(" | ")
            )
        }
        Action::Cut { from, to } => format!("links {} → {} cut", names(from), names(to)),
        Action::Sever { between, and } => format!("links {} ↔ {} cut", names(between), names(and)),
        Action::Isolate(node) => format!("{} isolated", name(node)),
        Action::CrashMidStep(node) => format!("{} will crash in its next step", name(node)),
        Action::CrashAt { node, point } => format!("{} will {}", name(node), DiskFailure::Crash(*point)),
        Action::KillAt { node, point } => format!("{} will be {}", name(node), DiskFailure::Kill(*point)),
        Action::FileFault { node, fault, after_growth: true, .. } => {
            format!(
                "{} will hit the fault {} when it syncs a file that has grown",
                name(node),
                serialized_name(fault)
            )
        }
        Action::FileFault { node, fault, nth, .. } => {
            format!("{} will hit the fault {} at file operation {nth}", name(node), serialized_name(fault))
        }
        Action::InterruptStart { node, fault, .. } => {
            format!("{} will hit the fault {} during its next start", name(node), serialized_name(fault))
        }
        Action::TearWrite { node, .. } => format!("{} will lose power in the middle of a write", name(node)),
        Action::HangSync { node, duration } => {
            format!("the next sync of {} will hang for {duration}", name(node))
        }
        Action::LimitBandwidth { node, bytes_per_second, duration } => {
            format!("{} limited to {bytes_per_second} bytes per second for {duration}", name(node))
        }
        Action::ResetConnection { node, .. } => format!("one connection of {} reset", name(node)),
        Action::FailSync(node) => format!("{} will fail its next sync", name(node)),
        Action::SlowDisk { node, sync } => format!("{} syncs take {}", name(node), durations(sync)),
        Action::Loss(share) => format!("message loss {}", percent(*share)),
        Action::Duplicate(share) => format!("message duplication {}", percent(*share)),
        Action::Latency(latency) => format!("messages take {}", durations(latency)),
        Action::ChangeMembership { add, learn, remove, .. } => {
            let parts = [("add", add), ("add as learner", learn), ("remove", remove)];
            let parts = parts.iter().filter(|(_, nodes)| !nodes.is_empty());
            let parts: Vec<String> = parts.map(|(verb, nodes)| format!("{verb} {}", names(nodes))).collect();
            format!("operator: {}", parts.join("; "))
        }
        Action::TransferLeadership(node) => format!("operator: transfer leadership to {}", name(node)),
        Action::Kill(nodes) => format!("kill -9 {}", names(nodes)),
        Action::Stop(node) => format!("SIGTERM to {}", name(node)),
        Action::ResetConnections(node) => format!("connections of {} reset", name(node)),
        Action::CutClient { client, from } => format!("links c{client} ↔ {} cut", names(from)),
        Action::Operate { command, node } => format!("operator: {command} at {}", name(node)),
        Action::WallClockForward { node, by } => format!("wall clock of {} set forward by {by}", name(node)),
        Action::WallClockBack { node, by } => format!("wall clock of {} set back by {by}", name(node)),
        Action::Upgrade(nodes) => format!("operator: upgrade {}", names(nodes)),
        Action::Downgrade(nodes) => format!("operator: downgrade {}", names(nodes)),
        Action::Clog(_)
        | Action::Unclog {}
        | Action::Heal {}
        | Action::Crash(_)
        | Action::FillDisk(_)
        | Action::FreeDisk(_)
        | Action::CorruptDisk(_)
        | Action::Restart(_)
        | Action::Pause(_)
        | Action::PauseFor { .. }
        | Action::Resume(_)
        | Action::Campaign(_)
        | Action::JumpClock { .. }
        | Action::StepDown {}
        | Action::TakeSnapshot(_)
        | Action::Wipe(_)
        | Action::BackUp(_)
        | Action::RestoreBackup(_)
        | Action::InterruptExchange { .. }
        | Action::Test { .. }
        | Action::WaitUntil(_)
        | Action::Invoke { .. } => return None,
    })
}

fn name(target: &Target) -> String {
    match target {
        Target::Node(number) => format!("n{number}"),
        role => serialized_name(role),
    }
}

fn names(targets: &[Target]) -> String {
    targets.iter().map(name).collect::<Vec<_>>().join(", ")
}

fn percent(share: Ppm) -> String {
    let exact = format!("{}.{:04}", share.get() / 10_000, share.get() % 10_000);
    format!("{} %", exact.trim_end_matches('0').trim_end_matches('.'))
}

fn durations(distribution: &Distribution) -> String {
    match distribution {
        Distribution::Constant(span) => span.to_string(),
        Distribution::Uniform { min, max } => format!("{min} to {max}"),
        Distribution::LogNormal { median, p99 } => format!("about {median}, rarely {p99}"),
        Distribution::HeavyTail { min, max, tail, .. } => format!("{min} to {max}, rarely {tail}"),
    }
}
