//! Reads the rows of an SQLite database, to learn which tables a commit has changed. <https://sqlite.org/fileformat2.html> describes
//! the format. A fault may have damaged the file, so no number in it is trusted.

use crate::machine::files::ServerFiles;
use crate::requests::protocols::{Change, Nature};
use crate::requests::write::DATA_BYTES;
use std::collections::{BTreeMap, BTreeSet};
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: &[u8] = b"SQLite format 3\0";
const FILE_HEADER_BYTES: usize = 100;
const PAGE_SIZE_OFFSET: u64 = 16;
const PAGE_SIZE_MIN: u64 = 512;
pub(super) const PAGE_SIZE_MAX: u64 = 1 << 16;

/// The page that begins with the file's header, and is the root of the schema.
const FIRST_PAGE: u32 = 1;
const PAGE_NUMBER_BYTES: usize = 4;

// The layout of a page's header.
const CELL_COUNT_OFFSET: usize = 3;
const LAST_CHILD_OFFSET: usize = 8;
const LEAF_HEADER_BYTES: usize = 8;
const INNER_HEADER_BYTES: usize = 12;

/// The most overflow pages that are read for one row. In a damaged file they may form a circle.
const OVERFLOW_PAGES_MAX: usize = 1_000;

/// The table that lists the others.
const SCHEMA: &str = "sqlite_schema";

/// Returns a page of one version of a database, or nothing if the file ends before it.
pub(super) type Pages<'a> = &'a dyn Fn(u32) -> Vec<u8>;

/// One kind of change in one table, with the bytes of its rows.
pub(super) type TableChange = (Change, Vec<u8>);

/// Each record by its row's id. In a table without ids, the hash of a record serves as its id.
type Rows = BTreeMap<u64, Vec<u8>>;

/// Whether a file begins like a database. An empty file counts as a database without tables.
pub(super) fn is_database(files: &ServerFiles, file: u64) -> bool {
    MAGIC.starts_with(&files.read(file, 0, MAGIC.len() as u64))
}

/// Reads the page size from the header. The field has two bytes, so the largest size is stored as 1.
pub(super) fn page_size(files: &ServerFiles, database: u64) -> u64 {
    number(&files.read(database, PAGE_SIZE_OFFSET, 2), 0, 2).filter(|size| 1 < *size).unwrap_or(PAGE_SIZE_MAX)
}

pub(super) fn offset_of(page: u32, page_size: u64) -> u64 {
    u64::from(page.saturating_sub(1)) * page_size
}

/// The writes of a commit that has `written` these pages. In a damaged database, it is one write of an unknown kind.
pub(super) fn changes(before: Pages<'_>, after: Pages<'_>, written: &BTreeSet<u32>) -> Vec<TableChange> {
    // An overflow page begins with a zero. If nothing else has changed, only reading every row shows which one it belongs to.
    let has_overflow = || written.iter().any(|page| after(*page).first() == Some(&0));
    let changes = match changes_on(before, after, &|page| written.contains(&page)) {
        Some(changes) if changes.is_empty() && has_overflow() => changes_on(before, after, &|_| true),
        changes => changes,
    };
    changes.unwrap_or_else(|| vec![(Change { label: "COMMIT".into(), ..Change::default() }, Vec::new())])
}

/// Compares the rows on the pages that may have changed, and on those that a table has gained or lost.
fn changes_on(
    before: Pages<'_>,
    after: Pages<'_>,
    may_differ: &dyn Fn(u32) -> bool,
) -> Option<Vec<TableChange>> {
    let mut old_tables = tables(before)?;
    let mut changes = Vec::new();
    for (table, pages) in tables(after)? {
        let old_pages = old_tables.remove(&table).unwrap_or_default();
        let old = rows(before, old_pages.iter().filter(|page| may_differ(**page) || !pages.contains(page)))?;
        let new = rows(after, pages.iter().filter(|page| may_differ(**page) || !old_pages.contains(page)))?;
        let added = new.keys().filter(|id| !old.contains_key(id)).count();
        let removed = old.keys().filter(|id| !new.contains_key(id)).count();
        let changed = new.iter().filter(|(id, record)| old.get(id).is_some_and(|it| it != *record)).count();
        // `INSERT OR REPLACE` gives a row a new id.
        let replaced = added.min(removed);
        let kinds = [
            ("INSERT INTO", added - replaced, Nature::Cumulative),
            ("UPDATE", changed + replaced, if changed == 0 { Nature::Repeatable } else { Nature::Rewrite }),
            ("DELETE FROM", removed - replaced, Nature::Repeatable),
        ];
        let differing = new.iter().chain(&old).filter(|(id, _)| new.get(id) != old.get(id));
        let data = Vec::from_iter(differing.flat_map(|(_, record)| record).copied().take(DATA_BYTES));
        for (verb, count, nature) in kinds.into_iter().filter(|(_, count, _)| 0 < *count) {
            let label = format!("{verb} {table}");
            let change =
                Change { label, object: table.clone(), nature, size: Some(count), ..Change::default() };
            changes.push((change, data.clone()));
        }
    }
    Some(changes)
}

/// The numbers of the pages of each table.
fn tables(pages: Pages<'_>) -> Option<BTreeMap<String, BTreeSet<u32>>> {
    let schema = rows(pages, tree(pages, FIRST_PAGE)?.iter())?;
    let roots =
        schema.values().filter_map(|record| table_in(record)).chain([(SCHEMA.to_owned(), FIRST_PAGE)]);
    roots.map(|(name, root)| Some((name, tree(pages, root)?))).collect()
}

/// The pages of a tree. All its leaves are on the last level, so only one of them has to be read.
fn tree(pages: Pages<'_>, root: u32) -> Option<BTreeSet<u32>> {
    let mut tree = BTreeSet::from([root]);
    let mut level = vec![root];
    while !level.is_empty() && !Page::read(pages, level[0])?.is_leaf {
        let mut children = Vec::new();
        for position in level {
            let page = Page::read(pages, position)?;
            children.push(number(&page.bytes, page.header + LAST_CHILD_OFFSET, PAGE_NUMBER_BYTES)? as u32);
            children.extend(
                page.cells()?.into_iter().filter_map(|cell| Some(number(cell, 0, PAGE_NUMBER_BYTES)? as u32)),
            );
        }
        // Go on with the new pages only, so that a circle in a damaged file ends.
        children.retain(|child| tree.insert(*child));
        level = children;
    }
    Some(tree)
}

fn rows<'a>(pages: Pages<'_>, positions: impl Iterator<Item = &'a u32>) -> Option<Rows> {
    let mut rows = Rows::new();
    for position in positions {
        let page = Page::read(pages, *position)?;
        let cells = page.cells()?;
        // In a table without ids, the inner pages have rows too, each after the number of a child.
        let has_rows = page.is_leaf || !page.has_ids;
        if !has_rows {
            continue;
        }
        let row_offset = if page.is_leaf { 0 } else { PAGE_NUMBER_BYTES };
        for cell in cells {
            let mut cell = cell.get(row_offset..)?;
            let length = varint(&mut cell)?;
            let id = if page.has_ids { Some(varint(&mut cell)?) } else { None };
            let local = local_length(page.bytes.len() as u64, length, page.has_ids)? as usize;
            let mut record = cell.get(..local)?.to_vec();
            let mut next_overflow = number(cell, local, PAGE_NUMBER_BYTES);
            for _ in 0..OVERFLOW_PAGES_MAX {
                if length <= record.len() as u64 {
                    break;
                }
                let Some(position) = next_overflow else { break };
                let overflow = pages(position as u32);
                next_overflow = number(&overflow, 0, PAGE_NUMBER_BYTES);
                record.extend(overflow.iter().skip(PAGE_NUMBER_BYTES).take(length as usize - record.len()));
            }
            rows.insert(id.unwrap_or(xxh3_64(&record)), record);
        }
    }
    Some(rows)
}

/// A page of a tree.
struct Page {
    bytes: Vec<u8>,
    /// The offset of its header.
    header: usize,
    is_leaf: bool,
    has_ids: bool,
}

impl Page {
    /// A page beyond the end of the file counts as an empty leaf.
    fn read(pages: Pages<'_>, position: u32) -> Option<Self> {
        let bytes = pages(position);
        let header = if position == FIRST_PAGE { FILE_HEADER_BYTES } else { 0 };
        // The first byte of the header is the type of the page.
        let (is_leaf, has_ids) = match bytes.get(header) {
            Some(0x0d) | None => (true, true),
            Some(0x05) => (false, true),
            Some(0x0a) => (true, false),
            Some(0x02) => (false, false),
            _ => return None,
        };
        Some(Self { bytes, header, is_leaf, has_ids })
    }

    /// The bytes from the start of each cell on.
    fn cells(&self) -> Option<Vec<&[u8]>> {
        let cell_count = number(&self.bytes, self.header + CELL_COUNT_OFFSET, 2).unwrap_or(0) as usize;
        // The header is followed by the offset of each cell, in two bytes.
        let end_of_header = self.header + if self.is_leaf { LEAF_HEADER_BYTES } else { INNER_HEADER_BYTES };
        let cell = |index: usize| {
            let offset = number(&self.bytes, end_of_header + 2 * index, 2)?;
            self.bytes.get(offset as usize..)
        };
        (0..cell_count).map(cell).collect()
    }
}

/// How many bytes of a record are on the page of its cell. The others are on overflow pages. The formulas and their numbers are
/// those of the format's section "B-tree Pages".
fn local_length(page_size: u64, length: u64, has_ids: bool) -> Option<u64> {
    if page_size < PAGE_SIZE_MIN {
        return None;
    }
    let space = page_size - 12;
    let most = if has_ids { page_size - 35 } else { space * 64 / 255 - 23 };
    if length <= most {
        return Some(length);
    }
    let least = space * 32 / 255 - 23;
    let with_full_overflow_pages = least + (length - least) % (page_size - PAGE_NUMBER_BYTES as u64);
    Some(if with_full_overflow_pages <= most { with_full_overflow_pages } else { least })
}

/// The name and the root page of the user's table that a record of the schema describes.
fn table_in(record: &[u8]) -> Option<(String, u32)> {
    let mut types = record;
    let mut values = record.get(varint(&mut types)? as usize..)?;
    let mut column = || {
        // The types up to 4 are null and the integers of that many bytes. Those from 12 on are blobs and texts.
        let length = match varint(&mut types)? {
            serial_type @ 0..=4 => serial_type,
            serial_type => serial_type.checked_sub(12)? / 2,
        };
        values.split_off(..length as usize)
    };
    let [kind, name, _, root] = [column()?, column()?, column()?, column()?];
    let root = number(root, 0, root.len().min(4))? as u32;
    let is_user_table = kind == b"table" && 0 < root && !name.starts_with(b"sqlite_");
    is_user_table.then(|| (String::from_utf8_lossy(name).into_owned(), root))
}

/// The big-endian number in some of these bytes.
pub(super) fn number(bytes: &[u8], offset: usize, length: usize) -> Option<u64> {
    Some(bytes.get(offset..offset + length)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
}

/// Takes a number off the front of `bytes`. Up to eight bytes give seven bits each and say whether more follow, and a ninth gives eight.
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
