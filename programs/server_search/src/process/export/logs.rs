//! Exports the output and the log files of the hosts, with the virtual time before each line.

use seaworthy_engine::base::time::Time;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The most bytes of a log's path that are kept in the exported file's name.
const NAME_MAX: usize = 200;

/// The exported logs, by their host's folder and their path on that host. A path of `None` stands for stdout and
/// stderr.
#[derive(Default)]
pub struct Logs(BTreeMap<(PathBuf, Option<String>), Log>);

/// An exported log file. It isn't kept open, because a server may have more logs than this process has file
/// descriptors.
struct Log {
    path: PathBuf,
    is_within_line: bool,
}

impl Logs {
    /// Appends data to a host's log file `source`, or to its output if that is `None`.
    pub fn append(
        &mut self,
        folder: PathBuf,
        source: Option<String>,
        now: Time,
        data: &[u8],
    ) -> io::Result<()> {
        let log = match self.0.entry((folder, source)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let path = match new.key() {
                    (folder, Some(source)) => create(&folder.join("logs"), &flat_name(source))?,
                    (folder, None) => create(folder, "output.log")?,
                };
                new.insert(Log { path, is_within_line: false })
            }
        };
        let mut text = Vec::new();
        for piece in data.split_inclusive(|byte| *byte == b'\n') {
            if !log.is_within_line {
                write!(text, "{}.{:06}s ", now.0 / 1_000_000_000, now.0 / 1_000 % 1_000_000)?;
            }
            text.extend_from_slice(piece);
            log.is_within_line = !piece.ends_with(b"\n");
        }
        File::options().append(true).open(&log.path)?.write_all(&text)
    }
}

/// Turns a path into a file name, such as `/data/server.log` into `data-server.log`.
fn flat_name(path: &str) -> String {
    let name = path
        .trim_start_matches('/')
        .replace(|character: char| character == '/' || character.is_control(), "-");
    name[name.ceil_char_boundary(name.len().saturating_sub(NAME_MAX))..].to_owned()
}

/// Creates an empty file, with a number after its name if that is taken.
fn create(folder: &Path, name: &str) -> io::Result<PathBuf> {
    fs::create_dir_all(folder)?;
    let names = [name.to_owned()].into_iter().chain((2_u64..).map(|number| format!("{name}~{number}")));
    let path =
        names.map(|name| folder.join(name)).find(|path| !path.exists()).expect("the numbers do not end");
    File::create_new(&path).map(|_| path)
}
