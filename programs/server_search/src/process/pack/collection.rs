//! Collects the inputs of a run, lists them, and writes them as a pack.

use super::{Checks, FORMAT, INDEX, Index, LIMITS, PackedSystem, SAVED};
use crate::process::system_file::{images_and_secrets, text_and_real_path};
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_log_parsers::printable;
use seaworthy_search::files::private_part;
use seaworthy_wire::inputs::{Entry, Lookup, names_in, real_path};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

const COMPRESSION_LEVEL: i32 = 3;

pub struct Collection {
    index: Index,
    /// The real path of each input, by its number.
    files: Vec<PathBuf>,
    /// The files with secrets, whose texts are in the index.
    secrets: Vec<PathBuf>,
}

impl Collection {
    /// Collects what a run's `lookups` found. `new` and `old` are the paths of the system file and of its old version.
    pub fn of(
        (new, old): (&str, Option<&str>),
        lookups: &BTreeSet<(Version, Lookup)>,
        checks: Checks,
    ) -> io::Result<Self> {
        let mut numbers = BTreeMap::new();
        let mut secrets = Vec::new();
        let mut collect = |file, version| {
            let own = lookups.iter().filter(|(other, _)| *other == version).map(|(_, lookup)| lookup);
            PackedSystem::of(file, own, &mut numbers, &mut secrets)
        };
        let system = collect(new, Version::New)?;
        let old_system = old.map(|old| collect(old, Version::Old)).transpose()?;
        let mut files = vec![PathBuf::new(); numbers.len()];
        numbers.into_iter().for_each(|(path, number)| files[number] = path);
        let sizes = files.iter().map(|path| Ok(path.metadata()?.len())).collect::<io::Result<_>>()?;
        let index = Index { format: FORMAT, system, old_system, checks, sizes };
        if index.is_within_limits() {
            Ok(Self { index, files, secrets })
        } else {
            Err(io::Error::other(LIMITS))
        }
    }

    /// The private files that would be packed although `included` does not cover them. A private folder stands for the files in it.
    pub fn private_inputs(&self, included: &[PathBuf]) -> BTreeSet<PathBuf> {
        let images = Vec::from_iter(self.index.systems().flat_map(|system| system.inputs.images.values()));
        // Seaworthy itself keeps unpacked images private. The system file names them as the programs to run.
        let is_in_image = |file: &Path| images.iter().any(|image| file.starts_with(&image.folder));
        let is_included = |file: &Path| {
            file.canonicalize().is_ok_and(|file| included.iter().any(|path| file.starts_with(path)))
        };
        let files =
            self.files.iter().chain(&self.secrets).chain(self.index.systems().map(|system| &system.path));
        let project = self.index.system.path.with_file_name("");
        files
            .filter(|file| !is_in_image(file) && !is_included(file))
            .filter_map(|file| private_part(file, &project))
            .collect()
    }

    /// Writes the pack to `file`. `saved` is the folder of the saved failure.
    pub fn write(&self, saved: &Path, file: &mut dyn Write) -> io::Result<()> {
        let mut encoder = zstd::Encoder::new(file, COMPRESSION_LEVEL)?;
        encoder.include_checksum(true)?;
        let mut archive = tar::Builder::new(encoder);
        let mut append = |name: &str, size: u64, bytes: &mut dyn Read| {
            let mut header = tar::Header::new_ustar();
            header.set_size(size);
            header.set_mode(0o600);
            archive.append_data(&mut header, name, bytes.take(size))
        };
        let index = serde_json::to_vec(&self.index)?;
        append(INDEX, index.len() as u64, &mut &index[..])?;
        let inputs = self.files.iter().enumerate().map(|(number, path)| (number.to_string(), path.clone()));
        for (name, path) in SAVED.map(|name| (name.to_owned(), saved.join(name))).into_iter().chain(inputs) {
            let mut file = File::open(path)?;
            append(&name, file.metadata()?.len(), &mut file)?;
        }
        archive.into_inner()?.finish().map(drop)
    }

    /// Lines that name each real path in the pack.
    pub fn listing(&self) -> Vec<String> {
        let shown = |path: &Path| printable(&path.to_string_lossy(), usize::MAX);
        let mut whole = BTreeMap::from_iter(self.files.iter().zip(self.index.sizes.iter().copied()));
        whole.extend(self.index.systems().map(|system| (&system.path, system.text.len() as u64)));
        whole.extend(self.secrets.iter().map(|path| (path, path.metadata().map_or(0, |file| file.len()))));
        let mut names = BTreeMap::new();
        for PackedSystem { path, inputs, .. } in self.index.systems() {
            let real = |name: &String| real_path(path.parent().unwrap_or(path), name.as_ref());
            names.extend(inputs.entries.iter().map(|(name, entry)| (real(name), words_for(entry))));
            names.extend(
                inputs.listings.keys().map(|name| (real(name), "folder, with all its names".to_owned())),
            );
        }
        names.retain(|path, _| !whole.contains_key(path));
        let mut lines = vec!["Paths that the run only looked up:".to_owned()];
        lines.extend(
            names.iter().map(|(path, what)| format!("  {} ({})", shown(path), printable(what, usize::MAX))),
        );
        lines.push("Files included in full:".to_owned());
        lines.extend(whole.iter().map(|(path, size)| format!("{:>13}  {}", grouped(*size), shown(path))));
        lines.push(format!("The saved failure, with the logs of its nodes: {}", SAVED.join(", ")));
        lines
    }
}

impl PackedSystem {
    /// Adds the files that its programs read to `numbers`, and its secrets file to `secrets_files`.
    fn of<'a>(
        file: &str,
        lookups: impl Iterator<Item = &'a Lookup>,
        numbers: &mut BTreeMap<PathBuf, usize>,
        secrets_files: &mut Vec<PathBuf>,
    ) -> io::Result<Self> {
        let (text, path) = text_and_real_path(file).map_err(io::Error::other)?;
        let real = |name: &String| real_path(path.parent().unwrap_or(&path), name.as_ref());
        let (mut inputs, secrets) = images_and_secrets(file).map_err(io::Error::other)?;
        let (secrets_file, secrets) = secrets.map(|file| (file.path, file.text)).unzip();
        secrets_files.extend(secrets_file);
        for lookup in lookups {
            match lookup {
                Lookup::SystemFile(_) | Lookup::Hidden(_) => {}
                Lookup::Entry(name) => {
                    inputs.entries.insert(name.clone(), Entry::at(&real(name)));
                }
                Lookup::Listing(name) => {
                    let names =
                        names_in(&real(name)).into_iter().map(|name| name.to_string_lossy().into_owned());
                    inputs.listings.insert(name.clone(), names.collect());
                }
                Lookup::Content(name) => {
                    let next = numbers.len();
                    let number = match File::open(real(name)) {
                        Ok(_) => Some(*numbers.entry(real(name)).or_insert(next)),
                        Err(error) if error.kind() == ErrorKind::PermissionDenied => None,
                        Err(error) => {
                            return Err(io::Error::other(format!("{}: {error}", real(name).display())));
                        }
                    };
                    inputs.contents.insert(name.clone(), number);
                }
            }
        }
        Ok(Self { path, text, inputs, secrets })
    }
}

fn words_for(entry: &Entry) -> String {
    match entry {
        Entry::Missing => "missing".to_owned(),
        Entry::Folder => "folder".to_owned(),
        Entry::Link(target) => format!("link to {}", target.display()),
        Entry::File { mode, size, time: None } => format!("file, mode {mode:o}, size {size}"),
        Entry::File { mode, size, time: Some(time) } => {
            format!("file, mode {mode:o}, size {size}, time {time}")
        }
    }
}
