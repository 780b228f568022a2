use super::*;
use crate::base::fault::FaultKind;
use crate::engine::report::{RunReport, Verdict};
use crate::run::run;
use crate::scenario::SystemDescription;

/// Nothing has to be taken from them, or drawn again.
#[test]
fn each_pattern_is_valid_as_it_is_drawn() {
    let over_tcp =
        Capabilities { assumes_ordered_links: true, assumes_no_duplicates: true, ..Capabilities::FULL_RAFT };
    let fragile =
        &[FaultKind::Crash, FaultKind::Drop, FaultKind::Partition, FaultKind::SlowDisk, FaultKind::Clog];
    let large = Capabilities { min_voters: 6, unsupported_faults: fragile, ..Capabilities::BASIC };
    let without_rules = Capabilities { unsupported_faults: &[FaultKind::Rule], ..Capabilities::FULL_RAFT };
    for capabilities in [Capabilities::FULL_RAFT, Capabilities::BASIC, over_tcp, large, without_rules] {
        let system = SystemDescription { capabilities, ..SystemDescription::default() };
        for (pattern, seed) in
            Pattern::ALL.into_iter().flat_map(|pattern| (0..2_000).map(move |seed| (pattern, seed)))
        {
            let scenario = pattern.generate(seed, &capabilities);
            assert_eq!(system.validate(&scenario), Ok(()), "{pattern:?} {seed} for {capabilities:?}");
            assert_eq!(system.adapt(scenario.clone(), seed), Some(scenario));
        }
    }
}

#[test]
fn leaders_change_and_clients_are_answered() {
    for pattern in Pattern::ALL {
        let reports = Vec::from_iter((0..40).map(|seed| run(&pattern.for_full_raft(seed), seed)));
        let count = |holds: fn(&RunReport) -> bool| reports.iter().filter(|report| holds(report)).count();
        assert_eq!(
            count(|report| report.verdict == Verdict::Ok && 0 < report.operations.ok),
            40,
            "{pattern:?}"
        );
        assert!(12 <= count(|report| 2 <= report.elections), "{pattern:?}");
    }
}

#[test]
fn messages_are_held_on_ordered_links_too() {
    let over_tcp = Capabilities { assumes_ordered_links: true, ..Capabilities::BASIC };
    let holds = |seed: &u64| {
        let rules = Pattern::Staged.generate(*seed, &over_tcp).rules;
        rules.iter().any(|rule| matches!(rule.verdict, crate::scenario::model::Verdict::Delay(_)))
    };
    assert!(20 <= (0..100).filter(holds).count());
}

#[test]
fn an_impairment_of_a_given_length_delays_the_messages_of_its_window_by_that() {
    use crate::base::time::Span;
    use language::schedule::{Impairment, Messages, Schedule};
    let mut schedule = Schedule::new(&Capabilities::BASIC);
    schedule.wait(Span::millis(10));
    let messages = Messages { within: Some(Span::millis(50)), ..Messages::to(1) };
    schedule.impair_for(&[Impairment::Hold(messages)], Span::millis(5));
    // This one is released before its window ends.
    schedule.impair(&[Impairment::Hold(Messages { to: Some(2), ..messages })]);
    schedule.wait(Span::millis(19));
    let rules = schedule.finish().1.into_iter().map(|rule| (rule.to, rule.before, rule.verdict));
    let expected = [(2, 30, 20), (1, 60, 5)].map(|(to, before, delay)| {
        (Some(to), Some(Span::millis(before)), crate::scenario::model::Verdict::Delay(Span::millis(delay)))
    });
    assert_eq!(Vec::from_iter(rules), expected);
}
