//! Where the operations of a history come from: their file, line and client.

use super::event::{Event, EventKind, Process, Visit};
use super::mistake::Mistake;
use super::quotation::Quoter;
use super::unit::Unit;
use indexmap::IndexSet;
use memchr::memchr_iter;
use rustc_hash::{FxBuildHasher, FxHashMap};
use seaworthy_history::formats::Place;
use seaworthy_history::safe_text::is_unprintable;

/// Two files must use different units or epochs if one starts and ends at least these factors later than the
/// other ends.
const OTHER_CLOCK_START_RATIO: u64 = 50;
const OTHER_CLOCK_END_RATIO: u64 = 500;

/// A gap between two files is suspicious if it is this many times as long as both files together.
const GAP_RATIO: u64 = 100;

/// The file, line and client of every operation that has been read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origins {
    /// Whether several files are joined. If not, there is a single unnamed file.
    pub(crate) is_joined: bool,
    /// The files up to the one that is being read.
    files: Vec<JoinedFile>,
    /// Each client, identified by the index of its file and its name in that file.
    clients: IndexSet<(usize, String), FxBuildHasher>,
    /// The call of each operation.
    calls: Vec<Call>,
    /// The times that the file states for each operation's call and end, even if the events are ordered by
    /// their lines. For an operation without an answer, both are the time of the call.
    pub(super) times: Vec<[Option<u64>; 2]>,
    /// The last operation of each client.
    latest: FxHashMap<usize, usize>,
    /// The line on which the text of the current record begins.
    line: u64,
    /// Where an operation starts in that text, if one does.
    call_at: Option<u32>,
    /// The places where files end in the middle of an event.
    pub(crate) cut_offs: Vec<Place>,
    pub(super) quoter: Quoter,
}

#[derive(Clone, Copy, Debug)]
struct Call {
    /// An index into [`Origins::clients`].
    client: usize,
    line: u64,
}

#[derive(Clone, Debug)]
struct JoinedFile {
    name: String,
    /// The earliest and the latest time.
    times: Option<(u64, u64)>,
    has_keys: bool,
}

/// A file with operations, and its earliest and latest time.
#[derive(Clone, Copy)]
struct TimeSpan<'a> {
    first: u64,
    last: u64,
    file: &'a JoinedFile,
}

/// A time during which no file has events.
struct Gap<'a> {
    /// The file that ends last before the gap.
    early: TimeSpan<'a>,
    /// The file that starts first after the gap.
    late: TimeSpan<'a>,
}

impl Origins {
    pub(super) fn joined() -> Self {
        Self { is_joined: true, ..Self::default() }
    }

    /// Begins the next file, whose first record is on this line.
    pub(super) fn begin(&mut self, name: &str, line: u64) {
        self.files.push(JoinedFile { name: name.to_owned(), times: None, has_keys: false });
        self.line = line;
        self.call_at = None;
    }

    /// The name of the joined file that is being read.
    pub(crate) fn current_file(&self) -> Option<&str> {
        if !self.is_joined {
            return None;
        }
        self.files.last().map(|file| &*file.name)
    }

    /// Passes an event to `visit`, with a process number that is unique across all files. `stated` is its
    /// time in the file.
    pub(super) fn pass(
        &mut self,
        event: &mut Event<'_>,
        stated: Option<u64>,
        visit: &mut Visit<'_>,
    ) -> Result<(), Mistake> {
        if self.is_joined && event.time.is_none() && !event.kind.is_without_answer() {
            let help = "only times can order the events of several files; record them from one clock, or name their \
                        field with --column time=NAME";
            let has_answer = event.kind == EventKind::Ok && event.value.is_some();
            return Err(Mistake::new(event.places.time, "this event has no time", help)
                .maybe_truncated_if(!has_answer));
        }
        let name = match &event.process {
            Process::Number(number) => number.to_string(),
            Process::Name(name) if name.is_empty() && self.is_joined => self.files.len().to_string(),
            Process::Name(name) => name.to_string(),
        };
        let (client, _) = self.clients.insert_full((self.files.len() - 1, name));
        event.process = Process::Number(client as u64);
        visit(event)?;
        self.quoter.note(event, client, self.calls.len());
        let file = self.files.last_mut().expect("a file has begun");
        file.has_keys |= event.key.is_some();
        if let Some(time) = event.time {
            let (first, last) = file.times.unwrap_or((time, time));
            file.times = Some((first.min(time), last.max(time)));
        }
        if event.kind == EventKind::Invoke {
            self.latest.insert(client, self.calls.len());
            self.times.push([stated; 2]);
            self.calls.push(Call { client, line: self.line });
            self.call_at = Some(event.places.process.min(event.places.function));
        } else if let (EventKind::Ok, Some(operation)) = (event.kind, self.latest.get(&client)) {
            let [_, end] = &mut self.times[*operation];
            *end = stated;
        }
        Ok(())
    }

    /// Counts the lines in the text of a record that was just read.
    pub(super) fn advance(&mut self, text: &[u8]) {
        self.quoter.end_record(text, self.files.last().map_or("", |file| &file.name), self.line);
        let newlines = |text| memchr_iter(b'\n', text).count() as u64;
        // If the record had a call, move it from the first line of the text to the line on which it starts.
        if let Some(at) = self.call_at.take()
            && let Some(call) = self.calls.last_mut()
        {
            call.line += newlines(text.get(..at as usize).unwrap_or_default());
        }
        self.line += newlines(text);
    }

    pub(super) fn add_cut_off(&mut self, line: u64) {
        self.cut_offs.push(Place { file: self.current_file().unwrap_or_default().to_owned(), line });
    }

    pub(crate) fn operations(&self) -> usize {
        self.calls.len()
    }

    /// Names the client and the place of the operation with this index, as in `3 (a.csv:7)`.
    pub(crate) fn describe(&self, operation: usize) -> String {
        let Call { client, line } = self.calls[operation];
        let (file, name) = &self.clients[client];
        format!("{name} ({}:{line})", self.files[*file].name).replace(is_unprintable, "\u{fffd}")
    }

    /// Names an operation in the text of an anomaly, as in `line 7, process 3` or `a.csv:7, process 3`.
    pub(super) fn operation_name(&self, operation: usize) -> String {
        let Place { file, line } = self.place(operation);
        let place = if self.is_joined { format!("{file}:{line}") } else { format!("line {line}") };
        let client = self.client(operation);
        let name = if client.is_empty() { place } else { format!("{place}, process {client}") };
        name.replace(is_unprintable, "\u{fffd}")
    }

    /// A number for the operation's client that is unique across all files.
    pub(super) fn client_number(&self, operation: usize) -> u64 {
        self.calls[operation].client as u64
    }

    pub(crate) fn place(&self, operation: usize) -> Place {
        let Call { client, line } = self.calls[operation];
        let (file, _) = &self.clients[client];
        Place { file: self.files[*file].name.clone(), line }
    }

    /// The name of the client of an operation. If another file has that name too, the number of its file follows: `3#2`.
    pub(crate) fn client(&self, operation: usize) -> String {
        let (file, name) = &self.clients[self.calls[operation].client];
        let is_shared = (0..self.files.len())
            .any(|other| other != *file && self.clients.contains(&(other, name.clone())));
        let name = name.replace(is_unprintable, "\u{fffd}");
        if is_shared { format!("{name}#{}", file + 1) } else { name }
    }

    /// The files that have operations, sorted by their earliest time.
    fn by_time(&self) -> Vec<TimeSpan<'_>> {
        let spans = self
            .files
            .iter()
            .filter_map(|file| file.times.map(|(first, last)| TimeSpan { first, last, file }));
        let mut spans = Vec::from_iter(spans);
        spans.sort_by_cached_key(|span| span.first);
        spans
    }

    fn gaps(&self) -> Vec<Gap<'_>> {
        let spans = self.by_time();
        let mut gaps = Vec::new();
        let Some(mut latest) = spans.first().copied() else { return gaps };
        for span in spans {
            if latest.last < span.first {
                gaps.push(Gap { early: latest, late: span });
            }
            if latest.last < span.last {
                latest = span;
            }
        }
        gaps
    }

    /// Says why the files cannot be one history, if they can't. `has_units` says whether the user has named
    /// the units of their times.
    pub(crate) fn why_incompatible(&self, has_units: bool) -> Option<String> {
        let spans = self.by_time();
        let with_keys = spans.iter().find(|span| span.file.has_keys).map(|span| &span.file.name);
        let without_keys = spans.iter().find(|span| !span.file.has_keys).map(|span| &span.file.name);
        if let (Some(with), Some(without)) = (with_keys, without_keys) {
            return Some(format!(
                "{with} has keys, and {without} has none; name their fields with --column key=NAME"
            ));
        }
        let is_other_clock = |Gap { early, late }: &Gap<'_>| {
            let is_date = Unit::of_date(late.first) == Some(Unit::NANOSECOND);
            (is_date || !has_units)
                && early.last < late.first / OTHER_CLOCK_START_RATIO
                && early.last < late.last / OTHER_CLOCK_END_RATIO
        };
        let Gap { early, late } = self.gaps().into_iter().find(is_other_clock)?;
        Some(format!(
            "the times of {} are hundreds of times as large as those of {}; take all from one clock, or name their \
             units with --unit",
            late.file.name, early.file.name
        ))
    }

    /// The signs that a file is incomplete or does not belong to the others.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        let empty = self.files.iter().filter(|file| self.is_joined && file.times.is_none());
        empty.map(|file| format!("{} has no operations", file.name)).chain(self.sign_of_several_clocks())
    }

    fn sign_of_several_clocks(&self) -> Option<String> {
        let spans = self.by_time();
        let is_wide = |Gap { early, late }: &Gap<'_>| {
            let both_files = (early.last - early.first).saturating_add(late.last - late.first);
            both_files.max(1) < (late.first - early.last) / GAP_RATIO
        };
        let sign = match self.gaps().into_iter().find(is_wide) {
            Some(Gap { early, late }) => {
                format!("{} starts long after {} ends", late.file.name, early.file.name)
            }
            None if 1 < spans.len() && spans.iter().all(|span| span.first == 0) => {
                "each file starts at time 0".to_owned()
            }
            None => return None,
        };
        Some(format!("{sign}; the verdict holds only if all times come from one clock"))
    }
}
