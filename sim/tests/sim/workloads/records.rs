//! The records of a run as a person would read them: the text of its trace, and the diary of its servers. Nothing here uses the
//! events, the flows of data or the code from which the report is made.

use super::diary::Entry;
use seaworthy_sim::internal::trace::Recording;

/// The time that each packet takes.
pub(super) const LATENCY: u64 = 1_000_000;

pub(super) struct Records<'a> {
    pub(super) lines: Vec<Line<'a>>,
}

pub(super) struct Line<'a> {
    pub(super) at: u64,
    /// `n1`, or `c1` for the beginning or the end of an operation.
    pub(super) host: &'a str,
    /// What follows the host.
    pub(super) text: &'a str,
    pub(super) entry: Option<&'a Entry>,
}

/// An operation that was answered. Its fields are lines, except where they say otherwise.
pub(super) struct Answered<'a> {
    pub(super) number: u64,
    pub(super) command: &'a str,
    pub(super) answer: &'a str,
    pub(super) began: usize,
    pub(super) ended: usize,
    /// The node that has sent the answer, and the time of that.
    pub(super) node: &'a str,
    pub(super) left_at: u64,
}

/// Whether a text has this value. Digits that follow a letter are a part of a key.
pub(super) fn has(text: &str, value: &str) -> bool {
    text.split(|character: char| !character.is_alphanumeric()).any(|word| word == value)
}

/// The parts of a text that stand where a template has `{}`.
pub(super) fn fields<'a>(template: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let Some((start, rest)) = template.split_once("{}") else { return (template == text).then(Vec::new) };
    let text = text.strip_prefix(start)?;
    let mut ends = (1..=text.len()).filter(|end| text.is_char_boundary(*end));
    ends.find_map(|end| Some([vec![&text[..end]], fields(rest, &text[end..])?].concat()))
}

impl<'a> Records<'a> {
    pub(super) fn new(recording: &'a Recording, diary: &'a [Entry]) -> Self {
        let mut lines = Vec::new();
        let mut writes = Vec::new();
        for line in &recording.trace {
            let (host, text) = line.text.split_once(' ').unwrap_or_default();
            let mut entry =
                text.strip_prefix("logs: diary ").map(|number| &diary[number.parse::<usize>().unwrap()]);
            // A power loss can come between the note and its write.
            writes.retain(|(step, _)| *step == line.step);
            if let Some(write @ Entry::Writes(_)) = entry {
                writes.push((line.step, write));
                entry = None;
            } else if text.starts_with("files: writes ") {
                entry = Some(writes.remove(0).1);
            }
            lines.push(Line { at: line.at.0, host, text, entry });
        }
        Self { lines }
    }

    pub(super) fn answered(&self) -> Vec<Answered<'a>> {
        let operation = |(ended, line): (usize, &Line<'a>)| {
            let (number, answer) = line.text.strip_prefix('#')?.split_once(" ⇨ ")?;
            let asks = format!("#{number} asks ");
            let (began, command) =
                (0..ended).rev().find_map(|it| Some((it, self.lines[it].text.strip_prefix(&asks)?)))?;
            let to_client = format!("client packet: Data to {},", line.host);
            let packet = self.lines[began..ended].iter().rfind(|line| line.text.starts_with(&to_client))?;
            let number = number.parse().unwrap();
            let node = packet.host;
            let left_at = packet.at - LATENCY;
            let is_answer = !["unknown", "refused"].contains(&answer);
            is_answer.then_some(Answered { number, command, answer, began, ended, node, left_at })
        };
        self.lines.iter().enumerate().filter_map(operation).collect()
    }

    /// The lines of a node, each with its position.
    pub(super) fn of(&self, node: &str) -> impl DoubleEndedIterator<Item = (usize, &Line<'a>)> {
        self.lines.iter().enumerate().filter(move |(_, line)| line.host == node)
    }

    /// The line of a node at a time such as `0.200s` that fits a template.
    pub(super) fn find(&self, node: &str, time: &str, template: &str) -> Option<usize> {
        let mut lines = self.of(node).filter(|(position, _)| self.is_at(*position, time));
        lines.find(|(_, line)| fields(template, line.text).is_some()).map(|(position, _)| position)
    }

    pub(super) fn is_at(&self, line: usize, time: &str) -> bool {
        time.replace(['.', 's'], "").parse() == Ok(self.lines[line].at / 1_000_000)
    }

    /// The line, the path and the data of each write of a node.
    pub(super) fn writes(&self, node: &str) -> Vec<(usize, &'a str, &'a str)> {
        let write = |(position, line): (usize, &Line<'a>)| match line.entry? {
            Entry::Writes(data) => Some((position, line.text.rsplit(' ').next()?, data.as_str())),
            _ => None,
        };
        self.of(node).filter_map(write).collect()
    }

    /// The lines at which a node has received a value.
    pub(super) fn receipts(&self, node: &str, value: &str) -> Vec<usize> {
        let has_it = |line: &Line| matches!(line.entry, Some(Entry::Received(data)) if has(data, value));
        self.of(node).filter(|(_, line)| has_it(line)).map(|(position, _)| position).collect()
    }

    /// The line and the files of each start of a node.
    pub(super) fn starts(&self, node: &str) -> Vec<(usize, &'a [(String, String)])> {
        let start = |(position, line): (usize, &Line<'a>)| match line.entry? {
            Entry::Found(files) => Some((position, &files[..])),
            _ => None,
        };
        self.of(node).filter_map(start).collect()
    }

    /// Finds the first sync that began after the line `write`, and returns the line where it ended. `None` if it failed.
    pub(super) fn sync_of(&self, write: usize) -> Option<usize> {
        let Line { host, text, .. } = self.lines[write];
        let path = text.rsplit(' ').next()?;
        let [begins, ends, fails] =
            ["files: begins to sync P", "files: the sync of P ends", "host: the sync of P fails"]
                .map(|text| text.replace('P', path));
        // Syncs that began before the write may end after it.
        let mut earlier_syncs = 0_u32;
        let mut has_begun = false;
        for (position, line) in self.of(host) {
            match line.text {
                "files: has its files installed" if write < position => return Some(position),
                text if text.starts_with("crashed") => {
                    earlier_syncs = 0;
                    has_begun = false;
                }
                text if text == begins && position < write => earlier_syncs += 1,
                text if text == begins => has_begun = true,
                text if (text == ends || text == fails) && 0 < earlier_syncs => earlier_syncs -= 1,
                text if has_begun && (text == ends || text == fails) => {
                    return (text == ends).then_some(position);
                }
                _ => {}
            }
        }
        None
    }
}
