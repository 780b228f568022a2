//! Writes the pages for `sweep --html` and `merge --html`: `NAME.html`, and next to it `NAME-causes/1.html` and so on. The
//! links between them are relative, so that they can be moved together.

use super::run_page::{RunPage, lasting_argument, program_of_pages};
use crate::frontend::cli::Error;
use crate::frontend::cli::formats::sweep_page::{CAUSES_MAX, Link, SweepPage, address_of_cause};
use crate::frontend::cli::output_file::{OutputFile, OutputKind, cannot_write, is_stream};
use seaworthy_search::sweep::{ExaminedRun, Outcome};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf, absolute};

/// Checks that the pages can be written at `path`, without overwriting the command's `inputs`. If the page goes in the
/// `out` folder, this creates the folder, because a sweep would only do so at its first failure.
pub(super) fn check(path: &Path, inputs: &[String], out: Option<&Path>) -> Result<(), Error> {
    if let Some(out) = out
        && let Ok(out) = absolute(out)
        && let Ok(page) = absolute(path)
    {
        if out.starts_with(&page) {
            return Err(Error::Input(
                "--html and --out refer to the same folder: give --html a file inside it".to_owned(),
            ));
        }
        if page.parent() == Some(&out) {
            fs::create_dir_all(&out).map_err(|error| cannot_write(path, &error))?;
        }
    }
    OutputKind::Page.check(path, inputs)?;
    let Some(folder) = folder_of(path) else { return Ok(()) };
    match folder.read_dir() {
        Err(error) if error.kind() == ErrorKind::NotFound => OutputKind::Page.check(&folder, inputs),
        Err(error) => Err(cannot_write(&folder, &error)),
        Ok(_) => {
            (0..CAUSES_MAX).try_for_each(|cause| OutputKind::Page.check(&folder.join(name_of(cause)), inputs))
        }
    }
}

/// Takes the index of a cause and the URL to link back to, and renders the page of the run that explains the cause.
type Timeline<'a> = &'a dyn Fn(usize, String) -> Option<String>;

/// Writes all pages, and returns a message for the user. A cause without a timeline gets a page with its report.
pub(super) fn write(path: &Path, page: &SweepPage<'_>, timeline: Timeline<'_>) -> Result<String, Error> {
    let links = match folder_of(path) {
        Some(folder) => write_causes(path, &folder, page, timeline),
        None => Ok(Vec::new()),
    };
    // Write the main page even if the pages of the causes failed, and report their error afterwards.
    OutputKind::Page.write(path, &page.text(links.as_deref().unwrap_or_default()))?;
    links?;
    Ok(format!("wrote {}; open it in a browser", path.display()))
}

/// The page of a run of this process; `None` if the run was not recorded.
pub(super) fn timeline(run: &ExaminedRun<'_>, sweep: String) -> Option<String> {
    let Outcome::Finished(report) = &run.outcome else { return None };
    let scenario = &run.source.scenario(run.seed);
    let recording = run.recording.as_ref()?;
    let page =
        RunPage { scenario, report, recording, saved: run.folder(), argument: lasting_argument(run.source) };
    Some(page.text(program_of_pages(), Some(sweep)))
}

/// Writes a page for each cause, and removes any that are left over from an earlier sweep.
fn write_causes(
    path: &Path,
    folder: &Path,
    page: &SweepPage<'_>,
    timeline: Timeline<'_>,
) -> Result<Vec<Link>, Error> {
    let count = page.causes.len().min(CAUSES_MAX);
    for old in (count..CAUSES_MAX).map(|cause| folder.join(name_of(cause))).filter(|old| old.exists()) {
        OutputKind::Page.check(&old, &[])?;
        fs::remove_file(&old).map_err(|error| cannot_write(&old, &error))?;
    }
    if count == 0 {
        // This fails if the folder contains other files, which we want to keep.
        let _ = fs::remove_dir(folder);
    } else {
        fs::create_dir_all(folder).map_err(|error| cannot_write(folder, &error))?;
    }
    let write_cause = |cause| {
        let sweep = address_of_cause(path.file_name().unwrap_or_default(), cause);
        let timeline = timeline(cause, sweep.clone());
        let link = Link::new(folder.file_name().unwrap_or_default(), &name_of(cause), timeline.is_some());
        let text = timeline.unwrap_or_else(|| page.text_of_cause(cause, &sweep));
        OutputKind::Page.write(&folder.join(name_of(cause)), &text).map(|()| link)
    };
    (0..count).map(write_cause).collect()
}

/// The folder for the pages of the causes; `None` if the page goes to a terminal, a pipe or standard output.
fn folder_of(path: &Path) -> Option<PathBuf> {
    if is_stream(path) {
        return None;
    }
    let mut name = path.file_stem()?.to_owned();
    name.push("-causes");
    Some(path.with_file_name(name))
}

fn name_of(cause: usize) -> String {
    format!("{}.html", cause + 1)
}
