//! `seaworthy new --system`: creates a project with a small protocol that has a bug, its tests and its build file.

mod place;
mod rust_crate;

use super::sdk_files::{self, SdkFiles};
use crate::frontend::cli::arguments::new::{Kind, Language, NewArguments};
use crate::frontend::cli::terminal::output;
use crate::frontend::cli::{Error, Exit, Output};
use place::Place;
use seaworthy_engine::base::text::safe_text::{Shell, path_argument};
use seaworthy_search::files::create_folder;
use std::fs;
use std::path::Path;

/// Creates the project in a new folder, and names it after the folder.
pub(crate) fn create(arguments: &NewArguments, output: &mut Output) -> Result<Exit, Error> {
    let folder = &arguments.file;
    let language = arguments.language.unwrap_or_default();
    let kind = arguments.kind.unwrap_or_default();
    let starter = SdkStarter::of(language);
    if arguments.server && matches!(language, Language::Typescript | Language::Java) {
        return Err(Error::Input("a server starter requires --language rust, python or go".into()));
    }
    if matches!(kind, Kind::Raft) && starter.is_some() {
        return Err(Error::Input(
            "the Raft starter requires --language rust; to write Raft in Python, see `seaworthy explain tutorial`".into(),
        ));
    }
    let kind_folder = match kind {
        _ if arguments.server => "server/",
        Kind::Linearizable | Kind::Raft => "linearizable/",
        Kind::Convergent => "convergent/",
    };
    let shown = path_argument(folder);
    let is_crate = starter.is_none() && !arguments.program;
    let Some(name) = project_name(folder) else {
        let project = if is_crate { "crate" } else { "project" };
        return Err(Error::Input(format!(
            "{shown} is not a valid {project} name: start with a letter, and use only letters, digits and dashes, such as my-protocol"
        )));
    };
    if folder.symlink_metadata().is_ok() {
        return Err(Error::Input(format!("{shown} already exists, and was not changed")));
    }
    let place = Place::of(folder);
    if place == Place::InNewFolderOfMine || (place == Place::Member && !is_crate) {
        return Err(Error::Input(format!(
            "cannot create {shown}: Cargo expects every folder directly inside the clone's mine/ to be a Rust crate. \
             Choose a place outside mine/"
        )));
    }
    let files = match &starter {
        Some(starter) => starter.files(name, kind_folder)?,
        None if arguments.program => {
            let file = |(path, text): &(&str, &str)| ((*path).to_owned(), text.replace("my-protocol", name));
            sdk_files::PROGRAM_STARTER.iter().map(file).collect()
        }
        None => rust_crate::files(name, kind, arguments.server, place)?,
    };
    // `create_folder` fails if a path such as new/../old leads to a folder that exists.
    let created_parent = folder.parent().map_or(Ok(()), fs::create_dir_all);
    created_parent
        .and_then(|()| create_folder(folder, |draft| sdk_files::write(draft, &files)))
        .map_err(|error| Error::Input(format!("cannot create {shown}: {error}")))?;
    print_next_steps(arguments, &files, output)?;
    output.flush()?;
    if is_crate && place == Place::ElsewhereInClone {
        output::note(format_args!(
            "This crate compiles its own copy of the simulator, which takes minutes. \
             To reuse the clone's build instead, create it as mine/{name} in the clone."
        ));
    }
    Ok(Exit::Ok)
}

/// The folder's name, if it is valid for a project.
fn project_name(folder: &Path) -> Option<&str> {
    let name = folder.file_name()?.to_str()?;
    let is_valid = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    is_valid.then_some(name)
}

/// Says where the bug is, and which commands find it.
fn print_next_steps(
    arguments: &NewArguments,
    files: &[(String, String)],
    output: &mut Output,
) -> Result<(), Error> {
    let folder = &arguments.file;
    let shown = path_argument(folder);
    let starter = SdkStarter::of(arguments.language.unwrap_or_default());
    let enter = Shell::NATIVE.change_folder(&folder.to_string_lossy());
    let in_folder = |commands: &[&str]| Shell::NATIVE.sequence(&[&[&*enter], commands].concat());
    let test_commands: Option<&[&str]> = if arguments.program {
        Some(&["seaworthy process check", "seaworthy sweep --max-failures 1"])
    } else {
        starter.map(|starter| starter.test_commands)
    };
    if let Some(test_commands) = test_commands {
        let (buggy_file, _) =
            files.iter().find(|(_, text)| text.contains("The bug:")).expect("a starter has a bug");
        output.line(format_args!("wrote {shown}; its protocol in {buggy_file} has a bug. To find it:"))?;
        output.line(in_folder(test_commands))?;
    } else {
        let buggy_file = match arguments.kind.unwrap_or_default() {
            _ if arguments.server => "src/store.rs",
            Kind::Raft => "src/raft.rs",
            Kind::Linearizable | Kind::Convergent => "src/lib.rs",
        };
        let means = if cfg!(unix) { " with a sweep or the fuzzer" } else { "" };
        output.line(format_args!(
            "wrote {shown}; its protocol in {buggy_file} has a bug. To find it{means}:"
        ))?;
        output.line(in_folder(&["cargo run -- sweep --max-failures 1"]))?;
        // Suggest the fuzzer only on Unix. libFuzzer has not been tried on Windows, where it probably
        // does not link without a sanitizer.
        if cfg!(unix) {
            output.line(in_folder(&["cargo fuzz run --sanitizer none message_orders"]))?;
        }
    }
    Ok(())
}

/// The starter of a language that has an SDK.
struct SdkStarter {
    /// The SDK, with the files of the project below `starter/common` and `starter/KIND`.
    sdk: SdkFiles,
    /// Where the project has its copy of the SDK.
    sdk_folder: &'static str,
    test_commands: &'static [&'static str],
}

impl SdkStarter {
    fn of(language: Language) -> Option<Self> {
        let (sdk, sdk_folder, test_commands): (_, _, &[_]) = match language {
            Language::Rust => return None,
            // Python imports a package that lies beside the script.
            Language::Python => (sdk_files::PYTHON, "", &["pip install pytest", "pytest"]),
            Language::Typescript => (sdk_files::TYPESCRIPT, "seaworthy-sdk/", &["npm install", "npm test"]),
            Language::Go => (sdk_files::GO, "seaworthy-sdk/", &["go test ./..."]),
            Language::Java => (sdk_files::JAVA, "seaworthy-sdk/", &["mvn -q test"]),
        };
        Some(Self { sdk, sdk_folder, test_commands })
    }

    /// The path and the text of each file of the project `name`. `kind_folder` is the folder below `starter`.
    fn files(&self, name: &str, kind_folder: &str) -> Result<Vec<(String, String)>, Error> {
        if ["seaworthy", "seaworthy-sim", "seaworthy-sdk"].contains(&&*name.to_lowercase().replace('_', "-"))
        {
            return Err(Error::Input(format!(
                "{name} is reserved by the SDK: choose another name, such as my-protocol"
            )));
        }
        // Files outside `starter/` are the SDK itself. The starters of other kinds are left out.
        let in_project = |(path, text): &(&str, &str)| {
            let Some(path) = path.strip_prefix("starter/") else {
                return Some((format!("{}{path}", self.sdk_folder), (*text).to_owned()));
            };
            let path = path.strip_prefix("common/").or_else(|| path.strip_prefix(kind_folder))?;
            Some((path.replace("gitignore", ".gitignore"), text.replace("my-protocol", name)))
        };
        Ok(self.sdk.iter().filter_map(in_project).collect())
    }
}
