//! What a host refuses. Without its guard, each program would still stay on this machine and in a temporary folder.

use crate::{Transcript, run};
use seaworthy_sim::report::Verdict;
use seaworthy_tokio::server::{Error, Host};
use std::net::ToSocketAddrs;
use std::path::PathBuf;
use std::sync::OnceLock;

static FILE: OnceLock<PathBuf> = OnceLock::new();

macro_rules! refused {
    ($($name:ident: $attempt:expr => $cause:literal,)*) => {
        $(
            pub(crate) async fn $name(_: &Host) -> Result<Transcript, Error> {
                Ok(vec![format!("{:?}", $attempt)])
            }
        )*

        const CAUSES: &[(&str, &str)] = &[$((stringify!($name), $cause)),*];
    };
}

refused! {
    std_socket: std::net::TcpListener::bind("127.0.0.1:0")? => "a real socket",
    tokio_socket: tokio::net::UdpSocket::bind("127.0.0.1:0").await? => "a real socket",
    std_lookup: "localhost:80".to_socket_addrs()? => "a real lookup of a name",
    std_thread: std::thread::spawn(|| ()) => "a thread",
    tokio_file: tokio::fs::write(FILE.wait(), "").await? => "a thread",
    std_file: std::fs::write(FILE.wait(), "").is_ok() => "a real file",
    std_sleep: { std::thread::sleep(std::time::Duration::from_millis(1)); true } => "a sleep of the thread",
    subprocess: std::process::Command::new("true").status()? => "a subprocess",
}

#[test]
fn the_run_ends_undecided_with_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let file = FILE.get_or_init(|| folder.path().join("file"));
    for (program, cause) in CAUSES {
        let report = run(program, 0);
        assert_eq!(report.verdict, Verdict::Cutoff, "{program}: {report:?}");
        let text = format!("{report:?}");
        assert!(text.contains(&format!("n1 needs what cannot be simulated: {cause} in ")), "{text}");
        assert!(text.contains(&format!("guards::{program}")), "{text}");
    }
    assert!(!file.exists());
}

#[test]
fn outside_of_a_host_there_are_no_simulated_sockets() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let error = runtime.block_on(seaworthy_tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap_err();
    assert!(error.to_string().contains("only in a simulated host"), "{error}");
}
