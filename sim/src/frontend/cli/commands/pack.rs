//! `seaworthy pack`: writes a failure with all its inputs into one file.

use crate::frontend::cli::arguments::WithoutArguments;
use crate::frontend::cli::arguments::pack::PackArguments;
use crate::frontend::cli::arguments::process::SystemArguments;
use crate::frontend::cli::inputs::{NamedRun, find_failure_and_artifact};
use crate::frontend::cli::output_file::{cannot_write, check_new};
use crate::frontend::cli::terminal::output::{GOOD, UNSURE, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::{Fingerprint, RunReport};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::files::{Readers, rename_to_new, temporary_folder, write_draft};
use seaworthy_search::output::artifact::long_runs::WHOLE_HISTORY;
use seaworthy_search::output::artifact::{self, Artifact};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_server_run::recording::ServerRecording;
use seaworthy_server_search::process::pack::{Collection, EXTENSION, Unpacked};
use std::fs;
use std::path::PathBuf;

/// Repeats the run to find out which files it reads, and packs them. It then replays the pack, and only keeps it if
/// that produces the same run.
pub(super) fn pack(
    simulator: &Simulator,
    system: &SystemArguments,
    without: &WithoutArguments,
    arguments: &PackArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let files = system.files().ok_or_else(|| {
        Error::Input("`pack` needs a system file, for example: seaworthy --system redis.toml pack".into())
    })?;
    if let Some(path) = &arguments.output {
        check_new(path)?;
    }
    if arguments.output.as_ref().is_some_and(|path| path == "-") {
        return Err(Error::Input(
            "standard output is used for the list of packed files: specify a file".into(),
        ));
    }
    let canonical = |path: &PathBuf| {
        path.canonicalize().map_err(|error| Error::Input(format!("--include {}: {error}", path.display())))
    };
    let included = arguments.include.iter().map(canonical).collect::<Result<Vec<_>, _>>()?;
    let (NamedRun { scenario, seed }, saved) =
        find_failure_and_artifact(simulator, "pack", &arguments.failure)?;
    let (report, recording) =
        simulator.execute(RunRequest::new(&scenario, seed).recorded_within(WHOLE_HISTORY));
    if let Some(saved) = saved {
        warn_of_other_run(&saved, &report, &recording)?;
    }
    if report.violation.is_none() && report.missed.is_none() {
        return Err(Error::Input(format!(
            "there is nothing to pack: the run with seed {seed} does not fail; `replay` tries similar runs"
        )));
    }
    let collection = Collection::of(files, &ServerRecording::of(&recording).lookups, without.to_pack())
        .map_err(|error| Error::Input(format!("cannot pack the inputs: {error}")))?;
    refuse_private_inputs(&collection, &included)?;

    let default_path =
        || arguments.failure.out.join(format!("{}.{EXTENSION}", Fingerprint(report.fingerprint)));
    let path = arguments.output.clone().unwrap_or_else(default_path);
    // A pack has a checksum, so if it opens, nobody has edited it and it is safe to replace.
    let replaces_pack = arguments.output.is_none() && Unpacked::open(&path).is_ok();
    if !replaces_pack {
        check_new(&path)?;
    }
    let failed = |error| cannot_write(&path, &error);
    fs::create_dir_all(path.with_file_name("")).map_err(failed)?;
    let staging = temporary_folder(&path.with_file_name(".")).map_err(failed)?;
    let folder = artifact::write(staging.as_ref(), &scenario, &report, &recording)?;
    let unfinished = staging.as_ref().join(EXTENSION);
    write_draft(&unfinished, |file| collection.write(&folder, file)).map_err(failed)?;
    // Keep the pack private, because it contains whole programs and the names of files that the run only looked at.
    Readers::Owner.restrict(&unfinished).map_err(failed)?;

    let unpacked = Unpacked::open(&unfinished).map_err(Error::Input)?;
    let packed = without.apply(system.start_packed(&unpacked)?.simulator())?;
    if packed.run(&scenario, seed).fingerprint != report.fingerprint {
        let causes = "an input changed in the meantime, or has a name that is not UTF-8";
        return Err(Error::Input(format!(
            "the pack does not reproduce the run, so it was not written: perhaps {causes}"
        )));
    }
    let renamed =
        if replaces_pack { fs::rename(&unfinished, &path) } else { rename_to_new(&unfinished, &path) };
    let size = renamed.and_then(|()| path.metadata()).map_err(failed)?.len();
    collection.listing().into_iter().try_for_each(|line| output.line(line))?;
    let file = path_argument(&path);
    let size = grouped(size);
    output.line(format_args!("\n{GOOD}packed{GOOD:#} as {file}, {size} bytes"))?;
    output.line(format_args!("Replay:  seaworthy replay {file}"))?;
    output.flush()?;
    Ok(Exit::Ok)
}

fn refuse_private_inputs(collection: &Collection, included: &[PathBuf]) -> Result<(), Error> {
    let private = collection.private_inputs(included);
    if private.is_empty() {
        return Ok(());
    }
    let current = fs::canonicalize(".").unwrap_or_default();
    let option = |path: &PathBuf| {
        format!("\n  --include {}", path_argument(path.strip_prefix(&current).unwrap_or(path)))
    };
    Err(Error::Input(format!(
        "the run needs private files, so no pack was written. If everyone who gets the pack may read them, add:{}",
        String::from_iter(private.iter().map(option))
    )))
}

fn warn_of_other_run(saved: &Artifact, report: &RunReport, recording: &Recording) -> Result<(), Error> {
    let before = saved.result.run.fingerprint;
    let now = Fingerprint(report.fingerprint);
    let mut warnings = super::programs::changed_inputs(saved, report.fingerprint, Some(recording))?;
    if before != now {
        warnings.push(format!("the saved run was {before}, but here its seed produces the run {now}"));
    }
    for sentence in warnings {
        stderr_line!("{UNSURE}warning:{UNSURE:#} {sentence}");
    }
    Ok(())
}
