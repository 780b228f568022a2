//! The marks with which a host reports that a program has a problem with its simulated machine, and the
//! advice for each.

/// The mark for a run in which a program logged that a certificate is not valid at its host's date.
pub const CERTIFICATE_OUT_OF_DATE: &str = "a certificate is not valid at the `date` of its host";

/// The mark for a run in which a program logged that a certificate was refused, without giving the date as the reason.
pub const CERTIFICATE_REFUSED: &str = "a certificate could not be verified";

/// The mark for a run in which a call failed with `EMFILE` because it reached its host's limit.
pub const OUT_OF_DESCRIPTORS: &str = "a process has reached `max_descriptors`";

/// Each of these marks, with the key of the system file that may help, and the advice that a report gives.
pub const ADVICE_ON_MARKS: [(&str, &str, &str); 3] = [
    (
        CERTIFICATE_OUT_OF_DATE,
        "date",
        "A program logged that a certificate has expired or is not valid yet. Simulated hosts do not use today's \
         date: theirs is 2030-07-23, unless you set `date` in the system file.",
    ),
    (
        CERTIFICATE_REFUSED,
        "date",
        "A program logged that it cannot verify a certificate. One possible cause is the date on its host, which is \
         2030-07-23 unless you set `date` in the system file.",
    ),
    (
        OUT_OF_DESCRIPTORS,
        "max_descriptors",
        "A call failed because its process had too many open files. Unless the program leaks them, raise \
         `max_descriptors` in the system file.",
    ),
];
