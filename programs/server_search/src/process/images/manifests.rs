//! Finds an image by its name and its platform. An archive may list its images in Docker's form, in OCI's, or in both.

use super::archive::Archive;
use super::{ImageError, Result};
use seaworthy_wire::images::Config;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const DOCKER_INDEX: &str = "manifest.json";
const OCI_INDEX: &str = "index.json";
const PLATFORM: &str = "linux/amd64";
/// The annotations that hold an image's name. If both are present, the second holds only the tag.
const NAME_KEYS: [&str; 2] = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
const MANIFESTS_MAX: usize = 10_000;

/// An image of an archive.
pub(super) struct Manifest {
    /// The SHA-256 of the image's configuration, which in turn lists the digests of its layers.
    pub(super) id: String,
    /// The archive member and the digest of each layer, starting with the lowest.
    pub(super) layers: Vec<(String, String)>,
    pub(super) config: Config,
}

/// An image as Docker's index lists it. Its configuration and layers are names of archive members.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Listed {
    config: String,
    repo_tags: Option<Vec<String>>,
    layers: Option<Vec<String>>,
}

/// An index or a manifest of OCI.
#[derive(Deserialize)]
struct OciNode {
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Descriptor {
    media_type: Option<String>,
    digest: String,
    annotations: Option<BTreeMap<String, String>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Configuration {
    os: String,
    architecture: String,
    variant: String,
    config: Option<Config>,
    rootfs: LayerDigests,
}

#[derive(Default, Deserialize)]
struct LayerDigests {
    diff_ids: Option<Vec<String>>,
}

/// The file that changes whenever the images at a path do. `None` for a plain folder.
pub(super) fn index_of(path: &Path) -> Option<PathBuf> {
    if !path.is_dir() {
        Some(path.to_owned())
    } else if path.join("oci-layout").is_file() {
        Some(path.join(OCI_INDEX))
    } else {
        let (listed, _) = Archive::Folder(path.to_owned()).json::<Vec<Listed>>(DOCKER_INDEX).ok()?;
        (!listed.is_empty()).then(|| path.join(DOCKER_INDEX))
    }
}

/// Selects the image with this `name`, or the only image if there is no name.
pub(super) fn select(archive: &Archive, name: Option<&str>) -> Result<Manifest> {
    let all = list(archive)?;
    let full_names = BTreeSet::from_iter(all.iter().flat_map(Listed::names).map(|name| full(name)));
    // Podman's `localhost/` prefix may be left out, unless another image has the shorter name.
    let shown = |name| if full_names.contains(short(name)) { name } else { short(name) };
    let names = BTreeSet::from_iter(full_names.iter().copied().map(shown));
    let form = if name.is_some_and(|name| full_names.contains(full(name))) { full } else { short };
    let names =
        if names.is_empty() { "only unnamed images".into() } else { Vec::from_iter(names).join(", ") };
    let mut fitting = BTreeMap::new();
    let mut other_platforms = BTreeSet::new();
    for listed in &all {
        if name.is_some_and(|name| listed.names().all(|other| form(other) != form(name))) {
            continue;
        }
        let (configuration, id) = archive.json::<Configuration>(&listed.config)?;
        let platform = format!("{}/{}", configuration.os, configuration.architecture);
        if platform == PLATFORM {
            fitting.entry(id).or_insert((listed, configuration));
        } else {
            other_platforms.insert(platform);
        }
    }
    // Among the variants of one image, the lowest demands least of the processor.
    let Some((id, (listed, chosen))) =
        fitting.iter().min_by_key(|(_, (_, configuration))| configuration.variant.clone())
    else {
        if other_platforms.is_empty() {
            return Err(ImageError::UnknownName(names));
        }
        return Err(ImageError::Platform(Vec::from_iter(other_platforms).join(", ")));
    };
    let is_variant = |(other, configuration): &(&Listed, Configuration)| {
        configuration.variant != chosen.variant && other.repo_tags == listed.repo_tags
    };
    if fitting.iter().any(|(other, image)| other != id && !is_variant(image)) {
        return Err(ImageError::Ambiguous(names));
    }
    let [members, digests] =
        [&listed.layers, &chosen.rootfs.diff_ids].map(|list| list.clone().unwrap_or_default());
    if members.len() != digests.len() {
        return Err(ImageError::Damaged(
            "its manifest and its configuration list different numbers of layers".into(),
        ));
    }
    let config = chosen.config.clone().unwrap_or_default();
    Ok(Manifest { id: id.clone(), layers: members.into_iter().zip(digests).collect(), config })
}

/// Lists all images of an archive. Those in an OCI index are converted to Docker's form.
fn list(archive: &Archive) -> Result<Vec<Listed>> {
    if !archive.has(DOCKER_INDEX) && !archive.has(OCI_INDEX) {
        return Err(ImageError::NoImage);
    }
    let mut all: Vec<Listed> =
        if archive.has(DOCKER_INDEX) { archive.json(DOCKER_INDEX)?.0 } else { Vec::new() };
    let mut pending = vec![(OCI_INDEX.to_owned(), None::<String>)];
    let mut count = 0;
    while let Some((member, name)) = pending.pop() {
        count += 1;
        if MANIFESTS_MAX < count + pending.len() {
            return Err(ImageError::Damaged(format!("it lists more than {MANIFESTS_MAX} manifests")));
        }
        // An index also lists the platforms that were never pulled.
        if !archive.has(&member) {
            continue;
        }
        let (OciNode { manifests, config, layers }, _) = archive.json(&member)?;
        for inner in manifests.into_iter().flatten().filter(Descriptor::is_of_image) {
            let own = NAME_KEYS.iter().find_map(|key| inner.annotations.as_ref()?.get(*key));
            pending.push((inner.member(), name.as_ref().or(own).cloned()));
        }
        let Some(config) = config.filter(Descriptor::is_of_image) else { continue };
        if archive.has(&config.member()) {
            all.push(Listed {
                config: config.member(),
                repo_tags: name.map(|name| vec![name]),
                layers: layers.map(|layers| layers.iter().map(Descriptor::member).collect()),
            });
        }
    }
    if all.is_empty() {
        Err(ImageError::Damaged("none of its images has both a manifest and a configuration".into()))
    } else {
        Ok(all)
    }
}

impl Listed {
    fn names(&self) -> impl Iterator<Item = &String> {
        self.repo_tags.iter().flatten()
    }
}

impl Descriptor {
    /// Whether this describes part of an image. An index may also list other things, such as signatures and charts.
    fn is_of_image(&self) -> bool {
        let starts = ["application/vnd.oci.image.", "application/vnd.docker."];
        self.media_type
            .as_ref()
            .is_none_or(|kind| kind.is_empty() || starts.iter().any(|start| kind.starts_with(start)))
    }

    fn member(&self) -> String {
        format!("blobs/{}", self.digest.replace(':', "/"))
    }
}

/// The [`full`] name without the registry that Podman adds by default.
fn short(name: &str) -> &str {
    full(name.strip_prefix("localhost/").unwrap_or(name))
}

/// A name without its digest, and without what Docker adds by default.
fn full(name: &str) -> &str {
    let name = name.split('@').next().unwrap_or(name);
    let prefixes = ["docker.io/", "library/"];
    let name = prefixes.into_iter().fold(name, |name, prefix| name.strip_prefix(prefix).unwrap_or(name));
    name.strip_suffix(":latest").unwrap_or(name)
}
