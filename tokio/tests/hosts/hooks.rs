//! Servers that set the panic hook, which belongs to the whole process.

use crate::{Transcript, in_own_process, run, transcripts};
use seaworthy_sim::Property;
use seaworthy_sim::internal::catch_panic;
use seaworthy_tokio::fs::File;
use seaworthy_tokio::server::{Error, Host};
use std::panic::{catch_unwind, resume_unwind, set_hook, take_hook};
use std::process::{abort, exit};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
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
            previous(info);
            exit(3)
        }));
    }
    unchained_hook: {
        std::mem::forget(take_hook());
        set_hook(Box::new(|_| abort()));
    }
}

#[test]
fn no_hook_hides_a_panic_or_reaches_another_run() {
    let check = |program| {
        for seed in 0..20 {
            let violation = run(program, seed).violation.expect(program);
            assert_eq!(violation.property, Property::NoPanic);
            assert!(violation.detail.contains("hooks.rs:"), "{program}: {violation}");
            assert!(violation.detail.ends_with("a broken invariant"), "{program}: {violation}");
        }
    };
    let programs =
        ["silent_hook", "exiting_hook", "late_hook", "default_hook", "chained_hook", "unchained_hook"];
    std::thread::scope(|scope| {
        programs.into_iter().for_each(|program| drop(scope.spawn(move || check(program))))
    });
    assert!(catch_panic(|| panic!("of the simulator")).unwrap_err().location.contains("hooks.rs:"));
}

#[test]
fn outside_of_hosts_hooks_work_as_before() {
    static HEARD: AtomicBool = AtomicBool::new(false);
    in_own_process(&[], || {
        run("exiting_hook", 0);
        let previous = take_hook();
        set_hook(Box::new(move |info| {
            HEARD.store(true, Relaxed);
            previous(info);
        }));
        assert!(catch_panic(|| panic!("of the simulator")).unwrap_err().location.contains("hooks.rs:"));
        assert!(HEARD.load(Relaxed));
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
    assert_eq!(transcripts("hook_with_a_channel", 0).concat(), ["Err(Elapsed(()))"; 2]);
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
