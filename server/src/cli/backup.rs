//! `backup`: saves and checks backups, and creates the first server of a new cluster from one.

use super::Result;
use super::arguments::{BackupTask, ConnectionOptions, StorageKind};
use super::serve::identity;
use crate::backup::{Backup, Survivor};
use crate::grpc::Endpoints;
use crate::storage::{NewDirectory, StorageError};
use seaworthy_core::types::NodeId;
use std::path::Path;
use std::process::ExitCode;

pub(super) async fn backup(task: BackupTask) -> Result<ExitCode> {
    match task {
        BackupTask::Save { connection, file } => save(&connection, &file).await?,
        BackupTask::Status { file } => print_contents(&Backup::read(&file)?)?,
        BackupTask::Restore { file, id, cluster, data, storage } => {
            restore(&file, id, &cluster, &data, storage)?;
        }
        BackupTask::Recover { file, id, cluster, data, lost } => {
            recover(&file, id, &cluster, &data, &lost)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Saves a backup from the first server that can take one.
async fn save(connection: &ConnectionOptions, file: &Path) -> Result<()> {
    let endpoints = Endpoints::new(connection.endpoints.clone(), connection.tls.read(&connection.cluster)?);
    let mut failures = Vec::new();
    for server in &connection.endpoints {
        match endpoints.save_backup(server, file).await {
            Ok(backup) => return print_contents(&backup),
            Err(error) => failures.push(error.to_string()),
        }
    }
    Err(failures.join("; ").into())
}

fn print_contents(backup: &Backup) -> Result<()> {
    let summary = backup.summary()?;
    println!("last entry  {}", backup.last);
    println!("keys        {}", summary.keys);
    println!("bytes       {}", backup.state.size());
    println!("state hash  {:016x}", summary.state_hash);
    Ok(())
}

fn restore(file: &Path, id: NodeId, cluster: &str, data: &Path, storage: StorageKind) -> Result<()> {
    let backup = Backup::read(file)?;
    // Reads all of it, so that nothing is created if that is impossible.
    print_contents(&backup)?;
    let identity = identity(cluster, id);
    if identity.cluster == backup.cluster {
        return Err(format!(
            "the backup comes from a cluster with the name {cluster}, whose servers could join the new one: choose a name \
             that no cluster has had, such as {cluster}-2"
        )
        .into());
    }
    let Some(directory) = NewDirectory::open(data)? else {
        return Err(StorageError::Occupied(data.to_owned()).into());
    };
    directory.begin_restore()?;
    storage.create(data, identity, backup.restored_state(id))?;
    println!("created {id} of the new cluster {cluster} in {}", data.display());
    Ok(())
}

fn recover(file: &Path, id: NodeId, cluster: &str, data: &Path, lost: &[NodeId]) -> Result<()> {
    let Survivor { backup, committed } = Survivor::read(data, identity(cluster, id), lost)?;
    backup.write(file)?;
    print_contents(&backup)?;
    let last = backup.last;
    println!("Writes that were acknowledged after entry {last} are lost: {id} has not received them.");
    println!(
        "If other servers are left, run this for each, and restore the backup with the highest last entry."
    );
    if committed < last {
        println!("Entries after {committed} may contain writes that were never acknowledged.");
    }
    Ok(())
}
