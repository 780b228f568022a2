//! Encodes and decodes the inputs of the `message_orders` fuzz target.
//!
//! An input is a scenario's JSON, compressed with Zstandard to keep the corpus small. The run uses the scenario's first
//! seed. A plain scenario file is a valid input too.

use super::platform;
use crate::scenarios::{Diagnostics, SystemDescription};
use seaworthy_engine::scenarios::Scenario;

/// The first bytes of all compressed data (RFC 8878 §3.1.1).
const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// A scenario and a seed. An input depends on no generator or mutator, so it keeps its meaning when those change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FuzzInput {
    /// The scenario, with its `seeds` left empty.
    pub scenario: Scenario,
    pub seed: u64,
}

impl FuzzInput {
    /// Our default for the fuzzer's `-max_len`. libFuzzer's own default would exclude the scenarios with the longest
    /// timelines.
    pub const DEFAULT_BYTES_MAX: usize = 1 << 18;

    /// The size limit of an input, which is the same as for a scenario file.
    pub const BYTES_MAX: u64 = 4 << 20;

    pub fn is_compressed(bytes: &[u8]) -> bool {
        bytes.starts_with(&MAGIC)
    }

    /// Parses an input file's content. `name` is used only in error messages.
    pub fn decode(name: &str, bytes: &[u8], system: &SystemDescription) -> Result<Self, Diagnostics> {
        let (mut scenario, _) = match Self::is_compressed(bytes).then(|| platform::decompress(bytes)) {
            Some(Ok(plain)) => system.read(name, plain)?,
            Some(Err(_)) | None => system.read(name, bytes)?,
        };
        let seed = std::mem::take(&mut scenario.seeds).first().copied().unwrap_or(0);
        Ok(Self { scenario, seed })
    }

    /// Serializes and compresses the input. The scenario is mutated only temporarily, to avoid a copy.
    pub fn encode(&mut self) -> Vec<u8> {
        self.scenario.seeds.push(self.seed);
        let text = serde_json::to_vec(&self.scenario).expect("a scenario is plain data with text keys");
        self.scenario.seeds.clear();
        platform::compress_bytes(&text).unwrap_or(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::Mix;

    fn decode(bytes: &[u8]) -> Result<FuzzInput, String> {
        FuzzInput::decode("input", bytes, &SystemDescription::default()).map_err(|error| error.to_string())
    }

    #[test]
    fn random_scenarios_are_read_back_and_fit_into_the_default_length() {
        for (scenario, seed) in Mix::random(&SystemDescription::default()).into_scenarios(0..2) {
            let mut input = FuzzInput { scenario, seed: u64::MAX - seed };
            let bytes = input.encode();
            assert!(
                bytes.len() <= FuzzInput::DEFAULT_BYTES_MAX / 4,
                "{} has {} bytes",
                input.scenario.name,
                bytes.len()
            );
            assert_eq!(decode(&bytes), Ok(input));
        }
    }

    #[test]
    fn a_scenario_file_is_an_input_with_its_first_seed() {
        let seed = |seeds: &str| {
            decode(format!(r#"{{"name": "a", "claim": "B."{seeds}}}"#).as_bytes()).unwrap().seed
        };
        assert_eq!((seed(""), seed(r#", "seeds": [7, 3]"#)), (0, 7));
    }

    #[test]
    fn damage_is_an_error_and_never_another_run() {
        let mut input = FuzzInput { scenario: crate::built_in::generate("swarm", 1), seed: 1 };
        let bytes = input.encode();
        for position in (0..bytes.len()).step_by(7) {
            assert!(decode(&bytes[..position]).is_err(), "cut at {position}");
            let mut damaged = bytes.clone();
            damaged[position] ^= 1;
            assert!(decode(&damaged).ok().is_none_or(|read| read == input), "changed at {position}");
        }
    }

    #[test]
    fn a_small_input_that_expands_past_the_limit_is_refused() {
        let bytes = platform::compress_bytes(&vec![b' '; 64 << 20]).unwrap();
        assert!(decode(&bytes).unwrap_err().contains("E0003"));
    }
}
