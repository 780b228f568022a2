//! What a branch keeps of its parent, and what it adds.

use super::short_runs::system_file;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_search::generators::{BranchPoint, WALK, WINDOWS};

/// All that can have an effect until `at`.
fn beginning(mut scenario: Scenario, at: Span) -> Scenario {
    scenario.timeline.retain(|event| event.at <= at);
    scenario.rules.retain(|rule| rule.after <= Some(at));
    scenario.fault_points.retain(|rule| rule.after <= Some(at));
    let rules = scenario.rules.iter_mut().map(|rule| &mut rule.before);
    for before in rules.chain(scenario.fault_points.iter_mut().map(|rule| &mut rule.before)).flatten() {
        *before = at.min(*before);
    }
    Scenario { name: String::new(), claim: String::new(), duration: at, ..scenario }
}

/// Each branch with its parent and its point. Each of a seed is the parent of the next one.
fn branches() -> Vec<(Scenario, BranchPoint, Scenario)> {
    let (system, mut all) = (system_file(&[1, 3, 5]), Vec::new());
    for (generator, seed) in (0..100).flat_map(|seed| [(&WALK, seed), (&WINDOWS, seed)]) {
        let (mut parent, mut points) = (generator.scenario(seed, &system), Vec::new());
        for depth in 0..3 {
            let earliest =
                points.last().map_or(parent.cluster.election_timeout_max * 2, |it: &BranchPoint| it.at);
            let at = Span::micros((earliest + (parent.duration - earliest) * (seed % 7 + 1) / 9).0 / 1_000);
            let point = BranchPoint { number: seed + depth, node: seed % parent.cluster.nodes + 1, at };
            points.push(point);
            let branch = generator.branch(seed, &system, &points);
            assert_eq!(system.validate(&branch), Ok(()), "{branch}");
            all.push((std::mem::replace(&mut parent, branch.clone()), point, branch));
        }
    }
    all
}

#[test]
fn a_branch_is_its_parent_until_its_point() {
    for (parent, BranchPoint { at, .. }, branch) in branches() {
        assert_ne!(parent.timeline, branch.timeline);
        assert_eq!(beginning(parent, at), beginning(branch, at));
    }
}

#[test]
fn many_branches_end_the_node_of_their_point_at_once() {
    let all = branches();
    let strikes = all.iter().filter(|(_, point, branch)| {
        let node = vec![seaworthy_engine::scenarios::scalar::Target::Node(point.node)];
        let endings = [Action::Kill(node.clone()), Action::Crash(node)];
        branch
            .timeline
            .iter()
            .any(|event| event.at == point.at + Span::micros(1) && endings.contains(&event.action))
    });
    assert!(all.len() < 15 * strikes.count());
}

#[test]
fn a_point_is_read_as_it_is_written_and_may_lie_outside_of_the_run() {
    let system = system_file(&[3]);
    for text in ["0,n0,0us", "17,n2,2345678us", "18446744073709551615,n99,18446744073709551us"] {
        let point: BranchPoint = text.parse().unwrap();
        assert_eq!(point.to_string(), text);
        assert_eq!(system.validate(&WALK.branch(1, &system, &[point])), Ok(()));
    }
    for text in ["", "1,2,3us", "1,n2,3", "1,n2,-3us", "1,n2,18446744073709552us"] {
        assert_eq!(text.parse::<BranchPoint>(), Err(()));
    }
}
