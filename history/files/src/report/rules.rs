//! The workloads and promises by which a file is judged, as a user names them.

use seaworthy_history::workloads::{Promises, Rule, Workload};
use std::fmt;

/// Judges a file by the rules of [workloads](seaworthy_history::workloads), instead of by linearizability.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rules {
    /// The workloads to check. Operations of any other workload are skipped with a warning.
    pub workloads: Vec<Workload>,
    /// What the system promises.
    pub promises: Promises,
    /// The rules that are not reported.
    pub off: Vec<Rule>,
}

impl Rules {
    /// All rules of these workloads, with the default promises.
    pub fn new(workloads: impl IntoIterator<Item = Workload>) -> Self {
        let mut workloads = Vec::from_iter(workloads);
        workloads.sort_unstable();
        workloads.dedup();
        Self { workloads, ..Self::default() }
    }

    /// Enables an option. For example, `stale_reads` applies to every workload that supports it, and
    /// `counter.stale_reads` only to counters.
    ///
    /// # Errors
    /// Fails if none of the workloads supports the option. The message lists the valid ones.
    pub fn allow(&mut self, option: &str) -> Result<(), String> {
        let named = Workload::ALL.into_iter().filter(|workload| self.workloads.contains(workload));
        let options = named.flat_map(|workload| {
            workload.row().options.iter().map(move |(name, promise)| (workload, name, promise))
        });
        let full_name = |workload: Workload, name: &str| format!("{}.{name}", workload.name());
        let mut is_known = false;
        for (workload, name, promise) in options.clone() {
            if option == *name || option == full_name(workload, name) {
                *promise(&mut self.promises) = true;
                is_known = true;
            }
        }
        if is_known {
            return Ok(());
        }
        let names = Vec::from_iter(options.map(|(workload, name, _)| full_name(workload, name)));
        let known = if names.is_empty() {
            "they have none".to_owned()
        } else {
            format!("they have {}", names.join(", "))
        };
        Err(format!("{option:?} is not an option of the named workloads: {known}"))
    }

    /// Whether only the operations after a [`Settle`](seaworthy_history::workloads::Command::Settle) can show that an update is lost.
    pub(super) fn needs_settle(&self, workload: Workload) -> bool {
        (workload.row().needs_settle)(&self.promises)
    }
}

impl fmt::Display for Rules {
    /// Writes text such as `register; log, trims`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let described = self.workloads.iter().map(|workload| {
            let enabled =
                workload.row().options.iter().filter(|(_, promise)| *promise(&mut self.promises.clone()));
            let mut words = vec![workload.name()];
            if *workload == Workload::Transactions {
                words.push(self.promises.isolation.name());
            }
            words.extend(enabled.map(|(name, _)| *name));
            words.join(", ")
        });
        f.write_str(&Vec::from_iter(described).join("; "))
    }
}
