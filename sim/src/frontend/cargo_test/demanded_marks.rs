//! Checks that a sweep reached the coverage marks that its test requires.

use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::engine::report::RunStatistics;
use seaworthy_engine::scenarios::message_wording::quoted;

/// The marks that at least one run must reach.
#[derive(Debug, Default)]
pub(super) struct DemandedMarks {
    pub(super) names: Vec<String>,
    /// Whether every declared mark is required as well.
    pub(super) all: bool,
}

impl DemandedMarks {
    /// Checks the counts of a whole sweep. The error is the message for the test.
    pub(super) fn check(&self, declared: &[&str], reached: &RunStatistics) -> Result<(), String> {
        if self.all && declared.is_empty() {
            return Err("all marks are required, but `Replica::MARKS` declares none".to_owned());
        }
        let mut missing: Vec<&str> = self.names.iter().map(String::as_str).collect();
        if self.all {
            missing.extend(declared.iter().filter(|name| !self.names.iter().any(|other| other == *name)));
        }
        missing.retain(|name| reached.marks.get(*name).is_none_or(|count| *count == 0));
        if missing.is_empty() {
            return Ok(());
        }
        let known = || declared.iter().copied().chain(reached.marks.keys().map(String::as_str));
        let with_hint = |name: &str| match nearest(name, known()).filter(|near| *near != name) {
            Some(near) => format!("{} (did you mean {}?)", quoted(name), quoted(near)),
            None => quoted(name),
        };
        Err(format!(
            "marks that no run reached: {}",
            Vec::from_iter(missing.into_iter().map(with_hint)).join(", ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_missing_mark_is_named_once_with_the_nearest_name() {
        let mut reached = RunStatistics::default();
        reached.marks.insert("retry".to_owned(), 2);
        let check = |names: &[&str], all, declared: &[&str]| {
            let names = names.iter().map(|name| (*name).to_owned()).collect();
            DemandedMarks { names, all }.check(declared, &reached).err().unwrap_or_default()
        };
        assert_eq!(check(&["retry"], false, &["gap"]), "");
        assert_eq!(
            check(&["gap", "retyr"], true, &["gap", "retry", "stall"]),
            "marks that no run reached: `gap`, `retyr` (did you mean `retry`?), `stall`"
        );
        assert!(check(&[], true, &[]).ends_with("declares none"));
    }
}
