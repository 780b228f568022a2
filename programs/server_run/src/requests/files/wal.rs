//! Reads the write-ahead log of SQLite, to learn which pages a commit has written.

use super::sqlite::{self, PAGE_SIZE_MAX, TableChange, number, offset_of};
use crate::machine::files::ServerFiles;

const LOG_HEADER: u64 = 32;
const FRAME_HEADER: u64 = 24;

/// One version of a page.
struct Frame {
    page: u32,
    commits: bool,
    offset_of_page: u64,
}

/// The changes that a write of `data` to the log commits. `None` unless it completes a commit frame. The file doesn't contain the data yet.
pub(super) fn committed_changes(
    files: &ServerFiles,
    database: u64,
    (log, offset, data): (u64, u64, &[u8]),
) -> Option<Vec<TableChange>> {
    let read = |start: u64, length: u64| {
        let mut bytes = files.read(log, start, length.min(offset.saturating_sub(start)));
        let missing = length as usize - bytes.len();
        bytes.extend(data.iter().skip(start.saturating_sub(offset) as usize).take(missing));
        bytes
    };
    let size = number(&files.read(log, 8, 4), 0, 4).filter(|size| *size <= PAGE_SIZE_MAX)?;
    // A frame begins with the number of its page, and then has the size of the database if it commits.
    let frame = |position: u64| {
        let start = LOG_HEADER + position * (FRAME_HEADER + size);
        let header = read(start, 8);
        let page = number(&header, 0, 4)? as u32;
        Some(Frame { page, commits: number(&header, 4, 4)? != 0, offset_of_page: start + FRAME_HEADER })
    };
    let length = (offset + data.len() as u64).checked_sub(LOG_HEADER)?;
    let last = (length / (FRAME_HEADER + size)).checked_sub(1)?;
    frame(last).filter(|frame| frame.commits && length.is_multiple_of(FRAME_HEADER + size))?;
    let frames = (0..=last).map(frame).collect::<Option<Vec<_>>>()?;
    let first = frames[..last as usize].iter().rposition(|frame| frame.commits).map_or(0, |it| it + 1);
    let page_after = |frames: &[Frame], page: u32| match frames.iter().rfind(|frame| frame.page == page) {
        Some(frame) => read(frame.offset_of_page, size),
        None => files.read(database, offset_of(page, size), size),
    };
    let written = frames[first..].iter().map(|frame| frame.page).collect();
    Some(sqlite::changes(
        &|page| page_after(&frames[..first], page),
        &|page| page_after(&frames, page),
        &written,
    ))
}
