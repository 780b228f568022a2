//! Fuzz target for history files.

use seaworthy_search::output::artifact::{HistoryRecord, JsonLines};

/// Reads arbitrary bytes as a history, which must give records and at most one error. The records must survive printing
/// and reading.
///
/// # Panics
/// If this does not hold.
pub fn parse_history(bytes: &[u8]) {
    let mut printed = Vec::new();
    let mut records: Vec<HistoryRecord> = Vec::new();
    for line in JsonLines::of_bytes(bytes.to_vec()) {
        match line {
            Ok(record) => {
                serde_json::to_writer(&mut printed, &record).expect("a record is text");
                printed.push(b'\n');
                records.push(record);
            }
            Err(error) => assert!(!error.to_string().is_empty(), "an error has a message"),
        }
    }
    let again: Result<Vec<HistoryRecord>, _> = JsonLines::of_bytes(printed).collect();
    assert!(again.is_ok_and(|again| again == records), "a printed history reads as the same records");
}
