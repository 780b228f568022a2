//! As much of PostgreSQL's syntax as it takes to find the end of a statement, and to turn its variables into parameters.

use super::template::Template;

/// The built-in types whose name before a string means the same as a cast. `char` and `bit` are not among them: their casts
/// cut a value to the length 1.
const TYPES: &str = "bigint,bool,boolean,bytea,character varying,cidr,date,daterange,decimal,double precision,float,float4,float8,\
                     inet,int,int2,int4,int4range,int8,int8range,integer,interval,json,jsonb,jsonpath,macaddr,money,numeric,\
                     numrange,oid,pg_lsn,point,real,regclass,smallint,text,time,timestamp,timestamptz,timetz,tsquery,tsrange,\
                     tstzrange,tsvector,uuid,varchar,xid,xid8,xml";

const UNITS: [&str; 6] = ["year", "month", "day", "hour", "minute", "second"];

/// Takes the text up to a semicolon. Each variable becomes a parameter, and so does each string that has variables.
pub(super) fn take_statement(rest: &mut &str) -> Result<(String, Vec<Template>), String> {
    let (mut text, mut parameters) = (String::new(), Vec::new());
    while !rest.is_empty() && !rest.starts_with(';') {
        let (mut piece, mut cast) = (Template::default(), None);
        if take_comment(rest)? {
            text.push(' ');
            continue;
        } else if let Some(quote) = opening_quote(rest, &text) {
            let is_extended = quote == "'" && without_word(&text, "e").is_some();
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
            cast = before_type(&text).map(str::len).map(|length| text.split_off(length));
        } else if rest.strip_prefix('$').is_some_and(|it| it.starts_with(|next: char| next.is_ascii_digit()))
        {
            return Err("a parameter has a name, and no number".into());
        } else {
            *rest = piece.take(rest)?;
        }
        if let Some(literal) = piece.literal() {
            text += literal;
            continue;
        } else if text.ends_with(is_of_name) {
            return Err("a variable is a parameter, so it cannot be a part of a name".into());
        }
        parameters.push(piece);
        text += &match cast {
            Some(name) => with_type(parameters.len(), name.trim_end(), rest)?,
            None => format!("${} ", parameters.len()),
        };
    }
    Ok((text, parameters))
}

/// Whether the text began with a comment. Those in `/*` nest.
fn take_comment(rest: &mut &str) -> Result<bool, String> {
    if rest.starts_with("--") {
        *rest = rest.split_once(['\n', '\r']).map_or("", |(_, rest)| rest);
        return Ok(true);
    }
    let Some(content) = rest.strip_prefix("/*") else { return Ok(false) };
    let (mut depth, mut length) = (1, 0);
    while 0 < depth {
        (depth, length) = match &content.as_bytes()[length..] {
            [] => return Err("a /* is not closed".into()),
            [b'/', b'*', ..] => (depth + 1, length + 2),
            [b'*', b'/', ..] => (depth - 1, length + 2),
            _ => (depth, length + 1),
        };
    }
    *rest = &content[length..];
    Ok(true)
}

/// `'`, `"`, `$$` or `$tag$`. A tag cannot begin with a capital, because a variable does.
fn opening_quote<'a>(text: &'a str, before: &str) -> Option<&'a str> {
    let Some(tagged) = text.strip_prefix('$') else {
        return text.starts_with(['\'', '"']).then(|| &text[..1]);
    };
    // A name may have dollar signs.
    if before.ends_with(is_of_name)
        || tagged.starts_with(|it: char| it.is_ascii_uppercase() || it.is_ascii_digit())
    {
        return None;
    }
    let rest = tagged.trim_start_matches(is_of_name).strip_prefix('$')?;
    Some(&text[..text.len() - rest.len()])
}

/// Takes a text with its quotes, and returns it without them. In an extended string, a backslash escapes a quote too.
fn take_quoted<'a>(rest: &mut &'a str, quote: &str, is_extended: bool) -> Result<&'a str, String> {
    let (content, mut length) = (&rest[quote.len()..], 0);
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

/// The text before the type with which it ends, such as `date` or `timestamp(3) with time zone`.
fn before_type(text: &str) -> Option<&str> {
    let mut zones = ["with time zone", "without time zone"].into_iter();
    let text = zones.find_map(|zone| without_words(text, zone)).unwrap_or(text).trim_end();
    let is_of_precision = |it: char| it.is_ascii_digit() || it == ',' || it.is_whitespace();
    let before_precision =
        text.strip_suffix(')').and_then(|it| it.trim_end_matches(is_of_precision).strip_suffix('('));
    let before = TYPES.split(',').find_map(|name| without_words(before_precision.unwrap_or(text), name))?;
    Some(without_word(before, "pg_catalog.").unwrap_or(before))
}

/// A parameter cannot follow the name of a type as a string can, so it gets a cast.
fn with_type(number: usize, name: &str, rest: &str) -> Result<String, String> {
    let next_word = rest.trim_start().split(|it| !is_of_name(it)).next().unwrap_or_default();
    // A cast would read a bare number as seconds, and then round it to the unit.
    if name.eq_ignore_ascii_case("interval") && UNITS.iter().any(|unit| unit.eq_ignore_ascii_case(next_word))
    {
        return Err(format!(
            "with a variable, the unit belongs into the string: interval '$COUNT {next_word}'"
        ));
    }
    Ok(format!("cast(${number} as {name})"))
}

fn without_words<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    words.rsplit(' ').try_fold(text, |text, word| without_word(text.trim_end(), word))
}

/// `None` unless the text ends with the whole word, in any case.
fn without_word<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (before, end) = text.split_at_checked(text.len().checked_sub(word.len())?)?;
    (end.eq_ignore_ascii_case(word) && !before.ends_with(is_of_name)).then_some(before)
}

fn is_of_name(character: char) -> bool {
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
