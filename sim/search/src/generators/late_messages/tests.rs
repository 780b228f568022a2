use super::*;
use crate::generators::LATE_MESSAGES;
use crate::simulator::{RunRequest, Simulator};
use seaworthy_core::role::Role;
use seaworthy_engine::base::declarations::capabilities::Capabilities;
use seaworthy_engine::engine::trace::Record;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Verdict;

fn records(simulator: &Simulator, mut scenario: Scenario, seed: u64) -> Vec<Record> {
    scenario.liveness.check = false;
    let recording = simulator.execute(RunRequest::new(&scenario, seed).with_records(u64::MAX, None)).1;
    recording.records.iter().map(|(_, record)| *record).collect()
}

/// Each move aims at the node that the script takes for the leader, so a wrong guess wastes the rest of the run.
#[test]
fn the_node_that_an_episode_means_to_lead_usually_does() {
    let simulator = Simulator::default();
    for episode in Episode::all_for(simulator.system()) {
        let is_right = |seed: &u64| {
            let mut script = Script::new(*seed, simulator.system());
            script.start_cluster_for_episodes();
            script.episode(episode);
            script.schedule.wait(script.heartbeat_round());
            let meant = script.leader;
            let elected = |record: &Record| match record {
                Record::Became { node, role: Role::Leader, .. } => Some(node.get()),
                _ => None,
            };
            records(&simulator, script.finish("episode"), *seed).iter().rev().find_map(elected) == Some(meant)
        };
        assert!(20 <= (0..30).filter(is_right).count(), "{episode:?}");
    }
}

#[test]
fn the_survey_learns_the_kinds_that_only_some_episodes_cause() {
    let Survey { kinds, is_incomplete } = &*survey_of(&SystemDescription::default());
    assert!(!is_incomplete);
    for (kind, episode) in [
        (MessageKind::InstallSnapshot, Episode::Compaction),
        (MessageKind::TimeoutNow, Episode::Handover),
        (MessageKind::VoteReply, Episode::LeaderRestarts),
        (MessageKind::ReadIndexReply, Episode::Traffic),
    ] {
        assert!(kinds[&kind].iter().any(|sighting| sighting.episode == episode), "{kind}");
    }
    assert!(kinds[&MessageKind::TimeoutNow].iter().all(|sighting| sighting.episode != Episode::Traffic));
}

#[test]
fn any_round_of_seeds_pairs_every_kind_with_every_change() {
    let system = SystemDescription::default();
    let (changes, kinds) =
        (Episode::all_for(&system), Vec::from_iter(survey_of(&system).kinds.keys().copied()));
    for first in [0, 1_234] {
        let seeds = first..first + pairs(&system);
        let tried = BTreeSet::from_iter(
            seeds.map(|seed| Script::new(seed, &system).change_and_kind_of_seed(&changes, &kinds)),
        );
        assert_eq!(tried.len(), changes.len() * kinds.len());
    }
}

#[test]
fn the_kind_whose_turn_it_is_usually_arrives_late() {
    let system = SystemDescription::default();
    let (changes, kinds) =
        (Episode::all_for(&system), Vec::from_iter(survey_of(&system).kinds.keys().copied()));
    let is_late = |seed: &u64| {
        let kind = Script::new(*seed, &system).change_and_kind_of_seed(&changes, &kinds).1;
        let rules = LATE_MESSAGES.scenario(*seed, &system).rules;
        rules.iter().any(|rule| {
            rule.kind == kind && matches!(rule.verdict, Verdict::Delay(_) | Verdict::Duplicate(_))
        })
    };
    // A run may happen to cut the link, or to delay all kinds on it.
    let late = (0..pairs(&system)).filter(is_late).count() as u64;
    let all = pairs(&system);
    assert!(all * 3 < late * 4, "{late} of {all}");
}

#[test]
fn whole_links_stall_if_messages_cannot_overtake_each_other() {
    let mut system = SystemDescription::default();
    system.declaration.capabilities = Capabilities { assumes_ordered_links: true, ..Capabilities::FULL_RAFT };
    for seed in 0..40 {
        let scenario = LATE_MESSAGES.scenario(seed, &system);
        assert_eq!(system.validate(&scenario), Ok(()));
        assert!(scenario.rules.iter().any(|rule| matches!(rule.verdict, Verdict::Delay(_))), "{scenario}");
    }
}
