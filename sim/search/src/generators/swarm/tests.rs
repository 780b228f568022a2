use super::*;
use crate::built_in::generate;
use crate::generators::language::claim::describe;
use crate::generators::{FULL_RAFT, MESSAGE_ORDERS, TRANSITIONS};
use seaworthy_engine::base::fault::SWARM_FAULTS;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Distribution, Fault, InitialDisk, ReadModeName, Rule, Verdict};
use seaworthy_engine::scenarios::scalar::Ppm;
use seaworthy_test_support::test_size::short_or_full;
use std::collections::{BTreeMap, BTreeSet};

const DRAWS: u64 = 2_000;

/// The longest usual duration, and the longest of all.
fn usual(distribution: &Distribution) -> (Span, Span) {
    match *distribution {
        Distribution::Constant(span) => (span, span),
        Distribution::Uniform { min, max } => {
            assert!(min <= max);
            (max, max)
        }
        Distribution::LogNormal { median, p99 } => {
            assert!(median <= p99);
            (p99, p99)
        }
        Distribution::HeavyTail { min, max, tail, probability } => {
            assert!(min <= max);
            assert!(max <= tail);
            assert!(Ppm::ZERO < probability);
            (max, tail)
        }
    }
}

#[test]
fn a_healed_cluster_can_elect_and_commit_within_an_election_timeout() {
    for seed in 0..DRAWS {
        let Scenario { cluster, network, disk, workload, liveness, clocks, .. } = generate("swarm", seed);
        let timeout = cluster.election_timeout_min;
        assert!(2 * timeout.0 <= cluster.election_timeout_max.0);
        assert!(3 * cluster.heartbeat_interval.0 <= timeout.0 + 3_000);
        let (latency, late) = usual(&network.latency);
        let (sync, stall) = usual(&disk.sync);
        assert!(4 * latency.0 + 2 * sync.0 < timeout.0, "seed {seed}");
        assert!(stall.0 <= timeout.0 / 2, "seed {seed}");
        assert!(!network.fifo || late.0 <= timeout.0 / 2, "seed {seed}");
        for link in &network.links {
            assert_ne!(link.from, link.to);
            assert!((1..=cluster.nodes).contains(&link.from) && (1..=cluster.nodes).contains(&link.to));
            assert!(link.latency.as_ref().is_none_or(|slow| 4 * usual(slow).0.0 < timeout.0));
            assert!(link.loss.is_none_or(|loss| loss <= Ppm::new(200_000)));
        }
        assert!(disk.nodes.iter().all(|disk| 4 * usual(&disk.sync).0.0 < timeout.0));
        assert!(clocks.iter().all(|clock| clock.drift_ppm.abs() <= 100_000));
        let workload = workload.expect("the swarm always has clients");
        assert!(timeout <= workload.attempt_timeout);
        assert!(2 * workload.attempt_timeout.0 <= workload.operation_timeout.0);
        assert!(workload.sticky_readers + workload.sticky_writers < workload.clients);
        assert!(40 * cluster.election_timeout_max.0 < liveness.within.unwrap().0);
    }
}

#[test]
fn a_run_stays_within_its_steps() {
    for seed in 0..DRAWS {
        let Scenario { cluster, duration, workload, .. } = generate("swarm", seed);
        assert!((Span::seconds(1)..=Span::seconds(100)).contains(&duration), "seed {seed}: {duration}");
        let heartbeats = 2 * cluster.nodes * duration.0 / cluster.heartbeat_interval.0;
        assert!(heartbeats <= STEPS / 2, "seed {seed}: {heartbeats}");
        let workload = workload.expect("the swarm always has clients");
        let mean = match workload.think_time {
            Distribution::Uniform { min, max } => (min.0 + max.0) / 2,
            Distribution::HeavyTail { tail, probability, .. } => {
                tail.0 / 2 * u64::from(probability.get()) / 1_000_000
            }
            other => panic!("unexpected think time: {other:?}"),
        };
        let operations = u64::from(workload.clients) * duration.0 / mean;
        let steps = operations * 5 * cluster.nodes;
        assert!(heartbeats + steps <= STEPS + STEPS / 20, "seed {seed}: {heartbeats} + {steps}");
        let least = if cluster.nodes <= 7 { 100 } else { 50 };
        assert!(least <= operations, "seed {seed}: {operations} operations");
    }
}

#[test]
fn every_feature_occurs_and_none_always() {
    let mut seen = BTreeMap::new();
    let mut counts = BTreeSet::new();
    let mut shapes = BTreeSet::new();
    for seed in 0..DRAWS {
        let scenario = generate("swarm", seed);
        counts.insert(scenario.nemesis.len());
        for feature in describe(&scenario).split(", ") {
            let name = feature.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.' || c == ' ');
            *seen.entry(name.to_owned()).or_insert(0_u64) += 1;
        }
        for distribution in [&scenario.network.latency, &scenario.disk.sync] {
            shapes.insert(format!("{distribution:?}").split(['{', '(']).next().unwrap().trim().to_owned());
        }
    }
    let always = seen.iter().filter(|(_, count)| **count == DRAWS).collect::<Vec<_>>();
    assert!(always.is_empty(), "{always:?}");
    // Up to five, two more for disks, and one for leadership transfers.
    assert_eq!(counts, (0..=8).collect());
    assert_eq!(shapes.len(), 4, "{shapes:?}");
    for fault in SWARM_FAULTS {
        let name = serde_json::to_string(&fault).unwrap();
        assert!(seen.contains_key(name.trim_matches('"')), "{name} never comes up");
    }
    let seen = seen.iter().map(|(feature, count)| format!("{feature}: {count}\n")).collect::<String>();
    insta::assert_snapshot!(seen);
}

/// Leases are only safe while clocks keep to the bound on their drift: otherwise a stale read is no bug.
#[test]
fn leases_are_drawn_only_where_clocks_keep_to_their_bound() {
    let mut with_clocks_that_err = 0;
    for seed in 0..DRAWS {
        let Scenario { cluster, clocks, workload, nemesis, .. } = generate("swarm", seed);
        let reads = workload.expect("the swarm always has clients").reads;
        assert_eq!(reads.contains_key(&ReadModeName::Lease), cluster.lease_drift.is_some(), "seed {seed}");
        let Some(bound) = cluster.lease_drift else { continue };
        assert!(cluster.check_quorum, "seed {seed}");
        assert!(nemesis.iter().all(|nemesis| nemesis.fault != Fault::JumpClock), "seed {seed}");
        // Clocks that are not drawn, as those of spares, are right.
        let rates = || clocks.iter().map(|clock| 1_000_000 + clock.drift_ppm).chain([1_000_000]);
        let slowest = rates().min().unwrap();
        let fastest = rates().max().unwrap();
        let apart = (fastest - slowest) * 1_000_000;
        assert!(apart <= slowest * i64::from(bound.get()), "seed {seed}: {slowest} and {fastest}");
        with_clocks_that_err += u64::from(slowest < fastest);
    }
    assert!(50 < with_clocks_that_err, "{with_clocks_that_err}");
}

/// Rules must end with `duration`: the liveness phase has no faults.
#[test]
fn late_messages_come_as_late_as_an_election_takes_and_end_with_the_faults() {
    let mut kinds = BTreeSet::new();
    for seed in 0..DRAWS {
        let Scenario { cluster, duration, rules, nemesis, .. } = generate("swarm", seed);
        for Rule { kind, before, nth, verdict, .. } in rules {
            assert_eq!(before, Some(duration), "seed {seed}");
            let kind = kind.expect("of one kind");
            let (Verdict::Delay(late) | Verdict::Duplicate(late)) = verdict else {
                panic!("seed {seed}: {verdict:?}");
            };
            assert!(cluster.election_timeout_min.0 <= 2 * late.0, "seed {seed}: {late}");
            let all_late = matches!(verdict, Verdict::Delay(_)) && nth.is_none();
            assert!(!all_late || matches!(kind, MessageKind::TimeoutNow | MessageKind::Stale), "seed {seed}");
            let transfers = nemesis.iter().any(|nemesis| nemesis.fault == Fault::TransferLeadership);
            assert!(kind != MessageKind::TimeoutNow || transfers, "seed {seed}");
            kinds.insert(kind);
        }
    }
    assert_eq!(kinds.len(), 10, "{kinds:?}");
}

/// An entry of the newest term that a majority holds may have been committed. So it must be in the log of every node
/// that can be elected.
#[test]
fn diverged_logs_lose_nothing_that_was_committed() {
    let mut diverged = 0;
    for seed in 0..DRAWS {
        let disks = generate("swarm", seed).cluster.initial;
        let majority = |count: usize| disks.len() / 2 < count;
        let last_term = disks.iter().filter_map(|disk| disk.log.last()).max().copied();
        for disk in &disks {
            assert!(disk.log.iter().all(|term| *term <= disk.term));
            assert!(last_term.is_none_or(|last| last <= disk.term), "seed {seed}: a term can be won again");
            let standing = |disk: &InitialDisk| (disk.log.last().copied(), disk.log.len());
            let voters = disks.iter().filter(|other| standing(other) <= standing(disk)).count();
            if !majority(voters) {
                continue;
            }
            for newest in disks.iter().filter(|other| other.log.last() == last_term.as_ref()) {
                for end in (1..=newest.log.len()).filter(|end| newest.log[end - 1] == last_term.unwrap_or(0))
                {
                    let holders =
                        disks.iter().filter(|other| other.log.starts_with(&newest.log[..end])).count();
                    assert!(!majority(holders) || disk.log.starts_with(&newest.log[..end]), "seed {seed}");
                }
            }
        }
        diverged += u64::from(disks.iter().any(|disk| disk.log != disks[0].log));
    }
    assert!(DRAWS / 10 < diverged, "{diverged}");
}

#[test]
fn limits_allow_progress() {
    for seed in 0..DRAWS {
        let Scenario { cluster, workload, .. } = generate("swarm", seed);
        let clients = workload.expect("the swarm always has clients").clients;
        assert!(clients <= cluster.max_sessions, "seed {seed}: clients take their sessions from each other");
        assert!(u64::from(clients) < cluster.session_lifetime, "seed {seed}: no session lasts for a round");
        assert!(cluster.learners.len() < 2 && (cluster.learners.is_empty() || 3 <= cluster.nodes));
        assert!(cluster.servers() <= 17, "seed {seed}");
    }
}

#[test]
fn a_seed_always_gives_the_same_scenario() {
    for seed in [0, 1] {
        insta::assert_snapshot!(serde_json::to_string_pretty(&generate("swarm", seed)).unwrap());
    }
}

/// Checks that the runs of small scenarios are short, and that each of these faults has an effect in some.
fn assert_short_and_effective(generate: fn(u64) -> Scenario, runs: u64, expected: &[&str]) {
    let mut steps = 0;
    let mut faults = BTreeSet::new();
    for seed in 0..runs {
        let report = crate::built_in::run(&generate(seed), seed);
        steps += report.steps;
        faults.extend(report.faults.into_keys());
    }
    assert!(steps < 1_000 * runs, "{steps} steps in {runs} runs");
    for kind in expected {
        assert!(faults.contains(*kind), "{kind} had no effect: {faults:?}");
    }
}

#[test]
fn runs_of_message_orders_are_short_and_each_fault_has_an_effect_in_some() {
    let faults = ["crash", "isolate", "sever", "pause", "wipe", "slow_disk", "campaign"];
    assert_short_and_effective(
        |seed| MESSAGE_ORDERS.scenario(seed, &FULL_RAFT),
        short_or_full(200, 1_000),
        &faults,
    );
}

#[test]
fn runs_of_transitions_are_short_and_each_fault_has_an_effect_in_some() {
    let faults = ["crash", "isolate", "sever", "clog", "slow_disk", "campaign"];
    assert_short_and_effective(|seed| TRANSITIONS.scenario(seed, &FULL_RAFT), 300, &faults);
}
