//! Finds a saved failure without its full path: either the most recent one, or by a prefix of its fingerprint.

use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::FailureArguments;
use crate::frontend::cli::terminal::output::note;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_engine::engine::report::Fingerprint;
use seaworthy_search::output::artifact::{RESULT, SUSPECTS, system_of};
use seaworthy_search::scenarios::SystemDescription;
use std::path::{Path, PathBuf};

/// The path of the saved failure that the arguments abbreviate. Any other target is returned as it is.
pub(crate) fn full_target(system: &SystemDescription, arguments: &FailureArguments) -> Result<String, Error> {
    let FailureArguments { target, seed, out, .. } = arguments;
    if out.extension().is_some_and(|extension| extension == "json") && !out.is_dir() {
        note(
            "--out sets the folder for saved failures; to choose the output file of `shrink` or `keep`, use -o",
        );
    }
    let Some(target) = target else {
        return last_failure(system, out).or_else(|| last_failure(system, &out.join(SUSPECTS))).ok_or_else(
            || {
                Error::Input(format!(
                    "there is no saved failure in {}; `run` and `sweep` save the failures that they find",
                    out.display()
                ))
            },
        );
    };
    let path = Path::new(target);
    let found = match seed {
        Some(_) => None,
        None if path.exists() => last_failure(system, path),
        None if out.join(path).join(RESULT).exists() => Some(portable_path(out.join(path))),
        None => find_by_prefix(path, out)?,
    };
    Ok(found.unwrap_or_else(|| target.clone()))
}

/// The newest failure of this system in `folder`, even if only its test can repeat it. Several programs may share the
/// folder, so we only fall back to another system's failure if this one has none. Reading it then names the right program.
fn last_failure(system: &SystemDescription, folder: &Path) -> Option<String> {
    let saved = newest_first(folder);
    let newest = saved.first()?;
    let other_system = |path: &Path| system_of(path).filter(|name| name != system.name());
    let Some(own) = saved.iter().find(|path| other_system(path).is_none()) else {
        return Some(portable_path(newest));
    };
    if let Some(name) = other_system(newest) {
        note(format_args!(
            "the newest failure, {}, is a run of {}",
            portable_path(newest),
            name.escape_debug()
        ));
    }
    note(format_args!("the last failure of {} is {}", system.name(), portable_path(own)));
    Some(portable_path(own))
}

/// Finds a failure by a prefix, such as `9c1f` in `out`, or `folder/9c1f`. Returns `None` if `path` is not such a prefix.
fn find_by_prefix(path: &Path, out: &Path) -> Result<Option<String>, Error> {
    let digits = name(path).to_ascii_lowercase();
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Ok(None);
    }
    let folder = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(out);
    let saved = newest_first(folder);
    let found: Vec<&str> =
        saved.iter().map(|path| name(path)).filter(|name| name.starts_with(&digits)).collect();
    match found[..] {
        [only] => Ok(Some(portable_path(folder.join(only)))),
        [] => Err(Error::Input(format!("no saved failure in {} begins with {digits}", folder.display()))),
        _ => Err(Error::Input(format!("{digits} is ambiguous: write one of {}", found.join(", ")))),
    }
}

fn newest_first(folder: &Path) -> Vec<PathBuf> {
    let paths = folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let mut saved: Vec<_> = paths
        .filter(|path| {
            name(path).split('-').next().is_some_and(|digits| digits.parse::<Fingerprint>().is_ok())
        })
        .filter_map(|path| Some((path.join(RESULT).metadata().ok()?.modified().ok()?, path)))
        .collect();
    saved.sort_shared();
    saved.into_iter().rev().map(|(_, path)| path).collect()
}

fn name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}
