//! Detects log messages about expired or not yet valid certificates, because the likely cause is the host's simulated
//! date.

use crate::kernel::Kernel;
use memchr::memmem;
use seaworthy_shared_types::{CERTIFICATE_OUT_OF_DATE, CERTIFICATE_REFUSED};

/// The messages of OpenSSL, GnuTLS, Go, Java, Node.js, .NET, Erlang and rustls, reduced to their lowercase letters.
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

/// Messages about a rejected certificate that may not give the reason, reduced in the same way.
const REFUSALS: [&str; 3] =
    ["certificateverifyfailed", "certificateverificationfailed", "alertbadcertificate"];

/// Searches one write to a log, and records a mark if it contains one of these messages.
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
