//! `replay --export`: writes a run's files, logs, core dumps and packets, up to a chosen moment, into a new folder.

use super::repetition::Tool;
use super::targets::Target;
use crate::frontend::cli::terminal::interrupt::is_interrupted;
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use crate::frontend::cli::{Error, Exit};
use seaworthy_engine::base::cluster::node_role::NodeRoles;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::files::{Readers, numbered};
use seaworthy_search::output::artifact::long_runs::write_history;
use seaworthy_server_run::inspection::{Arrival, Cluster};
use seaworthy_server_search::process::export::{capture::Capture, files, logs::Logs};
use seaworthy_shared_types::HostId;
use seaworthy_wire::inspection::{Observed, Order, Purpose};
use std::cell::RefCell;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

/// This file is in the folder until the export is complete. The export cannot use a temporary name instead, because its cores contain
/// the absolute paths of other exported files.
const UNFINISHED: &str = "unfinished-seaworthy-export";

pub(super) struct Export {
    /// The folder's absolute path. It must be absolute because the hosts write the core dumps themselves.
    folder: PathBuf,
    cores: Vec<(Target, Purpose)>,
    /// The writers for the logs and the packet capture. They are `None` once the moment has passed.
    streams: RefCell<Option<(Logs, Capture)>>,
    /// For each core, the command that opens it.
    commands: RefCell<Vec<String>>,
    /// The first error that occurred.
    error: RefCell<Option<io::Error>>,
}

pub(super) fn check_folder(folder: &Path) -> Result<(), Error> {
    let is_empty = fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_none());
    if folder.symlink_metadata().is_ok() && !is_empty && !folder.join(UNFINISHED).exists() {
        return Err(Error::Input(format!(
            "{} exists: --export needs a new or empty folder",
            path_argument(folder)
        )));
    }
    Ok(())
}

/// Moves an interrupted export out of the way. It is not deleted, because the user may have worked in it since.
fn set_aside(folder: &Path) -> io::Result<()> {
    let folder = folder.canonicalize()?;
    let first = folder.with_added_extension("unfinished");
    let free = numbered(&first).find(|path| path.symlink_metadata().is_err()).expect("the names do not end");
    fs::rename(&folder, &free)?;
    note(format_args!("moved an unfinished export to {}", path_argument(free)));
    fs::create_dir(folder)
}

impl Export {
    pub(super) fn new(folder: &Path, roles: NodeRoles, crashes: Vec<Target>) -> Result<Self, Error> {
        check_folder(folder)?;
        Self::create(folder, roles, crashes)
            .map_err(|error| Error::Input(format!("cannot create {}: {error}", path_argument(folder))))
    }

    fn create(folder: &Path, roles: NodeRoles, crashes: Vec<Target>) -> io::Result<Self> {
        let folder = std::path::absolute(folder)?;
        if folder.to_str().is_none() {
            return Err(io::Error::other("its path is not UTF-8"));
        }
        if folder.join(UNFINISHED).exists() {
            set_aside(&folder)?;
        }
        fs::create_dir_all(&folder)?;
        Readers::of_inputs().restrict(&folder)?;
        File::create_new(folder.join(UNFINISHED))?;
        let streams =
            RefCell::new(Some((Logs::default(), Capture::create(&folder.join("packets.pcap"), roles)?)));
        let mut cores = Vec::new();
        for target in crashes {
            let node_folder = folder_of(&folder, target.node.into());
            fs::create_dir_all(&node_folder)?;
            let core = node_folder.join(format!("step-{}-pid-{}.core", target.step, target.pid));
            cores.push((target, Purpose::Core(core)));
        }
        Ok(Self { folder, cores, streams, commands: RefCell::default(), error: RefCell::default() })
    }

    fn keep_first_error(&self, result: io::Result<()>) {
        if let Err(error) = result {
            self.error.borrow_mut().get_or_insert(error);
        }
    }

    fn write_disks(&self, cluster: &dyn Cluster) -> io::Result<()> {
        for node in cluster.node_ids() {
            let folder = folder_of(&self.folder, node.into());
            fs::create_dir_all(&folder)?;
            let left_out = files::write(&cluster.disk(node), &folder.join("data"))?;
            if !left_out.is_empty() {
                let list = folder.join("left-out.txt");
                writeln!(File::create_new(&list)?, "{}", left_out.join("\n"))?;
                stderr_line!(
                    "{UNSURE}warning:{UNSURE:#} some files from {node} were left out: see {}",
                    path_argument(list)
                );
            }
        }
        Ok(())
    }
}

fn folder_of(folder: &Path, host: HostId) -> PathBuf {
    folder.join(if host == HostId::OPERATOR { "operator".to_owned() } else { host.to_string() })
}

impl Tool for Export {
    fn halts(&self) -> &[(Target, Purpose)] {
        &self.cores
    }

    fn order_at_start(&self) -> Option<Order> {
        Some(Order::ReportLogs)
    }

    fn at_moment(&self, cluster: &mut dyn Cluster) {
        let (_, capture) = self.streams.take().expect("a run has one moment");
        self.keep_first_error(capture.finish().and(self.write_disks(cluster)));
    }

    fn on_observed(&self, now: Time, host: HostId, observed: Observed) {
        let Some((logs, _)) = &mut *self.streams.borrow_mut() else { return };
        let folder = folder_of(&self.folder, host);
        match observed {
            Observed::Printed(data) => self.keep_first_error(logs.append(folder, None, now, &data)),
            Observed::Logged { path, data } => {
                self.keep_first_error(logs.append(folder, Some(path), now, &data))
            }
            Observed::Dumped { core, program } => {
                self.commands.borrow_mut().push(format!(
                    "gdb {} {}",
                    path_argument(program),
                    path_argument(core)
                ));
            }
            Observed::Error(text) => self.keep_first_error(Err(io::Error::other(text))),
            _ => {}
        }
    }

    fn on_arrival(&self, now: Time, arrival: &Arrival<'_>) {
        if let Some((_, capture)) = &mut *self.streams.borrow_mut() {
            self.keep_first_error(capture.add(now, arrival));
        }
    }

    fn finish(&self, recording: &Recording) -> Result<Option<Exit>, Error> {
        if is_interrupted() {
            return Ok(Some(Exit::Interrupted));
        }
        let has_missed_moment = self.streams.borrow().is_some();
        if has_missed_moment {
            return Err(Error::NotDeterministic("the repeated run ended before the requested moment".into()));
        }
        let mut history = BufWriter::new(File::create_new(self.folder.join("history.jsonl"))?);
        write_history(recording, &mut history).and_then(|()| history.flush())?;
        if let Some(error) = self.error.take() {
            return Err(error.into());
        }
        fs::remove_file(self.folder.join(UNFINISHED))?;
        note(format_args!("wrote {}", path_argument(&self.folder)));
        self.commands.take().iter().for_each(|command| note(format_args!("Core:    {command}")));
        Ok(None)
    }
}
