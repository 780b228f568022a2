//! Takes the settings of Raft out of a shrunk scenario for another system.

use crate::simulator::Simulator;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::scenarios::Scenario;

/// Restores the defaults of PreVote and CheckQuorum if the system is not a Raft, and its run stays the same.
pub(super) fn without_raft_settings(
    simulator: &Simulator,
    scenario: Scenario,
    report: &RunReport,
) -> Scenario {
    let mut plain = scenario.clone();
    plain.cluster.pre_vote = true;
    plain.cluster.check_quorum = true;
    let is_same = || catch_panic(|| simulator.run(&plain, report.seed)).is_ok_and(|again| again == *report);
    if !simulator.system().shows_raft_state() && plain != scenario && is_same() { plain } else { scenario }
}
