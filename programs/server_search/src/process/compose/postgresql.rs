//! Recognizes a PostgreSQL server. Many images are built on the official one, so its configuration says more than its name.

use super::model::{Postgresql, Service};
use std::path::Path;

/// The official entrypoint refuses to create a database without one of these. Clients often get them too.
const ACCESS_VARIABLES: [&str; 3] =
    ["POSTGRES_PASSWORD", "POSTGRES_PASSWORD_FILE", "POSTGRES_HOST_AUTH_METHOD"];

/// Where the official image keeps its data, and where its entrypoint looks for scripts.
const FOLDERS: [&str; 2] = ["/var/lib/postgresql", "/docker-entrypoint-initdb.d"];

pub(super) fn recognize(service: &Service) -> Postgresql {
    if !is_server(service) {
        return if is_set_up_like_server(service) { Postgresql::Perhaps } else { Postgresql::No };
    }
    if uses_default_port(service) { Postgresql::PlainServer } else { Postgresql::OtherServer }
}

fn is_server(service: &Service) -> bool {
    let repository =
        service.image.as_ref().and_then(|image| image.rsplit('/').next()?.split([':', '@']).next());
    let program = service.command.iter().flatten().next();
    let check = service.healthcheck.test.get(1).and_then(|script| script.split(' ').next());
    let has_data = service.environment.contains_key("PGDATA")
        || service
            .volumes
            .iter()
            .any(|volume| FOLDERS.iter().any(|folder| Path::new(&volume.target).starts_with(folder)));
    repository == Some("postgres")
        || program.is_some_and(|program| program == "postgres")
        || is_set_up_like_server(service) && (has_data || check == Some("pg_isready"))
}

/// Whether the service has the server's variables and depends on nothing. A client, a proxy or a backup job would wait
/// for the server.
fn is_set_up_like_server(service: &Service) -> bool {
    service.depends_on.is_empty()
        && ACCESS_VARIABLES.iter().any(|name| service.environment.contains_key(*name))
}

fn uses_default_port(service: &Service) -> bool {
    let words = service.command.as_deref().unwrap_or_default();
    let runs_usual_program = service.entrypoint.is_none()
        && words.first().is_none_or(|first| first == "postgres" || first.starts_with('-'));
    let may_change_port =
        words.iter().any(|word| word.starts_with("-p") || word.contains("port=") || word.contains("config"));
    runs_usual_program && !may_change_port
}
