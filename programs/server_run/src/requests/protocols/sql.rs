//! Recognizes the SQL statements that change data or control a transaction.

use super::{Change, Nature};
use seaworthy_log_parsers::log_template::is_among;
use std::ops::Range;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sql {
    pub(super) kind: SqlKind,
    /// Such as `SELECT orders`.
    pub(super) label: String,
    /// The statement's keywords and names, without values or comments.
    pub(super) text: String,
    /// Whether the client sends rows after it, as for `COPY … FROM STDIN`.
    pub(super) awaits_rows: bool,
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
    /// At least one write.
    Writes(Vec<Write>),
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) change: Change,
    /// Whether it changed nothing if the server counts no rows for the whole statement.
    pub(super) is_counted: bool,
}

/// With one of these words, a statement may leave out some of the rows that it reads.
const FILTERS: &str = "WHERE JOIN USING LIMIT OFFSET HAVING CONFLICT EXCEPT INTERSECT";

/// In a `DO` block, a statement can also begin after one of these tokens.
const BEFORE_STATEMENTS: &str = "( ) BEGIN THEN ELSE LOOP IN";

/// The positions at which the `SET` of an `UPDATE` can be, after the table and its alias.
const PLACES_OF_SET: Range<usize> = 2..6;

/// Whether the quoted body of a `DO` block is split into tokens, or left out like any other string.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blocks {
    Read,
    Skip,
}

/// A clause such as `WITH name AS (body)`.
struct WithClause<'a> {
    name: &'a String,
    body: &'a [String],
}

/// The statements in a query.
pub(super) fn statements(query: &str) -> Vec<Sql> {
    let tokens = tokenize(query, Blocks::Read);
    tokens.split(|token| token == ";").filter(|tokens| !tokens.is_empty()).map(statement).collect()
}

fn statement(with_parentheses: &[String]) -> Sql {
    let tokens = &without_parentheses(with_parentheses)[..];
    let is_word = |token: &&str| token.starts_with(is_name_start);
    let words = Vec::from_iter(tokens.iter().map(String::as_str).filter(is_word));
    let verb = words.first().map(|word| word.to_ascii_uppercase()).unwrap_or_default();
    let last_word = || words.last().copied().unwrap_or_default().to_lowercase();
    let kind = match (verb.as_str(), find(with_parentheses, "as")) {
        ("BEGIN" | "START", _) => SqlKind::Begin,
        ("COMMIT" | "END", _) => SqlKind::Commit,
        ("ROLLBACK", _) if find(tokens, "to").is_some() => SqlKind::RollbackTo(last_word()),
        ("ROLLBACK" | "ABORT", _) => SqlKind::Rollback,
        ("SAVEPOINT", _) => SqlKind::Savepoint(last_word()),
        ("PREPARE", Some(place)) if 1 < tokens.len() => {
            SqlKind::Prepare(tokens[1].clone(), Box::new(statement(&with_parentheses[place + 1..])))
        }
        ("EXECUTE", _) if 1 < tokens.len() => SqlKind::Execute(tokens[1].clone()),
        _ => {
            let writes = match verb.as_str() {
                "DO" => writes_of_block(with_parentheses),
                "SELECT" => Vec::from_iter(function_call(with_parentheses)),
                _ => writes(with_parentheses),
            };
            if writes.is_empty() { SqlKind::Other } else { SqlKind::Writes(writes) }
        }
    };
    let table = find(tokens, "from").and_then(|place| tokens.get(place + 1));
    let awaits_rows = verb == "COPY" && find(tokens, "stdin").is_some();
    let label = match (&kind, table.filter(|name| name.starts_with(is_name_start))) {
        (SqlKind::Writes(writes), _) => writes[0].change.label.clone(),
        (_, Some(table)) => format!("{verb} {table}"),
        (_, None) => verb,
    };
    Sql { kind, label, text: words.join(" "), awaits_rows }
}

/// A `SELECT` of nothing but a function, which may write.
fn function_call(tokens: &[String]) -> Option<Write> {
    let place = find(tokens, "from").map_or(1, |from| from + 1);
    let name = tokens.get(place)?;
    if tokens.get(place + 1)? != "(" {
        return None;
    }
    let label = format!("SELECT {name}");
    let change = Change { label, object: name.clone(), needs_proof: true, ..Change::default() };
    Some(Write { change, is_counted: false })
}

/// The writes of a statement. The server counts only the rows of the main statement, and not those of its `WITH` clauses.
fn writes(tokens: &[String]) -> Vec<Write> {
    let mut clauses = Vec::new();
    let mut main = tokens;
    if tokens.first().is_some_and(|first| is_among(first, "WITH")) {
        while let Some((clause, rest)) = next_clause(main) {
            clauses.push(clause);
            main = rest;
        }
    }
    let plain = without_parentheses(main);
    let passes_on_all_rows =
        |name: &String| plain.contains(name) && !plain.iter().any(|it| is_among(it, FILTERS));
    let of_clauses = clauses.into_iter().filter_map(|WithClause { name, body }| {
        Some(Write { change: change(&without_parentheses(body))?, is_counted: passes_on_all_rows(name) })
    });
    of_clauses.chain(change(&plain).map(|change| Write { change, is_counted: true })).collect()
}

/// The clause with which these tokens begin, and the tokens after it. `None` if they begin with the main statement.
fn next_clause(tokens: &[String]) -> Option<(WithClause<'_>, &[String])> {
    let start = tokens.iter().position(|token| !is_among(token, "WITH RECURSIVE"))?;
    let name = &tokens[start];
    if is_among(name, "SELECT INSERT UPDATE DELETE MERGE VALUES TABLE (") {
        return None;
    }
    let definition = &tokens[find(tokens, "as")?..];
    let inside = &definition[find(definition, "(")? + 1..];
    let mut depth = 1;
    let end = inside.iter().position(|token| {
        depth += i32::from(token == "(") - i32::from(token == ")");
        depth == 0
    })?;
    Some((WithClause { name, body: &inside[..end] }, &inside[end + 1..]))
}

/// The writes that a `DO` block contains. The server does not say which of them it reached.
fn writes_of_block(tokens: &[String]) -> Vec<Write> {
    let of_statement = |tokens: &[String]| {
        let starts = (0..tokens.len()).filter(|at| *at == 0 || is_among(&tokens[at - 1], BEFORE_STATEMENTS));
        let starts = starts.filter(|at| is_among(&tokens[*at], "INSERT UPDATE DELETE MERGE TRUNCATE CALL"));
        Vec::from_iter(starts.filter_map(|at| change(&without_parentheses(&tokens[at..]))))
    };
    // `tokens_of_body` has put a comma between the statements.
    let changes = tokens.split(|token| token == ",").flat_map(of_statement);
    changes.map(|change| Write { change, is_counted: false }).collect()
}

fn without_parentheses(tokens: &[String]) -> Vec<String> {
    tokens.iter().filter(|token| !is_among(token, "( )")).cloned().collect()
}

/// The change that begins with the first of these tokens.
fn change(tokens: &[String]) -> Option<Change> {
    let has_keyword =
        |place: usize, keyword: &str| tokens.get(place).is_some_and(|it| it.eq_ignore_ascii_case(keyword));
    let name_at = |place: usize| {
        let place = place + usize::from(has_keyword(place, "only") || has_keyword(place, "table"));
        tokens.get(place).filter(|name| name.starts_with(is_name_start))
    };
    let verb = tokens.first()?.to_ascii_uppercase();
    let sums = sums(tokens);
    let nature_of_update = if sums.is_empty() { Nature::Repeatable } else { Nature::Cumulative };
    let (label, object, nature) = match verb.as_str() {
        "INSERT" | "MERGE" if has_keyword(1, "into") => {
            let table = name_at(2)?;
            // The reply counts the new rows, unless the statement may update rows instead.
            let may_update = tokens
                .array_windows()
                .any(|[before, word]| is_among(before, "DO THEN") && is_among(word, "UPDATE"));
            let nature = if may_update { nature_of_update } else { Nature::Cumulative };
            (format!("{verb} INTO {table}"), table, nature)
        }
        "DELETE" if has_keyword(1, "from") => {
            (format!("DELETE FROM {}", name_at(2)?), name_at(2)?, Nature::Repeatable)
        }
        // Without a `SET` soon after, it is the end of `SELECT ... FOR UPDATE`.
        "UPDATE" => {
            let table = name_at(1)?;
            let place_of_set = PLACES_OF_SET.into_iter().find(|place| has_keyword(*place, "set"))?;
            let column = tokens.get(place_of_set + 1)?;
            // The sign tells a debit from a credit.
            let sum =
                sums.iter().find(|(it, _)| it == column).map(|(_, sign)| format!(" = {column} {sign} …"));
            (format!("UPDATE {table} SET {column}{}", sum.unwrap_or_default()), table, nature_of_update)
        }
        "COPY" if find(tokens, "stdin").is_some() => {
            (format!("COPY {}", name_at(1)?), name_at(1)?, Nature::Cumulative)
        }
        "TRUNCATE" => (format!("{verb} {}", name_at(1)?), name_at(1)?, Nature::Repeatable),
        "CALL" => (format!("{verb} {}", name_at(1)?), name_at(1)?, Nature::Unknown),
        _ => return None,
    };
    Some(Change { label, object: object.clone(), nature, ..Change::default() })
}

/// The column and the sign of each assignment that builds on the old value, as `n = COALESCE(n, 0) + 1` does.
fn sums(tokens: &[String]) -> Vec<(&str, &str)> {
    let start = find(tokens, "set").unwrap_or(tokens.len());
    let assignments =
        tokens[start..].split(|token| is_among(token, "WHERE RETURNING")).next().unwrap_or_default();
    // Each part but the last ends with the column that the next one is assigned to.
    let parts = Vec::from_iter(assignments.split(|token| token == "="));
    let sums = parts.array_windows().filter_map(|[before, value]| {
        let column = before.last()?.as_str();
        let is_new_value = |name: &&String| name.to_lowercase().starts_with("excluded.");
        let mut names = value.iter().filter(|name| !is_new_value(name));
        let uses_old_value = names.any(|name| name.rsplit('.').next() == Some(column));
        let sign = value.iter().find(|token| is_among(token, "+ -"))?;
        uses_old_value.then_some((column, sign.as_str()))
    });
    sums.collect()
}

fn find(tokens: &[String], keyword: &str) -> Option<usize> {
    tokens.iter().position(|token| token.eq_ignore_ascii_case(keyword))
}

fn is_name_start(character: char) -> bool {
    character.is_alphabetic() || character == '_'
}

/// The keywords, the names without their quotes, and the signs `;`, `=`, `+`, `-`, `(` and `)`. Strings, numbers and comments
/// are left out.
fn tokenize(mut rest: &str, blocks: Blocks) -> Vec<String> {
    let mut tokens = Vec::new();
    while let Some(first) = rest.chars().next() {
        // The length of a token that has `opening` bytes before the text that `closing` ends.
        let length_until = |opening: usize, closing: &str| {
            rest[opening..].find(closing).map_or(rest.len(), |place| opening + place + closing.len())
        };
        let length = match first {
            '-' if rest.starts_with("--") => length_until(2, "\n"),
            '/' if rest.starts_with("/*") => length_until(2, "*/"),
            '\'' => length_until(1, "'"),
            '$' if rest[1..].starts_with(|next| next == '$' || is_name_start(next)) => {
                // A string such as `$tag$text$tag$`.
                let tag_length = length_until(1, "$");
                length_until(tag_length, &rest[..tag_length])
            }
            ';' | '=' | '+' | '-' | '(' | ')' => {
                tokens.push(first.to_string());
                1
            }
            _ if first == '"' || first == '_' || first.is_alphanumeric() => {
                let is_part = |it: char| it.is_alphanumeric() || matches!(it, '_' | '.' | '"');
                let length = rest.find(|it| !is_part(it)).unwrap_or(rest.len());
                if !first.is_ascii_digit() {
                    tokens.push(rest[..length].replace('"', ""));
                }
                length
            }
            _ => first.len_utf8(),
        };
        if blocks == Blocks::Read && matches!(first, '\'' | '$') && awaits_body(&tokens) {
            tokens.extend(tokens_of_body(&rest[..length]));
        }
        rest = &rest[length..];
    }
    tokens
}

/// Whether these tokens end with `DO`, perhaps followed by the block's language.
fn awaits_body(tokens: &[String]) -> bool {
    let statement = tokens.rsplit(|token| token == ";").next().unwrap_or_default();
    matches!(statement, [verb] | [verb, _, _] if is_among(verb, "DO"))
}

/// The tokens of a quoted block, with a comma for each semicolon, because the block is one statement.
fn tokens_of_body(quoted: &str) -> Vec<String> {
    let body = match quoted.strip_prefix('$').and_then(|rest| rest.split_once('$')) {
        Some((tag, rest)) => rest.strip_suffix(&format!("${tag}$")).unwrap_or(rest),
        None => quoted.trim_matches('\''),
    };
    tokenize(body, Blocks::Skip)
        .into_iter()
        .map(|token| if token == ";" { ",".to_owned() } else { token })
        .collect()
}
