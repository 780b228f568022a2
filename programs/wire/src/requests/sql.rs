//! Parses just enough PostgreSQL syntax to find the end of a statement, and to turn its variables into query
//! parameters.

use super::template::Template;

/// The built-in types for which a typed literal, such as `date '2020-01-01'`, means the same as a cast. `char` and
/// `bit` are left out, because a cast to them truncates the value to length 1.
const TYPES: &str = "bigint,bool,boolean,bytea,character varying,cidr,date,daterange,decimal,double precision,float,float4,float8,\
                     inet,int,int2,int4,int4range,int8,int8range,integer,interval,json,jsonb,jsonpath,macaddr,money,numeric,\
                     numrange,oid,pg_lsn,point,real,regclass,smallint,text,time,timestamp,timestamptz,timetz,tsquery,tsrange,\
                     tstzrange,tsvector,uuid,varchar,xid,xid8,xml";

/// The units that may follow an interval literal, as in `interval '3' day`.
const INTERVAL_UNITS: [&str; 6] = ["year", "month", "day", "hour", "minute", "second"];

/// Consumes one statement, up to its semicolon, and returns its SQL and its parameters. Each variable becomes a
/// parameter, and so does each string literal that contains variables.
pub(super) fn take_statement(rest: &mut &str) -> Result<(String, Vec<Template>), String> {
    let mut text = String::new();
    let mut parameters = Vec::new();
    while !rest.is_empty() && !rest.starts_with(';') {
        // What comes next: a character, a variable, or the content of a string with variables.
        let mut piece = Template::default();
        let mut cast = None;
        if take_comment(rest)? {
            text.push(' ');
            continue;
        } else if let Some(quote) = opening_quote(rest, &text) {
            let is_extended = quote == "'" && strip_last_word(&text, "e").is_some();
            let content = take_quoted(rest, quote, is_extended)?;
            if let Some(literal) = Template::parse(content)?.literal() {
                text.extend([quote, literal, quote]);
                continue;
            } else if quote != "'" || is_extended {
                return Err(format!(
                    "a variable is a parameter, so it cannot stand within {quote}{content}{quote}"
                ));
            }
            piece = Template::parse(&content.replace("''", "'"))?;
            // A type name before the string moves out of the text, to become a cast of the parameter.
            if let Some(type_start) = before_type(&text).map(str::len) {
                cast = Some(text.split_off(type_start));
            }
        } else if starts_with_numbered_parameter(rest) {
            return Err("a parameter has a name, and no number".into());
        } else {
            *rest = piece.take(rest)?;
        }
        if let Some(literal) = piece.literal() {
            text += literal;
            continue;
        } else if text.ends_with(is_identifier_char) {
            return Err("a variable is a parameter, so it cannot be a part of a name".into());
        }
        parameters.push(piece);
        text += &match cast {
            Some(name) => cast_parameter(parameters.len(), name.trim_end(), rest)?,
            None => format!("${} ", parameters.len()),
        };
    }
    Ok((text, parameters))
}

fn starts_with_numbered_parameter(text: &str) -> bool {
    matches!(text.as_bytes(), [b'$', b'0'..=b'9', ..])
}

/// Consumes a leading comment, and returns whether there was one. Block comments may be nested.
fn take_comment(rest: &mut &str) -> Result<bool, String> {
    if rest.starts_with("--") {
        *rest = rest.split_once(['\n', '\r']).map_or("", |(_, rest)| rest);
        return Ok(true);
    }
    let Some(content) = rest.strip_prefix("/*") else { return Ok(false) };
    let mut depth = 1;
    let mut length = 0;
    while 0 < depth {
        match &content.as_bytes()[length..] {
            [] => return Err("a /* is not closed".into()),
            [b'/', b'*', ..] => {
                depth += 1;
                length += 2;
            }
            [b'*', b'/', ..] => {
                depth -= 1;
                length += 2;
            }
            _ => length += 1,
        }
    }
    *rest = &content[length..];
    Ok(true)
}

/// Returns the quote that `text` starts with: `'`, `"`, `$$` or `$tag$`. A tag cannot begin with a capital letter,
/// because that would be a variable.
fn opening_quote<'a>(text: &'a str, before: &str) -> Option<&'a str> {
    let Some(tagged) = text.strip_prefix('$') else {
        return text.starts_with(['\'', '"']).then(|| &text[..1]);
    };
    let is_inside_identifier = before.ends_with(is_identifier_char);
    let is_variable_or_parameter =
        tagged.starts_with(|next: char| next.is_ascii_uppercase() || next.is_ascii_digit());
    if is_inside_identifier || is_variable_or_parameter {
        return None;
    }
    let rest = tagged.trim_start_matches(is_identifier_char).strip_prefix('$')?;
    Some(&text[..text.len() - rest.len()])
}

/// Consumes a quoted string, and returns its content. In an extended string (`E'...'`), a backslash also escapes a
/// quote.
fn take_quoted<'a>(rest: &mut &'a str, quote: &str, is_extended: bool) -> Result<&'a str, String> {
    let content = &rest[quote.len()..];
    let mut length = 0;
    loop {
        length += match &content.as_bytes()[length..] {
            [] => return Err(format!("a {quote} is not closed")),
            [b'\'', b'\'', ..] if quote == "'" => 2,
            [b'\\', _, ..] if is_extended => 2,
            next if next.starts_with(quote.as_bytes()) => break,
            _ => 1,
        };
    }
    *rest = &content[length + quote.len()..];
    Ok(&content[..length])
}

/// If `text` ends with a type name, such as `date` or `timestamp(3) with time zone`, returns what precedes the name.
fn before_type(text: &str) -> Option<&str> {
    let mut zones = ["with time zone", "without time zone"].into_iter();
    let text = zones.find_map(|zone| strip_last_words(text, zone)).unwrap_or(text).trim_end();
    let text = strip_precision(text).unwrap_or(text);
    let before = TYPES.split(',').find_map(|name| strip_last_words(text, name))?;
    Some(strip_last_word(before, "pg_catalog.").unwrap_or(before))
}

/// Strips a precision such as `(3)` or `(10, 2)` from the end of `text`.
fn strip_precision(text: &str) -> Option<&str> {
    let is_precision_char = |next: char| next.is_ascii_digit() || next == ',' || next.is_whitespace();
    text.strip_suffix(')')?.trim_end_matches(is_precision_char).strip_suffix('(')
}

/// Writes parameter `number` as a cast to the type `name`, because only a string literal may follow a type name
/// directly.
fn cast_parameter(number: usize, name: &str, rest: &str) -> Result<String, String> {
    let next_word = rest.trim_start().split(|next| !is_identifier_char(next)).next().unwrap_or_default();
    // Reject a unit after an interval, because a cast would read a bare number as seconds, and then round it to the unit.
    if name.eq_ignore_ascii_case("interval")
        && INTERVAL_UNITS.iter().any(|unit| unit.eq_ignore_ascii_case(next_word))
    {
        return Err(format!(
            "with a variable, the unit belongs into the string: interval '$COUNT {next_word}'"
        ));
    }
    Ok(format!("cast(${number} as {name})"))
}

fn strip_last_words<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    words.rsplit(' ').try_fold(text, |text, word| strip_last_word(text.trim_end(), word))
}

/// Strips `word` from the end of `text`, ignoring case. Returns `None` unless the text ends with that whole word.
fn strip_last_word<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (before, end) = text.split_at_checked(text.len().checked_sub(word.len())?)?;
    (end.eq_ignore_ascii_case(word) && !before.ends_with(is_identifier_char)).then_some(before)
}

fn is_identifier_char(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first_statement(mut text: &str) -> String {
        take_statement(&mut text).map_or_else(|error| error, |(text, _)| text)
    }

    #[test]
    fn a_string_with_a_variable_keeps_its_type() {
        for (written, sent) in [
            ("now() + interval '$MS milliseconds'", "now() + cast($1 as interval)"),
            ("(DATE'$D', pg_catalog.int4 '$N')", "(cast($1 as DATE), cast($2 as pg_catalog.int4))"),
            ("timestamp (3) with  time zone '$T'", "cast($1 as timestamp (3) with  time zone)"),
            ("numeric(9, 2) /* a */ '$N'", "cast($1 as numeric(9, 2))"),
            ("double precision '$N'", "cast($1 as double precision)"),
            ("t at time zone '$ZONE'", "t at time zone $1 "),
            ("update '$N', text = '$T', date $D", "update $1 , text = $2 , date $3 "),
            ("interval '1' day", "interval '1' day"),
            ("interval '$N' day", "with a variable, the unit belongs into the string: interval '$COUNT day'"),
        ] {
            assert_eq!(first_statement(written), sent);
        }
    }

    #[test]
    fn comments_and_quotes_end_where_postgresql_ends_them() {
        for (written, sent) in [
            ("a/* b /* c; */ 'ä */d; e", "a d"),
            ("a/*/ b */c--d\re; f", "a c e"),
            ("a /* b /* c */", "a /* is not closed"),
            ("do $fnBody1$ a; 'b $fnBody1$; c", "do $fnBody1$ a; 'b $fnBody1$"),
            ("select a$b$c; d", "select a$b$c"),
            (r"E'\';' a_e'\'; b", r"E'\';' a_e'\'"),
        ] {
            assert_eq!(first_statement(written), sent);
        }
    }
}
