//! Restarts nodes as the other version of their system.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::version::Version;
use crate::engine::host::position;
use crate::engine::network::Owner;
use crate::engine::trace::Description;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;

impl<R: Replica> World<'_, R> {
    /// Applies an upgrade or a downgrade. All its nodes are told to stop before the first one starts.
    #[cold]
    pub(super) fn change_version(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        let (targets, version) = action.change_of_version().expect("the caller passes only these actions");
        let mut nodes = self.resolve_targets(owner, targets);
        nodes.retain(|node| !self.hosts[position(*node)].shut_down);
        for id in &nodes {
            let node = position(*id);
            self.hosts[node].next_version = version;
            self.counts.fault(action.fault_kind().expect("both actions are counted"));
            match self.declaration.gentlest_stop() {
                _ if !self.is_up(*id) => {}
                Some(FaultKind::Stop) if !self.terminate(node) => {}
                Some(FaultKind::Stop) => {
                    self.note_host(*id, Description::Fault, |_| {
                        format!("SIGTERM for a restart as {version}")
                    });
                }
                Some(FaultKind::Kill) => {
                    self.end_process(node, &format!("killed for a restart as {version}"))?
                }
                _ if self.may_lose_power(*id) => self.crash(node)?,
                _ => {}
            }
        }
        nodes.into_iter().try_for_each(|node| self.restart(node))
    }

    /// The version of the clients of a server and of its operator. An old client must work with both versions, but a new one
    /// may need what only a new node has.
    pub(crate) fn version_of_clients(&self) -> Version {
        if self.has_old_version { Version::Old } else { Version::New }
    }
}

#[cfg(test)]
mod tests {
    use crate::engine::report::{Verdict, headline};
    use crate::engine::trace::Record;
    use crate::in_tests::run_recorded;
    use crate::scenarios::parse;

    #[test]
    fn a_late_node_starts_only_when_it_is_told_and_its_disk_can_have_faults_before() {
        for action in ["restart", "wipe", "corrupt_disk", "fill_disk"] {
            let text = format!(
                r#"{{"name": "x", "claim": "It holds.", "duration": "2s", "workload": {{"clients": 1}}, "late_nodes": [3],
                "liveness": {{"check": false}},
                "timeline": [{{"at": "1s", "do": {{"{action}": 3}}}}, {{"at": "1s", "do": {{"restart": 3}}}}]}}"#
            );
            for seed in 0..10 {
                let (report, recording) = run_recorded(&parse("x.json", &text).unwrap(), seed);
                assert_eq!(report.verdict, Verdict::Ok, "{action}: {}", headline(&report).1);
                let starts =
                    recording.trace.iter().filter(|line| matches!(line.record, Some(Record::Booted { .. })));
                let times = Vec::from_iter(starts.map(|line| line.at.0 / 1_000_000));
                assert!(
                    times == [0, 0, 1_000] || times == [0, 0] && action != "restart",
                    "{action}: {times:?}"
                );
            }
        }
    }
}
