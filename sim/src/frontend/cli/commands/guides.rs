//! The pages of the manual. They are compiled in, because an installed program has no `docs` folder.

/// All guides, in the order of `docs/SUMMARY.md`, from which `build.rs` generates this list.
pub(super) static GUIDES: &[Guide] = include!(concat!(env!("OUT_DIR"), "/guides.rs"));

pub(super) struct Guide {
    /// The heading above it in the table of contents.
    pub(super) part: &'static str,
    pub(super) title: &'static str,
    /// Relative to the root of the repository.
    path: &'static str,
    /// The page's Markdown, unchanged.
    pub(super) text: &'static str,
}

impl Guide {
    /// Finds a guide by its name, with or without `.md`, or by the target of a link to it, such as `../docs/suites.md#retries`.
    pub(super) fn find(given: &str) -> Option<&'static Self> {
        let path = given.split_once('#').map_or(given, |(path, _)| path).trim_start_matches("../");
        let name = path.strip_suffix(".md").unwrap_or(path);
        GUIDES.iter().find(|guide| {
            let is_linked =
                guide.path == path || guide.path.split_once('/').is_some_and(|(_, rest)| rest == path);
            is_linked || guide.name().eq_ignore_ascii_case(name)
        })
    }

    /// For example, `suites` for `docs/suites.md`, and `sdk/python` for `sdk/python/README.md`.
    pub(super) fn name(&self) -> &'static str {
        self.path.trim_start_matches("docs/").trim_end_matches(".md").trim_end_matches("/README")
    }
}
