//! The limits on files and logs.

use crate::{Transcript, assert_undecided, in_own_process, transcripts};
use seaworthy_tokio::fs::{self, File};
use seaworthy_tokio::io::{AsyncSeekExt, AsyncWriteExt};
use seaworthy_tokio::server::{Error, Host};
use std::io::SeekFrom;
use std::time::Duration;
use tokio::time::sleep;

const LIMITS: &[(&str, &str)] = &[("SEAWORTHY_MAX_DATA_MIB", "1"), ("SEAWORTHY_MAX_LOG_MIB", "1")];

pub(crate) async fn growing_file(_: &Host) -> Result<Transcript, Error> {
    let mut file = File::create("/data/file").await?;
    loop {
        file.write_all(&[1; 100_000]).await?;
        sleep(Duration::from_secs(1)).await;
    }
}

pub(crate) async fn rewritten_file(_: &Host) -> Result<Transcript, Error> {
    loop {
        fs::write("/data/file", vec![1; 500_000]).await?;
    }
}

pub(crate) async fn flood_of_lines(host: &Host) -> Result<Transcript, Error> {
    loop {
        host.note("a line");
    }
}

#[test]
fn beyond_a_limit_the_run_is_undecided_and_names_the_variable() {
    in_own_process(LIMITS, || {
        for (program, what) in [
            ("growing_file", "in its files (raise SEAWORTHY_MAX_DATA_MIB)"),
            ("rewritten_file", "of writes and packets at one instant (raise SEAWORTHY_MAX_DATA_MIB)"),
            ("flood_of_lines", "of log (raise SEAWORTHY_MAX_LOG_MIB)"),
        ] {
            assert_undecided(program, &format!("more than 1 MiB {what}, at "));
        }
    });
}

pub(crate) async fn huge_hole(_: &Host) -> Result<Transcript, Error> {
    let mut file = File::create("/data/file").await?;
    file.set_len(1 << 40).await?;
    file.seek(SeekFrom::End(1 << 40)).await?;
    file.write_all(b"end").await?;
    file.flush().await?;
    file.sync_all().await?;
    Ok(vec![file.metadata().await?.len().to_string()])
}

#[test]
fn a_hole_takes_no_space() {
    in_own_process(LIMITS, || assert_eq!(transcripts("huge_hole", 0)[0], [((2_u64 << 40) + 3).to_string()]));
}
