//! The properties and rules that a run or a sweep has not judged, and why.

mod gaps;

pub use gaps::ANSWER_PROPERTIES;

use crate::base::collections::sorted_map::SortedMap;
use crate::base::excuse::Excuse;
use crate::base::property::PropertyRule;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// How many names a report lists for one excuse. With more, it only gives their number.
const NAMES_MAX: usize = 8;

/// The name of a property or a rule.
type Name = Cow<'static, str>;

/// The excuses of one run, or their sums. It has only properties that `list properties` shows, or that are switched off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotJudged {
    /// How many runs skipped each check, by excuse, as in `{"catch_up":{"lost_messages":12}}`. A run counts towards one
    /// excuse per check. `seaworthy explain excuses` describes them.
    #[serde(rename = "not_judged", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub excuses: BTreeMap<Name, BTreeMap<Excuse, u64>>,
    /// The properties and rules that no run checked. `None` if there were no runs.
    #[serde(rename = "never_judged", default, skip_serializing_if = "Option::is_none")]
    never: Option<BTreeSet<Name>>,
    /// The number of runs in which clients sent requests, but never received an answer.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub runs_without_answer: u64,
    /// The properties that one run has violated on its way to the violation that its scenario expects. Empty for a sweep.
    #[serde(skip)]
    pub passed: Vec<&'static str>,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl NotJudged {
    /// Collects the excuses of one run. If a property has several, the first one counts.
    pub fn of_run(excuses: impl Iterator<Item = (&'static str, Excuse)>, lacks_answer: bool) -> Self {
        let mut all = BTreeMap::new();
        let mut never = BTreeSet::new();
        for (name, excuse) in excuses {
            if never.insert(Cow::Borrowed(name)) {
                all.entry(Cow::Borrowed(name)).or_insert_with(BTreeMap::new).insert(excuse, 1);
            }
        }
        Self {
            excuses: all,
            never: Some(never),
            runs_without_answer: lacks_answer.into(),
            passed: Vec::new(),
        }
    }

    /// Replaces the excuse `ShortRun` with `Undecided`, after an apparent violation has turned out to be an exceeded limit.
    pub fn blame_limit(&mut self) {
        for counts in self.excuses.values_mut() {
            if let Some(count) = counts.remove(&Excuse::ShortRun) {
                counts.insert(Excuse::Undecided, count);
            }
        }
    }

    /// Notes that the run has gone on past a violation of this property, which was therefore judged.
    pub(crate) fn remove(&mut self, name: &'static str) {
        self.passed.push(name);
        self.excuses.remove(name);
        if let Some(never) = &mut self.never {
            never.remove(name);
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (name, counts) in &other.excuses {
            match self.excuses.get_mut(name) {
                Some(sums) => {
                    for (excuse, count) in counts {
                        *sums.entry(*excuse).or_default() += count;
                    }
                }
                None => {
                    self.excuses.insert(name.clone(), counts.clone());
                }
            }
        }
        // A check stays never judged only if the other runs have not judged it either.
        if let Some(others) = &other.never {
            self.never.get_or_insert_with(|| others.clone()).retain(|name| others.contains(name));
        }
        self.runs_without_answer += other.runs_without_answer;
    }

    /// Each property that no run has judged, with its most frequent excuse.
    pub fn never(&self) -> impl Iterator<Item = (&str, Excuse)> {
        self.never.iter().flatten().filter_map(|name| {
            let (excuse, _) = self.excuses.get(name)?.iter().max_by_key(|(_, count)| **count)?;
            Some((name.as_ref(), *excuse))
        })
    }

    /// Whether the runs counted their excuses. Results stored by the earliest releases did not.
    pub fn is_counted(&self) -> bool {
        self.never.is_some()
    }

    /// The excuses worth showing. This omits properties that don't apply, and rules that are already covered by their
    /// property.
    fn listed(&self) -> impl Iterator<Item = (&str, Excuse)> {
        self.never().filter(|(name, excuse)| match excuse {
            Excuse::NotApplicable => false,
            // A rule that is switched off by its own name is listed even beside its property.
            Excuse::SwitchedOff => true,
            _ => !self.is_rule_of_unjudged_property(name),
        })
    }

    fn is_rule_of_unjudged_property(&self, name: &str) -> bool {
        let Some((property, _)) = name.split_once('.') else { return false };
        self.never.iter().flatten().any(|other| other == property) && PropertyRule::named(name).is_ok()
    }

    /// Formats the listed excuses, for example
    /// `catch_up, answer_rate (lost messages); availability (no working quorum)`. Returns `None` if every applicable
    /// property was checked.
    pub fn text(&self) -> Option<String> {
        by_excuse(self.listed())
    }
}

/// Lists the checks in one group per excuse. Returns `None` if there are none.
fn by_excuse<'a>(checks: impl Iterator<Item = (&'a str, Excuse)>) -> Option<String> {
    let mut groups = SortedMap::<Excuse, Vec<&str>>::new();
    for (name, excuse) in checks {
        groups.get_or_default(excuse).push(name);
    }
    let group = |(excuse, names): (&Excuse, &Vec<&str>)| match names.len() {
        ..=NAMES_MAX => format!("{} ({})", names.join(", "), excuse.words()),
        count => format!("{count} checks ({})", excuse.words()),
    };
    (!groups.is_empty()).then(|| Vec::from_iter(groups.iter().rev().map(group)).join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sweep_names_what_no_run_has_judged_and_counts_every_excuse() {
        let run = |excuses: &[(&'static str, Excuse)]| NotJudged::of_run(excuses.iter().copied(), false);
        let mut sweep = NotJudged::default();
        sweep.add(&run(&[("catch_up", Excuse::CutLink), ("availability", Excuse::NoQuorum)]));
        assert_eq!(sweep.text().unwrap(), "catch_up (a cut link); availability (no working quorum)");
        sweep.add(&NotJudged::default());
        (0..2).for_each(|_| sweep.add(&run(&[("catch_up", Excuse::ShortRun)])));
        assert_eq!(sweep.text().unwrap(), "catch_up (too short a run)");
        assert_eq!(
            serde_json::to_string(&sweep).unwrap(),
            r#"{"not_judged":{"availability":{"no_quorum":1},"catch_up":{"short_run":2,"cut_link":1}},"never_judged":["catch_up"]}"#
        );
        sweep.add(&run(&[]));
        assert_eq!(sweep.text(), None);
    }
}
