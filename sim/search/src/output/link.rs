//! Playground links. A link contains the whole run, so reading it requires no network access.
//!
//! The run is stored in the URL's fragment, which browsers don't send to the server: `#run=SEED.SCENARIO.FINGERPRINT`.
//! `SCENARIO` is the scenario's text, compressed with zlib (RFC 1950) and encoded as base64url without padding. The
//! fingerprint is optional. Other fields, such as `&t=3.52`, belong to the viewer.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit};
use seaworthy_engine::engine::report::Fingerprint;

/// The same size limit as for scenario files. Without it, a small link could expand to gigabytes.
const SCENARIO_BYTES_MAX: usize = 4 << 20;

const BEST_COMPRESSION: u8 = 9;

/// The run that a playground link contains.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The text of the scenario, which need not be valid.
    pub scenario: String,
    /// The seed of the run.
    pub seed: u64,
    /// The fingerprint that the author of the link saw; `None` if the run did not end.
    pub fingerprint: Option<Fingerprint>,
}

/// Why a link cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The URL has no `run` field.
    #[error("this link contains no run: use the playground's Share button to make one that does")]
    NoRun,
    /// The field is malformed, or the scenario's checksum doesn't match.
    #[error("this link is damaged: was it copied completely?")]
    Damaged,
    /// The scenario exceeds the size limit for scenario files.
    #[error("the scenario in this link is larger than {} MiB", SCENARIO_BYTES_MAX >> 20)]
    TooLarge,
}

impl Link {
    /// Parses a whole URL, or just its fragment starting at `#`.
    pub fn parse(address: &str) -> Result<Self, LinkError> {
        let (_, fragment) = address.trim_end().split_once('#').ok_or(LinkError::NoRun)?;
        let run = fragment.split('&').find_map(|field| field.strip_prefix("run=")).ok_or(LinkError::NoRun)?;
        let mut parts = run.splitn(3, '.');
        let seed = parts.next().and_then(|seed| seed.parse().ok()).ok_or(LinkError::Damaged)?;
        let scenario = decode(parts.next().ok_or(LinkError::Damaged)?)?;
        let fingerprint = match parts.next() {
            Some(digits) => Some(parse_fingerprint(digits)?),
            None => None,
        };
        Ok(Self { scenario, seed, fingerprint })
    }

    /// Returns the URL fragment, starting at `#`.
    pub fn fragment(&self) -> String {
        let scenario =
            URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(self.scenario.as_bytes(), BEST_COMPRESSION));
        let fingerprint = self.fingerprint.map(|fingerprint| format!(".{fingerprint}")).unwrap_or_default();
        format!("#run={}.{scenario}{fingerprint}", self.seed)
    }
}

fn parse_fingerprint(digits: &str) -> Result<Fingerprint, LinkError> {
    const DIGITS: usize = 16;
    match u64::from_str_radix(digits, 16) {
        Ok(number) if digits.len() == DIGITS => Ok(Fingerprint(number)),
        _ => Err(LinkError::Damaged),
    }
}

fn decode(encoded: &str) -> Result<String, LinkError> {
    let compressed = URL_SAFE_NO_PAD.decode(encoded).map_err(|_| LinkError::Damaged)?;
    match decompress_to_vec_zlib_with_limit(&compressed, SCENARIO_BYTES_MAX) {
        Ok(bytes) => String::from_utf8(bytes).map_err(|_| LinkError::Damaged),
        Err(error) if error.status == TINFLStatus::HasMoreOutput => Err(LinkError::TooLarge),
        Err(_) => Err(LinkError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(scenario: &str) -> Link {
        Link { scenario: scenario.to_owned(), seed: u64::MAX, fingerprint: Some(Fingerprint(0xc0ffee)) }
    }

    #[test]
    fn a_link_is_read_back_from_any_address() {
        for link in [link("{ \"claim\": \"n1 → n2 & #\" }"), Link { fingerprint: None, ..link("") }] {
            assert_eq!(
                Link::parse(&format!("https://example.org/a?b{}&why&t=3.52", link.fragment())),
                Ok(link)
            );
        }
    }

    #[test]
    fn a_link_that_is_cut_short_never_gives_another_run() {
        let whole = link("{ \"name\": \"cut\" }");
        let fragment = whole.fragment();
        let read: Vec<_> = (0..fragment.len()).filter_map(|end| Link::parse(&fragment[..end]).ok()).collect();
        assert_eq!(read, [Link { fingerprint: None, ..whole }]);
    }

    #[test]
    fn a_link_cannot_expand_without_limit() {
        let huge = link(&" ".repeat(2 * SCENARIO_BYTES_MAX));
        assert_eq!(Link::parse(&huge.fragment()), Err(LinkError::TooLarge));
    }
}
