use super::*;
use crate::base::observation::Promise;
use crate::interface::replica::MessageKind;
use proptest::prelude::*;
use seaworthy_core::types::{EntryId, Term};

fn network(fields: &str) -> (Scenario, Network) {
    let text = format!(r#"{{"name": "net", "claim": "a test"{fields}}}"#);
    let scenario: Scenario = serde_json::from_str(&text).expect("a valid scenario");
    let network = Network::new(&scenario);
    (scenario, network)
}

fn n(number: u64) -> NodeId {
    NodeId::new(number)
}

fn message(from: u64, to: u64) -> MessageFacts {
    MessageFacts {
        from: n(from),
        to: n(to),
        term: Term(1),
        kind: MessageKind::AppendEntries,
        promise: Promise::Lead,
        about: EntryId::ZERO,
        entries: 0,
        granted: false,
    }
}

#[test]
fn later_messages_wait_for_a_held_one_only_if_the_system_assumes_ordered_links() {
    let arrivals = |is_assumed| {
        let (_, mut network) = network(
            r#", "network": {"latency": {"constant": "1ns"}, "fifo": true},
               "rules": [{"before": "5ns", "verdict": {"delay": "100ns"}}]"#,
        );
        if is_assumed {
            network.order_links();
        }
        [0, 10, 200].map(|now| {
            network.route(Time(now), &message(1, 2), &mut Randomness::seeded(0)).arrival.unwrap().0
        })
    };
    assert_eq!(arrivals(false), [100, 11, 201]);
    assert_eq!(arrivals(true), [100, 100, 201]);
}

#[test]
fn a_nemesis_ends_only_its_own_cuts_and_the_timeline_ends_all() {
    let (_, mut network) = network("");
    let first = Owner::Nemesis(0);
    let second = Owner::Nemesis(1);
    assert!(network.cut(first, n(1), n(2)));
    assert!(!network.cut(first, n(1), n(2)), "cut already");
    assert!(network.cut(second, n(1), n(2)));
    assert!(network.cut(second, n(3), n(2)));
    assert!(!network.is_cut(n(2), n(1)), "a cut has a direction");

    assert_eq!(network.heal(first), 0, "the other nemesis still cuts the link");
    assert!(network.is_cut(n(1), n(2)));
    assert_eq!(network.heal(second), 2);
    assert!(!network.is_cut(n(1), n(2)) && !network.is_cut(n(3), n(2)));

    network.cut(first, n(1), n(2));
    network.cut(Owner::Timeline, n(2), n(3));
    assert_eq!(network.heal(Owner::Timeline), 2);
}

#[test]
fn a_node_is_never_cut_off_from_itself() {
    let (_, mut network) = network("");
    assert!(!network.cut(Owner::Timeline, n(2), n(2)));
    assert!(!network.is_cut(n(2), n(2)));
}

proptest! {
    #[test]
    fn a_link_carries_messages_if_and_only_if_no_owner_cuts_it(
        steps in prop::collection::vec((any::<bool>(), 0usize..4, 1u64..4, 1u64..4), 0..60),
    ) {
        let (_, mut network) = network("");
        let mut model: Vec<(usize, u64, u64)> = Vec::new();
        for (cuts, number, from, to) in steps {
            let owner = if number == 0 { Owner::Timeline } else { Owner::Nemesis(number) };
            if cuts {
                network.cut(owner, n(from), n(to));
                model.push((number, from, to));
            } else {
                network.heal(owner);
                model.retain(|(other, ..)| number != 0 && *other != number);
            }
            for from in 1..4 {
                for to in 1..4 {
                    let cut = from != to && model.iter().any(|entry| (entry.1, entry.2) == (from, to));
                    prop_assert_eq!(network.is_cut(n(from), n(to)), cut);
                }
            }
        }
    }
}

#[test]
fn messages_of_a_fifo_link_never_overtake_each_other() {
    let (_, mut network) = network(r#", "network": {"fifo": true, "duplicate": 0.2}"#);
    let mut random = Randomness::seeded(3);
    let mut last = Time::ZERO;
    for now in (0..500).map(|number| Time(number * 100_000)) {
        let route = network.route(now, &message(1, 2), &mut random);
        for arrival in [Some(route.arrival.expect("this network loses no messages")), route.second_arrival]
            .into_iter()
            .flatten()
        {
            assert!(last <= arrival);
            last = arrival;
        }
    }
}

#[test]
fn cuts_and_rules_do_not_change_the_random_draws_of_later_messages() {
    let lossy = r#", "network": {"loss": 0.2, "duplicate": 0.2}"#;
    let ruled = r#", "network": {"loss": 0.2, "duplicate": 0.2}, "rules": [{"nth": 2, "verdict": "drop"}]"#;
    let routes = |fields: &str, cut: bool| {
        let (_, mut network) = network(fields);
        let mut random = Randomness::seeded(7);
        let mut routes = Vec::new();
        for number in 0..40 {
            if cut && number == 3 {
                network.cut(Owner::Timeline, n(1), n(2));
            }
            if number == 5 {
                network.heal(Owner::Timeline);
            }
            routes.push(network.route(Time(number), &message(1, 2), &mut random));
        }
        routes.split_off(5)
    };
    assert_eq!(routes(lossy, false), routes(lossy, true));
    assert_eq!(routes(lossy, false), routes(ruled, false));
}

#[test]
fn a_rule_overrides_random_loss_but_not_a_cut() {
    let fields = r#", "network": {"loss": 1, "latency": {"constant": "2ms"}},
        "rules": [{"to": 2, "verdict": "deliver"}, {"to": 3, "verdict": {"delay": "1s"}}]"#;
    let (_, mut network) = network(fields);
    let mut random = Randomness::seeded(1);
    let mut arrival = |network: &mut Network, from, to| {
        let route = network.route(Time(0), &message(from, to), &mut random);
        route.arrival
    };
    assert_eq!(arrival(&mut network, 1, 2), Ok(Time(2_000_000)));
    assert_eq!(arrival(&mut network, 1, 3), Ok(Time(1_000_000_000)));
    assert_eq!(arrival(&mut network, 2, 1), Err(LossCause::Random));
    network.cut(Owner::Nemesis(0), n(1), n(2));
    assert_eq!(arrival(&mut network, 1, 2), Err(LossCause::Cut));
}

#[test]
fn a_link_keeps_its_own_settings_until_faults_end() {
    let fields = r#", "network": {"latency": {"constant": "1ms"},
        "links": [{"from": 1, "to": 2, "latency": {"constant": "9ms"}, "loss": 1}]}"#;
    let (scenario, mut network) = network(fields);
    let mut random = Randomness::seeded(1);
    network.set_loss(Ppm::ZERO);
    network.set_latency(&Distribution::Constant(crate::base::time::Span::millis(4)));
    let mut arrival =
        |network: &mut Network, to| network.route(Time(0), &message(1, to), &mut random).arrival;
    assert_eq!(arrival(&mut network, 2), Err(LossCause::Random));
    assert_eq!(arrival(&mut network, 3), Ok(Time(4_000_000)));
    network.end_faults(&scenario);
    assert_eq!(arrival(&mut network, 2), Ok(Time(9_000_000)));
    assert_eq!(arrival(&mut network, 3), Ok(Time(1_000_000)));
}

#[test]
fn duplicates_do_not_put_an_ordered_link_ever_further_behind() {
    let (_, mut network) =
        network(r#", "network": {"latency": {"constant": "10ms"}, "fifo": true, "duplicate": 1.0}"#);
    let random = &mut Randomness::seeded(1);
    for now in (0..1_000).map(|millis| Time::ZERO + Span::millis(millis)) {
        let route = network.route(now, &message(1, 2), random);
        assert!(route.second_arrival.unwrap() - now < Span::millis(50));
    }
}
