//! Adds learners that always stay on the first leader's side. Each fault of the leader's links hits their links too, and no fault
//! separates them from the leader. So a leader that is cut off from its voters still gets replies, which it must not count.

use super::draw::Weighted;
use super::schedule::rule_for_all;
use super::script::{FIRST_LEADER, Script};
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Rule, Verdict};
use seaworthy_engine::scenarios::scalar::{Target, targets};

const LEARNERS: Weighted<u64> = &[(1, 3), (2, 1)];

impl Script<'_> {
    /// Adds one or two such learners to a scenario whose timeline and rules are complete.
    pub(super) fn add_leaders_learners(&mut self) {
        let count = self.draw.of(LEARNERS);
        let Self { system, scenario, .. } = self;
        let has_declared_roles = !system.declaration.roles.0.is_empty();
        let has_room = scenario.cluster.servers() + count <= MAX_NODES;
        if !system.has(Feature::Learners) || has_declared_roles || !has_room {
            return;
        }
        let first_candidate = scenario.timeline.iter().find_map(|event| match event.action {
            Action::Campaign(Target::Node(node)) => Some(node),
            _ => None,
        });
        let leader = first_candidate.unwrap_or(FIRST_LEADER);
        let learners = insert_learners(scenario, count);
        let join_leader = |group: &mut Vec<Target>| {
            if group.contains(&Target::Node(leader)) {
                group.extend(targets(&learners));
            }
        };
        for event in &mut scenario.timeline {
            // An isolation becomes a partition, whose group the learners can join.
            if event.action == Action::Isolate(Target::Node(leader)) && system.supports(FaultKind::Partition)
            {
                event.action = Action::Partition { groups: vec![vec![Target::Node(leader)]] };
            }
            match &mut event.action {
                Action::Partition { groups } => groups.iter_mut().for_each(join_leader),
                Action::Cut { from, to } | Action::Sever { between: from, and: to } => {
                    join_leader(from);
                    join_leader(to);
                }
                _ => {}
            }
        }
        share_rules(scenario, leader, &learners);
    }
}

/// Adds learners with the numbers after the other members, and renumbers the spares. Returns the learners.
fn insert_learners(scenario: &mut Scenario, count: u64) -> Vec<u64> {
    let members = scenario.cluster.nodes;
    let renumber = |target| match target {
        Target::Node(node) if members < node => Target::Node(node + count),
        other => other,
    };
    for event in &mut scenario.timeline {
        if let Some(action) = event.action.map_targets(&mut |target| vec![renumber(target)]).pop() {
            event.action = action;
        }
    }
    for rule in &mut scenario.rules {
        rule.from = rule.from.map(renumber);
        rule.to = rule.to.map(renumber);
    }
    let learners = Vec::from_iter(members + 1..=members + count);
    scenario.cluster.nodes += count;
    scenario.cluster.learners.extend(&learners);
    learners
}

/// Copies each rule about the leader's links for each learner, and exempts the links between them and the leader from all rules.
fn share_rules(scenario: &mut Scenario, leader: u64, learners: &[u64]) {
    let leader = Target::Node(leader);
    let learners = targets(learners);
    let involves_leader = |rule: &Rule| [rule.from, rule.to].contains(&Some(leader));
    if !scenario.rules.iter().any(involves_leader) {
        return;
    }
    let deliver = |from, to| Rule {
        from: Some(from),
        to: Some(to),
        ..rule_for_all(scenario.duration, Verdict::Deliver)
    };
    let mut rules = Vec::new();
    for &learner in &learners {
        rules.push(deliver(leader, learner));
        rules.push(deliver(learner, leader));
    }
    for rule in &scenario.rules {
        let mut nodes = vec![leader];
        if involves_leader(rule) {
            nodes.extend(&learners);
        }
        for node in nodes {
            let replace_leader = |end| if end == Some(leader) { Some(node) } else { end };
            let copy = Rule { from: replace_leader(rule.from), to: replace_leader(rule.to), ..rule.clone() };
            if !rules.iter().any(|earlier| earlier.covers(&copy)) {
                rules.push(copy);
            }
        }
    }
    scenario.rules = rules;
}
