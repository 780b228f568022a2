//! Distinguishes the files of one run's clients from the files of separate runs.

/// The maximum number of clients, keys and values of a file to compare with other files.
const SAMPLE_MAX: usize = 256;

/// The files of two single clients belong to separate runs if the time between them is this many times as long as they are.
const GAP_RATIO: u128 = 100;

/// What a file covers. Clients, keys and values are [samples](sample) of their hashes.
#[derive(Clone, Debug)]
pub(super) struct Extent {
    pub(super) clients: Vec<u64>,
    /// Whether the file has a single client, whose operations don't overlap.
    pub(super) is_one_client: bool,
    /// Whether the file contains any operations other than reads.
    pub(super) has_changes: bool,
    pub(super) keys: Vec<u64>,
    /// The earliest and the latest time.
    pub(super) times: Option<[u128; 2]>,
    pub(super) written: Vec<u64>,
    /// The values that the file reads but never writes.
    pub(super) unwritten: Vec<u64>,
}

/// Returns the smallest hashes, sorted. If two sets overlap a lot, their samples overlap too (MinHash).
pub(super) fn sample(hashes: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut hashes = Vec::from_iter(hashes);
    hashes.sort_unstable();
    hashes.dedup();
    hashes[..hashes.len().min(SAMPLE_MAX)].to_vec()
}

fn common<'a>(one: &'a [u64], other: &'a [u64]) -> impl Iterator<Item = &'a u64> {
    one.iter().filter(|hash| other.binary_search(hash).is_ok())
}

impl Extent {
    /// Whether two files seem to be from one run, and to use the same objects.
    pub(super) fn shares_run_with(&self, other: &Self) -> bool {
        let are_single = self.is_one_client && other.is_one_client;
        let has_other_clients = common(&self.clients, &other.clients).next().is_none();
        let fits = match self.times.zip(other.times) {
            None => are_single && has_other_clients,
            Some(([first, last], [other_first, other_last])) => {
                let gap = first.max(other_first).saturating_sub(last.min(other_last));
                let is_near = gap / GAP_RATIO <= (last - first).saturating_add(other_last - other_first);
                match (has_other_clients, gap == 0) {
                    (true, true) => true,
                    (true, false) => are_single && is_near,
                    // Each program may number its clients from 0. Runs in a simulator all start at the same time.
                    (false, true) => {
                        (are_single && first != other_first) || self.exchanges_values_with(other)
                    }
                    (false, false) => false,
                }
            }
        };
        fits && common(&self.keys, &other.keys).next().is_some()
    }

    /// Whether one file reads at least two values that only the other writes. A single value could be a
    /// register's initial value.
    fn exchanges_values_with(&self, other: &Self) -> bool {
        common(&self.unwritten, &other.written)
            .chain(common(&other.unwritten, &self.written))
            .nth(1)
            .is_some()
    }
}
