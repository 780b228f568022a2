//! Provides the only access to the real machine's files, or to a pack that replaces them. It records every lookup, so
//! that a sweep and a saved failure know all their inputs.

use super::inode::Name;
use crate::outcome::{Errno, Result, Stop, unsupported};
use rustix::fs::{Mode, OFlags};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::inputs::{Entry, Lookup, PackedInputs, names_in, real_path};
use std::collections::BTreeSet;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

#[derive(Default)]
pub(in crate::io) struct RealFiles {
    /// The system file's folder, where relative paths start.
    pub(in crate::io) folder: PathBuf,
    /// The pack and the path of its index. The packed contents are beside the index.
    pack: Option<(PathBuf, PackedInputs)>,
    opened: BTreeSet<PathBuf>,
    pub(in crate::io) unreported: Vec<Lookup>,
}

impl RealFiles {
    pub(in crate::io) fn new(commands: &Commands) -> Result<Self> {
        let read = |index: &PathBuf| -> std::io::Result<_> {
            Ok((index.clone(), serde_json::from_slice(&std::fs::read(index)?)?))
        };
        let pack = commands.packed_inputs.as_ref().map(read).transpose();
        Ok(Self {
            folder: commands.folder.clone(),
            pack: pack
                .map_err(|error| unsupported(format!("the unpacked inputs cannot be read: {error}")))?,
            opened: BTreeSet::new(),
            unreported: vec![Lookup::SystemFile(commands.path.clone())],
        })
    }

    pub(in crate::io) fn absolute(&self, path: &Path) -> PathBuf {
        real_path(&self.folder, path)
    }

    /// Whether the pack contains `path`, or `None` if there is no pack.
    pub(super) fn is_packed(&self, path: &Path) -> Option<bool> {
        self.pack.as_ref().map(|(_, pack)| pack.entries.contains_key(&text(path)))
    }

    pub(super) fn has_opened_below(&self, folder: &Path) -> bool {
        self.opened.iter().any(|file| file.starts_with(folder))
    }

    pub(in crate::io) fn entry(&mut self, path: &Path) -> Result<Entry> {
        self.unreported.push(Lookup::Entry(text(path)));
        let Some((_, pack)) = &self.pack else { return Ok(Entry::at(&self.absolute(path))) };
        let is_listed = || path.parent().is_some_and(|folder| pack.listings.contains_key(&text(folder)));
        let entry = pack.entries.get(&text(path)).cloned();
        entry.or_else(|| is_listed().then_some(Entry::Missing)).ok_or_else(|| self.not_packed(path))
    }

    pub(super) fn names(&mut self, path: &Path) -> Result<Vec<Name>> {
        self.unreported.push(Lookup::Listing(text(path)));
        let Some((_, pack)) = &self.pack else {
            return Ok(names_in(&self.absolute(path)).into_iter().map(OsStringExt::into_vec).collect());
        };
        let names = pack.listings.get(&text(path)).ok_or_else(|| self.not_packed(path))?;
        Ok(names.iter().cloned().map(String::into_bytes).collect())
    }

    pub(super) fn open(&mut self, path: &Path) -> Result<OwnedFd> {
        if self.opened.insert(path.to_owned()) {
            // Record the entry too, because nothing has looked it up if the file belongs to an image.
            self.unreported.extend([Lookup::Entry(text(path)), Lookup::Content(text(path))]);
        }
        let real = match &self.pack {
            None => self.absolute(path),
            Some((index, pack)) => {
                let number = pack.contents.get(&text(path)).ok_or_else(|| self.not_packed(path))?;
                index.with_file_name(number.ok_or(Errno::ACCESS)?.to_string())
            }
        };
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        rustix::fs::open(&real, flags, Mode::empty()).map_err(|error| match error {
            Errno::ACCESS => error.into(),
            _ => unsupported(format!("cannot open the input {}: {error}", real.display())),
        })
    }

    fn not_packed(&self, path: &Path) -> Stop {
        unsupported(format!("a use of {}, which the pack lacks", self.absolute(path).display()))
    }
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
