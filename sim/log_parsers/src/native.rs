//! What C and C++ programs print when they fail: failed assertions, the C library's complaints, and sanitizer findings.

use super::frame::place_in;
use super::{Form, Panic, Site};
use crate::log_template::is_among;

/// Parts of the messages with which the C and C++ libraries report a mistake.
pub(super) const CRASHES: [&str; 9] = [
    "free(): ",
    "malloc(): ",
    "realloc(): ",
    "munmap_chunk(): ",
    "double free or corruption",
    "corrupted size vs. prev_size",
    "corrupted double-linked list",
    " detected ***",
    "instance of 'std::out_of_range'",
];

/// Parts of the frames that belong to the sanitizer itself.
const SANITIZER_FRAMES: [&str; 4] = ["libsanitizer", "libasan", "compiler-rt", " in __"];

/// The extensions of the files that a C or C++ compiler reads.
const EXTENSIONS: &str = "c cc cpp cxx c++ h hh hpp hxx inc inl ipp tcc def m mm cu y l";

pub(super) fn failed_assertion<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let start = first.find("Assertion `").or_else(|| first.find("Assertion failed: "))?;
    Some(Panic { form: Form::Assertion, message: &first[start..], place: place_in(first), first, rest })
}

/// A finding's place is its first frame outside the sanitizer. It ends at its summary, because only a memory dump follows.
pub(super) fn sanitizer_finding<'a>(first: &'a str, rest: &'a [&'a str]) -> Option<Panic<'a>> {
    let (_, finding) =
        first.split_once("==ERROR: ").filter(|(_, text)| text.starts_with("AddressSanitizer: "))?;
    let rest = before_summary(rest);
    let place = own_frame(rest).and_then(place_in);
    Some(Panic { form: Form::Sanitizer, message: without_details(finding), place, first: finding, rest })
}

/// The headline of a finding, without its addresses and its process.
pub(super) fn without_details(finding: &str) -> &str {
    let message =
        [" on ", " (", ": memory"].iter().fold(finding, |text, end| text.split(end).next().unwrap_or(text));
    message.trim_end_matches(':')
}

fn before_summary<'a, 'b>(lines: &'b [&'a str]) -> &'b [&'a str] {
    &lines[..lines.iter().position(|line| line.starts_with("SUMMARY: ")).unwrap_or(lines.len())]
}

fn own_frame<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let mut frames = lines.iter().copied().filter(|line| line.trim_start().starts_with('#'));
    frames.find(|frame| !SANITIZER_FRAMES.iter().any(|part| frame.contains(part)))
}

/// The site of any sanitizer's finding, from the lines below its headline. Without debug information, the place is an offset in a file.
pub(super) fn site_of_finding(lines: &[&str]) -> Option<Site> {
    let report = before_summary(lines);
    let frame = own_frame(report)?;
    let offset = || Some(frame.strip_suffix(')')?.rsplit(['(', '/']).next()?.to_owned());
    let place = place_in(frame).or_else(offset)?;
    Some(Site::new(place.clone(), place, report))
}

/// Whether this is how UndefinedBehaviorSanitizer names a place: `a.c:9:10`, `<unknown>`, or an offset in a file. Interpreters use the
/// first form too, for scripts.
pub(super) fn is_position(word: &str) -> bool {
    let has_source = word.split_once(':').is_some_and(|(path, numbers)| {
        numbers.split(':').all(|number| number.parse::<u32>().is_ok())
            && path
                .rsplit_once('.')
                .map_or(path.contains("/include/"), |(_, extension)| is_among(extension, EXTENSIONS))
    });
    has_source || word == "<unknown>" || (word.contains("+0x") && word.ends_with(')'))
}

/// Whether the line begins like the complaint that the C or C++ library prints, without a stack, before it aborts.
pub fn may_announce_abort(line: &str) -> bool {
    let starts =
        ["free()", "malloc()", "realloc()", "munmap_chunk()", "double free", "corrupted", "***", "terminate"];
    starts.iter().any(|start| line.starts_with(start))
}

pub(super) fn is_first_frame(line: &str) -> bool {
    line.trim_start().starts_with("#0 ")
}

/// The site of the sanitizer finding that begins at `offset` in the first of these lines.
pub(super) fn site(lines: &[&str], offset: usize) -> Option<Site> {
    let (first, rest) = lines.split_first()?;
    // UndefinedBehaviorSanitizer begins with the file, the line and the column.
    let prefix = first[..offset]
        .strip_suffix(": ")
        .filter(|text| !text.contains(' ') && text.matches(':').count() == 2);
    let place = prefix.and_then(place_in).or_else(|| sanitizer_finding(first, rest)?.place)?;
    Some(Site::at(place))
}

#[cfg(test)]
mod tests {
    use crate::samples::Samples;

    const SAMPLES: Samples = Samples(include_str!("samples/native.txt"));

    #[test]
    fn the_last_panic_has_its_message_and_its_place() {
        for (sample, expected) in [
            ("assert", "Assertion `arguments[1][0] != 'a'' failed. at a.c:5"),
            ("asan", "AddressSanitizer: attempting double-free at a.c:8"),
        ] {
            assert_eq!(SAMPLES.last_panic(sample), expected, "{sample}");
        }
    }

    #[test]
    fn a_mistake_has_the_site_at_which_it_began() {
        for (sample, expected) in [
            ("free", "free(): double free"),
            ("asan", "ERROR: AddressSanitizer:  at a.c:8"),
            ("ubsan", "runtime error: signed integer overflow:  at a.c:6"),
            ("assert", "panic at a.c:5"),
            ("ubsan with stack", "undefined behavior at a.c:9"),
            ("tsan", "sanitizer finding at a.c:4"),
            ("lsan", "sanitizer finding at a.c:10"),
        ] {
            assert_eq!(SAMPLES.mistakes(sample), expected, "{sample}");
        }
    }
}
