use super::sample_systems::{any_design, system_with, systems};
use super::*;
use crate::built_in::run;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::CommandText;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_scenario_keeps_to_the_design_of_its_system() {
    for (number, mut system) in (0..).zip(systems()) {
        system.declaration.capabilities.min_voters = 1;
        system.declaration = system.declaration.with_design(any_design(number, true)).unwrap();
        let design = &system.declaration.design;
        for generator in GENERATORS.iter().filter(|generator| !generator.is_for_servers()) {
            for seed in number * 10..number * 10 + short_or_full(2, 10) {
                let scenario = generator.scenario(seed, &system);
                assert_eq!(system.validate(&scenario), Ok(()), "{} for {design:?}", scenario.name);
                assert_eq!(*design.in_force(&scenario), scenario, "{design:?}");
            }
        }
    }
}

/// Nothing has to be taken from them, or drawn again.
#[test]
fn each_scenario_is_valid_as_it_is_drawn() {
    for (number, system) in (0..).zip(systems()) {
        for generator in GENERATORS.iter().filter(|generator| !generator.is_for_servers()) {
            let count = if number < 5 && 0 < generator.shares.raft {
                short_or_full(plain_or_gate(20, 100), 2_000)
            } else {
                short_or_full(plain_or_gate(1, 2), 10)
            };
            for seed in number * count..(number + 1) * count {
                let scenario = generator.scenario(seed, &system);
                assert_eq!(
                    system.validate(&scenario),
                    Ok(()),
                    "{} for {:?}",
                    scenario.name,
                    system.declaration.capabilities
                );
                assert_eq!(system.adapt(scenario.clone(), seed), Some(scenario));
            }
        }
    }
}

#[test]
fn each_generator_has_its_own_name() {
    for generator in GENERATORS {
        assert!(std::ptr::eq(Generator::named(generator.name).unwrap(), generator), "{}", generator.name);
    }
}

#[test]
fn a_seed_gives_all_systems_the_same_actions_as_far_as_they_support_them() {
    let basic = system_with(Capabilities::BASIC);
    for generator in [SWARM, MESSAGE_ORDERS, TRANSITIONS] {
        // Outside the mix there are no variations, which depend on the features.
        let generator = Generator { shares: Shares::NONE, ..generator };
        for seed in 0..300 {
            let mut supported = generator.scenario(seed, &FULL_RAFT).timeline;
            supported.retain(|event| basic.declaration.supports_action(&event.action));
            assert_eq!(generator.scenario(seed, &basic).timeline, supported, "{} {seed}", generator.name);
        }
    }
}

#[test]
fn an_operation_whose_text_cannot_be_read_back_is_left_out() {
    struct OnlyReads;
    impl CommandText for OnlyReads {
        fn check(&self, text: &str) -> Result<(), String> {
            if text == "GET" { Ok(()) } else { Err(self.help()) }
        }
        fn help(&self) -> String {
            "write GET".into()
        }
        fn are_of_the_store(&self) -> bool {
            false
        }
        fn instead_of(&self, command: &str, _: u64) -> Option<String> {
            Some(command[..3].into())
        }
    }
    let mut system = FULL_RAFT.clone();
    system.commands = Arc::new(OnlyReads);
    let events = (0..20).flat_map(|seed| STAGED.scenario(seed, &system).timeline);
    let mut commands = Vec::from_iter(events.filter_map(|event| match event.action {
        Action::Invoke { command, .. } => Some(command),
        _ => None,
    }));
    commands.dedup();
    assert_eq!(commands, ["GET"]);
}

#[test]
fn leaders_change_and_clients_are_answered() {
    for generator @ Generator { name, .. } in
        [STAGED, LEADER_CHANGES, RECONFIGURATIONS, AFTERMATHS, STORMS, STORAGE_HISTORIES, HANDOVERS]
    {
        let reports = Vec::from_iter((0..40).map(|seed| run(&generator.scenario(seed, &FULL_RAFT), seed)));
        let count = |holds: fn(&RunReport) -> bool| reports.iter().filter(|report| holds(report)).count();
        // A run that damages a disk ends with its faults, perhaps before the first answer.
        let is_served = |report: &RunReport| {
            report.verdict == Verdict::Ok
                && (0 < report.operations.ok || report.enabled_faults.contains(&FaultKind::CorruptDisk))
        };
        assert_eq!(count(is_served), 40, "{name}");
        assert!(12 <= count(|report| 2 <= report.elections), "{name}");
    }
}

#[test]
fn messages_are_held_on_ordered_links_too() {
    let over_tcp = Capabilities { assumes_ordered_links: true, ..Capabilities::BASIC };
    let holds = |seed: &u64| {
        let rules = STAGED.scenario(*seed, &system_with(over_tcp)).rules;
        rules.iter().any(|rule| matches!(rule.verdict, seaworthy_engine::scenarios::model::Verdict::Delay(_)))
    };
    assert!(20 <= (0..100).filter(holds).count());
}

#[test]
fn an_impairment_of_a_given_length_delays_the_messages_of_its_window_by_that() {
    use language::schedule::{Impairment, Messages, Schedule};
    use seaworthy_engine::base::time::Span;
    let system = Declaration::new(Capabilities::BASIC);
    let mut schedule = Schedule::new(&system);
    schedule.wait(Span::millis(10));
    let messages = Messages { within: Some(Span::millis(50)), ..Messages::to(1) };
    schedule.impair_for(&[Impairment::Hold(messages)], Span::millis(5));
    // This one is released before its window ends.
    schedule.impair(Impairment::Hold(Messages { to: Some(2), ..messages }));
    schedule.wait(Span::millis(19));
    let rules = schedule.finish().1.into_iter().map(|rule| (rule.to, rule.before, rule.verdict));
    let expected = [(2, 30, 20), (1, 60, 5)].map(|(to, before, delay)| {
        (
            Some(Target::Node(to)),
            Some(Span::millis(before)),
            seaworthy_engine::scenarios::model::Verdict::Delay(Span::millis(delay)),
        )
    });
    assert_eq!(Vec::from_iter(rules), expected);
}

#[test]
fn every_generator_of_the_mix_has_learners_even_clusters_and_demotions() {
    use seaworthy_engine::scenarios::model::Fault;
    for generator in GENERATORS.iter().filter(|generator| 0 < generator.shares.raft) {
        let scenarios = Vec::from_iter((0..500).map(|seed| generator.scenario(seed, &FULL_RAFT)));
        let demotes_in_a_joint_change = |action: &Action| matches!(action, Action::ChangeMembership { add, learn, remove, .. } if !learn.is_empty() && 1 < add.len() + learn.len() + remove.len());
        let changes = |it: &Scenario| {
            it.timeline.iter().any(|event| demotes_in_a_joint_change(&event.action))
                || it.nemesis.iter().any(|nemesis| nemesis.fault == Fault::Reconfigure)
        };
        assert!(scenarios.iter().any(changes), "{}", generator.name);
        assert!(scenarios.iter().any(|it| !it.cluster.learners.is_empty()), "{}", generator.name);
        assert!(
            scenarios.iter().any(|it| it.cluster.nodes == 4 && it.cluster.learners.is_empty()),
            "{}",
            generator.name
        );
    }
}

#[test]
fn our_raft_passes_its_mutants() {
    for seed in 0..40 {
        assert_eq!(run(&MUTANTS.scenario(seed, &FULL_RAFT), seed).verdict, Verdict::Ok, "seed {seed}");
    }
}

#[test]
fn a_mutant_keeps_the_actions_of_its_parent_in_their_order_and_adds_more() {
    for seed in 0..40 {
        let parent = MUTANTS.script(seed, &FULL_RAFT).finish("parent");
        let mutant = MUTANTS.scenario(seed, &FULL_RAFT);
        let mut events = mutant.timeline.iter();
        assert!(parent.timeline.iter().all(|kept| events.any(|event| event == kept)), "seed {seed}");
        assert!(parent.timeline.len() < mutant.timeline.len(), "seed {seed}");
    }
}

#[test]
fn mutants_are_valid_with_the_shortest_and_the_longest_timeouts() {
    for millis in [[1, 2, 2], [60_000, 120_000, 120_000]] {
        let [heartbeat, min, max] = millis.map(std::time::Duration::from_millis);
        let design =
            seaworthy_engine::base::declarations::design::Design::new().timeouts(heartbeat, min, max);
        let mut system = FULL_RAFT.clone();
        system.declaration = system.declaration.with_design(design).unwrap();
        for seed in 0..short_or_full(100, 3_000) {
            assert_eq!(system.validate(&MUTANTS.scenario(seed, &system)), Ok(()), "{millis:?}, seed {seed}");
        }
    }
}

/// The number of the first `seeds` of a generator whose scenario fails with an injected bug.
fn failures(generator: &Generator, bug: &str, seeds: u64) -> usize {
    let fails = |seed: &u64| {
        let scenario = Scenario { injected: vec![bug.into()], ..generator.scenario(*seed, &FULL_RAFT) };
        run(&scenario, *seed).verdict == Verdict::Violation
    };
    (0..seeds).filter(fails).count()
}

#[test]
fn short_lived_leaders_show_a_search_that_never_ends() {
    assert!(3 <= failures(&LEADER_CHANGES, "late_refusal_restarts_search", 100));
}

#[test]
fn a_slow_sync_spans_the_replacement_of_its_entries() {
    assert!(2 <= failures(&STORAGE_HISTORIES, "late_write_confirms_replacement", 300));
}

#[test]
fn a_leader_keeps_only_the_incoming_half_of_a_joint_configuration() {
    assert!(2 <= failures(&RECONFIGURATIONS, "lease_ignores_outgoing_voters", 300));
}
