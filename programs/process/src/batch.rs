//! Shares one process among all the runs that a thread interleaves, and sends it the next input of each run in a single
//! write.
//!
//! If anything goes wrong here, no single run can be blamed. Each affected run is therefore repeated alone, unless it
//! gets a known error.

use super::child::Child;
use super::input::{FLUSH, InputLine, RESET, append_to_batch};
use super::line::invalid;
use super::pool::Pool;
use seaworthy_engine::base::execution::interleaving::let_others_run;
use seaworthy_engine::base::property::Violation;
use std::cell::RefCell;
use std::ops::Range;
use std::rc::{Rc, Weak};
use std::sync::Arc;

thread_local! {
    /// For each program, the process that this thread's next run will join.
    static CURRENT: RefCell<Vec<Weak<RefCell<SharedProcess>>>> = const { RefCell::new(Vec::new()) };
}

/// A run in a shared process.
pub(super) struct BatchedRun {
    process: Rc<RefCell<SharedProcess>>,
    number: u64,
}

struct SharedProcess {
    pool: Arc<Pool>,
    /// The process, or `None` once it has failed.
    child: Option<Child>,
    /// How many runs have joined so far.
    runs: u64,
    /// The lines of the next batch, and their number.
    inputs: Vec<u8>,
    input_count: usize,
    /// How many batches have been sent.
    batches: u64,
    /// The lines that answered the last batch, and the byte range of each.
    outputs: String,
    output_ranges: Vec<Range<usize>>,
}

impl BatchedRun {
    /// Joins this thread's shared process, starting one if needed. Only an interleaved task may call this. Returns
    /// `None` if the process does not start.
    pub(super) fn join(pool: &Arc<Pool>) -> Option<Self> {
        let is_usable = |process: &Rc<RefCell<SharedProcess>>| {
            process.borrow().child.is_some() && Arc::ptr_eq(&process.borrow().pool, pool)
        };
        let process = match CURRENT.with_borrow(|all| all.iter().filter_map(Weak::upgrade).find(is_usable)) {
            Some(process) => process,
            None => {
                let process = Rc::new(RefCell::new(SharedProcess::new(pool, pool.take().ok()?)));
                CURRENT.with_borrow_mut(|all| {
                    all.retain(|other| 0 < other.strong_count());
                    all.push(Rc::downgrade(&process));
                });
                process
            }
        };
        process.borrow_mut().runs += 1;
        let number = process.borrow().runs;
        Some(Self { process, number })
    }

    /// Sends an input with the next batch, and passes its output to `read`. Returns `None` if the process has failed.
    pub(super) fn exchange<T>(
        &self,
        input: &(impl InputLine + ?Sized),
        read: impl FnOnce(&str) -> T,
    ) -> Option<T> {
        let (batch, position) = self.process.borrow_mut().add(self.number, input)?;
        let_others_run();
        // By now, every other run has had a turn to read its last output and add its next input.
        let mut process = self.process.borrow_mut();
        let is_unsent = process.batches == batch;
        if is_unsent {
            process.send();
        }
        Some(read(&process.outputs[process.output_ranges.get(position)?.clone()]))
    }

    /// Makes the process forget the nodes of this run. Returns whether it has confirmed that.
    pub(super) fn reset(&self) -> bool {
        let line = self.exchange(RESET, str::to_owned);
        let Some(line) = line else { return false };
        self.process.borrow().child.as_ref().is_some_and(|child| child.confirms_reset(&line))
    }
}

impl SharedProcess {
    fn new(pool: &Arc<Pool>, child: Child) -> Self {
        Self {
            pool: Arc::clone(pool),
            child: Some(child),
            runs: 0,
            inputs: Vec::new(),
            input_count: 0,
            batches: 0,
            outputs: String::new(),
            output_ranges: Vec::new(),
        }
    }

    /// Adds an input to the next batch. Returns the batch's number, and the input's position in it, or `None` if the
    /// process has failed.
    fn add(&mut self, run: u64, input: &(impl InputLine + ?Sized)) -> Option<(u64, usize)> {
        self.child.as_ref()?;
        append_to_batch(&mut self.inputs, run, input);
        self.input_count += 1;
        Some((self.batches, self.input_count - 1))
    }

    fn send(&mut self) {
        self.batches += 1;
        self.output_ranges.clear();
        let outputs = self
            .child
            .as_mut()
            .and_then(|child| exchange_batch(child, &mut self.inputs, self.input_count).ok());
        self.input_count = 0;
        let Some(outputs) = outputs else {
            self.child = None;
            return;
        };
        let mut start = 0;
        for end in memchr::memchr_iter(b'\n', outputs.as_bytes()).chain([outputs.len()]) {
            self.output_ranges.push(start..end);
            start = end + 1;
        }
        self.outputs = outputs;
    }
}

impl Drop for SharedProcess {
    fn drop(&mut self) {
        if let Some(child) = self.child.take() {
            self.pool.give_back(child);
        }
    }
}

/// Sends `count` inputs and `flush`, and empties `inputs`. Fails unless there is exactly one line for each.
pub fn exchange_batch(child: &mut Child, inputs: &mut Vec<u8>, count: usize) -> Result<String, Violation> {
    #[derive(serde::Deserialize)]
    struct Flushed {
        flushed: bool,
    }
    inputs.extend_from_slice(FLUSH.as_bytes());
    inputs.push(b'\n');
    let outputs = child.exchange_lines(inputs, count + 1);
    inputs.clear();
    let mut outputs = outputs.map_err(|violation| child.with_stderr(violation))?;
    // Stderr is discarded, because only runs without a trace are batched.
    child.pipes.take_stderr();
    let (others, last) = outputs.rsplit_once('\n').unwrap_or(("", &outputs));
    if !serde_json::from_str::<Flushed>(last).is_ok_and(|output| output.flushed) {
        return Err(invalid(
            r#"`flush` needs the output {"flushed":true}, after one line per input"#,
            FLUSH,
            last,
        ));
    }
    outputs.truncate(others.len());
    Ok(outputs)
}
