//! The window that delays single replies in a system with workloads.

use super::system_files::system;
use seaworthy_test_support::skip;
use std::fs;

#[test]
#[ignore = "slow: runs real programs on the Linux host"]
fn a_late_reply_exposes_a_proxy_that_reuses_its_connection_after_a_timeout() {
    require!(linux_host);
    if !fs::exists("/usr/bin/python3").unwrap() {
        return skip::needs("/usr/bin/python3");
    }
    for (mode, code) in [("reuses", 1), ("reconnects", 0)] {
        let directory = system(&format!(
            "workloads = ['register']
            operations = {{ read.http = 'GET /$KEY', write.http = 'GET /$KEY=$VALUE' }}
            [[roles]]
            name = 'db'
            count = 1
            clients = false
            start = 'exec /usr/bin/python3 -SB app.py store'
            [[roles]]
            name = 'proxy'
            count = 1
            start = 'exec /usr/bin/python3 -SB app.py proxy {mode}'"
        ));
        fs::write(directory.path("app.py"), include_str!("late_replies.py")).unwrap();
        directory.run("sweep windows/late-replies --seeds 3 --max-failures 1 --jobs 1").expect(code, "");
    }
}
