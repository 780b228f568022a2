//! Decides whether a fault point fires.
//!
//! Each time a node reaches a fault point, it asks whether the point fires. This module calls that a question.
//!
//! The answer depends only on the earlier questions and on one random number for the whole run, so it is known before the
//! step begins. That lets us tell a system in another process in advance. It also means that adding a question doesn't
//! change any other random decision.

use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use seaworthy_shared_types::{CodePlace, PlaceUse};
use std::ops::Range;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Probabilities are given in parts per million.
const MILLION: u64 = 1_000_000;

/// A question is hashed as one number, whose lowest bits are the node's number.
const NODE_BITS: u32 = 8;

/// A rule of the scenario that says when a fault point fires.
#[derive(Debug)]
pub struct Trigger {
    pub(crate) name: String,
    /// The only node at which it fires, or `None` for all nodes.
    pub(crate) node: Option<u64>,
    pub(crate) times: Range<Time>,
    /// If set, only this matching question can fire it, counted from 1.
    pub(crate) nth: Option<u64>,
    /// The probability, in parts per million.
    pub(crate) ppm: u32,
    /// How many questions have matched this trigger's name, node and times so far.
    pub(crate) matched: u64,
    pub(crate) fired: bool,
    pub place: Option<CodePlace>,
    /// Whether that place in the code could be used. If the hosts disagree, this is the best of their reports.
    pub place_use: Option<PlaceUse>,
}

impl Trigger {
    fn matches(&self, name: &str, node: NodeId, now: Time) -> bool {
        self.name == name && self.node.is_none_or(|only| only == node.get()) && self.times.contains(&now)
    }
}

/// The counts of a fault point that some node has reached.
#[derive(Debug)]
pub struct Point {
    pub(crate) name: String,
    /// How often each node has asked, indexed by the node's number.
    pub(crate) asked: Vec<u64>,
    pub fired: u64,
}

/// One occasion on which a fault point fired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Firing {
    pub name: String,
    pub node: NodeId,
    /// How many times this node has evaluated the fault point, including this time.
    pub nth: u64,
    pub at: Time,
}

/// The fault points of a run. By default none fires.
#[derive(Debug)]
pub struct FaultPoints {
    pub triggers: Vec<Trigger>,
    pub(crate) seed: u64,
    /// Whether faults have not begun yet. Questions are counted all the same.
    pub(crate) withheld: bool,
    /// Whether all faults have ended.
    pub ended: bool,
    /// The node that takes the current step.
    pub node: NodeId,
    pub(crate) now: Time,
    pub points: Vec<Point>,
}

impl Default for FaultPoints {
    fn default() -> Self {
        Self {
            triggers: Vec::new(),
            seed: 0,
            withheld: false,
            ended: false,
            node: NodeId::new(1),
            now: Time::ZERO,
            points: Vec::new(),
        }
    }
}

impl FaultPoints {
    /// Whether any node has reached this point.
    pub(crate) fn knows(&self, name: &str) -> bool {
        self.points.iter().any(|point| point.name == name)
    }

    /// Whether a point that has fired can do so again at `node`, at some time from `now` on.
    pub(crate) fn can_fire_again(&self, node: NodeId, now: Time) -> bool {
        let is_open = |trigger: &Trigger| {
            trigger.fired && now < trigger.times.end && trigger.nth.is_none_or(|nth| trigger.matched < nth)
        };
        let applies = |trigger: &&Trigger| trigger.node.is_none_or(|only| only == node.get());
        !self.ended && self.triggers.iter().filter(applies).any(is_open)
    }

    /// Whether this point will fire the next time that the current node reaches it.
    pub fn would_fire(&self, name: &str) -> bool {
        self.next_to_fire(name).next().is_some()
    }

    /// Returns the triggers that will fire the next time that the current node reaches this point.
    pub fn next_to_fire(&self, name: &str) -> impl Iterator<Item = &Trigger> {
        let nth = self.questions(name) + 1;
        self.triggers.iter().filter(move |trigger| self.fires(trigger, name, nth))
    }

    /// How often the current node has asked at this point.
    pub fn questions(&self, name: &str) -> u64 {
        let point = self.points.iter().find(|point| point.name == name);
        point.and_then(|point| point.asked.get(self.node.get() as usize)).map_or(0, |asked| *asked)
    }

    /// Counts a question of the current node, and answers it.
    pub(crate) fn ask(&mut self, name: &str) -> Option<Firing> {
        let position = self.find_or_add(name);
        let Self { node, now, .. } = *self;
        let number = node.get() as usize;
        let asked = &mut self.points[position].asked;
        asked.resize(asked.len().max(number + 1), 0);
        asked[number] += 1;
        let nth = asked[number];
        let mut fired = false;
        for index in 0..self.triggers.len() {
            let fires = self.fires(&self.triggers[index], name, nth);
            let trigger = &mut self.triggers[index];
            trigger.matched += u64::from(trigger.matches(name, node, now));
            trigger.fired |= fires;
            fired |= fires;
        }
        if !fired {
            return None;
        }
        self.points[position].fired += 1;
        Some(Firing { name: name.to_owned(), node, nth, at: now })
    }

    /// The position of a point in `points`.
    fn find_or_add(&mut self, name: &str) -> usize {
        if let Some(position) = self.points.iter().position(|point| point.name == name) {
            return position;
        }
        self.points.push(Point { name: name.to_owned(), asked: Vec::new(), fired: 0 });
        self.points.len() - 1
    }

    /// Whether `trigger` fires on the current node's `nth` question. `trigger.matched` must not include that question yet.
    fn fires(&self, trigger: &Trigger, name: &str, nth: u64) -> bool {
        let draw = || {
            let point_seed = xxh3_64_with_seed(name.as_bytes(), self.seed);
            let question = nth << NODE_BITS | self.node.get();
            xxh3_64_with_seed(&question.to_le_bytes(), point_seed) % MILLION
        };
        !self.ended
            && !self.withheld
            && trigger.matches(name, self.node, self.now)
            && trigger.nth.is_none_or(|wanted| wanted == trigger.matched + 1)
            && draw() < u64::from(trigger.ppm)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(trigger: Trigger) -> FaultPoints {
        FaultPoints { triggers: vec![trigger], ..FaultPoints::default() }
    }

    fn always() -> Trigger {
        let times = Time::ZERO..Time(u64::MAX);
        Trigger {
            name: "a".into(),
            node: None,
            times,
            nth: None,
            ppm: 1_000_000,
            matched: 0,
            fired: false,
            place: None,
            place_use: None,
        }
    }

    #[test]
    fn nth_counts_only_questions_that_match_name_node_and_time() {
        let mut points = with(Trigger { node: Some(2), times: Time(5)..Time(9), nth: Some(2), ..always() });
        let questions = [("a", 2, 4), ("a", 2, 5), ("b", 2, 6), ("a", 1, 6), ("a", 2, 7), ("a", 2, 8)];
        let answers = questions.map(|(name, node, now)| {
            points.node = NodeId::new(node);
            points.now = Time(now);
            points.ask(name).map(|firing| firing.nth)
        });
        assert_eq!(answers, [None, None, None, None, Some(3), None]);
    }

    #[test]
    fn a_point_fires_with_its_probability_and_each_answer_is_known_in_advance() {
        let mut points = with(Trigger { ppm: 250_000, ..always() });
        let mut fired = 0;
        for _ in 0..2_000 {
            let announced = points.would_fire("a");
            assert_eq!(points.ask("a").is_some(), announced);
            fired += u32::from(announced);
        }
        assert!((430..570).contains(&fired), "{fired}");
    }

    #[test]
    fn no_point_fires_after_all_faults_have_ended() {
        let mut points = with(always());
        assert!(points.ask("a").is_some());
        points.ended = true;
        assert_eq!(points.ask("a"), None);
    }
}
