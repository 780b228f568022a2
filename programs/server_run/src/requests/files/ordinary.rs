//! Follows the changes of ordinary files. All that one piece of work writes to a file counts as one write, because a program
//! with a file format of its own may well be able to recover from a part.

use super::FileCall;
use crate::machine::files::FileChange;
use crate::requests::protocols::{Change, Nature, Outcome};
use crate::requests::write::DATA_BYTES;
use crate::requests::{Owner, Requests};
use seaworthy_engine::base::time::Span;
use seaworthy_wire::host::{Call, FileKind};

/// Background work that changes a file again after this long is another piece of work.
const PAUSE_MAX: Span = Span::millis(50);

/// A larger file is not compared with the one that it replaces.
const COMPARED_BYTES_MAX: u64 = 1 << 20;

impl Requests {
    /// Returns whether the call completes a write.
    pub(super) fn follow_ordinary_file(&mut self, call: &FileCall<'_>, owner: Option<Owner>) -> bool {
        let files = call.files;
        match call.call {
            Call::Create { directory, name, file, kind: FileKind::File, .. } => {
                let change = change_of("write", &files.path_in(*directory, name), Nature::NewFile, Some(0));
                self.note_change(call, owner, *file, change, Vec::new());
                false
            }
            Call::Write { file, offset, data } => {
                let number = self.follow_write(call, owner, (*file, *offset, data));
                let write = &self.writes[number];
                // A fault just after a line of a log would test nothing new.
                !write.is_append || self.files.with_data.contains(&write.change.object)
            }
            Call::Resize { file, size: 0 } if 0 < files.size(*file) => {
                let change = change_of("truncate", &files.path(*file), Nature::Repeatable, None);
                self.note_change(call, owner, *file, change, Vec::new());
                false
            }
            Call::Rename { directory, name, to_directory, to_name } => {
                let Some(file) = files.file_named(*directory, name) else { return false };
                self.follow_new_name(call, owner, file, (*to_directory, to_name));
                true
            }
            Call::Link { directory, name, file } => {
                self.follow_new_name(call, owner, *file, (*directory, name));
                true
            }
            Call::Remove { directory, name } => {
                let Some(file) = files.file_named(*directory, name) else { return false };
                // After a link, the file lives on under its new name.
                let is_last_name = files.place(file) == Some((*directory, name));
                if !is_last_name || !self.withdraw_own_writes(call, owner, file).is_empty() {
                    return false;
                }
                let change = change_of("remove", &files.path(file), Nature::Repeatable, Some(0));
                self.note_change(call, owner, file, change, Vec::new());
                true
            }
            _ => false,
        }
    }

    /// Returns the number of the write that the call begins or continues.
    fn follow_write(
        &mut self,
        call: &FileCall<'_>,
        owner: Option<Owner>,
        (file, offset, data): (u64, u64, &[u8]),
    ) -> usize {
        let path = call.files.path(file);
        let latest = self.own_writes(call, owner, file).last().map(|number| &self.writes[*number]);
        let is_appended = call.files.size(file) <= offset;
        let change = match latest.is_none() && is_appended {
            true => change_of("write", &path, Nature::Cumulative, Some(data.len())),
            false => change_of("write", &path, Nature::Repeatable, None),
        };
        let Some(number) = latest.filter(|write| write.change.label == change.label).map(|it| it.number)
        else {
            return self.note_change(call, owner, file, change, Vec::new());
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
    fn follow_new_name(&mut self, call: &FileCall<'_>, owner: Option<Owner>, file: u64, to: (u64, &str)) {
        let files = call.files;
        let path = call.files.path_in(to.0, to.1);
        let stored_by = self.withdraw_own_writes(call, owner, file);
        let content = |file| files.read(file, 0, COMPARED_BYTES_MAX);
        let change = match files.file_named(to.0, to.1) {
            _ if stored_by.is_empty() => change_of("move to", &path, Nature::Take, Some(0)),
            None => change_of("write", &path, Nature::NewFile, Some(files.size(file) as usize)),
            Some(old) if content(old) == content(file) => change_of("write", &path, Nature::Repeatable, None),
            Some(_) => change_of("write", &path, Nature::Rewrite, None),
        };
        self.note_change(call, owner, file, change, stored_by);
    }

    /// The writes that the current piece of work has made to a file.
    fn own_writes(&self, call: &FileCall<'_>, owner: Option<Owner>, file: u64) -> &[usize] {
        let numbers = self.files.latest_writes.get(&call.id_of(file)).map_or(&[][..], Vec::as_slice);
        let is_own = numbers.last().map(|number| &self.writes[*number]).is_some_and(|write| {
            let is_recent = call.now <= write.at + PAUSE_MAX && write.host == call.party.host;
            match (write.owner, owner) {
                (Some(earlier), Some(now)) => earlier.request == now.request,
                _ => is_recent,
            }
        });
        if is_own { numbers } else { &[] }
    }

    /// If the current piece of work has written a file from its beginning, those writes no longer count. Returns their changes.
    fn withdraw_own_writes(
        &mut self,
        call: &FileCall<'_>,
        owner: Option<Owner>,
        file: u64,
    ) -> Vec<FileChange> {
        let mut stored_by = Vec::new();
        let own = self.own_writes(call, owner, file).to_vec();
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
    fn note_change(
        &mut self,
        call: &FileCall<'_>,
        owner: Option<Owner>,
        file: u64,
        change: Change,
        mut stored_by: Vec<FileChange>,
    ) -> usize {
        // A file that comes back after a power loss is no lost write.
        stored_by.extend((!matches!(call.call, Call::Remove { .. })).then(|| call.change_of(file)));
        let mut own = self.own_writes(call, owner, file).to_vec();
        let write = self.note_file_write(call, owner, change, stored_by);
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

fn change_of(verb: &str, path: &str, nature: Nature, size: Option<usize>) -> Change {
    let object = path_pattern(path);
    Change { label: format!("{verb} {object}"), object, nature, size, ..Change::default() }
}

/// `/data/orders/*.json` for `/data/orders/17.json`.
pub(super) fn path_pattern(path: &str) -> String {
    let pattern = |name: &str| {
        let has_digit = |text: &str| text.contains(|it: char| it.is_ascii_digit());
        let is_extension =
            |text: &str| !text.is_empty() && !has_digit(&text[..text.floor_char_boundary(text.len() - 1)]);
        match name.rsplit_once('.').filter(|(_, it)| is_extension(it) && !it.starts_with(char::is_numeric)) {
            Some((stem, extension)) if has_digit(stem) => format!("*.{extension}"),
            None if has_digit(name) => "*".to_owned(),
            _ => name.to_owned(),
        }
    };
    Vec::from_iter(path.split('/').map(pattern)).join("/")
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
