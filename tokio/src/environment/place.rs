//! Parses the text of a backtrace to find the location in the user's server that an error message should point to.

/// The crates whose frames are skipped, because they don't help the user.
const RUNTIME: [&str; 10] =
    ["std", "core", "alloc", "__rustc", "tokio", "mio", "socket2", "rustix", "nix", "seaworthy_tokio"];

struct Frame<'a> {
    function: &'a str,
    /// The frame's file, line and column, if the program has that information.
    line: Option<&'a str>,
}

impl Frame<'_> {
    /// Returns the name of the function's crate, or `None` for C functions and inlined ones, whose names have no path.
    fn library(&self) -> Option<&str> {
        // In `<T as std::Trait>::method`, the crate is the last word before the first `::`.
        self.function.split_once("::")?.0.rsplit(['<', '&', ' ', '(']).next()
    }

    /// Whether the function's name shows that it belongs to the server or one of its libraries, and its line doesn't contradict that.
    fn is_named_outside_of_runtime(&self) -> bool {
        let Some(library) = self.library() else { return false };
        let has_runtime_line = self.line.is_some_and(|line| is_in_this_crate(line) || is_in_std(line));
        !RUNTIME.contains(&library) && !has_runtime_line
    }

    /// Whether the frame is in the user's own source files, and not in a dependency.
    fn is_in_users_source(&self) -> bool {
        let Some(line) = self.line else { return false };
        let is_downloaded = without_registry(line) != line;
        let is_foreign = is_in_this_crate(line) || is_in_std(line) || is_downloaded;
        let has_runtime_name = self.library().is_some_and(|library| RUNTIME.contains(&library));
        line.contains(".rs:") && !is_foreign && !has_runtime_name
    }
}

/// Describes the innermost function of the server or its libraries, with the innermost line of the server if known.
pub(super) fn caller(backtrace: &str) -> Option<String> {
    let frames = frames_of_host(backtrace);
    let frame =
        frames.iter().find(|frame| frame.is_in_users_source() || frame.is_named_outside_of_runtime())?;
    let users_line = frames.iter().find(|frame| frame.is_in_users_source()).and_then(|frame| frame.line);
    Some(match users_line.or(frame.line) {
        Some(line) => format!("{} ({})", frame.function, without_registry(line)),
        None => frame.function.to_owned(),
    })
}

/// Whether a location is in this crate.
pub(super) fn is_in_this_crate(location: &str) -> bool {
    let sources = file!().trim_end_matches("environment/place.rs");
    location.trim_start_matches("./").starts_with(sources)
}

/// Whether a location is in the standard library.
pub(super) fn is_in_std(location: &str) -> bool {
    ["/rustc/", "/rust/deps/", "library/"].iter().any(|start| location.starts_with(start))
        || location.contains("/rustlib/src/")
}

/// Strips the machine-specific prefix from a path in a downloaded crate.
pub(super) fn without_registry(path: &str) -> &str {
    let in_crate = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    in_crate.map_or(path, |(_, rest)| rest)
}

/// Parses the frames, from the innermost one out to where the simulator called the host.
fn frames_of_host(backtrace: &str) -> Vec<Frame<'_>> {
    let mut frames = Vec::<Frame<'_>>::new();
    // Each frame is a line such as `3: name`, which a line such as `at file:1:2` may follow.
    for text in backtrace.lines().map(str::trim) {
        match (text.strip_prefix("at "), frames.last_mut()) {
            (Some(line), Some(frame)) => frame.line = Some(line),
            _ => {
                let function = text.split_once(": ").map_or(text, |(_, name)| name);
                frames.push(Frame { function, line: None });
            }
        }
    }
    let is_outside = |frame: &Frame<'_>| matches!(frame.library(), Some("corosensei" | "seaworthy_sim"));
    frames.truncate(frames.iter().position(is_outside).unwrap_or(frames.len()));
    frames
}
