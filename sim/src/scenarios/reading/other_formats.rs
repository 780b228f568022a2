//! Recognizes the formats that people save in place of JSON.

/// What a text that is not JSON is instead, and what to do about it. `name` is that of its file.
pub(super) fn recognize(name: &str, text: &str) -> Option<(&'static str, &'static str)> {
    const CONVERT: &str = "convert it to JSON, or run `seaworthy new FILE` to create a starter scenario";
    const YAML: (&str, &str) = ("this is YAML, but a scenario is JSON", CONVERT);
    const TOML: (&str, &str) = ("this is TOML, but a scenario is JSON", CONVERT);
    let mut lines = text.lines().map(str::trim);
    if lines.clone().any(|line| line.starts_with("```") || line.starts_with("~~~")) {
        let help = "remove everything except the JSON inside the code fence";
        return Some(("this is Markdown with a code fence, but a scenario is JSON", help));
    }
    let first = lines.find(|line| !line.is_empty() && !line.starts_with('#'))?;
    let extension = name.rsplit_once('.').map(|(_, extension)| extension.to_lowercase());
    let key_is_before = |text: &str, mark: char| {
        let rest = text.trim_start_matches(|c: char| c.is_alphanumeric() || "_-.$".contains(c));
        text.starts_with(|c: char| c.is_alphabetic() || c == '$') && rest.trim_start().starts_with(mark)
    };
    let is_toml = key_is_before(&first.replace('"', ""), '=')
        || first.starts_with('[') && key_is_before(first.trim_start_matches('['), ']');
    let is_yaml =
        key_is_before(first, ':') || ["---", "- ", "%YAML"].iter().any(|start| first.starts_with(start));
    match extension.as_deref() {
        _ if is_toml => Some(TOML),
        _ if is_yaml => Some(YAML),
        Some("toml") => Some(TOML),
        Some("yaml" | "yml") => Some(YAML),
        _ if first.starts_with("<?xml") => Some(("this is XML, but a scenario is JSON", CONVERT)),
        _ if first.starts_with(r"{\rtf") => {
            Some(("this is RTF, but a scenario is JSON", "save it as plain text"))
        }
        _ => None,
    }
}
