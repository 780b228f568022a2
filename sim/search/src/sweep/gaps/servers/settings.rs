//! Lists the values of a system file's settings that no run has tried, alone or in pairs.

use seaworthy_engine::base::declarations::server_design::{SETTING_VALUE_MAX, named_setting};
use seaworthy_engine::base::text::short_text::{first_items, grouped, listed};
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::server_counts::TriedSettings;
use seaworthy_shared_types::server_counts::tried_settings::{LIST_WIDTH, UNDECIDED_MAX, Values};

const REMEDY: &str = "A sweep of random scenarios goes through the values and their pairs in turn, so give it more runs. \
                      You can also choose values in a scenario's `settings`.";

pub(super) fn gaps(settings: &TriedSettings) -> Vec<Gap> {
    let mut gaps = Vec::from_iter(settings.overridden.iter().map(|(name, places)| Gap {
        what: format!("the setting {name} is overridden by {}", printable(&listed(places), LIST_WIDTH)),
        remedy: format!(
            "Its values have no effect there. Remove the override, or pass `${name}` on instead."
        ),
    }));
    gaps.extend(gap_of_undecided_runs(settings));
    for (name, values) in &settings.declared {
        let missing = values.iter().filter(|value| partners_of(settings, name, value).is_none());
        let missing =
            Vec::from_iter(missing.map(|value| format!("`{}`", printable(value, SETTING_VALUE_MAX))));
        if !missing.is_empty() {
            let noun = if missing.len() == 1 { "value" } else { "values" };
            let what =
                format!("the setting {name} never had the {noun} {}", first_items(&missing, LIST_WIDTH, ""));
            gaps.push(Gap { what, remedy: REMEDY.to_owned() });
        }
    }
    let pairs = missing_pairs(settings);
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

fn gap_of_undecided_runs(settings: &TriedSettings) -> Option<Gap> {
    let shown =
        Vec::from_iter(settings.undecided.iter().take(UNDECIDED_MAX).map(String::as_str)).join("; with ");
    let more = if UNDECIDED_MAX < settings.undecided.len() { "; and with others" } else { "" };
    (!shown.is_empty()).then(|| Gap {
        what: format!("runs were undecided with {shown}{more}"),
        remedy: "If the runs with other settings pass, these values may break your system. Replay an undecided run to see how."
            .to_owned(),
    })
}

/// The values of later settings that were used together with this value, or `None` if no run used it.
fn partners_of<'a>(settings: &'a TriedSettings, name: &str, value: &str) -> Option<&'a Values> {
    settings.tried.get(name)?.get(value)
}

/// Lists the pairs that no run used, each as `A=1 with B=2`. A value that was never used at all has a gap of its
/// own, so its pairs are left out.
fn missing_pairs(settings: &TriedSettings) -> Vec<String> {
    let all =
        settings.declared.iter().flat_map(|(name, values)| values.iter().map(move |value| (name, value)));
    let used = Vec::from_iter(
        all.filter_map(|(name, value)| Some((name, value, partners_of(settings, name, value)?))),
    );
    let mut pairs = Vec::new();
    for &(name, value, partners) in &used {
        for &(other, other_value, _) in used.iter().filter(|(other, ..)| name < *other) {
            if !partners.get(other).is_some_and(|values| values.contains(other_value)) {
                pairs.push(format!(
                    "{} with {}",
                    named_setting(name, value),
                    named_setting(other, other_value)
                ));
            }
        }
    }
    pairs
}
