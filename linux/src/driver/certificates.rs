//! Notices that a program complains about the dates of a certificate. The likely cause is the date of its host.

use crate::kernel::Kernel;
use memchr::memmem;
use seaworthy_protocol::host::machine::CERTIFICATE_OUT_OF_DATE;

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

/// Looks at one write to a log.
pub(super) fn on_logged(kernel: &mut Kernel, bytes: &[u8]) {
    if ["cert", "Cert", "CERT"].iter().all(|part| memmem::find(bytes, part.as_bytes()).is_none()) {
        return;
    }
    let letters =
        Vec::from_iter(bytes.iter().filter(|byte| byte.is_ascii_alphabetic()).map(u8::to_ascii_lowercase));
    if COMPLAINTS.iter().any(|complaint| memmem::find(&letters, complaint.as_bytes()).is_some()) {
        kernel.output.push("marks", &CERTIFICATE_OUT_OF_DATE);
    }
}
