//! Follows the changes of ordinary files. All that one piece of work writes to a file counts as one write, because a program
//! with a file format of its own may well be able to recover from a part.

use super::FileCall;
use crate::machine::files::FileChange;
use crate::requests::Requests;
use crate::requests::protocols::{Change, Nature, Outcome};
use crate::requests::write::DATA_BYTES;
use seaworthy_engine::base::time::Span;
use seaworthy_wire::host::{Call, FileKind};

/// Background work that changes a file again after this long is another piece of work.
const PAUSE_MAX: Span = Span::millis(50);

/// A larger file is not compared with the one that it replaces.
const COMPARED_BYTES_MAX: u64 = 1 << 20;

impl Requests {
    /// Returns whether the call completes a write.
    pub(super) fn follow_ordinary_file(&mut self, call: &FileCall<'_>) -> bool {
        let files = call.files;
        match call.call {
            Call::Create { directory, name, file, kind: FileKind::File, .. } => {
                let change =
                    describe_change("write", &files.path_in(*directory, name), Nature::NewFile, Some(0));
                self.note_change(call, *file, change);
                false
            }
            Call::Write { file, offset, data } => {
                let number = self.follow_write(call, *file, *offset, data);
                let write = &self.writes[number];
                // A fault just after a line of a log would test nothing new.
                !write.is_append || self.files.with_data.contains(&write.change.object)
            }
            Call::Resize { file, size: 0 } if 0 < files.size(*file) => {
                let change = describe_change("truncate", &files.path(*file), Nature::Repeatable, None);
                self.note_change(call, *file, change);
                false
            }
            Call::Rename { directory, name, to_directory, to_name } => {
                let Some(file) = files.file_named(*directory, name) else { return false };
                self.follow_new_name(call, file, *to_directory, to_name);
                true
            }
            Call::Link { directory, name, file } => {
                self.follow_new_name(call, *file, *directory, name);
                true
            }
            Call::Remove { directory, name } => {
                let Some(file) = files.file_named(*directory, name) else { return false };
                // After a link, the file lives on under its new name.
                let is_last_name = files.place(file) == Some((*directory, name));
                if !is_last_name {
                    return false;
                }
                // A file that this work has both written and removed was only temporary.
                let withdrawn = self.withdraw_own_writes(call, file);
                if !withdrawn.is_empty() {
                    return false;
                }
                let change = describe_change("remove", &files.path(file), Nature::Repeatable, Some(0));
                self.note_change(call, file, change);
                true
            }
            _ => false,
        }
    }

    /// Returns the number of the write that the call begins or continues.
    fn follow_write(&mut self, call: &FileCall<'_>, file: u64, offset: u64, data: &[u8]) -> usize {
        let path = call.files.path(file);
        let latest = self.own_writes(call, file).last().map(|number| &self.writes[*number]);
        let is_appended = call.files.size(file) <= offset;
        let change = if latest.is_none() && is_appended {
            describe_change("write", &path, Nature::Cumulative, Some(data.len()))
        } else {
            describe_change("write", &path, Nature::Repeatable, None)
        };
        let Some(number) = latest.filter(|write| write.change.label == change.label).map(|it| it.number)
        else {
            return self.note_change(call, file, change);
        };
        let write = &mut self.writes[number];
        write.change.size = write.change.size.map(|size| size + data.len());
        write.stored_by.push(call.change_of(file));
        write.add_data(data);
        write.at = call.now;
        number
    }

    /// A file that is read holds data. If its request has ended by then, something refers to it.
    pub(super) fn follow_read(&mut self, call: &FileCall<'_>, file: u64) {
        self.files.with_data.insert(path_pattern(&call.files.path(file)));
        for number in self.files.latest_writes.get(&call.id_of(file)).into_iter().flatten() {
            let write = &mut self.writes[*number];
            write.is_read_later = write.owner.is_some_and(|it| self.requests[it.request].end.is_some());
        }
    }

    /// A file that this work has written under a temporary name counts as a write to its new name.
    fn follow_new_name(&mut self, call: &FileCall<'_>, file: u64, directory: u64, name: &str) {
        let files = call.files;
        let path = files.path_in(directory, name);
        let stored_by = self.withdraw_own_writes(call, file);
        let content = |file| files.read(file, 0, COMPARED_BYTES_MAX);
        let change = match files.file_named(directory, name) {
            _ if stored_by.is_empty() => describe_change("move to", &path, Nature::Take, Some(0)),
            None => describe_change("write", &path, Nature::NewFile, Some(files.size(file) as usize)),
            Some(old) if content(old) == content(file) => {
                describe_change("write", &path, Nature::Repeatable, None)
            }
            Some(_) => describe_change("write", &path, Nature::Rewrite, None),
        };
        let number = self.note_change(call, file, change);
        self.writes[number].stored_by.extend(stored_by);
    }

    /// The writes that the current piece of work has made to a file.
    fn own_writes(&self, call: &FileCall<'_>, file: u64) -> &[usize] {
        let numbers = self.files.latest_writes.get(&call.id_of(file)).map_or(&[][..], Vec::as_slice);
        let Some(last_number) = numbers.last() else { return &[] };
        let last = &self.writes[*last_number];
        let is_own = match (last.owner, call.owner) {
            (Some(earlier), Some(current)) => earlier.request == current.request,
            _ => call.now <= last.at + PAUSE_MAX && last.host == call.party.host,
        };
        if is_own { numbers } else { &[] }
    }

    /// If the current piece of work has written a file from its beginning, those writes no longer count. Returns their changes.
    fn withdraw_own_writes(&mut self, call: &FileCall<'_>, file: u64) -> Vec<FileChange> {
        let mut stored_by = Vec::new();
        let own = self.own_writes(call, file).to_vec();
        let is_whole =
            |first: &usize| matches!(self.writes[*first].change.nature, Nature::NewFile) || 1 < own.len();
        if own.first().is_some_and(is_whole) {
            for number in own {
                self.writes[number].outcome = Outcome::Superseded;
                stored_by.append(&mut self.writes[number].stored_by);
            }
            self.files.latest_writes.remove(&call.id_of(file));
        }
        stored_by
    }

    /// Returns the number of the new write.
    fn note_change(&mut self, call: &FileCall<'_>, file: u64, change: Change) -> usize {
        let mut own = self.own_writes(call, file).to_vec();
        let write = self.note_file_write(call, change);
        // Don't track the durability of a removal: a file that comes back after a power loss is no lost write.
        if !matches!(call.call, Call::Remove { .. }) {
            write.stored_by.push(call.change_of(file));
        }
        write.is_append = write.change.nature == Nature::Cumulative;
        match call.call {
            Call::Write { data, .. } => write.add_data(data),
            Call::Create { name, .. } => write.add_data(name.as_bytes()),
            _ => write.add_data(&call.files.read(file, 0, DATA_BYTES as u64)),
        }
        let number = write.number;
        own.push(number);
        self.files.latest_writes.insert(call.id_of(file), own);
        number
    }
}

fn describe_change(verb: &str, path: &str, nature: Nature, size: Option<usize>) -> Change {
    let object = path_pattern(path);
    Change { label: format!("{verb} {object}"), object, nature, size, ..Change::default() }
}

/// `/data/orders/*.json` for `/data/orders/17.json`.
pub(super) fn path_pattern(path: &str) -> String {
    Vec::from_iter(path.split('/').map(name_pattern)).join("/")
}

/// Replaces a name that has a digit with `*`, but keeps its extension.
fn name_pattern(name: &str) -> String {
    match name.rsplit_once('.').filter(|(_, suffix)| is_extension(suffix)) {
        Some((stem, extension)) if has_digit(stem) => format!("*.{extension}"),
        None if has_digit(name) => "*".to_owned(),
        _ => name.to_owned(),
    }
}

/// An extension may have a digit only at its end, as `mp3` does.
fn is_extension(suffix: &str) -> bool {
    if suffix.is_empty() || suffix.starts_with(char::is_numeric) {
        return false;
    }
    let without_last_character = &suffix[..suffix.floor_char_boundary(suffix.len() - 1)];
    !has_digit(without_last_character)
}

fn has_digit(text: &str) -> bool {
    text.contains(|it: char| it.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_name_with_a_digit_is_an_id_but_an_extension_is_not() {
        for (path, pattern) in [
            ("/data/orders/17.json", "/data/orders/*.json"),
            ("/data/db.sqlite3", "/data/db.sqlite3"),
            ("/data/7f/a3.mp4", "/data/*/*.mp4"),
            ("/data/wal.1", "/data/*"),
            ("/data/.tmp-1234", "/data/*"),
            ("/data/état.", "/data/état."),
        ] {
            assert_eq!(super::path_pattern(path), pattern);
        }
    }
}
