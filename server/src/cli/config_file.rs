//! Reads the configuration file of `serve`, which is a JSON object whose fields are the long options.

use super::Result;
use seaworthy_history::formats::decode_text;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The maximum size of a configuration file, in bytes.
const CONFIG_MAX: u64 = 64 << 10;

/// Inserts the options of the configuration file, if there is one, before all other options of `serve`: a later option
/// overrides an earlier one.
pub(super) fn expand_arguments(arguments: impl IntoIterator<Item = OsString>) -> Result<Vec<OsString>> {
    let mut arguments: Vec<OsString> = arguments.into_iter().collect();
    if arguments.get(1).is_none_or(|task| task != "serve") {
        return Ok(arguments);
    }
    let place = arguments.iter().position(|argument| argument == "--config");
    let named = place.and_then(|place| arguments.get(place + 1)).map(PathBuf::from);
    let mut joined = arguments
        .iter()
        .filter_map(|argument| argument.to_str()?.strip_prefix("--config=").map(PathBuf::from));
    if let Some(path) = named.or(joined.next_back()) {
        arguments.splice(2..2, options(&path)?);
    }
    Ok(arguments)
}

/// The options in a configuration file.
fn options(path: &Path) -> Result<Vec<OsString>> {
    let invalid = |reason: String| format!("configuration file {}: {reason}", path.display());
    let size = std::fs::metadata(path).map_err(|error| invalid(error.to_string()))?.len();
    if CONFIG_MAX < size {
        return Err(invalid(format!("it has {size} bytes, and at most {CONFIG_MAX} are allowed")).into());
    }
    let bytes = std::fs::read(path).map_err(|error| invalid(error.to_string()))?;
    let text = decode_text(&bytes).map_err(|error| invalid(error.to_string()))?;
    let object: serde_json::Map<String, serde_json::Value> =
        serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
    let mut options = Vec::new();
    for (name, value) in object {
        if name == "config" {
            return Err(invalid("`config` is not allowed here".to_owned()).into());
        }
        let word = |value: &serde_json::Value| match value {
            serde_json::Value::String(text) => Ok(text.clone()),
            serde_json::Value::Number(number) => Ok(number.to_string()),
            _ => Err(invalid(format!("`{name}` must be a string, a number, a list of these, true or false"))),
        };
        match &value {
            serde_json::Value::Bool(true) => options.push(format!("--{name}").into()),
            serde_json::Value::Bool(false) => {}
            serde_json::Value::Array(values) => {
                let words = values.iter().map(word).collect::<std::result::Result<Vec<_>, _>>()?;
                options.push(format!("--{name}={}", words.join(",")).into());
            }
            value => options.push(format!("--{name}={}", word(value)?).into()),
        }
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use super::super::arguments::{Arguments, Task};
    use super::*;
    use clap::Parser;
    use seaworthy_core::types::NodeId;
    use std::io::Write as _;

    fn file(text: &str) -> tempfile::NamedTempFile {
        let mut file = tempfile::NamedTempFile::new().expect("the file can be created");
        file.write_all(text.as_bytes()).expect("the file can be written");
        file
    }

    #[test]
    fn the_command_line_overrides_the_file() {
        let file = file(
            r#"{"id": 3, "listen": "127.0.0.1:1", "data": "d", "peers": ["1=a:1", "2=b:2"], "join": true}"#,
        );
        let path = file.path().to_str().expect("the path is UTF-8");
        let line = ["seaworthy-server", "serve", "--id", "4", "--config", path].map(OsString::from);
        let arguments = Arguments::try_parse_from(expand_arguments(line).expect("the file is valid"))
            .expect("the options are valid");
        let Some(Task::Serve(serve)) = arguments.task else { panic!("the command is serve") };
        assert_eq!((serve.id, serve.listen.as_str(), serve.join), (NodeId::new(4), "127.0.0.1:1", true));
        assert_eq!(serve.peers, [(NodeId::new(1), "a:1".to_owned()), (NodeId::new(2), "b:2".to_owned())]);
    }

    #[test]
    fn an_error_names_the_file_and_the_field() {
        for (text, why) in [
            ("{", "EOF"),
            ("[]", "a map"),
            (r#"{"peers": {"1": "a:1"}}"#, "`peers` must be a string"),
            (r#"{"config": "other.json"}"#, "`config` is not allowed"),
        ] {
            let file = file(text);
            let error = options(file.path()).expect_err("the file is invalid").to_string();
            assert!(error.contains(&*file.path().to_string_lossy()) && error.contains(why), "{error}");
        }
    }
}
