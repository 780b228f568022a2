//! Builds the code coverage report, by mapping the basic blocks that a sweep reached to functions and source lines.

use super::reached_code::{ReachedCode, ReachedProgram, Visits, unmatched_in_all};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_wire::blocks::{BlockCode, Function, LeftOut};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Serialize)]
pub struct CodeReport<'a> {
    #[serde(skip)]
    pub runs: u64,
    /// An entry for each program, the largest first.
    pub programs: Vec<ProgramReport<'a>>,
    /// The interpreters, for which only logs are available.
    pub interpreters: &'a BTreeSet<String>,
    /// Other programs for which only the logs are seen, each with the reason.
    pub unseen: BTreeMap<&'a str, &'a str>,
    /// The system tools whose code isn't counted.
    pub tools: &'a BTreeSet<String>,
    /// The shared libraries whose code isn't counted.
    pub libraries: &'a BTreeSet<String>,
    /// The names in `covered_dependencies` that match no code.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unmatched_dependencies: Vec<&'a str>,
}

/// The coverage of one program, counting only its own code.
#[derive(Serialize)]
pub struct ProgramReport<'a> {
    /// The program's names.
    pub names: &'a BTreeSet<String>,
    /// How many of the named functions ran, under the keys `reached` and `all`.
    pub functions: Share,
    /// The same counts for source lines.
    pub lines: Share,
    /// The same counts for basic blocks.
    pub blocks: Share,
    /// The blocks that lie in functions without names.
    pub unnamed_blocks: u64,
    /// The blocks that only one run reached. Divided by the number of runs, this estimates how many new blocks a further run
    /// reaches (Good and Turing).
    pub blocks_of_one_run: u64,
    /// The functions that no run reached, the largest first.
    pub unreached: Vec<FunctionReport<'a>>,
    /// The functions, or parts of functions, that ran only after a fault, the largest first.
    pub under_faults: Vec<FunctionReport<'a>>,
    /// The functions that aren't counted. Each entry has a `reason`, the number of `functions`, and some `examples`.
    pub left_out: &'a [LeftOut],
}

#[derive(Clone, Copy, Default, Serialize)]
pub struct Share {
    pub reached: u64,
    pub all: u64,
}

/// A function, or a part of it.
#[derive(Serialize)]
pub struct FunctionReport<'a> {
    /// The function's name.
    pub name: &'a str,
    /// The source file, if there is debug information.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub file: &'a str,
    /// The first line of a whole function, or all lines of a part.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<u32>,
    /// The size of the machine code.
    pub bytes: u64,
    /// Whether this is a whole function, rather than a part of one.
    pub is_whole: bool,
}

/// What the blocks of one function show.
#[derive(Clone, Default)]
struct FunctionUse {
    visits: Visits,
    bytes_under_faults: u64,
}

impl ReachedCode {
    pub fn report(&self) -> CodeReport<'_> {
        let mut programs = Vec::from_iter(self.of_servers().map(ReachedProgram::report));
        programs.sort_shared_by_key(|program| (Reverse(program.blocks.all), program.names));
        let unseen = self.unseen.iter().map(|(name, why)| (name.as_str(), why.as_str())).collect();
        CodeReport {
            runs: self.runs,
            programs,
            interpreters: &self.interpreters,
            unseen,
            tools: &self.tools,
            libraries: &self.libraries,
            unmatched_dependencies: self.unmatched_dependencies(),
        }
    }

    pub(super) fn unmatched_dependencies(&self) -> Vec<&str> {
        unmatched_in_all(self.of_servers().map(|program| &program.code))
    }

    /// For each file of the source, whether a run has reached each of its lines with code.
    pub fn lines_by_file(&self) -> BTreeMap<&str, BTreeMap<u32, bool>> {
        let mut files = BTreeMap::<&str, BTreeMap<u32, bool>>::new();
        for ((file, line), Visits(runs, _)) in self.of_servers().flat_map(ReachedProgram::lines) {
            *files.entry(file).or_default().entry(line).or_default() |= 0 < runs;
        }
        files
    }

    /// The programs that servers ran, as opposed to those that only other commands ran.
    fn of_servers(&self) -> impl Iterator<Item = &ReachedProgram> + Clone {
        self.programs.values().filter(|program| !program.names.is_empty())
    }
}

impl ReachedProgram {
    fn visits_of(&self, BlockCode(offset, ..): &BlockCode) -> Visits {
        self.blocks.get(offset).copied().unwrap_or_default()
    }

    /// The source lines of a block. Each comes as the function's number, the function, and the line, which is 0 if it
    /// is unknown.
    fn sources_of<'a>(&'a self, block: &'a BlockCode) -> impl Iterator<Item = (usize, &'a Function, u32)> {
        let BlockCode(_, _, sources) = block;
        sources.iter().filter_map(|(number, line)| {
            Some((*number as usize, self.code.functions.get(*number as usize)?, *line))
        })
    }

    /// The visits to each source line, by file and line number.
    fn lines(&self) -> BTreeMap<(&str, u32), Visits> {
        let mut lines = BTreeMap::<_, Visits>::new();
        for block in &self.code.blocks {
            let visits = self.visits_of(block);
            for (_, function, line) in self.sources_of(block).filter(|(.., line)| 0 < *line) {
                let known = lines.entry((function.file.as_str(), line)).or_default();
                *known = known.with(visits);
            }
        }
        lines
    }

    fn report(&self) -> ProgramReport<'_> {
        let lines = self.lines();
        let mut uses = vec![FunctionUse::default(); self.code.functions.len()];
        let mut lines_under_faults = BTreeMap::<usize, BTreeSet<u32>>::new();
        for block in &self.code.blocks {
            let visits = self.visits_of(block);
            let mut last_counted_function = None;
            for (number, function, line) in self.sources_of(block) {
                uses[number].visits = uses[number].visits.with(visits);
                // Another copy of the same line may have run without a fault.
                let line_visits = lines.get(&(function.file.as_str(), line)).copied().unwrap_or(visits);
                if 0 < visits.runs() && !line_visits.is_calm() {
                    let lines_of_function = lines_under_faults.entry(number).or_default();
                    if 0 < line {
                        lines_of_function.insert(line);
                    }
                    // A block counts only once for each function, however many of its lines it covers.
                    if last_counted_function != Some(number) {
                        last_counted_function = Some(number);
                        let BlockCode(_, bytes, _) = block;
                        uses[number].bytes_under_faults += u64::from(*bytes);
                    }
                }
            }
        }
        let named = || {
            self.code
                .functions
                .iter()
                .zip(&uses)
                .enumerate()
                .filter(|(_, (function, _))| !function.name.is_empty())
        };
        let unreached = named()
            .filter(|(_, (_, used))| used.visits.runs() == 0)
            .map(|(_, (function, _))| FunctionReport::of(function));
        let under_faults = named().filter_map(|(number, (function, used))| {
            let lines = lines_under_faults.remove(&number)?;
            let whole = FunctionReport::of(function);
            let is_whole = !used.visits.is_calm();
            let lines = if is_whole { whole.lines.clone() } else { lines.into_iter().collect() };
            Some(FunctionReport { lines, bytes: used.bytes_under_faults, is_whole, ..whole })
        });
        let visits = || self.code.blocks.iter().map(|block| self.visits_of(block));
        let is_unnamed = |block: &&BlockCode| {
            self.sources_of(block).all(|(_, function, line)| function.name.is_empty() && line == 0)
        };
        ProgramReport {
            names: &self.names,
            functions: Share::of(named().map(|(_, (_, used))| used.visits)),
            lines: Share::of(lines.values().copied()),
            blocks: Share::of(visits()),
            unnamed_blocks: self.code.blocks.iter().filter(is_unnamed).count() as u64,
            blocks_of_one_run: visits().filter(|visits| visits.runs() == 1).count() as u64,
            unreached: largest_first(unreached),
            under_faults: largest_first(under_faults),
            left_out: &self.code.left_out,
        }
    }
}

impl Share {
    fn of(all: impl Iterator<Item = Visits>) -> Self {
        all.fold(Self::default(), |sum, Visits(runs, _)| Self {
            reached: sum.reached + u64::from(0 < runs),
            all: sum.all + 1,
        })
    }
}

impl<'a> FunctionReport<'a> {
    fn of(Function { name, file, line, bytes }: &'a Function) -> Self {
        Self {
            name,
            file,
            lines: Vec::from_iter((0 < *line).then_some(*line)),
            bytes: *bytes,
            is_whole: true,
        }
    }
}

fn largest_first<'a>(functions: impl Iterator<Item = FunctionReport<'a>>) -> Vec<FunctionReport<'a>> {
    let mut functions = Vec::from_iter(functions);
    functions.sort_shared_by_key(|function| (Reverse(function.bytes), function.name, function.file));
    functions
}
