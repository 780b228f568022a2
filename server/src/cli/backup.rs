//! `backup`: saves and checks backups, and creates the first server of a new cluster from one.

use super::Result;
use super::arguments::{BackupTask, ConnectionOptions, StorageKind};
use crate::application_name::ApplicationName;
use crate::backup::{Backup, Survivor};
use crate::roster::Roster;
use crate::storage::{begin_restore, claim_directory, create_roster};
use seaworthy_core::Application;
use seaworthy_core::types::{EntryId, NodeId};
use std::path::Path;
use std::process::ExitCode;
use tokio::runtime::Runtime;

pub(super) fn backup<A: Application>(
    name: ApplicationName,
    runtime: &Runtime,
    task: BackupTask,
) -> Result<ExitCode> {
    match task {
        BackupTask::Save { connection, file } => {
            print_contents::<A>(name, &save(runtime, &connection, &file)?)?
        }
        BackupTask::Status { file } => print_contents::<A>(name, &Backup::read(&file)?)?,
        BackupTask::Restore { file, id, cluster, data, storage } => {
            restore::<A>(name, &file, id, &cluster, &data, storage)?;
        }
        BackupTask::Recover { file, id, cluster, data, lost } => {
            recover::<A>(name, &file, id, &cluster, &data, &lost)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Saves a backup from the first server that can take one.
fn save(runtime: &Runtime, connection: &ConnectionOptions, file: &Path) -> Result<Backup> {
    let endpoints = connection.connect(runtime)?;
    let mut failures = Vec::new();
    for server in &connection.endpoints {
        match runtime.block_on(endpoints.save_backup(server, file)) {
            Ok(backup) => return Ok(backup),
            Err(error) => failures.push(error.to_string()),
        }
    }
    Err(failures.join("; ").into())
}

fn print_contents<A: Application>(name: ApplicationName, backup: &Backup) -> Result<()> {
    let summary = backup.summary::<A>(name)?;
    println!("last entry  {}", backup.last);
    if let Some(keys) = summary.keys {
        println!("keys        {keys}");
    }
    println!("bytes       {}", backup.state.size());
    println!("state hash  {:016x}", summary.state_hash);
    Ok(())
}

fn restore<A: Application>(
    name: ApplicationName,
    file: &Path,
    id: NodeId,
    cluster: &str,
    data: &Path,
    storage: StorageKind,
) -> Result<()> {
    let backup = Backup::read(file)?;
    // This decodes the whole state, so an unreadable backup fails before anything is created.
    print_contents::<A>(name, &backup)?;
    let identity = name.identity(cluster, id);
    claim_directory(data, name)?;
    begin_restore(data)?;
    create_roster(data, &Roster::restored(id))?;
    storage.create(data, identity, backup.restored_state(id))?;
    println!("created {id} of the new cluster {cluster} in {}", data.display());
    Ok(())
}

fn recover<A: Application>(
    name: ApplicationName,
    file: &Path,
    id: NodeId,
    cluster: &str,
    data: &Path,
    lost: &[NodeId],
) -> Result<()> {
    let Survivor { backup, committed } = Survivor::read::<A>(name, data, name.identity(cluster, id), lost)?;
    backup.write(file)?;
    print_contents::<A>(name, &backup)?;
    let last = backup.last;
    println!("Writes that were acknowledged after entry {last} are lost: {id} has not received them.");
    println!(
        "If other servers are left, run this for each, and restore the backup with the highest last entry."
    );
    if committed < last {
        let entries = if committed == EntryId::ZERO {
            "The backup".to_owned()
        } else {
            format!("Entries after {committed}")
        };
        println!("{entries} may contain writes that were never acknowledged.");
    }
    Ok(())
}
