//! What the servers of a test have written, received and found on their disks, in their own account. A note in the trace gives each
//! entry its place in the run.

use super::server::Server;
use seaworthy_sim::host::{Call, HostCalls, HostEvent, HostStart};
use seaworthy_sim::prelude::*;
use std::cell::RefCell;

thread_local! {
    /// `None` unless the test wants it.
    pub(super) static DIARY: RefCell<Option<Vec<Entry>>> = RefCell::default();
}

pub(super) enum Entry {
    /// The data of the node's next write.
    Writes(String),
    Received(String),
    /// The path and the content of each file at a start.
    Found(Vec<(String, String)>),
}

fn add(effects: &mut Effects<Server>, entry: impl FnOnce() -> Entry) {
    DIARY.with_borrow_mut(|diary| {
        if let Some(entries) = diary {
            effects.log(format!("diary {}", entries.len()));
            entries.push(entry());
        }
    });
}

fn text(data: &[u8]) -> String {
    String::from_utf8_lossy(data).into_owned()
}

pub(super) fn write(file: u64, offset: u64, data: Vec<u8>, effects: &mut Effects<Server>) {
    add(effects, || Entry::Writes(text(&data)));
    effects.call(Call::Write { file, offset, data });
}

pub(super) fn note_event(event: &HostEvent, effects: &mut Effects<Server>) {
    if let HostEvent::Received { data, .. } | HostEvent::Datagram { data, .. } = event {
        add(effects, || Entry::Received(text(data)));
    }
}

pub(super) fn note_start(host: &HostStart, effects: &mut Effects<Server>) {
    let content = |file: &u64| {
        let stored = host.files.iter().find(|stored| stored.file == *file).unwrap();
        text(&Vec::from_iter(stored.extents.iter().flat_map(|extent| extent.data.clone())))
    };
    let names = host.files.iter().flat_map(|directory| &directory.entries);
    add(effects, || Entry::Found(names.map(|(name, file)| (format!("/{name}"), content(file))).collect()));
}
