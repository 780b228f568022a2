//! Finds the code of the server in the text of a backtrace.

/// The crates whose functions tell a user nothing.
const RUNTIME: [&str; 10] =
    ["std", "core", "alloc", "__rustc", "tokio", "mio", "socket2", "rustix", "nix", "seaworthy_tokio"];

struct Frame<'a> {
    function: &'a str,
    /// The frame's file, line and column, if the program has that information.
    line: Option<&'a str>,
}

impl Frame<'_> {
    /// `None` for a function in C, and for one that was inlined, whose name has no path.
    fn library(&self) -> Option<&str> {
        // In `<T as std::Trait>::method`, it is the last word.
        self.function.split_once("::")?.0.rsplit(['<', '&', ' ', '(']).next()
    }

    fn is_named_outside_of_runtime(&self) -> bool {
        self.library().is_some_and(|library| {
            !RUNTIME.contains(&library) && !self.line.is_some_and(|line| is_ours(line) || is_std(line))
        })
    }

    fn is_users(&self) -> bool {
        let is_foreign = |line| is_ours(line) || is_std(line) || without_registry(line) != line;
        self.line.is_some_and(|line| line.contains(".rs:") && !is_foreign(line))
            && self.library().is_none_or(|library| !RUNTIME.contains(&library))
    }
}

/// The innermost function of the server or its libraries, and the innermost line of the server, as far as they are known.
pub(super) fn caller(backtrace: &str) -> Option<String> {
    let frames = frames_of_host(backtrace);
    let frame = frames.iter().find(|frame| frame.is_users() || frame.is_named_outside_of_runtime())?;
    let own_line = frames.iter().find(|frame| frame.is_users()).and_then(|frame| frame.line);
    Some(match own_line.or(frame.line) {
        Some(line) => format!("{} ({})", frame.function, without_registry(line)),
        None => frame.function.to_owned(),
    })
}

/// Whether a location is in this crate.
pub(super) fn is_ours(location: &str) -> bool {
    let sources = file!().trim_end_matches("environment/place.rs");
    location.trim_start_matches("./").starts_with(sources)
}

/// Whether a location is in the standard library.
pub(super) fn is_std(location: &str) -> bool {
    ["/rustc/", "/rust/deps/", "library/"].iter().any(|start| location.starts_with(start))
        || location.contains("/rustlib/src/")
}

/// The path of a downloaded crate differs between machines up to its name.
pub(super) fn without_registry(path: &str) -> &str {
    let in_crate = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    in_crate.map_or(path, |(_, rest)| rest)
}

/// From the innermost one to where the simulator has called the host.
fn frames_of_host(backtrace: &str) -> Vec<Frame<'_>> {
    let mut frames = Vec::<Frame<'_>>::new();
    for text in backtrace.lines().map(str::trim) {
        match (text.strip_prefix("at "), frames.last_mut()) {
            (Some(line), Some(frame)) => frame.line = Some(line),
            _ => frames
                .push(Frame { function: text.split_once(": ").map_or(text, |parts| parts.1), line: None }),
        }
    }
    let is_outside = |frame: &Frame<'_>| matches!(frame.library(), Some("corosensei" | "seaworthy_sim"));
    frames.truncate(frames.iter().position(is_outside).unwrap_or(frames.len()));
    frames
}
