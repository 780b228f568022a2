//! The suspects of a run or a sweep: things that are probably bugs, but that a correct system might do too.

use super::Gap;
use crate::base::property::{Evidence, PropertyRule, rule};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

/// How many suspects are kept. A program that puts random words into its errors could otherwise add one with every line.
const SUSPECTS_MAX: usize = 100;

/// One kind of suspicious event, however often it happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspect {
    /// The suspect's id, such as `suspect.failed_stop-3fa91c07`.
    pub id: String,
    /// The coarser id that an earlier release gave it. Listing that one accepts it too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_id: Option<String>,
    /// Whether the file of known causes lists only its `former_id`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_known_by_former_id: bool,
    /// The suspect's rule.
    pub rule: &'static PropertyRule,
    /// What happened in the example run, in one line.
    pub headline: String,
    /// How many runs showed it.
    pub runs: u64,
    /// The step at which the example run first showed it. A sweep keeps the run in which that came earliest.
    pub step: u64,
    /// In a sweep, the command-line argument that selects the example's scenario.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub argument: Option<String>,
    /// In a sweep, the example's seed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// The folder in which the example was saved, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub artifact: Option<String>,
    /// The reason that the file of known causes gives for it, if it is listed there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known: Option<String>,
}

/// Suspects, the most likely bug first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspects {
    /// Up to 100 suspects, the most likely bug first.
    #[serde(rename = "suspects", default, skip_serializing_if = "Vec::is_empty")]
    pub ranked: Vec<Suspect>,
    /// Whether further suspects were dropped.
    #[serde(rename = "has_more_suspects", default, skip_serializing_if = "std::ops::Not::not")]
    has_more: bool,
}

/// Computes a suspect's id. Users commit these ids to their files of known causes, so the inputs of the hash must not change.
pub fn suspect_id(rule: &PropertyRule, evidence: &Evidence) -> String {
    let role = evidence.role.as_deref().unwrap_or_default();
    let templates = evidence.templates.0.as_deref().unwrap_or_default().join("\n");
    let hash = xxh3_64(format!("{}\0{role}\0{templates}", rule.name).as_bytes()) as u32;
    format!("{}-{hash:08x}", rule.name)
}

/// Returns the id that an earlier release gave this suspect, if it was different.
pub fn former_suspect_id(rule: &PropertyRule, evidence: &Evidence) -> Option<String> {
    evidence.former.0.as_ref().map(|former| suspect_id(rule, &former.evidence))
}

impl Suspect {
    /// The id in the file of known causes that its own id should replace.
    #[doc(hidden)]
    pub fn outdated_id(&self) -> Option<&String> {
        if self.is_known_by_former_id { self.former_id.as_ref() } else { None }
    }

    /// Advises the user to replace its outdated id, if it has one.
    #[doc(hidden)]
    pub fn replacement(&self) -> Option<String> {
        let outdated = self.outdated_id()?;
        Some(format!(
            "The id {outdated} is too coarse: it may cover several bugs. Replace it with {}",
            self.id
        ))
    }

    /// Adds the runs of an equal suspect, and keeps the earlier of the two examples.
    fn merge(&mut self, other: &Self) {
        let runs = self.runs.saturating_add(other.runs);
        let reason = self.known.take().max(other.known.clone());
        let is_known_by_former_id = self.is_known_by_former_id || other.is_known_by_former_id;
        if other.example_order() < self.example_order() {
            self.clone_from(other);
        }
        self.is_known_by_former_id = is_known_by_former_id;
        self.runs = runs;
        self.known = reason;
    }

    /// Orders two examples of one suspect, whatever the order in which their runs were counted.
    fn example_order(&self) -> (u64, &Option<String>, Option<u64>) {
        (self.step, &self.argument, self.seed)
    }

    /// Rules are listed from the most to the least reliable. Within a rule, what happens in most runs is more likely to be normal.
    fn rank(&self) -> (Option<usize>, u64, &str) {
        (rule::OF_SUSPECTS.iter().position(|rule| *rule == self.rule), self.runs, &self.id)
    }
}

impl Suspects {
    /// Notes a suspect of one run, unless the run has already shown it.
    pub(crate) fn note(&mut self, suspect: Suspect) {
        if self.ranked.iter().all(|other| other.id != suspect.id) {
            self.ranked.push(suspect);
            self.limit_and_rank();
        }
    }

    /// Adds the suspects of another run or shard.
    pub fn add(&mut self, other: &Self) {
        self.has_more |= other.has_more;
        if other.ranked.is_empty() {
            return;
        }
        for suspect in &other.ranked {
            match self.ranked.iter_mut().find(|other| other.id == suspect.id) {
                Some(sum) => sum.merge(suspect),
                None => self.ranked.push(suspect.clone()),
            }
        }
        self.limit_and_rank();
    }

    /// The suspects of one run, with that run as their example.
    pub fn found_in(&self, argument: &str, seed: u64) -> Self {
        let mut suspects = self.clone();
        for suspect in &mut suspects.ranked {
            suspect.argument = Some(argument.to_owned());
            suspect.seed = Some(seed);
        }
        suspects
    }

    /// The reason why these suspects leave the verdict undecided, or `None` if the user has listed all of them as known.
    pub fn doubt(&self) -> Option<Gap> {
        match self.ranked.iter().filter(|suspect| suspect.known.is_none()).count() {
            0 => self.gap(),
            1 => Some(Gap::new("1 suspect", "Fix it, or list its id in the known causes if it is harmless.")),
            count => Some(Gap::new(
                format!("{count} suspects"),
                "Fix them, and list the ids of the harmless ones in the known causes.",
            )),
        }
    }

    pub fn gap(&self) -> Option<Gap> {
        self.has_more.then(|| Gap {
            what: format!("there were more than {SUSPECTS_MAX} suspects, and the rest were dropped"),
            remedy: "Fix the listed ones, or switch off the noisiest rule with --without.".to_owned(),
        })
    }

    /// Drops suspects by their ids rather than by their counts, so that shards keep the same ones as the whole sweep.
    fn limit_and_rank(&mut self) {
        if SUSPECTS_MAX < self.ranked.len() {
            self.ranked.sort_by(|one, other| hash_of(one).cmp(hash_of(other)));
            self.ranked.truncate(SUSPECTS_MAX);
            self.has_more = true;
        }
        self.ranked.sort_by(|one, other| one.rank().cmp(&other.rank()));
    }
}

/// The id without its rule, so that one noisy rule does not push out all the others.
fn hash_of(suspect: &Suspect) -> &str {
    suspect.id.strip_prefix(suspect.rule.name).unwrap_or(&suspect.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(seed: u64, step: u64, suspects: &[(&'static PropertyRule, &str)]) -> Suspects {
        let mut all = Suspects::default();
        for (rule, name) in suspects {
            all.note(Suspect {
                id: format!("{}-{name}", rule.name),
                former_id: None,
                is_known_by_former_id: false,
                rule,
                headline: format!("{name} in seed {seed}"),
                runs: 1,
                step,
                argument: None,
                seed: None,
                artifact: None,
                known: None,
            });
        }
        all.found_in("walk", seed)
    }

    fn sum<'a>(runs: impl Iterator<Item = &'a Suspects>) -> Suspects {
        let mut sum = Suspects::default();
        runs.for_each(|run| sum.add(run));
        sum
    }

    #[test]
    fn a_sweep_counts_runs_keeps_the_shortest_example_and_ranks_by_rule_and_rarity() {
        let common = (rule::FAILED_STOP, "a");
        let runs = [
            run(1, 90, &[common, common, (rule::FAILED_STOP, "b")]),
            run(2, 40, &[common]),
            run(3, 70, &[common, (rule::HALF_DONE_REQUEST, "c")]),
        ];
        let sweep = sum(runs.iter());
        let rows = Vec::from_iter(sweep.ranked.iter().map(|it| (it.headline.as_str(), it.runs)));
        assert_eq!(rows, [("c in seed 3", 1), ("b in seed 1", 1), ("a in seed 2", 3)]);
        assert_eq!(sum(runs.iter().rev()), sweep);
        assert!(sweep.gap().is_none());
    }

    #[test]
    fn too_many_suspects_are_reported_and_the_same_ones_stay_in_any_order() {
        let runs = Vec::from_iter(
            (0..300).map(|seed| run(seed, 1, &[(rule::FAILED_STOP, &(seed % 150).to_string())])),
        );
        let sweep = sum(runs.iter());
        assert_eq!(sweep.ranked.len(), SUSPECTS_MAX);
        assert!(sweep.ranked.iter().all(|suspect| suspect.runs == 2) && sweep.gap().is_some());
        assert_eq!(sum(runs.iter().rev()), sweep);
    }
}
