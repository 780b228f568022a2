//! Picks out the few unjudged checks that make an "ok" worth little, for a report's "Not tested" section. Every run has many
//! other excuses, which need no action.

use super::{NotJudged, by_excuse};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::excuse::Excuse;
use crate::base::property::{Property, PropertyRule, TABLE};
use crate::base::text::short_text::{first_items, grouped};
use crate::engine::report::Extent;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::Gap;

/// The properties that check the answers that clients receive. A system has one of them, or one per workload.
pub const ANSWER_PROPERTIES: [Property; 8] = [
    Property::Linearizability,
    Property::NO_LOST_UPDATES,
    Property::REGISTER,
    Property::COUNTER,
    Property::TRANSACTIONS,
    Property::LOG,
    Property::QUEUE,
    Property::LOCK,
];

/// How many characters of one name are shown, and roughly how many all the names in one gap may take.
const NAMES_WIDTH: usize = 60;

/// In a sweep with fewer runs, a check may be excused in most of them by chance.
const RUNS_MIN: u64 = 10;

/// What is missing if a check is never judged, the most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Missing {
    AllAnswers,
    SomeAnswers,
    /// A rule such as `queue.lost`.
    Losses,
    /// A custom property or an assertion.
    OwnCheck,
    Recovery,
    Exits,
}

impl NotJudged {
    /// Lists the gaps of `runs` runs, the most important first.
    pub fn gaps(&self, runs: u64) -> Vec<Gap> {
        let mut groups = self.never_judged_by_reason();
        let lacks_answers = groups.keys().any(|(missing, _)| *missing == Missing::AllAnswers);
        let mut gaps = Vec::new();
        if !lacks_answers && runs / 2 < self.runs_without_answer {
            let without = grouped(self.runs_without_answer);
            let runs = grouped(runs);
            gaps.push(Gap {
                what: format!("no client got an answer in {without} of {runs} runs"),
                remedy: Excuse::NoAnswer.advice().to_owned(),
            });
        }
        if lacks_answers {
            // Leave out a line about recovery that would only repeat why there are no answers.
            groups
                .retain(|(missing, excuse), _| !(*missing == Missing::Recovery && is_about_clients(*excuse)));
        }
        gaps.extend(groups.iter().map(|((missing, excuse), names)| gap(*missing, *excuse, names)));
        gaps.extend(self.seldom_judged(runs));
        gaps
    }

    /// The gaps that leave a check of the user's, or the answers to the clients, without any verdict.
    pub fn unexercised(&self, extent: Extent) -> Vec<Gap> {
        let is_search = extent != Extent::Selection;
        let mut groups = self.never_judged_by_reason();
        groups.retain(|(missing, excuse), _| match missing {
            // A chosen scenario need not reach every assertion, and a program that logs only errors may stay silent in it.
            Missing::OwnCheck => is_search || !matches!(excuse, Excuse::NoOccasion | Excuse::NothingLogged),
            Missing::AllAnswers => is_search && is_about_clients(*excuse),
            _ => false,
        });
        groups.iter().map(|((missing, excuse), names)| gap(*missing, *excuse, names)).collect()
    }

    fn never_judged_by_reason(&self) -> SortedMap<(Missing, Excuse), Vec<String>> {
        let mut groups = SortedMap::<_, Vec<String>>::new();
        for (name, excuse) in self.listed() {
            if let Some(missing) = self.missing(name, excuse) {
                let name = printable(name, NAMES_WIDTH);
                let name = if missing == Missing::OwnCheck { format!("\"{name}\"") } else { name };
                groups.get_or_default((missing, excuse)).push(name);
            }
        }
        groups
    }

    /// The checks of answers, losses and recovery that some run judged, but that over three quarters of the runs excused.
    fn seldom_judged(&self, runs: u64) -> Vec<Gap> {
        if runs < RUNS_MIN {
            return Vec::new();
        }
        let mut groups = SortedMap::<(Excuse, u64), Vec<String>>::new();
        for (name, counts) in &self.excuses {
            // Scenarios without clients are meant for other checks, and runs without answers have a gap of their own.
            let matters = |excuse: Excuse| {
                !is_about_clients(excuse)
                    && excuse != Excuse::NotApplicable
                    && !matches!(self.missing(name, excuse), None | Some(Missing::OwnCheck | Missing::Exits))
            };
            let counts = Vec::from_iter(counts.iter().filter(|(excuse, _)| matters(**excuse)));
            let excused = counts.iter().map(|(_, count)| **count).fold(0, u64::saturating_add);
            let Some((main_excuse, _)) = counts.iter().max_by_key(|(_, count)| **count) else { continue };
            let is_seldom_judged = runs.saturating_sub(excused).saturating_mul(4) < runs;
            let was_ever_judged = self.never().all(|(other, _)| other != name);
            if is_seldom_judged && was_ever_judged {
                groups.get_or_default((**main_excuse, excused)).push(printable(name, NAMES_WIDTH));
            }
        }
        let gap_of_group = |((excuse, excused), names): (&(Excuse, u64), &Vec<String>)| Gap {
            what: format!(
                "{} of {} runs did not judge {}: {}",
                grouped(*excused),
                grouped(runs),
                first_items(names, NAMES_WIDTH, ""),
                excuse.words()
            ),
            remedy: excuse.advice().to_owned(),
        };
        groups.iter().map(gap_of_group).collect()
    }

    /// Lists the unjudged checks that no gap covers, in about `width` characters. `hint` says where to find the full list.
    pub fn rest(&self, width: usize, hint: &str) -> Option<String> {
        // These two say only what kind of system it is, and would be listed after nearly every run of a server.
        let is_expected = |name: &str, excuse| {
            excuse == Excuse::NotShown || (name, excuse) == (Property::FACTS_AGREE.name(), Excuse::NoOccasion)
        };
        let rest = self.listed().filter(|(name, excuse)| self.missing(name, *excuse).is_none());
        let rest = Vec::from_iter(rest.filter(|(name, excuse)| !is_expected(name, *excuse)));
        let with_excuses = by_excuse(rest.iter().copied())?;
        if with_excuses.chars().count() <= width {
            return Some(with_excuses);
        }
        let names = Vec::from_iter(rest.iter().map(|(name, _)| printable(name, NAMES_WIDTH)));
        Some(first_items(&names, width, hint))
    }

    /// Classifies a check that was never judged. Returns `None` if it isn't worth a gap.
    fn missing(&self, name: &str, excuse: Excuse) -> Option<Missing> {
        let property = TABLE.iter().find(|row| row.name == name).map(|row| row.property);
        let is_never_judged = |property: Property| self.never().any(|(name, _)| name == property.name());
        match (property, excuse) {
            // These need no gap, because the verdict already shows the limit or the violation that has ended a run.
            (_, Excuse::Undecided | Excuse::ShortRun) => None,
            (_, Excuse::NotForServers) => Some(Missing::OwnCheck),
            (Some(Property::Linearizability), _) if is_never_judged(Property::StaleReads) => {
                Some(Missing::AllAnswers)
            }
            (Some(property), _) if ANSWER_PROPERTIES.contains(&property) => {
                let always_lacked_answers = self.excuses[name].keys().all(|excuse| is_about_clients(*excuse));
                Some(if always_lacked_answers { Missing::AllAnswers } else { Missing::SomeAnswers })
            }
            (None, Excuse::UnknownTake | Excuse::NoReadBack) => Some(Missing::Losses),
            // The user has chosen that.
            (_, Excuse::SwitchedOff | Excuse::Settings | Excuse::NeedsLiveness) => None,
            (Some(Property::Liveness | Property::CONVERGENCE), _) => Some(Missing::Recovery),
            (Some(Property::NoPanic), _) => Some(Missing::Exits),
            // A name that is neither a built-in property nor a rule is the user's own.
            (None, _) if PropertyRule::all().all(|rule| rule.name != name) => Some(Missing::OwnCheck),
            _ => None,
        }
    }
}

fn is_about_clients(excuse: Excuse) -> bool {
    matches!(excuse, Excuse::NoClients | Excuse::NoAnswer)
}

fn gap(missing: Missing, excuse: Excuse, names: &[String]) -> Gap {
    let list = first_items(names, NAMES_WIDTH, "");
    let verb = if names.len() == 1 { "was" } else { "were" };
    let what = match missing {
        Missing::AllAnswers => "no answer was checked".to_owned(),
        Missing::SomeAnswers => format!("no answer was checked for {list}"),
        Missing::Losses => format!("a loss may have gone unnoticed, since {list} {verb} never judged"),
        Missing::OwnCheck => format!("{list} {verb} never checked"),
        Missing::Recovery => "recovery from the faults was not checked".to_owned(),
        Missing::Exits => "exits of the server were not checked".to_owned(),
    };
    let (reason, remedy) = match (missing, excuse) {
        (Missing::AllAnswers | Missing::SomeAnswers, Excuse::NoOccasion) => (
            "no operation that a checker judges was answered".to_owned(),
            "Run more seeds, or give the `workload` such operations.",
        ),
        (Missing::AllAnswers, Excuse::SwitchedOff) => (format!("{list} is switched off"), excuse.advice()),
        (Missing::OwnCheck, Excuse::NoOccasion) => {
            ("no run reached the assertion".to_owned(), excuse.advice())
        }
        _ => (excuse.words().to_owned(), excuse.advice()),
    };
    Gap { what: format!("{what}: {reason}"), remedy: remedy.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::Excuse::*;
    use super::*;

    fn text(runs: &[&[(&'static str, Excuse)]]) -> String {
        let mut sweep = NotJudged::default();
        for excuses in runs {
            let lacks_answer = excuses.iter().any(|(_, excuse)| *excuse == NoAnswer);
            sweep.add(&NotJudged::of_run(excuses.iter().copied(), lacks_answer));
        }
        let gaps = sweep.gaps(runs.len() as u64).into_iter().map(|gap| gap.to_string());
        Vec::from_iter(gaps.chain(sweep.rest(50, "all"))).join("\n")
    }

    #[test]
    fn what_matters_comes_first_with_its_remedy_and_the_rest_is_one_line() {
        let checks = [
            "catch_up",
            "exactly_once",
            "linearizability",
            "liveness",
            "stale_reads",
            "availability",
            "answer_rate",
        ];
        let excuses =
            [&checks.map(|name| (name, NoClients))[..], &[("no debt", NoOccasion), ("no_panic", Supervised)]]
                .concat();
        insta::assert_snapshot!(text(&[&excuses]), @r#"
            no answer was checked: no client sent a request. Add a `workload` to the scenario, or sweep random scenarios too.
            "no debt" was never checked: no run reached the assertion. Run more seeds, or write a scenario in which it happens.
            exits of the server were not checked: a supervised server exited. Replay a run with --trace to see why it exits.
            answer_rate, availability, and 3 more (see all)
        "#);
    }

    #[test]
    fn an_important_check_that_few_runs_judged_is_a_gap() {
        let sweep = |excuse: (&'static str, Excuse), excused: usize| {
            let with_excuse = [excuse];
            let mut runs = vec![&with_excuse[..]; excused];
            runs.resize(20, &[]);
            text(&runs)
        };
        assert_eq!(
            sweep(("liveness", NoQuorum), 16),
            "16 of 20 runs did not judge liveness: no working quorum. Let the faults spare a majority of the nodes."
        );
        assert!(
            sweep(("queue.lost", UnknownTake), 19).starts_with("19 of 20 runs did not judge queue.lost: ")
        );
        assert_eq!(sweep(("liveness", NoQuorum), 20).lines().count(), 1);
        assert_eq!(sweep(("liveness", NoQuorum), 15), "");
        assert_eq!(sweep(("catch_up", CutLink), 19), "");
        assert_eq!(sweep(("linearizability", NoClients), 19), "");
    }

    #[test]
    fn a_gap_claims_no_more_than_all_runs_show() {
        let starts = |runs: &[&[_]], start: &str| assert!(text(runs).starts_with(start), "{}", text(runs));
        starts(&[&[("queue", NoAnswer)], &[("queue", NoClients)]], "no answer was checked: ");
        starts(&[&[("queue", NoAnswer)], &[("queue", NoOccasion)]], "no answer was checked for queue: ");
        starts(&[&[("linearizability", SwitchedOff)]], "no answer was checked for linearizability: ");
        starts(
            &[&[("queue", NoAnswer)], &[("queue", NoAnswer)], &[]],
            "no client got an answer in 2 of 3 runs. ",
        );
        starts(&[&[("liveness", NoQuorum)]], "recovery from the faults was not checked: no working quorum. ");
        starts(
            &[&[("queue.lost", UnknownTake)]],
            "a loss may have gone unnoticed, since queue.lost was never judged: ",
        );
        assert_eq!(text(&[&[("queue", NoAnswer)], &[]]), "");
        assert_eq!(text(&[&[("liveness", Settings)]]), "liveness (ruled out by the scenario's settings)");
    }
}
