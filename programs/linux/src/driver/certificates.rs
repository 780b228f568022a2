//! Notices that a program complains about the dates of a certificate. The likely cause is the date of its host.

use crate::kernel::Kernel;
use memchr::memmem;
use seaworthy_terms::{CERTIFICATE_OUT_OF_DATE, CERTIFICATE_REFUSED};

/// As OpenSSL, GnuTLS, Go, Java, Node.js, .NET, Erlang and rustls put it, in lower case and with only letters.
const COMPLAINTS: [&str; 11] = [
    "certificatehasexpired",
    "certificateisexpired",
    "certificateexpired",
    "expiredcertificate",
    "certhasexpired",
    "certexpired",
    "certificateisnotyetvalid",
    "certificatenotyetvalid",
    "certificatenotvalidyet",
    "certificatechainnottimevalid",
    "certpathvalidatorexceptionvaliditycheckfailed",
];

/// Complaints that need not name their reason, in the same form.
const REFUSALS: [&str; 3] =
    ["certificateverifyfailed", "certificateverificationfailed", "alertbadcertificate"];

/// Looks at one write to a log.
pub(super) fn on_logged(kernel: &mut Kernel, bytes: &[u8]) {
    if ["cert", "Cert", "CERT"].iter().all(|part| memmem::find(bytes, part.as_bytes()).is_none()) {
        return;
    }
    let letters =
        Vec::from_iter(bytes.iter().filter(|byte| byte.is_ascii_alphabetic()).map(u8::to_ascii_lowercase));
    let has_any = |parts: &[&str]| parts.iter().any(|part| memmem::find(&letters, part.as_bytes()).is_some());
    if has_any(&COMPLAINTS) {
        kernel.output.push("marks", &CERTIFICATE_OUT_OF_DATE);
    } else if has_any(&REFUSALS) {
        kernel.output.push("marks", &CERTIFICATE_REFUSED);
    }
}
