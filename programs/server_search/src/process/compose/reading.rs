//! Reads a compose project as JSON. Compose itself resolves the YAML, so variables, anchors and includes keep their
//! usual meaning.
#![allow(clippy::disallowed_methods, reason = "the environment has the values of secrets; no run sees it")]

use super::model::{Project, Service};
use super::source::{Source, variables_in};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_history::formats::decode_text;
use seaworthy_log_parsers::printable;
use seaworthy_search::files::{note_input, note_private_input};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

const SIZE_MAX: u64 = 16 << 20;
const LINE_MAX: usize = 500;

/// The ways to start Compose.
const PROGRAMS: [(&str, &[&str]); 2] = [("docker", &["compose"]), ("docker-compose", &[])];

/// Reads the project from `files`, which are either compose files or a single file with the output of Compose.
pub(super) fn read(files: &[PathBuf], warn: &dyn Fn(&str)) -> Result<Project, String> {
    let first = &files[0];
    let mut json = content(first).map_err(|error| format!("cannot read {}: {error}", first.display()))?;
    if 1 < files.len() && files.iter().any(|file| file == Path::new("-")) {
        return Err("`--compose -` cannot be combined with other files".into());
    }
    let is_output_of_compose = first == Path::new("-") || json.trim_ascii_start().starts_with(b"{");
    let needs_compose = 1 < files.len() || !is_output_of_compose;
    if needs_compose {
        let (resolved, warnings) = resolve(files, &[], None)?;
        json = resolved;
        warnings.iter().for_each(|line| warn(line));
    }
    let mut project = parse(&json).map_err(|mistake| {
        format!(
            "this is not the output of `docker compose config --format json`: {}",
            printable(&mistake, LINE_MAX)
        )
    })?;
    if needs_compose {
        // Reading the other files registers them as inputs, because they may be private too.
        files[1..].iter().for_each(|file| drop(content(file)));
        project.source = Some(source_of(files, warn)?);
    }
    let declared = ["secrets", "configs"].into_iter().filter_map(|key| project.resources[key].as_object());
    let names = Vec::from_iter(declared.flatten().filter_map(|(_, keys)| keys["environment"].as_str()));
    project.variables = if needs_compose && !names.is_empty() {
        variables_of_compose(files, &names)?
    } else {
        names.into_iter().filter_map(|name| Some((name.to_owned(), std::env::var(name).ok()?))).collect()
    };
    Ok(project)
}

fn source_of(files: &[PathBuf], warn: &dyn Fn(&str)) -> Result<Source, String> {
    // This fails if the path of an included file has a variable, for example.
    let output = resolve(files, &["--no-interpolate"], None).ok();
    let model: Value = output.and_then(|(json, _)| serde_json::from_slice(&json).ok()).unwrap_or_default();
    if model.is_null() {
        warn(
            "`config --no-interpolate` fails for this project, so all its variables, commands and names count as secrets",
        );
    }
    let names = variables_in(&model);
    let values = variables_of_compose(files, &Vec::from_iter(names.iter().map(String::as_str)))?;
    Ok(Source { model, values })
}

/// Asks Compose for the values of variables, by passing it an extra file that uses them. They may be in `.env`, which
/// only Compose reads.
fn variables_of_compose(files: &[PathBuf], names: &[&str]) -> Result<BTreeMap<String, String>, String> {
    const KEY: &str = "x-seaworthy-variables";
    // The `=` prefix distinguishes an empty value from a missing one.
    let question = |name: &&str| ((*name).to_owned(), format!("${{{name}+=}}${{{name}-}}"));
    let (json, _) =
        resolve(files, &[], Some(&json!({KEY: BTreeMap::from_iter(names.iter().map(question))})))?;
    let answers = unescaped(serde_json::from_slice(&json).unwrap_or_default());
    let value =
        |name: &&str| Some(((*name).to_owned(), answers[KEY][name].as_str()?.strip_prefix('=')?.to_owned()));
    Ok(names.iter().filter_map(value).collect())
}

fn content(path: &Path) -> io::Result<Vec<u8>> {
    let input: Box<dyn Read> = if path == "-" { Box::new(io::stdin()) } else { Box::new(File::open(path)?) };
    // The output of Compose contains the values from `.env`, and a pipe has no permissions that would tell who may read them.
    if path == "-" || !path.is_file() {
        note_private_input()
    } else {
        note_input(path)
    }
    let mut bytes = Vec::new();
    if SIZE_MAX < input.take(SIZE_MAX + 1).read_to_end(&mut bytes)? as u64 {
        return Err(io::Error::other(format!("it is larger than {} MiB", SIZE_MAX >> 20)));
    }
    decode_text(&bytes).map(String::into_bytes).map_err(io::Error::other)
}

/// Runs `docker compose config`, and returns its JSON and its warnings. `extra_file` is the content of an additional
/// compose file.
fn resolve(
    files: &[PathBuf],
    options: &[&str],
    extra_file: Option<&Value>,
) -> Result<(Vec<u8>, Vec<String>), String> {
    // Docker may be installed without Compose.
    let is_installed = |(program, words): &(&str, &[&str])| {
        let help = Command::new(program).args(*words).args(["config", "--help"]).output();
        help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--format"))
    };
    let (program, words) = PROGRAMS.into_iter().find(is_installed).ok_or(
        "reading a compose file requires `docker compose` or `docker-compose`, version 2 or later, but neither is \
         installed. Install one, or pass the output of `docker compose config --format json` from another machine",
    )?;
    let mut command = Command::new(program);
    command.args(words).args(files.iter().flat_map(|file| [Path::new("-f"), file]));
    if extra_file.is_some() {
        command.args(["-f", "-"]);
    }
    command.args(["config", "--format", "json"]).args(options);
    let output = output_of(&mut command, &extra_file.map(Value::to_string).unwrap_or_default())
        .map_err(|error| format!("cannot start {program}: {error}"))?;
    let lines = messages(&String::from_utf8_lossy(&output.stderr));
    if !output.status.success() {
        return Err(format!("Compose rejected the file: {}", lines.join("\n")));
    }
    Ok((output.stdout, lines))
}

/// Extracts Compose's warnings without repetitions. Compose warns about an unset variable at each use, so all of those
/// are merged into one line.
fn messages(stderr: &str) -> Vec<String> {
    let mut unset = BTreeSet::new();
    let mut lines = Vec::new();
    for line in stderr.lines() {
        let message =
            line.split_once(" msg=").and_then(|(_, quoted)| serde_json::from_str::<String>(quoted).ok());
        let message = printable(message.as_deref().unwrap_or(line), LINE_MAX);
        let variable =
            message.strip_prefix("The \"").and_then(|rest| rest.split_once("\" variable is not set"));
        if let Some((name, _)) = variable {
            unset.insert(name.to_owned());
        } else if !lines.contains(&message) {
            lines.push(message);
        }
    }
    if !unset.is_empty() {
        lines.insert(0, format!("these variables are not set, so they are empty: {}", listed(unset)));
    }
    lines
}

fn output_of(command: &mut Command, input: &str) -> io::Result<Output> {
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    // If the program exits without reading its input, its output says why.
    let _ = child.stdin.take().expect("it is a pipe").write_all(input.as_bytes());
    child.wait_with_output()
}

fn parse(json: &[u8]) -> Result<Project, String> {
    let resources = unescaped(serde_json::from_slice(json).map_err(|error| error.to_string())?);
    let services = resources["services"].as_object().ok_or("it has no `services`")?;
    let services = services.iter().map(|(name, keys)| match Service::deserialize(keys) {
        Ok(service) if service.image.is_some() || service.build.is_some() => Ok((name.clone(), service)),
        Ok(_) => Err(format!("the service {name} has neither `image` nor `build`")),
        Err(error) => Err(format!("the service {name}: {error}")),
    });
    let name = resources["name"].as_str().ok_or("it has no `name`")?.to_owned();
    Ok(Project {
        name,
        services: services.collect::<Result<_, _>>()?,
        resources,
        variables: BTreeMap::new(),
        source: None,
    })
}

/// Undoes the doubling of dollar signs, by which Compose keeps its output a valid compose file.
fn unescaped(value: Value) -> Value {
    match value {
        Value::String(text) => text.replace("$$", "$").into(),
        Value::Array(items) => items.into_iter().map(unescaped).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(key, value)| (key.replace("$$", "$"), unescaped(value))).collect()
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::messages;

    #[test]
    fn the_variables_that_are_not_set_share_one_line() {
        let warning = |text: &str| format!("time=\"2025-01-01T00:00:00Z\" level=warning msg={text:?}\n");
        let unset =
            |name| warning(&format!("The \"{name}\" variable is not set. Defaulting to a blank string."));
        let obsolete = warning("`version` is obsolete");
        let stderr =
            [unset("B"), obsolete.clone(), unset("A"), unset("B"), obsolete, "invalid project".into()];
        assert_eq!(
            messages(&stderr.concat()),
            [
                "these variables are not set, so they are empty: A and B",
                "`version` is obsolete",
                "invalid project"
            ]
        );
    }
}
