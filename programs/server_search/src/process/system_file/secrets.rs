//! Replaces each `{{secret:NAME}}` in a system file with its value from the file that the `secrets` key names.

use super::document::Document;
use super::{Mistake, text};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use toml::de::DeTable;

/// The delimiters around the name of a secret.
const SECRET_START: &str = "{{secret:";
const SECRET_END: &str = "}}";

/// The file with the values.
pub(crate) struct SecretsFile {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
}

type Secrets = BTreeMap<String, String>;

/// Fills in the secrets, and returns their file, if there is one. `given` takes the place of that file's real text.
pub(super) fn fill_in(
    document: &mut Document<'_>,
    system_text: &str,
    given: Option<&str>,
) -> Result<Option<SecretsFile>, Mistake> {
    let Some(name) = document.keys.secrets.clone() else { return Ok(None) };
    let path = document.keys.host.folder.join(&name);
    let key = document.value(&["secrets"]);
    let invalid = |problem: String| {
        let help = "the file needs a line NAME = \"value\" for each secret, and must be copied to every machine that runs this system";
        Mistake::at(key.clone(), format!("{name}: {problem}"), help)
    };
    let text = match given {
        Some(text) => text::check_size(text.as_bytes()).map(|()| text.to_owned()),
        None => text::read(&path).map(|(text, _)| text),
    };
    let text = text.map_err(|mistake| invalid(mistake.message))?;
    let secrets = parse(&text).map_err(invalid)?;
    let missing = |secret: String| {
        let reference = format!("{SECRET_START}{secret}");
        let span = system_text.find(&reference).map_or(key.clone(), |start| start..start + reference.len());
        Mistake::at(
            span,
            format!("{name} has no secret {secret:?}"),
            format!("add a line such as {secret:?} = \"value\" to it"),
        )
    };
    let mut commands = serde_json::to_value(&document.keys.host).expect("the paths are text");
    replace_all(&mut commands, "", &secrets).map_err(missing)?;
    document.keys.host = serde_json::from_value(commands).expect("only texts have changed");
    Ok(Some(SecretsFile { path, text }))
}

/// Parses the secrets file. An error never quotes it, because messages end up in CI logs.
fn parse(text: &str) -> Result<Secrets, String> {
    let line = |offset: usize| 1 + text.bytes().take(offset).filter(|byte| *byte == b'\n').count();
    let table = DeTable::parse(text).map_err(|error| {
        format!("line {} is not valid TOML", line(error.span().map_or(0, |span| span.start)))
    })?;
    let secrets = table.get_ref().iter().map(|(name, value)| match value.get_ref().as_str() {
        Some(value) if !value.contains('\0') => Ok((name.get_ref().to_string(), value.to_owned())),
        _ => Err(format!(
            "the value in line {} must be a string without null characters",
            line(name.span().start)
        )),
    });
    secrets.collect()
}

/// Fills in the secrets in all strings of `value`. `path` holds the keys that lead to it, each after a dot. The error
/// is the name of a missing secret.
fn replace_all(value: &mut Value, path: &str, secrets: &Secrets) -> Result<(), String> {
    match value {
        Value::String(text) => {
            // The host expands the variables in a role's `variables`, but a secret must arrive as it is.
            let dollar = if path.starts_with(".roles.variables.") { "$$" } else { "$" };
            let mut parts = text.split(SECRET_START);
            let mut filled = parts.next().unwrap_or_default().to_owned();
            for part in parts {
                let (name, rest) = part.split_once(SECRET_END).unwrap_or((part, ""));
                filled += &secrets.get(name).ok_or(name)?.replace('$', dollar);
                filled += rest;
            }
            *text = filled;
            Ok(())
        }
        Value::Array(items) => items.iter_mut().try_for_each(|item| replace_all(item, path, secrets)),
        Value::Object(fields) => fields
            .iter_mut()
            .try_for_each(|(key, field)| replace_all(field, &format!("{path}.{key}"), secrets)),
        _ => Ok(()),
    }
}
