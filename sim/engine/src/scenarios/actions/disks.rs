//! Faults of a whole disk, which fails, fills up, slows down or loses its data.

use super::description::{Description, describe};
use super::facts::{ActionFacts as Facts, OngoingFault, Purpose};
use super::fields::Field;
use super::notation::{durations, name};
use crate::base::fault::FaultKind;

pub(super) const FAIL_SYNC: Description = describe! {
    FailSync(node),
    facts: Facts::fault(FaultKind::FailSync).taking_down(node).needing_files(),
    fields: ["" => Field::Node(node)],
    text: format!("{} will fail its next sync", name(node)),
};

pub(super) const HANG_SYNC: Description = describe! {
    HangSync { node, duration },
    facts: Facts::fault(FaultKind::HangSync).lasting(OngoingFault::Timed),
    fields: ["node" => Field::Node(node), "for" => Field::Span(duration)],
    text: format!("the next sync of {} will hang for {duration}", name(node)),
};

pub(super) const SLOW_DISK: Description = describe! {
    SlowDisk { node, sync },
    facts: Facts::setting(FaultKind::SlowDisk, OngoingFault::SlowDisk(*node)),
    fields: ["node" => Field::Node(node), "sync" => Field::Distribution(sync)],
    text: format!("{} syncs take {}", name(node), durations(sync)),
};

pub(super) const FILL_DISK: Description = describe! {
    FillDisk(node),
    facts: Facts::fault(FaultKind::FillDisk)
        .ending_process()
        .lasting(OngoingFault::FullDisk(*node))
        .needing_files()
        .why_no_change("the disk was already full"),
    fields: ["" => Field::Node(node)],
};

pub(super) const FREE_DISK: Description = describe! {
    FreeDisk(node),
    facts: Facts::repair(OngoingFault::FullDisk(*node)).needing_files().why_no_change("the disk was not full"),
    fields: ["" => Field::Node(node)],
};

pub(super) const CORRUPT_DISK: Description = describe! {
    CorruptDisk(node),
    facts: Facts::fault(FaultKind::CorruptDisk).ending_process().needing_files(),
    fields: ["" => Field::Node(node)],
};

pub(super) const WIPE: Description = describe! {
    Wipe(node),
    facts: Facts::fault(FaultKind::Wipe)
        .ending_process()
        .why_no_change("the node was shut down, or the cluster could not spare it for a replacement"),
    fields: ["" => Field::Node(node)],
};

pub(super) const BACK_UP: Description = describe! {
    BackUp(node),
    facts: Facts::of(Purpose::Fault),
    fields: ["" => Field::Node(node)],
};

pub(super) const RESTORE_BACKUP: Description = describe! {
    RestoreBackup(node),
    facts: Facts::fault(FaultKind::RestoreBackup)
        .ending_process()
        .why_no_change("the node had no backup; `back_up` makes one"),
    fields: ["" => Field::Node(node)],
};
