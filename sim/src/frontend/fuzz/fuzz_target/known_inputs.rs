//! Lets the fuzzer go on after inputs that fail for a known cause, and tells the user how many there were.

use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_search::sweep::KnownFile;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Default)]
pub(super) struct KnownInputs {
    file: KnownFile,
    counts: Arc<Mutex<Counts>>,
}

#[derive(Default)]
struct Counts {
    inputs: u64,
    /// The number of inputs that failed for each listed id.
    known: BTreeMap<String, u64>,
}

/// Prints the counts when it is dropped.
struct FinalCounts(KnownInputs);

thread_local! {
    /// libFuzzer ends a search by calling `exit`, which drops no statics, but does drop the calling thread's locals.
    static AT_EXIT: RefCell<Option<FinalCounts>> = const { RefCell::new(None) };
}

impl KnownInputs {
    /// The totals are printed when the current thread ends.
    pub(super) fn new(file: KnownFile) -> Self {
        let counts = Arc::default();
        AT_EXIT.set(Some(FinalCounts(Self { file: KnownFile::default(), counts: Arc::clone(&counts) })));
        Self { file, counts }
    }

    /// Counts a run, and returns whether it failed for a known cause. A search can be interrupted at any time, so this prints
    /// the counts at the 1st, 10th, 100th… input of each cause.
    pub(super) fn count(&self, report: &RunReport) -> bool {
        self.counts().inputs += 1;
        let Some(id) = self.file.id_for(report) else { return false };
        let inputs = *self.counts().known.entry(id).and_modify(|inputs| *inputs += 1).or_insert(1);
        let is_power_of_ten = inputs == 10_u64.pow(inputs.ilog10());
        if is_power_of_ten {
            self.print();
        }
        true
    }

    /// How many inputs failed for each known cause; `None` if none did.
    pub(super) fn text(&self) -> Option<String> {
        let Counts { inputs, known } = &*self.counts();
        let causes = Vec::from_iter(known.iter().map(|(id, count)| format!("{id} in {}", grouped(*count))));
        (!causes.is_empty()).then(|| {
            format!(
                "{} of {} inputs stopped at a known cause, which hides any later failure: {}",
                grouped(known.values().sum()),
                grouped(*inputs),
                safe_text(&causes.join(", "))
            )
        })
    }

    fn print(&self) {
        if let Some(text) = self.text() {
            eprintln!("{text}");
        }
    }

    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().expect("counting does not panic")
    }
}

impl Drop for FinalCounts {
    fn drop(&mut self) {
        self.0.print();
    }
}
