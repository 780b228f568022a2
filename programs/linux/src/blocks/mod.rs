//! Reports the code blocks that a node's programs reach. [`seaworthy_wire::blocks`] describes the scheme.
//!
//! Hitting a block's breakpoint takes no virtual time, draws no random number and is invisible to the kernel, so
//! measuring coverage doesn't change the run.

mod programs;
mod copies;

pub(crate) use copies::describe_code;

use crate::kernel::Kernel;
use crate::memory::MappedFile;
use crate::simulator::protocol::Start;
use seaworthy_wire::blocks::{Block, BlockReport, MarkedCopies, ProgramId, ProgramKind};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct Blocks {
    /// `None` unless the sweep observes blocks.
    copies: Option<MarkedCopies>,
    /// The kind and the marked copy of each loaded program, by inode. The kind is `None` for a shell.
    programs: BTreeMap<u64, (Option<ProgramKind>, Option<Rc<MappedFile>>)>,
    /// The inode and name of each program or library whose start has been reported.
    started: BTreeSet<(u64, String)>,
    /// The reports collected in this step.
    reports: Vec<BlockReport>,
    /// The blocks that each program reached in this step.
    reached: BTreeMap<ProgramId, Vec<Block>>,
}

impl Blocks {
    pub(crate) fn new(start: &Start) -> Self {
        Self { copies: start.blocks.clone(), ..Self::default() }
    }

    pub(crate) fn take_reports(&mut self) -> Vec<BlockReport> {
        let reached = std::mem::take(&mut self.reached).into_iter();
        self.reports.extend(reached.map(|(program, blocks)| BlockReport::Reached(program, blocks)));
        std::mem::take(&mut self.reports)
    }
}

impl Kernel {
    /// The file to map for the program that the current process loads from `path`.
    ///
    /// A program is marked whichever command runs it, because all its starts may share a snapshot.
    pub(crate) fn file_with_marks(&mut self, file: &Rc<MappedFile>, path: &[u8]) -> Rc<MappedFile> {
        let is_server = self.process().job == self.server_job;
        let Blocks { copies: Some(copies), programs, started, reports, .. } = &mut self.blocks else {
            return Rc::clone(file);
        };
        let (kind, marked) = programs.entry(file.inode).or_insert_with(|| {
            let kind = programs::kind_of(file);
            let Some(ProgramKind::Native(program, _)) = kind else { return (kind, None) };
            match copies::open(copies, file, program) {
                Ok(copy) => {
                    (kind, Some(Rc::new(MappedFile { marked: Some(copy), ..MappedFile::clone(file) })))
                }
                Err(error) => {
                    let folder = copies.folder.parent().unwrap_or(&copies.folder).display();
                    let why = format!("cannot copy it to {folder}: {error}. Set TMPDIR to another folder");
                    (Some(ProgramKind::CopyFailed(why)), None)
                }
            }
        });
        let name = programs::name_of(path);
        if let Some(kind) = kind.as_ref()
            && is_server
            && started.insert((file.inode, name.clone()))
        {
            reports.push(BlockReport::Started(name, kind.clone()));
        }
        self.memory.has_marked_code |= marked.is_some();
        Rc::clone(marked.as_ref().unwrap_or(file))
    }

    /// Reports a file that the current process maps as code, if the process runs a server's observed program.
    pub(crate) fn note_library(&mut self, file: &MappedFile) {
        if self.blocks.copies.is_none()
            || self.process().job != self.server_job
            || !self.memory.runs_marked_program()
        {
            return;
        }
        let name = programs::name_of(&file.path);
        let is_library = name.contains(".so") && !programs::is_runtime_library(&name);
        if is_library && self.blocks.started.insert((file.inode, name.clone())) {
            self.blocks.reports.push(BlockReport::Started(name, ProgramKind::Library));
        }
    }

    /// Handles a breakpoint trap of the current thread, and returns whether the breakpoint marked a block. If it did,
    /// the thread is moved back to the start of the block.
    pub(crate) fn on_marked_block(&mut self) -> bool {
        let address = self.thread().context.registers.rip - 1;
        let Some((program, block)) = self.memory.unmark(address) else { return false };
        self.thread_mut().context.registers.rip = address;
        self.blocks.reached.entry(program).or_default().push(block);
        true
    }
}
