//! Reads the text of a system file, however an editor has saved it.

use super::Mistake;
use seaworthy_history::formats::{EncodingError, decode_text};
use seaworthy_search::files::note_input;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

/// The largest system file. It is limited because each start of a host reads all commands again.
const BYTES_MAX: u64 = 1 << 20;

/// Returns the file's text and its absolute path.
pub(super) fn read(path: &Path) -> Result<(String, PathBuf), Mistake> {
    let mistake = |message: String, help: &str| Mistake { message, help: help.into(), span: None };
    let unreadable = |error| {
        let help = "specify a system file, or run `seaworthy new --system DIR --program` to create one";
        mistake(format!("the file cannot be read: {error}"), help)
    };
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(BYTES_MAX + 1).read_to_end(&mut bytes)).map_err(unreadable)?;
    note_input(path);
    check_size(&bytes)?;
    let text = decode(&bytes).map_err(|error| {
        mistake(error.to_string(), "choose that encoding in your editor, or convert the file with iconv")
    })?;
    let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let folder = folder.canonicalize().map_err(unreadable)?;
    if folder.to_str().is_none() {
        return Err(mistake("the path of its folder is not UTF-8".into(), "rename the folder"));
    }
    Ok((text, folder.join(path.file_name().unwrap_or_default())))
}

pub(super) fn check_size(bytes: &[u8]) -> Result<(), Mistake> {
    if bytes.len() as u64 <= BYTES_MAX {
        return Ok(());
    }
    let message = format!("the file is larger than {} MiB", BYTES_MAX >> 20);
    Err(Mistake {
        message,
        help: "move long commands and values into separate files next to it".into(),
        span: None,
    })
}

/// Decodes a file, and normalizes its line endings. A shell would treat a carriage return as part of the line's last
/// word.
pub(super) fn decode(bytes: &[u8]) -> Result<String, EncodingError> {
    Ok(decode_text(bytes)?.replace("\r\n", "\n"))
}
