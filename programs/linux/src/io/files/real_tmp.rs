//! Decides which entries of the real `/tmp` and `/var/tmp` programs can see.
//!
//! Users keep programs there, but a server that ran natively also leaves its data, locks and process ids behind. An
//! entry is visible only if it contains a program or is [`Wanted`], and even then it doesn't appear in listings.

use super::inode::{Inode, Name, Source};
use super::inputs::RealFolder;
use super::volume::VolumeKind;
use crate::kernel::Kernel;
use crate::machine::shown_folder::is_tmp;
use crate::outcome::{Result, unsupported};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::inputs::{Lookup, names_in};
use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsStr;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The extensions of programs that don't need execute permission.
const PROGRAM_EXTENSIONS: &str = "awk bash beam cjs class dll egg exs jar java js lua mjs php pl pm py pyc pyz rb sh so tcl ts war wasm whl";
/// The extensions of configuration files.
const SETTINGS_EXTENSIONS: &str =
    "cfg cnf conf config crt env ini json key pem properties sql toml xml yaml yml";
/// The search for a program stops after this many entries, and the folder is then visible.
const SEARCHED_MAX: usize = 20_000;

/// The entries that are always visible, because they contain the system file, a configuration file that it names, or
/// the target of a real link.
#[derive(Default)]
pub(in crate::io) struct Wanted(BTreeSet<PathBuf>);

pub(in crate::io) struct RealTmp {
    folder: RealFolder,
    /// The entries in which no program was found.
    hidden: RefCell<BTreeSet<PathBuf>>,
}

impl Wanted {
    pub(in crate::io) fn of(commands: &Commands) -> Self {
        let mut wanted = Self::default();
        wanted.add(&commands.folder);
        wanted.add_settings(&serde_json::json!(commands));
        wanted
    }

    /// Adds the entry of `/tmp` or `/var/tmp` that contains `path`, if there is one.
    pub(super) fn add(&mut self, path: &Path) {
        if let Some(entry) = path.ancestors().find(|ancestor| ancestor.parent().is_some_and(is_tmp)) {
            self.0.insert(entry.to_owned());
        }
    }

    /// Adds each configuration file that is mentioned anywhere in the system file's values.
    fn add_settings(&mut self, value: &serde_json::Value) {
        let is_separator = |next: char| next.is_whitespace() || "\"'`=:;,@<>()|&".contains(next);
        match value {
            serde_json::Value::Object(table) => table.values().for_each(|inner| self.add_settings(inner)),
            serde_json::Value::Array(items) => items.iter().for_each(|item| self.add_settings(item)),
            serde_json::Value::String(text) => {
                for word in text.split(is_separator).map(Path::new) {
                    if has_extension(word, SETTINGS_EXTENSIONS) {
                        self.add(word);
                    }
                }
            }
            _ => {}
        }
    }
}

impl RealTmp {
    pub(in crate::io) fn new(folder: RealFolder) -> Self {
        Self { folder, hidden: RefCell::default() }
    }

    fn shows(&self, kernel: &mut Kernel, path: PathBuf) -> bool {
        if let Some(is_packed) = kernel.io.real_files.is_packed(&path) {
            return is_packed;
        }
        let shows_everything = !is_tmp(&self.folder.path) || self.folder.path == kernel.io.real_files.folder;
        if shows_everything || kernel.io.wanted_in_tmp.0.contains(&path) {
            return true;
        } else if self.hidden.borrow().contains(&path) || !path.exists() {
            return false;
        } else if has_program(&path) {
            return true;
        }
        let note = format!(
            "seaworthy: the real {} is hidden; if it is an input, move it beside the system file",
            path.display()
        );
        // Log the note, so that it appears beside the resulting error that reports quote.
        kernel.output.log(&note);
        kernel.io.real_files.unreported.push(Lookup::Hidden(path.to_string_lossy().into_owned()));
        self.hidden.borrow_mut().insert(path);
        false
    }
}

impl Source for RealTmp {
    fn find(&self, kernel: &mut Kernel, directory: &Rc<Inode>, name: &[u8]) -> Option<Rc<Inode>> {
        let path = self.folder.path.join(OsStr::from_bytes(name));
        if self.shows(kernel, path) { self.folder.find(kernel, directory, name) } else { None }
    }

    fn names(&self, _: &mut Kernel) -> Vec<Name> {
        Vec::new()
    }
}

fn has_program(top: &Path) -> bool {
    let mut waiting = VecDeque::from([top.to_owned()]);
    for _ in 0..SEARCHED_MAX {
        let Some(path) = waiting.pop_front() else { return false };
        let Ok(real) = path.metadata() else { continue };
        if real.is_dir() {
            waiting.extend(names_in(&path).iter().map(|name| path.join(name)));
        } else if real.is_file()
            && (real.mode() & 0o111 != 0
                || has_extension(&path, PROGRAM_EXTENSIONS)
                || begins_as_program(&path))
        {
            return true;
        }
    }
    true
}

fn has_extension(path: &Path, extensions: &str) -> bool {
    path.extension().is_some_and(|found| extensions.split(' ').any(|extension| found == extension))
}

fn begins_as_program(path: &Path) -> bool {
    let mut start = [0; 4];
    std::fs::File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && matches!(&start, b"\x7fELF" | [b'#', b'!', ..])
}

/// The entry of the real `/tmp` that contains a file. It may be a leftover that happens to contain a program, so a host
/// allows its files to be removed from view.
pub(super) fn entry_with(inode: &Rc<Inode>) -> Option<Rc<Inode>> {
    let ancestors =
        std::iter::successors(Some(Rc::clone(inode)), |inode| inode.place.borrow().directory.clone());
    let mut inputs = ancestors.take_while(|inode| inode.volume.kind == VolumeKind::Inputs);
    inputs.find(|inode| inode.parent().volume.is_writable() && inode.parent().origin.is_none())
}

/// Ends the run if a program creates a file in or over a visible leftover, because a read-only error would look like
/// the program's own failure. A folder that contains inputs isn't a leftover.
pub(super) fn refuse_leftover(kernel: &Kernel, inode: &Rc<Inode>) -> Result<()> {
    let Some(top) = entry_with(inode) else { return Ok(()) };
    let path = top.path();
    let files = &kernel.io.real_files;
    let real = kernel.machine.root.join(OsStr::from_bytes(&path[1..]));
    let contains_system_file = files.folder.starts_with(OsStr::from_bytes(&path));
    if contains_system_file || (top.is_directory() && files.has_opened_below(&real)) {
        return Ok(());
    }
    Err(unsupported(format!(
        "a write to {}, which exists on the real machine: remove it there, or use a path in /run",
        files.absolute(&real).display()
    )))
}
