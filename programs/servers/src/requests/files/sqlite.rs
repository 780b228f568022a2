//! Reads the rows of an SQLite database, to learn which tables a commit has changed. <https://sqlite.org/fileformat2.html> describes
//! the format. A fault may have damaged the file, so no number in it is trusted.

use crate::machine::files::ServerFiles;
use crate::requests::protocols::{Change, Nature};
use std::collections::BTreeMap;
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: &[u8] = b"SQLite format 3\0";
const FILE_HEADER: usize = 100;
const WAL_HEADER: u64 = 32;
const FRAME_HEADER: u64 = 24;

/// Each commit reads all tables, so with more pages than this, a commit counts as one write of an unknown kind.
const PAGES_MAX: u32 = 1_000;

/// The table that lists the others.
const SCHEMA: &str = "sqlite_schema";

/// The hash of each row of each table, by the row's id. In a table without ids, the hash serves as the id.
pub(super) type Tables = BTreeMap<String, BTreeMap<u64, u64>>;

/// The pages in a write-ahead log, up to one commit.
pub(super) struct Wal<'a> {
    file: u64,
    /// The offset of the latest version of each page.
    pages: BTreeMap<u32, u64>,
    /// The offset and the bytes of a write that the file does not contain yet.
    pending: (u64, &'a [u8]),
    page_size: u64,
}

struct Reader<'a> {
    files: &'a ServerFiles,
    database: u64,
    wal: Option<&'a Wal<'a>>,
    page_size: u64,
    pages_left: u32,
}

/// An empty file is a database without tables.
pub(super) fn is_database(files: &ServerFiles, file: u64) -> bool {
    MAGIC.starts_with(&files.read(file, 0, MAGIC.len() as u64))
}

/// `None` if the database is too large or damaged.
pub(super) fn tables(files: &ServerFiles, database: u64, wal: Option<&Wal<'_>>) -> Option<Tables> {
    let page_size = match (wal, number(&files.read(database, 16, 2), 0, 2)) {
        (Some(wal), _) => wal.page_size,
        (None, None) => return Some(Tables::new()),
        (None, Some(1)) => 1 << 16,
        (None, Some(size)) => size,
    };
    let mut reader = Reader { files, database, wal, page_size, pages_left: PAGES_MAX };
    let mut roots = vec![(SCHEMA.to_owned(), 1)];
    reader.visit(1, &mut |_, record| roots.extend(table_in(record)))?;
    let rows_of = |(name, root)| {
        let mut rows = BTreeMap::new();
        reader
            .visit(root, &mut |id, record| _ = rows.insert(id.unwrap_or(xxh3_64(record)), xxh3_64(record)))?;
        Some((name, rows))
    };
    roots.into_iter().map(rows_of).collect()
}

/// The writes of a commit, one for each kind of change in each table.
pub(super) fn changes(before: Option<&Tables>, after: Option<&Tables>) -> Vec<Change> {
    let Some((before, after)) = before.zip(after) else {
        return vec![Change {
            label: "COMMIT".into(),
            object: String::new(),
            nature: Nature::Unknown,
            size: None,
        }];
    };
    let mut changes = Vec::new();
    let empty = BTreeMap::new();
    for (table, rows) in after {
        let old = before.get(table).unwrap_or(&empty);
        let added = rows.keys().filter(|id| !old.contains_key(id)).count();
        let removed = old.keys().filter(|id| !rows.contains_key(id)).count();
        let changed = rows.iter().filter(|(id, hash)| old.get(id).is_some_and(|it| it != *hash)).count();
        // `INSERT OR REPLACE` gives a row a new id.
        let replaced = added.min(removed);
        let kinds = [
            ("INSERT INTO", added - replaced, Nature::of_addition([table.as_str()])),
            ("UPDATE", changed + replaced, if changed == 0 { Nature::Repeatable } else { Nature::Rewrite }),
            ("DELETE FROM", removed - replaced, Nature::Repeatable),
        ];
        for (verb, count, nature) in kinds.into_iter().filter(|(_, count, _)| 0 < *count) {
            changes.push(Change {
                label: format!("{verb} {table}"),
                object: table.clone(),
                nature,
                size: Some(count),
            });
        }
    }
    changes
}

impl<'a> Wal<'a> {
    /// The log before and after a transaction, if this write completes the frame that commits it.
    pub(super) fn around_commit(
        files: &ServerFiles,
        file: u64,
        offset: u64,
        data: &'a [u8],
    ) -> Option<[Self; 2]> {
        let page_size = number(&files.read(file, 8, 4), 0, 4).filter(|size| *size <= 1 << 16)?;
        let empty = || Self { file, pages: BTreeMap::new(), pending: (offset, data), page_size };
        let mut before = empty();
        let mut after = empty();
        let frames = (offset + data.len() as u64).checked_sub(WAL_HEADER)?;
        let frame_size = FRAME_HEADER + page_size;
        // A frame begins with the number of its page, and then has the size of the database if it commits.
        let frame = |position: u64| {
            let start = WAL_HEADER + position * frame_size;
            let header = after.read(files, start, 8);
            Some((number(&header, 0, 4)? as u32, number(&header, 4, 4)? != 0, start + FRAME_HEADER))
        };
        let last = (frames / frame_size).checked_sub(1).filter(|_| frames.is_multiple_of(frame_size))?;
        frame(last).filter(|(_, commits, _)| *commits)?;
        let frames = (0..=last).map(frame).collect::<Option<Vec<_>>>()?;
        let committed =
            frames[..last as usize].iter().rposition(|(_, commits, _)| *commits).map_or(0, |it| it + 1);
        before.pages.extend(frames[..committed].iter().map(|(page, _, offset)| (*page, *offset)));
        after.pages.extend(frames.iter().map(|(page, _, offset)| (*page, *offset)));
        Some([before, after])
    }

    fn read(&self, files: &ServerFiles, offset: u64, length: u64) -> Vec<u8> {
        let (start, data) = self.pending;
        let mut bytes = files.read(self.file, offset, length.min(start.saturating_sub(offset)));
        let missing = length as usize - bytes.len();
        bytes.extend(data.iter().skip(offset.saturating_sub(start) as usize).take(missing));
        bytes
    }
}

impl Reader<'_> {
    /// Calls `row` with the id of each row in a tree, and with the part of its record that is on the tree's page.
    fn visit(&mut self, root: u32, row: &mut dyn FnMut(Option<u64>, &[u8])) -> Option<()> {
        let mut next = vec![root];
        while let Some(position) = next.pop() {
            let page = self.page(position)?;
            let header = page.get(if position == 1 { FILE_HEADER } else { 0 }..)?;
            let (is_leaf, has_ids) = match header.first()? {
                0x0d => (true, true),
                0x05 => (false, true),
                0x0a => (true, false),
                0x02 => (false, false),
                _ => return None,
            };
            if !is_leaf {
                next.push(number(header, 8, 4)? as u32);
            }
            for place in 0..number(header, 3, 2)? as usize {
                let mut cell =
                    page.get(number(header, if is_leaf { 8 } else { 12 } + 2 * place, 2)? as usize..)?;
                if !is_leaf {
                    next.push(number(cell, 0, 4)? as u32);
                    cell = &cell[4..];
                }
                if is_leaf || !has_ids {
                    let length = varint(&mut cell)?;
                    let id = if has_ids { Some(varint(&mut cell)?) } else { None };
                    row(id, cell.get(..local_length(self.page_size, length, has_ids)? as usize)?);
                }
            }
        }
        Some(())
    }

    fn page(&mut self, number: u32) -> Option<Vec<u8>> {
        self.pages_left = self.pages_left.checked_sub(1)?;
        Some(match self.wal.and_then(|wal| Some((wal, *wal.pages.get(&number)?))) {
            Some((wal, offset)) => wal.read(self.files, offset, self.page_size),
            None => self.files.read(
                self.database,
                u64::from(number.checked_sub(1)?) * self.page_size,
                self.page_size,
            ),
        })
    }
}

/// How many bytes of a record are on the page of its cell. The others are on overflow pages.
fn local_length(page_size: u64, length: u64, has_ids: bool) -> Option<u64> {
    let space = page_size.checked_sub(12).filter(|_| 512 <= page_size)?;
    let most = if has_ids { page_size - 35 } else { space * 64 / 255 - 23 };
    if length <= most {
        return Some(length);
    }
    let least = space * 32 / 255 - 23;
    Some(Some(least + (length - least) % (page_size - 4)).filter(|it| *it <= most).unwrap_or(least))
}

/// The name and the root page of the user's table that a record of the schema describes.
fn table_in(record: &[u8]) -> Option<(String, u32)> {
    let mut types = record;
    let mut values = record.get(varint(&mut types)? as usize..)?;
    let mut column = || {
        let length = match varint(&mut types)? {
            kind @ 0..=4 => kind,
            kind => kind.checked_sub(12)? / 2,
        };
        values.split_off(..length as usize)
    };
    let [kind, name, _, root] = [column()?, column()?, column()?, column()?];
    let root = number(root, 0, root.len().min(4))? as u32;
    (kind == b"table" && 0 < root && !name.starts_with(b"sqlite_"))
        .then(|| (String::from_utf8_lossy(name).into_owned(), root))
}

/// The big-endian number in some of these bytes.
fn number(bytes: &[u8], offset: usize, length: usize) -> Option<u64> {
    Some(bytes.get(offset..offset + length)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for _ in 0..8 {
        let byte = *bytes.split_off_first()?;
        value = value << 7 | u64::from(byte & 0x7f);
        if byte < 0x80 {
            return Some(value);
        }
    }
    Some(value << 8 | u64::from(*bytes.split_off_first()?))
}
