//! Encodes HTTP/1.1 requests and parses their responses (RFC 9112), for the requests in a system file.

use super::wire::{Content, Failure, Parsed, Redirect, Reply, ServerError, take, take_line, text};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use httparse::{ParserConfig, Status};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use seaworthy_wire::requests::{Body, Connection, HttpRequest, Values};
use std::net::SocketAddr;
use url::{Position, Url};

/// The characters to percent-encode. They include the dot, because `..` has a special meaning in a path.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'~');

const HEADERS_MAX: usize = 100;

fn percent_encoded(text: String) -> String {
    utf8_percent_encode(&text, ENCODED).to_string()
}

pub(super) fn path_of(request: &HttpRequest, values: Values<'_>) -> String {
    request.path.escaped(values, percent_encoded)
}

/// Encodes a request for `address`. After a redirect, `path` replaces the request's own path.
pub(super) fn encode(
    request: &HttpRequest,
    values: Values<'_>,
    connection: &Connection,
    (address, path): (SocketAddr, Option<&str>),
) -> Result<Vec<u8>, Failure> {
    let (content_type, body) = match &request.body {
        None => (None, String::new()),
        Some((Body::Text, body)) => (Some("text/plain"), body.text(values)),
        Some((Body::Json, body)) => (Some("application/json"), body.json(values)),
        Some((Body::Form, body)) => {
            (Some("application/x-www-form-urlencoded"), body.escaped(values, percent_encoded))
        }
    };
    let has_length = request.body.is_some() || !["GET", "HEAD"].contains(&request.method.as_str());
    let user = connection.user.as_deref().unwrap_or_default();
    let basic = |password| format!("Basic {}", STANDARD.encode(format!("{user}:{password}")));
    let defaults = [
        ("Host", Some(address.to_string())),
        ("Authorization", connection.password.as_ref().map(basic)),
        ("Content-Type", content_type.map(str::to_owned)),
        ("Content-Length", has_length.then(|| body.len().to_string())),
    ];
    let is_given = |name: &str| request.headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name));
    let defaults = defaults
        .into_iter()
        .filter(|(name, _)| !is_given(name))
        .filter_map(|(name, value)| Some((name, value?)));
    let given = request.headers.iter().map(|(name, value)| (name.as_str(), value.text(values)));

    let path = path.map_or_else(|| path_of(request, values), str::to_owned);
    let mut head = format!("{} {path} HTTP/1.1\r\n", request.method);
    for (name, value) in defaults.chain(given) {
        if value.contains(['\r', '\n', '\0']) {
            return Err(Failure::Mistake(format!(
                "the header {name} cannot hold a line break or a null character"
            )));
        }
        head.extend([name, ": ", &value, "\r\n"]);
    }
    Ok((head + "\r\n" + &body).into_bytes())
}

/// Parses one response. `has_ended` means that the server closed the connection cleanly, which ends a body that has no
/// length.
pub(super) fn parse(bytes: &[u8], request: &HttpRequest, has_ended: bool) -> Parsed {
    let mut rest = bytes;
    // Skip informational responses (1xx).
    let head = loop {
        let head = Head::take(&mut rest)?;
        if 200 <= head.status {
            break head;
        }
    };
    let body = if request.method == "HEAD" || matches!(head.status, 204 | 304) {
        None
    } else if head.lists("transfer-encoding", "chunked") {
        Some(text(&take_chunks(&mut rest)?))
    } else if let Some(length) = head.get("content-length") {
        Some(text(take(&mut rest, length.parse().map_err(|_| Failure::not_in("HTTP", bytes))?)?))
    } else if has_ended {
        Some(text(std::mem::take(&mut rest)))
    } else {
        return Err(Failure::Incomplete);
    };
    if let Some(encoding) = head.get("content-encoding").filter(|name| !name.eq_ignore_ascii_case("identity"))
    {
        return Err(Failure::Mistake(format!(
            "the reply has the encoding {encoding}, which requests do not support"
        )));
    }
    let body = body.map(|body| body.trim_end_matches(['\r', '\n']).to_owned());
    let content = if head.status < 300 {
        Ok(Content::Value(body.into()))
    } else {
        // 303 points to the result of a request, and not to a place for the same request.
        let asks_to_repeat =
            matches!(head.status, 301 | 302 | 307 | 308) || head.status == 303 && request.method == "GET";
        let redirect = match head.get("location") {
            Some(location) if asks_to_repeat => Some(redirect(location)?),
            _ => None,
        };
        Err(ServerError { code: head.status.to_string(), message: body.unwrap_or_default(), redirect })
    };
    let asks_to_close = request.headers.iter().any(|(name, value)| {
        name.eq_ignore_ascii_case("connection")
            && value.literal().is_some_and(|literal| literal.eq_ignore_ascii_case("close"))
    });
    let is_last = asks_to_close
        || head.lists("connection", "close")
        || head.minor_version == 0 && !head.lists("connection", "keep-alive");
    Ok((Reply { content, is_in_transaction: false, is_last }, bytes.len() - rest.len()))
}

struct Head<'a> {
    status: u16,
    minor_version: u8,
    headers: Vec<httparse::Header<'a>>,
}

impl<'a> Head<'a> {
    fn take(rest: &mut &'a [u8]) -> Result<Self, Failure> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut response = httparse::Response::new(&mut headers);
        let parsed = ParserConfig::default()
            .allow_obsolete_multiline_headers_in_responses(true)
            .parse_response(&mut response, rest);
        match (parsed, response.code, response.version) {
            (Ok(Status::Complete(length)), Some(status), Some(minor_version)) => {
                *rest = &rest[length..];
                Ok(Self { status, minor_version, headers: response.headers.to_vec() })
            }
            (Ok(_), ..) => Err(Failure::Incomplete),
            (Err(_), ..) => Err(Failure::not_in("HTTP/1", rest)),
        }
    }

    fn get(&self, name: &str) -> Option<&'a str> {
        let header = self.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?;
        str::from_utf8(header.value).ok()
    }

    fn lists(&self, name: &str, word: &str) -> bool {
        self.get(name).is_some_and(|list| list.split(',').any(|item| item.trim().eq_ignore_ascii_case(word)))
    }
}

fn take_chunks(rest: &mut &[u8]) -> Result<Vec<u8>, Failure> {
    let mut chunks = Vec::new();
    loop {
        let status = httparse::parse_chunk_size(rest).map_err(|_| Failure::not_in("chunks", rest))?;
        let Status::Complete((start, length)) = status else { return Err(Failure::Incomplete) };
        *rest = &rest[start..];
        if length == 0 {
            while !take_line(rest)?.is_empty() {}
            return Ok(chunks.concat());
        }
        chunks.push(take(rest, length as usize)?);
        if take(rest, 2)? != b"\r\n" {
            return Err(Failure::Broken("a chunk is longer than it says".into()));
        }
    }
}

fn redirect(location: &str) -> Result<Redirect, Failure> {
    if Url::parse(location).is_ok_and(|url| url.scheme() == "https") {
        return Err(Failure::Mistake(format!(
            "it is redirected to {location}, and requests do not support TLS"
        )));
    }
    Ok(Redirect::Location(location.into()))
}

/// Resolves the `location` header of a response to `path` at `address`. Returns the new host and port, and the new path
/// and query, or `None` if the scheme isn't HTTP.
pub(super) fn follow(location: &str, address: SocketAddr, path: &str) -> Option<(String, String)> {
    let url = Url::parse(&format!("http://{address}{path}")).ok()?.join(location).ok()?;
    let authority = &url[Position::BeforeHost..Position::AfterPort];
    let path = &url[Position::BeforePath..Position::AfterQuery];
    (url.scheme() == "http").then(|| (authority.to_owned(), path.to_owned()))
}
