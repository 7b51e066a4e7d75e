use crate::audit::{Check, Context, Rule, Violations};
use crate::ids::NodeId;
use crate::log::{STATIC_VOTERS, ServerProperties};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "server-properties", severity: Severity::Error },
    title: "A server.properties that keeps the node out of its quorum",
    says: ["setting of the node does not fit the quorum", "settings of the node do not fit the quorum"],
    meaning: "With this server.properties the node does not start, or does not find or join the other voters. Nothing \
              is lost or damaged. Reported only when the file is given.",
    advice: "Correct the file and start the node again. Do not format anything, and do not delete quorum-state.",
    kafka: "KafkaConfig.validateValues, QuorumConfig, KIP-853",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let Some(file) = &context.parameters.properties else {
        return;
    };
    let all = [
        identity(context, file),
        roles(file),
        no_voters(context, file),
        addresses(context, file),
        login(context, file),
    ];
    for Fault { what, fix } in all.into_iter().flatten() {
        hits.headline(what.clone());
        hits.add_file(&file.path, None, what);
        hits.step(None, fix);
    }
}

/// Something wrong in the file, and what helps.
struct Fault {
    what: String,
    fix: String,
}

fn node_id(file: &ServerProperties) -> Option<i32> {
    file.get("node.id")?.trim().parse().ok()
}

// Kafka: MetaPropertiesEnsemble.verify.
fn identity(context: &Context<'_>, file: &ServerProperties) -> Option<Fault> {
    let own = context.log().side_files().meta_properties.as_ref()?.node_id?;
    let given = node_id(file).filter(|given| *given != own.0)?;
    Some(Fault {
        what: format!(
            "node.id is {given} in the file, but the directory belongs to node {own}: the node refuses to start"
        ),
        fix: format!("set node.id={own} in the file, or start node {given} on its own log directories"),
    })
}

// Kafka: KafkaConfig.validateValues.
fn roles(file: &ServerProperties) -> Option<Fault> {
    let voters = file.static_voters().ok().filter(|voters| !voters.is_empty())?;
    let node = node_id(file)?;
    let leads = file.get("process.roles")?.split(',').any(|role| role.trim() == "controller");
    match (leads, voters.contains(&node)) {
        (true, false) => Some(Fault {
            what: format!("process.roles has controller, but {STATIC_VOTERS} lacks node {node}: it refuses to start"),
            fix: format!(
                "add node {node} to {STATIC_VOTERS} if it is a voter, otherwise remove controller from process.roles"
            ),
        }),
        (false, true) => Some(Fault {
            what: format!("{STATIC_VOTERS} has node {node}, but process.roles lacks controller: it refuses to start"),
            fix: format!(
                "add controller to process.roles if node {node} is a voter, otherwise remove it from {STATIC_VOTERS}"
            ),
        }),
        _ => None,
    }
}

/// The voters of a static quorum are nowhere but in the files.
fn no_voters(context: &Context<'_>, file: &ServerProperties) -> Option<Fault> {
    let image = context.image();
    let last = image.quorum().leaders().last().filter(|last| !last.voters.is_empty())?;
    if image.quorum().voters().is_some() || image.kraft_level() != Some(0) || file.get(STATIC_VOTERS).is_some() {
        return None;
    }
    let address = |id: &NodeId| {
        let controller = image.cluster().controllers().get(&id.0)?;
        let record = image.records().controller(controller.registration)?;
        let endpoint = record.end_points.iter().next()?;
        Some(format!("{id}@{}:{}", endpoint.host.to_str(), endpoint.port))
    };
    let voters = last.voters.iter().map(|id| address(id).unwrap_or_else(|| format!("{id}@HOST:PORT")));
    let line = format!("{STATIC_VOTERS}={}", voters.collect::<Vec<_>>().join(","));
    Some(Fault {
        what: format!(
            "the quorum is static, but the file has no {STATIC_VOTERS}: the node knows no voter, and none is elected"
        ),
        fix: format!("put this line into the file of every node, as bootstrap servers do not replace it: {line}"),
    })
}

/// Voters of a dynamic quorum look for each other at the addresses in the log.
fn addresses(context: &Context<'_>, file: &ServerProperties) -> Option<Fault> {
    let voters = context.image().quorum().voters()?;
    let listed = [file.get("controller.quorum.bootstrap.servers"), file.get("advertised.listeners")];
    let listed: Vec<String> = listed.into_iter().flatten().map(str::to_lowercase).collect();
    let hosts = || voters.voters.iter().flat_map(|voter| &voter.endpoints).map(|endpoint| &endpoint.host);
    let is_known = |host: &str| listed.iter().any(|text| text.contains(&host.to_lowercase()));
    if listed.is_empty() || hosts().next().is_none() || hosts().any(|host| is_known(host)) {
        return None;
    }
    let names: Vec<String> = hosts().map(ToString::to_string).collect();
    Some(Fault {
        what: format!(
            "the voters look for each other at the addresses in the log, and none of these is in the file: {}",
            names.join(", ")
        ),
        fix: "make these names resolve to the controllers (DNS or /etc/hosts) until there is a leader: then each \
              controller writes its new address by itself"
            .to_owned(),
    })
}

/// Users are in the metadata log, which a controller reads once there is a leader.
fn login(context: &Context<'_>, file: &ServerProperties) -> Option<Fault> {
    let mechanism = file.get("sasl.mechanism.controller.protocol").filter(|value| value.trim().starts_with("SCRAM"))?;
    let last = context.image().quorum().voter_ids().len();
    let listed = file.static_voters().map_or(0, |voters| voters.len());
    (last.max(listed) > 1).then(|| Fault {
        what: format!(
            "controllers log in to each other with {mechanism}, which fails when none of them leads, because the users \
             are in the metadata log"
        ),
        fix: "use SASL/PLAIN or TLS client certificates between controllers".to_owned(),
    })
}
