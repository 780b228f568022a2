//! Tracks which values of a system file's settings the runs have tried, alone and in pairs, and reports the untried ones.

use super::not_judged::Gap;
use crate::base::declarations::server_design::DeclaredServer;
use crate::base::text::safe_text::Shell;
use crate::base::text::short_text::{first_items, grouped, listed};
use seaworthy_printed::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Roughly how many characters the list in one gap may take.
const LIST_WIDTH: usize = 400;

/// How many characters of one value are shown.
const VALUE_MAX: usize = 100;

/// The most combinations that are kept from undecided runs. With more, the settings are unlikely to be the cause.
const UNDECIDED_MAX: usize = 5;

const REMEDY: &str = "A sweep of random scenarios goes through the values and their pairs in turn, so give it more runs. \
                      You can also choose values in a scenario's `settings`.";

/// For each setting, some of its values.
type Values = BTreeMap<String, BTreeSet<String>>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TriedSettings {
    /// The values that the system file lists.
    declared: Values,
    /// For each setting and each value that a run has used: the values of the later settings that were used together with it.
    tried: BTreeMap<String, BTreeMap<String, Values>>,
    /// For each setting, the parts of the system file that replace its value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    overridden: BTreeMap<String, Vec<String>>,
    /// The combinations with which runs were undecided, each as `A=1 and B=2`. It keeps one more than a gap shows.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    undecided: BTreeSet<String>,
}

impl TriedSettings {
    /// The values of a run whose scenario has `chosen` some of them. `None` if the server has no settings.
    pub fn of_run(server: &DeclaredServer, chosen: &BTreeMap<String, String>) -> Option<Self> {
        let mut settings = Self { overridden: server.overridden_settings.clone(), ..Self::default() };
        let mut later = Values::new();
        for (name, values) in server.settings.iter().rev() {
            let value = chosen.get(name).or(values.first())?;
            settings.declared.insert(name.clone(), values.iter().cloned().collect());
            settings.tried.entry(name.clone()).or_default().insert(value.clone(), later.clone());
            later.entry(name.clone()).or_default().insert(value.clone());
        }
        (!later.is_empty()).then_some(settings)
    }

    /// Notes that the only run so far is undecided. Its settings may be the cause, for example if they break a suite.
    pub fn note_undecided(&mut self) {
        let used = self.tried.iter().flat_map(|(name, values)| values.keys().map(|value| named(name, value)));
        self.undecided.insert(printable(&listed(used), LIST_WIDTH));
    }

    pub(super) fn add(&mut self, other: &Self) {
        add_values(&mut self.declared, &other.declared);
        self.overridden.extend(other.overridden.clone());
        self.undecided = self.undecided.union(&other.undecided).take(UNDECIDED_MAX + 1).cloned().collect();
        for (name, values) in &other.tried {
            let own = self.tried.entry(name.clone()).or_default();
            for (value, partners) in values {
                add_values(own.entry(value.clone()).or_default(), partners);
            }
        }
    }

    pub(super) fn gaps(&self) -> Vec<Gap> {
        let mut gaps = Vec::from_iter(self.overridden.iter().map(|(name, places)| Gap {
            what: format!("the setting {name} is overridden by {}", printable(&listed(places), LIST_WIDTH)),
            remedy: format!(
                "Its values have no effect there. Remove the override, or pass `${name}` on instead."
            ),
        }));
        gaps.extend(self.gap_of_undecided_runs());
        for (name, values) in &self.declared {
            let missing = values.iter().filter(|value| self.partners_of(name, value).is_none());
            let missing = Vec::from_iter(missing.map(|value| format!("`{}`", printable(value, VALUE_MAX))));
            if !missing.is_empty() {
                let noun = if missing.len() == 1 { "value" } else { "values" };
                let what = format!(
                    "the setting {name} never had the {noun} {}",
                    first_items(&missing, LIST_WIDTH, "")
                );
                gaps.push(Gap { what, remedy: REMEDY.to_owned() });
            }
        }
        let pairs = self.missing_pairs();
        if !pairs.is_empty() {
            let subject = match pairs.len() {
                1 => "one pair of settings was".to_owned(),
                count => format!("{} pairs of settings were", grouped(count as u64)),
            };
            let what = format!("{subject} never used together: {}", first_items(&pairs, LIST_WIDTH, ""));
            gaps.push(Gap { what, remedy: REMEDY.to_owned() });
        }
        gaps
    }

    fn gap_of_undecided_runs(&self) -> Option<Gap> {
        let shown =
            Vec::from_iter(self.undecided.iter().take(UNDECIDED_MAX).map(String::as_str)).join("; with ");
        let more = if UNDECIDED_MAX < self.undecided.len() { "; and with others" } else { "" };
        (!shown.is_empty()).then(|| Gap {
            what: format!("runs were undecided with {shown}{more}"),
            remedy: "If the runs with other settings pass, these values may break your system. Replay an undecided run to see how."
                .to_owned(),
        })
    }

    /// The values of later settings that were used together with this value, or `None` if no run used it.
    fn partners_of(&self, name: &str, value: &str) -> Option<&Values> {
        self.tried.get(name)?.get(value)
    }

    /// Lists the pairs that no run used, each as `A=1 with B=2`. A value that was never used at all has a gap of its
    /// own, so its pairs are left out.
    fn missing_pairs(&self) -> Vec<String> {
        let all =
            self.declared.iter().flat_map(|(name, values)| values.iter().map(move |value| (name, value)));
        let used = Vec::from_iter(
            all.filter_map(|(name, value)| Some((name, value, self.partners_of(name, value)?))),
        );
        let mut pairs = Vec::new();
        for &(name, value, partners) in &used {
            for &(other, other_value, _) in used.iter().filter(|(other, ..)| name < *other) {
                if !partners.get(other).is_some_and(|values| values.contains(other_value)) {
                    pairs.push(format!("{} with {}", named(name, value), named(other, other_value)));
                }
            }
        }
        pairs
    }
}

fn named(name: &str, value: &str) -> String {
    format!("{name}={}", printable(&Shell::Posix.word(value), VALUE_MAX))
}

fn add_values(sum: &mut Values, other: &Values) {
    for (name, values) in other {
        sum.entry(name.clone()).or_default().extend(values.iter().cloned());
    }
}
