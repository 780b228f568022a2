//! Fuzz target for scenario files.

use seaworthy_search::scenarios;

/// Parses arbitrary bytes as a scenario file, which must give a scenario or an error. A parsed scenario must survive
/// printing and parsing.
///
/// # Panics
/// If this does not hold.
pub fn parse_scenario(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    match scenarios::parse("fuzz.json", text) {
        Ok(parsed) => {
            let again = scenarios::parse("again.json", &parsed.to_json());
            assert!(
                again.is_ok_and(|again| again == parsed),
                "a printed scenario parses to the same scenario"
            );
        }
        Err(diagnostics) => assert!(!diagnostics.to_string().is_empty(), "an error has a message"),
    }
}
