//! Recognizes the SQL statements that change data or control a transaction.

use super::Change;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sql {
    pub(super) kind: SqlKind,
    /// Such as `SELECT orders`.
    pub(super) label: String,
    /// The statement's keywords and names, without values or comments.
    pub(super) text: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SqlKind {
    Begin,
    Commit,
    Rollback,
    Savepoint(String),
    RollbackTo(String),
    /// `PREPARE name AS statement`
    Prepare(String, Box<Sql>),
    Execute(String),
    Write(Change),
    Other,
}

/// The statements in a query.
pub(super) fn statements(query: &str) -> Vec<Sql> {
    let tokens = tokens(query);
    tokens.split(|token| token == ";").filter(|tokens| !tokens.is_empty()).map(statement).collect()
}

fn statement(tokens: &[String]) -> Sql {
    let is_word = |token: &&str| token.starts_with(is_name_start);
    let words = Vec::from_iter(tokens.iter().map(String::as_str).filter(is_word));
    let verb = words.first().map(|word| word.to_ascii_uppercase()).unwrap_or_default();
    let last_word = || words.last().copied().unwrap_or_default().to_owned();
    let kind = match (verb.as_str(), find(tokens, "as")) {
        ("BEGIN" | "START", _) => SqlKind::Begin,
        ("COMMIT" | "END", _) => SqlKind::Commit,
        ("ROLLBACK", _) if find(tokens, "to").is_some() => SqlKind::RollbackTo(last_word()),
        ("ROLLBACK" | "ABORT", _) => SqlKind::Rollback,
        ("SAVEPOINT", _) => SqlKind::Savepoint(last_word()),
        ("PREPARE", Some(place)) => {
            SqlKind::Prepare(tokens[1].clone(), Box::new(statement(&tokens[place + 1..])))
        }
        ("EXECUTE", _) if 1 < tokens.len() => SqlKind::Execute(tokens[1].clone()),
        ("INSERT" | "UPDATE" | "DELETE" | "MERGE" | "WITH" | "COPY" | "TRUNCATE" | "CALL", _) => (0..tokens
            .len())
            .find_map(|place| change(&tokens[place..]))
            .map_or(SqlKind::Other, SqlKind::Write),
        _ => SqlKind::Other,
    };
    let table = find(tokens, "from").and_then(|place| tokens.get(place + 1));
    let label = match (&kind, table.filter(|name| name.starts_with(is_name_start))) {
        (SqlKind::Write(change), _) => change.label.clone(),
        (_, Some(table)) => format!("{verb} {table}"),
        (_, None) => verb,
    };
    Sql { kind, label, text: words.join(" ") }
}

/// The change that begins with the first of these tokens.
fn change(tokens: &[String]) -> Option<Change> {
    let is =
        |place: usize, keyword: &str| tokens.get(place).is_some_and(|it| it.eq_ignore_ascii_case(keyword));
    let name_at = |place: usize| {
        let place = place + usize::from(is(place, "only") || is(place, "table"));
        tokens.get(place).filter(|name| name.starts_with(is_name_start))
    };
    let verb = tokens[0].to_ascii_uppercase();
    let (label, object, is_repeatable) = match verb.as_str() {
        "INSERT" | "MERGE" if is(1, "into") => {
            let table = name_at(2)?;
            (format!("{verb} INTO {table}"), table, verb == "MERGE" || find(tokens, "conflict").is_some())
        }
        "DELETE" if is(1, "from") => (format!("DELETE FROM {}", name_at(2)?), name_at(2)?, true),
        // Without a `SET` soon after, it is the end of `SELECT ... FOR UPDATE`.
        "UPDATE" => {
            let table = name_at(1)?;
            let column = tokens.get((2..6).find(|place| is(*place, "set"))? + 1)?;
            let is_relative = tokens.iter().any(|token| token == "+" || token == "-");
            (format!("UPDATE {table} SET {column}"), table, !is_relative)
        }
        "COPY" if find(tokens, "stdin").is_some() => (format!("COPY {}", name_at(1)?), name_at(1)?, false),
        "TRUNCATE" | "CALL" => (format!("{verb} {}", name_at(1)?), name_at(1)?, verb == "TRUNCATE"),
        _ => return None,
    };
    Some(Change { label, object: object.clone(), is_repeatable })
}

fn find(tokens: &[String], keyword: &str) -> Option<usize> {
    tokens.iter().position(|token| token.eq_ignore_ascii_case(keyword))
}

fn is_name_start(character: char) -> bool {
    character.is_alphabetic() || character == '_'
}

/// The keywords, the names without their quotes, and the signs `;`, `+` and `-`.
fn tokens(mut rest: &str) -> Vec<String> {
    let mut tokens = Vec::new();
    while let Some(first) = rest.chars().next() {
        // The length of a token that has `opening` bytes before the text that `closing` ends.
        let until = |opening: usize, closing: &str| {
            rest[opening..].find(closing).map_or(rest.len(), |place| opening + place + closing.len())
        };
        let length = match first {
            '-' if rest.starts_with("--") => until(2, "\n"),
            '/' if rest.starts_with("/*") => until(2, "*/"),
            '\'' => until(1, "'"),
            '$' if rest[1..].starts_with(|next| next == '$' || is_name_start(next)) => {
                let tag = until(1, "$");
                until(tag, &rest[..tag])
            }
            ';' | '+' | '-' => {
                tokens.push(first.to_string());
                1
            }
            _ if first == '"' || first == '_' || first.is_alphanumeric() => {
                let is_part = |it: char| it.is_alphanumeric() || matches!(it, '_' | '.' | '"');
                let length = rest.find(|it| !is_part(it)).unwrap_or(rest.len());
                tokens.extend((!first.is_ascii_digit()).then(|| rest[..length].replace('"', "")));
                length
            }
            _ => first.len_utf8(),
        };
        rest = &rest[length..];
    }
    tokens
}
