//! A replica makes the same run in the shared world as in a world of its own type.

use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::run::{HAS_SHARED_WORLD, run_replica, run_world};
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_engine::interface::replica::ReplicaType;
use seaworthy_engine::systems::builtin::raft_replica::RaftReplica;
use seaworthy_search::generators::{MEMBERSHIP, STAGED, SWARM};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_test_support::test_size::plain_or_gate;

type Raft = RaftReplica<Store, InjectedBugs>;

/// Our Raft uses most of the trait: files, snapshots, work that takes time, leases, marks and injected bugs.
#[test]
fn our_raft_has_the_same_report_and_recording_in_both_worlds() {
    assert!(
        std::hint::black_box(HAS_SHARED_WORLD),
        "the engine needs level 2, or no test uses its shared world"
    );
    let (system, specification) = (SystemDescription::default(), Store::specification());
    let options = Options { record: true, max_steps: 5_000, ..Options::default() };
    let settings = Settings { options, ..Settings::of(&system.declaration) };
    // A bug that no property finds makes two runs differ.
    let bugs = Vec::from_iter(system.bugs.iter().filter(|bug| !bug.caught_by.is_empty()));
    let (mut failed, mut with_files) = (0, 0);
    for seed in 0..plain_or_gate(20, 300) {
        let mut scenario = [SWARM, STAGED, MEMBERSHIP][seed as usize % 3].scenario(seed, &system);
        if seed % 2 == 1 {
            scenario.injected.push(bugs[seed as usize / 2 % bugs.len()].name.to_owned());
        }
        let random = || Randomness::seeded(seed);
        let (report, recording) =
            run_world(ReplicaType::<Raft>::OWN, &(), &specification, &scenario, &mut random(), settings);
        let (shared_report, shared) =
            run_replica::<Raft>(&(), &specification, &scenario, &mut random(), settings);
        assert_eq!(shared_report, report, "seed {seed}");
        assert!(shared.trace == recording.trace && shared.history == recording.history, "seed {seed}");
        assert_eq!(shared.details.len(), recording.details.len(), "seed {seed}");
        failed += u32::from(report.violation.is_some());
        with_files += u32::from(scenario.disk.files);
    }
    assert!(0 < failed && 0 < with_files, "{failed} runs have failed, and {with_files} had files");
}
