//! Commands that can be pasted.

use super::Context;
use crate::ids::NodeId;
use crate::image::Image;
use crate::model::Id;
use crate::text::{listed, shell_word};

/// `--bootstrap-server HOST:PORT`, preferring a broker that is up.
pub(super) fn server(context: &Context<'_>) -> String {
    server_of(context.image())
}

/// `--bootstrap-controller HOST:PORT` of a voter, which accepts config changes even if no broker is up.
// Kafka: KIP-919; controllers support few read requests.
pub(super) fn controller(context: &Context<'_>) -> String {
    let address = voter_addresses(context.image()).into_iter().next();
    format!("--bootstrap-controller {}", address.as_deref().unwrap_or("HOST:9093"))
}

/// None if the host has characters that no host has: a shell might act on them.
fn address_of(host: &str, port: u16) -> Option<String> {
    host.chars().all(|c| c.is_alphanumeric() || ".-_:%[]".contains(c)).then(|| format!("{host}:{port}"))
}

fn voter_addresses(image: &Image) -> Vec<String> {
    let address = |id: NodeId| {
        let voter = image.quorum().voters().and_then(|set| set.voters.iter().find(|voter| voter.id == id));
        if let Some(endpoint) = voter.and_then(|voter| voter.endpoints.first()) {
            return address_of(&endpoint.host, endpoint.port);
        }
        let record = image.records().controller(image.cluster().controllers().get(&id.0)?.registration)?;
        let endpoint = record.end_points.iter().next()?;
        address_of(&endpoint.host.to_str(), endpoint.port)
    };
    image.quorum().voter_ids().into_iter().filter_map(address).collect()
}

/// Where kafka-metadata-quorum.sh connects: to any voter, because the brokers may be down. The log has their addresses
/// from Kafka 3.7 on, which also added --bootstrap-controller.
pub(crate) fn quorum_server(image: &Image) -> String {
    match voter_addresses(image).as_slice() {
        [] => server_of(image),
        all => format!("--bootstrap-controller {}", all.join(",")),
    }
}

/// The tool reads the new voter's id and listeners from its config file.
pub(crate) fn add_controller(server: &str) -> String {
    format!("kafka-metadata-quorum.sh {server} --command-config server.properties add-controller")
}

fn server_of(image: &Image) -> String {
    let brokers = image.cluster().brokers().values();
    let up = brokers.clone().filter(|broker| !broker.fenced && !broker.in_controlled_shutdown);
    let address = up.chain(brokers).find_map(|broker| {
        let record = image.records().broker(broker.registration)?;
        let endpoint = record.end_points.iter().next()?;
        address_of(&endpoint.host.to_str(), endpoint.port)
    });
    format!("--bootstrap-server {}", address.unwrap_or_else(|| "HOST:9092".to_owned()))
}

/// Adds `--bootstrap-server` to Kafka commands that lack it: after the tool name, or after the subcommand of
/// `kafka-cluster.sh`.
fn served(advice: &str, image: &Image) -> String {
    if !advice.contains("kafka-") {
        return advice.to_owned();
    }
    let words: Vec<&str> = advice.split(' ').collect();
    let mut told: Vec<String> = Vec::new();
    for (at, word) in words.iter().enumerate() {
        told.push((*word).to_owned());
        let is_tool = |at: usize, name: &str| words.get(at).is_some_and(|tool| tool.trim_start_matches('`') == name);
        let next = words.get(at.saturating_add(1)).copied().unwrap_or_default();
        let is_flag = next.starts_with("--") && !next.starts_with("--bootstrap-");
        let takes = match word.trim_start_matches('`') {
            "kafka-cluster.sh" => false,
            "kafka-features.sh" => next == "upgrade",
            "kafka-metadata-quorum.sh" => !next.starts_with("--bootstrap-"),
            tool if tool.starts_with("kafka-") && tool.ends_with(".sh") => is_flag,
            _ => is_flag && at > 0 && is_tool(at.saturating_sub(1), "kafka-cluster.sh"),
        };
        if takes {
            told.push(server_of(image));
        }
    }
    told.join(" ")
}

/// Fills in the placeholders in `advice` with the first of `ids`, and lists the others that need the same command.
pub(super) fn filled(advice: &str, ids: &[Id], image: &Image) -> String {
    served(&named(advice, ids, image), image)
}

/// The directory.id of a voter.
fn directory_of(id: i32, image: &Image) -> String {
    let voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
    let mut known = voters.filter(|voter| voter.id == NodeId(id)).map(|voter| voter.directory.to_string());
    known.next().unwrap_or_else(|| "ID".to_owned())
}

/// Replaces placeholders, but not inside the values of others.
fn replaced(text: &str, blanks: &[(&str, String)]) -> String {
    let Some(((blank, value), others)) = blanks.split_first() else { return text.to_owned() };
    text.split(blank).map(|part| replaced(part, others)).collect::<Vec<_>>().join(value)
}

fn named(advice: &str, ids: &[Id], image: &Image) -> String {
    let log = image.log();
    let path = log.folder().unwrap_or(log.path()).to_string_lossy();
    let advice = advice.replace(" PATH", &format!(" {}", shell_word(&path)));
    let Some((first, others)) = ids.split_first() else { return advice };
    let name = |id: &Id| id.name(id.topic_name(image));
    let of_config = |of: &str, key: &str| {
        let (name, key) = (format!("--entity-name {}", shell_word(of)), shell_word(key));
        vec![
            ("--entity-name NAME", name.clone()),
            ("--entity-name N", name),
            ("--delete-config KEY", format!("--delete-config {key}")),
        ]
    };
    let blanks = match first {
        Id::Broker(id) => vec![("unregister --id N", format!("unregister --id {id}"))],
        Id::Controller(id) | Id::Voter(id) => vec![
            ("unregister-controller --id N", format!("unregister-controller --id {id}")),
            ("--controller-id N", format!("--controller-id {id}")),
            ("--controller-directory-id ID", format!("--controller-directory-id {}", directory_of(*id, image))),
        ],
        Id::Config(resource, key) if !resource.name.is_empty() => of_config(&resource.name, key),
        Id::StaticConfig(broker, key) => of_config(&broker.to_string(), key),
        Id::Partition(..) => {
            let partition = format!("partition:{}", name(first));
            return advice.replace("partition:TOPIC-N", &shell_word(&partition));
        }
        _ => return advice,
    };
    let filled = replaced(&advice, &blanks);
    let others: Vec<String> = others.iter().map(name).collect();
    match filled.strip_suffix('.') {
        Some(sentence) if filled != advice && !others.is_empty() => {
            format!("{sentence}. Do the same for {}.", listed(&others))
        }
        _ => filled,
    }
}
