//! Reads histories from files, checks them with [`seaworthy_history`], and explains the verdict. This is the library
//! behind `seaworthy check`. It is a crate of its own because a simulation records its history in memory, and so does not
//! need to compile any of it.
//!
//! For example, this file isn't linearizable, because a read returns an old value after a newer write has completed:
//!
//! ```
//! use seaworthy_history_files::formats::Events;
//! use seaworthy_history_files::report::{CheckOptions, ReportedVerdict, StandardModel, check_events};
//!
//! let file = "process,type,f,value\n\
//!             1,invoke,write,7\n1,ok,write,7\n\
//!             1,invoke,write,8\n1,ok,write,8\n\
//!             2,invoke,read,\n2,ok,read,7\n";
//! let mut events = Events::new(file.as_bytes(), None).unwrap();
//! let report = check_events(&mut events, StandardModel::Register, CheckOptions::default()).unwrap();
//! assert!(matches!(report.verdict, ReportedVerdict::NotLinearizable(_)));
//! ```
//!
//! [`formats`] recognizes EDN, JSON, CSV and Jepsen's logs, and turns their records into operations. [`report`] chooses a
//! model, runs the checker and describes a violation. If you don't know how a file was recorded, use
//! [`check_file`](report::check_file), which also tells you whether the verdict depends on a guess.
#![forbid(unsafe_code)]

pub mod formats;
pub mod report;
