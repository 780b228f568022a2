//! Implements the `--suite` option, which makes an existing service the test suite, or adds a service that runs one.

use super::model::{Healthcheck, Postgresql, Project, Service};
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_log_parsers::printable;

/// The service that runs the suite.
pub(super) struct Suite {
    pub(super) service: String,
    /// The script that takes the place of its command.
    pub(super) script: Option<String>,
}

/// Applies the option's `argument` to the project. The error says what is wrong with the argument.
pub(super) fn add(project: &mut Project, argument: &str) -> Result<Suite, String> {
    let (name, script) =
        argument.split_once('=').map_or((argument, None), |(name, script)| (name, Some(script)));
    let Some(model) = project.services.get(name) else {
        return Err(format!(
            "--suite takes SERVICE or SERVICE=COMMAND, and there is no service {:?}. The services are {}",
            printable(name, 100),
            listed(project.services.keys())
        ));
    };
    if script.is_some_and(|script| script.trim().is_empty()) {
        return Err(format!("--suite needs a command after `{name}=`"));
    }
    let mut suite = model.running_once();
    let mut service = name.to_owned();
    suite.healthcheck = Healthcheck::default();
    if script.is_some() {
        // As with `docker compose run`, the new container takes no name and no address of the service.
        suite = Service {
            image: Some(project.saved_image(name)),
            entrypoint: None,
            command: None,
            hostname: None,
            container_name: None,
            networks: Default::default(),
            post_start: Vec::new(),
            postgresql: Postgresql::No,
            other: Default::default(),
            ..suite
        };
        let mut names =
            (1..).map(|number| if number == 1 { "suite".to_owned() } else { format!("suite-{number}") });
        service = names.find(|name| !project.services.contains_key(name)).expect("the names never end");
    }
    project.services.insert(service.clone(), suite);
    Ok(Suite { service, script: script.map(str::to_owned) })
}
