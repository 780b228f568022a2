//! Reads the file of known causes. Each line has an id, followed by the reason why that cause should not fail a sweep.

use super::cause_id::{EXACT, is_id};
use seaworthy_history::formats::decode_text;
use seaworthy_log_parsers::printable;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

const BYTES_MAX: u64 = 1 << 20;

/// Maps each listed id, as the file spells it, to its reason.
#[derive(Debug, Default)]
pub struct KnownFile(pub(crate) BTreeMap<String, String>);

impl KnownFile {
    /// Reads the file at `path`. Without a path, no cause is known. An error names the file and the line.
    pub fn read(path: Option<&Path>) -> Result<Self, String> {
        let Some(path) = path else { return Ok(Self::default()) };
        let cannot = |why: &str| format!("cannot read the known causes in {}: {why}", path.display());
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(BYTES_MAX + 1).read_to_end(&mut bytes))
            .map_err(|error| cannot(&error.to_string()))?;
        if BYTES_MAX < bytes.len() as u64 {
            return Err(cannot("it is larger than 1 MiB"));
        }
        let text = decode_text(&bytes).map_err(|error| cannot(&error.to_string()))?;
        // A file may mix different line endings.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let mut known = Self::default();
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                known.add(line).map_err(|mistake| format!("{}:{number}: {mistake}", path.display()))?;
            }
        }
        Ok(known)
    }

    pub fn ids(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    fn add(&mut self, line: &str) -> Result<(), String> {
        let (id, reason) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        if !is_id(id.strip_prefix(EXACT).unwrap_or(id)) {
            let word = printable(id, 80);
            Err(format!(
                "`{word}` is not an id such as no_panic-3fa91c07; a sweep prints that after `Cause:`"
            ))
        } else if reason.is_empty() {
            Err(format!("{id} has no reason: after the id, write why this cause may stay"))
        } else if self.0.insert(id.to_owned(), reason.trim().to_owned()).is_some() {
            Err(format!("{id} is listed twice"))
        } else {
            Ok(())
        }
    }
}
