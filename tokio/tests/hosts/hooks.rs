//! Servers that set the panic hook, which belongs to the whole process.

use crate::{Transcript, in_own_process, run, transcripts};
use seaworthy_sim::Property;
use seaworthy_sim::sweep::catch_panic;
use seaworthy_tokio::fs::File;
use seaworthy_tokio::server::{Error, Host};
use std::panic::{catch_unwind, resume_unwind, set_hook, take_hook};
use std::process::{abort, exit};
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::{sleep, timeout};

macro_rules! panics_after {
    ($($name:ident: $preparation:block)*) => {
        $(
            pub(crate) async fn $name(_: &Host) -> Result<Transcript, Error> {
                $preparation
                tokio::spawn(async { panic!("a broken invariant") });
                Ok(Vec::new())
            }
        )*
    };
}

panics_after! {
    silent_hook: { set_hook(Box::new(|_| ())) }
    exiting_hook: { set_hook(Box::new(|_| exit(3))) }
    late_hook: {
        sleep(Duration::from_secs(5)).await;
        set_hook(Box::new(|_| abort()));
    }
    default_hook: { drop(take_hook()) }
    chained_hook: {
        let previous = take_hook();
        set_hook(Box::new(move |info| {
            let _ = std::fs::write("/data/missing/report", info.to_string());
            previous(info);
            exit(3)
        }));
    }
    unchained_hook: {
        std::mem::forget(take_hook());
        set_hook(Box::new(|_| ()));
    }
}

#[test]
fn no_hook_hides_a_panic_or_outlives_its_run() {
    in_own_process(&[], || {
        let detail = |program| {
            let violation = run(program, 0).violation.expect(program);
            assert_eq!(violation.property, Property::NoPanic);
            violation.detail
        };
        for program in ["silent_hook", "exiting_hook", "late_hook", "default_hook", "chained_hook"] {
            let detail = detail(program);
            assert!(
                detail.contains("hooks.rs:") && detail.contains("a broken invariant"),
                "{program}: {detail}"
            );
        }
        let unchained = detail("unchained_hook");
        assert!(unchained.contains("it panicked in hosts::hooks::unchained_hook"), "{unchained}");
        assert!(detail("panicking_task").contains("entry 7 is missing"));
        assert!(catch_panic(|| panic!("of the simulator")).unwrap_err().location.contains("hooks.rs:"));
    });
}

pub(crate) async fn hook_with_a_channel(_: &Host) -> Result<Transcript, Error> {
    let (sender, mut panics) = tokio::sync::mpsc::unbounded_channel();
    set_hook(Box::new(move |_| _ = sender.send(())));
    assert!(catch_unwind(|| resume_unwind(Box::new("no panic"))).is_err());
    Ok(vec![format!("{:?}", timeout(Duration::from_secs(9), panics.recv()).await)])
}

#[test]
fn a_server_that_does_not_panic_never_hears_of_its_hook() {
    in_own_process(&[], || {
        assert_eq!(transcripts("hook_with_a_channel", 0).concat(), ["Err(Elapsed(()))"; 2])
    });
}

/// The kernel of the second node does not know the file of the first one.
pub(crate) async fn confused_kernel(host: &Host) -> Result<Transcript, Error> {
    static FILE: Mutex<Option<File>> = Mutex::new(None);
    if host.node().id() == 1 {
        let file = File::create("/data/file").await?;
        *FILE.lock().unwrap() = Some(file);
    } else {
        sleep(Duration::from_secs(1)).await;
        let file = FILE.lock().unwrap().take().unwrap();
        file.metadata().await?;
    }
    Ok(Vec::new())
}

#[test]
fn a_panic_of_the_kernel_is_an_internal_error() {
    in_own_process(&[], || {
        let message = catch_panic(|| run("confused_kernel", 0)).unwrap_err().message;
        assert!(message.contains("internal error") && message.contains("kernel/disk.rs:"), "{message}");
    });
}
