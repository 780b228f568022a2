//! The host's file system: the directory tree, and the files in it.
//!
//! One tree contains the disk at `/data`, scratch volumes in memory, and the real machine's files as read-only inputs.
//! Every path is resolved here, one name at a time, so a symbolic link can't escape the folder that serves as the root.

pub(super) mod content;
pub(super) mod volume;
pub(super) mod inode;
pub(super) mod sdk_files;
pub(super) mod paths;
pub(super) mod shared_volumes;
pub(super) mod remote_changes;
pub(super) mod real_files;
pub(super) mod inputs;
pub(super) mod real_tmp;
pub(super) mod own_folder;
pub(super) mod watches;
pub(super) mod reports;
pub(super) mod times;
pub(super) mod changes;
pub(super) mod permissions;
pub(super) mod layers;
pub(super) mod linker_names;
pub(super) mod mappings;
pub(super) mod in_memory;
pub(super) mod syncs;
pub(super) mod failed_reads;
pub(super) mod disk;
pub(super) mod locks;
pub(super) mod status;
