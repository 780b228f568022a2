//! Shrinking keeps the cause of a failure.

use proptest::prelude::*;
use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::internal::built_in::run;
use seaworthy_sim::internal::shrink::{Options, ShrunkScenario, shrink};
use seaworthy_sim::report::Verdict;
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::{self, Distribution};
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use std::num::NonZeroUsize;

/// Bugs that show within a short run.
const BUGS: [&str; 4] =
    ["no_up_to_date_check", "follower_reads_locally", "vote_not_persisted", "truncates_always"];

prop_compose! {
    /// Disks and links from much faster to slower than those that the shrinker prefers.
    fn scenarios()(
        [latency, link, client, sync, disk] in prop::array::uniform5((4..13).prop_map(|power| 3 << power)),
        fifo in any::<bool>(),
        drift in -1000..1000,
        bugs in prop::sample::subsequence(BUGS.to_vec(), 1..=2),
    ) -> Scenario {
        let text = format!(r#"{{"name": "a", "claim": "It holds.", "duration": "1s", "injected": {bugs:?},
            "network": {{"latency": {{"uniform": {{"min": "10us", "max": "{latency}us"}}}}, "client_latency": "{client}us",
                "fifo": {fifo}, "loss": 0.05, "links": [{{"from": 1, "to": 2, "latency": "{link}us"}}]}},
            "disk": {{"sync": "{sync}us", "files": false, "nodes": [{{"node": 2, "sync": "{disk}us"}}]}},
            "clocks": [{{"node": 1, "drift_ppm": {drift}}}],
            "workload": {{"clients": 2, "keys": 1, "reads": {{"follower": 1}}}},
            "nemesis": {{"fault": "crash_leader", "every": "200ms", "for": "50ms"}}}}"#);
        parse("a.json", &text).unwrap()
    }
}

fn longest(distribution: &Distribution) -> u64 {
    match distribution {
        Distribution::Constant(span) | Distribution::Uniform { max: span, .. } => span.0,
        other => panic!("the original has no {other:?}"),
    }
}

/// Measures of the environment, each of which is worse if it is higher.
fn measures(scenario: &Scenario) -> [u64; 8] {
    let Scenario { network, disk, clocks, rules, .. } = scenario;
    let links = network.links.iter().flat_map(|link| &link.latency).chain([&network.latency]).map(longest);
    let delays =
        rules.iter().map(|rule| if let model::Verdict::Delay(span) = rule.verdict { span.0 } else { 0 });
    [
        longest(&disk.sync),
        disk.nodes.iter().map(|own| longest(&own.sync)).fold(longest(&disk.sync), u64::max),
        longest(&network.latency),
        links.chain(delays).max().unwrap(),
        longest(&network.client_latency),
        (network.loss.get() + network.duplicate.get()).into(),
        u64::from(!network.fifo) + rules.iter().filter(|rule| rule.nth.is_none()).count() as u64,
        clocks.iter().map(|clock| clock.drift_ppm.unsigned_abs() + clock.offset.0).sum(),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: short_or_full(plain_or_gate(1, 3), 8), max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn the_result_has_no_worse_environment_and_needs_the_same_bugs(original in scenarios(), seed in 0..1000_u64) {
        let passes = |scenario: &Scenario, seed| run(scenario, seed).verdict == Verdict::Ok;
        prop_assume!(!passes(&original, seed) && passes(&original.without_bugs(), seed));
        let simulator = &Simulator::default();
        let jobs = NonZeroUsize::MIN;
        let options = Options { simulator, jobs, candidates: 800, stop: &|| false, progress: &|_| {} };
        let ShrunkScenario { scenario, seed: new_seed, .. } = shrink(&original, seed, &options).unwrap();
        prop_assert!(run(&scenario, new_seed).steps <= run(&original, seed).steps, "{scenario}");
        let new = measures(&scenario);
        let old = measures(&original);
        prop_assert!(new.iter().zip(&old).all(|(new, old)| new <= old), "{new:?} {old:?}\n{scenario}");
        for bug in &original.injected {
            let injected = Vec::from_iter(original.injected.iter().filter(|other| *other != bug).cloned());
            let without = |scenario: &Scenario| Scenario { injected: injected.clone(), ..scenario.without_bugs() };
            prop_assert!(!passes(&without(&original), seed) || passes(&without(&scenario), new_seed), "{scenario}");
        }
    }
}
