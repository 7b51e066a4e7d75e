//! `access` and the rules on ACLs agree with Kafka's StandardAuthorizer.

use crate::harness;
use crate::support::builder::{self, ALLOW, DENY, acl, feature, remove_acl};
use crate::support::random_acls::{Request, random_acl_history, random_settings};
use crate::support::random_history::random::Random;
use itertools::{Itertools as _, izip};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::diagnosis::rule_runner::{AuditOptions, audit};
use kraftlens::internal::kafka::codes::{AclOperation, AclResourceType};
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::model::access::{Acl, AclSet, Authorizer, Resources};
use kraftlens::internal::record::RecordBuilder;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use tempfile::TempDir;

/// A directory for `tests/oracle/run authorize`.
fn write_case(records: &[RecordBuilder], settings: &str, requests: &[Request]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    builder::write(&dir.path().join("log"), records);
    // A denial is only certain if the file is of the node that decides.
    let settings = format!("node.id=1\nprocess.roles=broker,controller\n{settings}");
    fs::write(dir.path().join("settings.properties"), settings).unwrap();
    let lines = requests.iter().map(|Request { principal, address, operation, resource }| {
        format!(
            "{principal}\t{address}\t{operation}\t{}\t{}\n",
            resource.resource_type, resource.name
        )
    });
    fs::write(dir.path().join("requests.tsv"), lines.collect::<String>()).unwrap();
    dir
}

/// A line for each case, with a letter for each request: allowed, denied or failed.
fn ask_kafka(cases: &[TempDir]) -> Vec<String> {
    let mut arguments = vec![OsString::from("authorize")];
    arguments.extend(cases.iter().map(|dir| dir.path().into()));
    let lines: Vec<String> = harness::run(arguments).lines().map(str::to_owned).collect();
    assert_eq!(lines.len(), cases.len());
    lines
}

/// The exit status and the output.
fn run_access(case: &TempDir, request: &Request) -> (u8, String) {
    let Request { principal, address, operation, resource } = request;
    let arguments: Vec<OsString> = vec![
        "access".into(),
        case.path().join("log").into(),
        principal.into(),
        format!("{}:{}", resource.resource_type, resource.name).into(),
        format!("--operation={operation}").into(),
        format!("--host={address}").into(),
        "--server-properties".into(),
        case.path().join("settings.properties").into(),
    ];
    let (status, stdout, stderr) = run_in_process(arguments, false);
    (status, String::from_utf8([stdout, stderr].concat()).unwrap())
}

/// What ControllerApis asks the authorizer about a request. Either answer can allow it.
fn checks_of(request: &Request) -> [Request; 2] {
    let mut second = request.clone();
    if request.resource.resource_type == AclResourceType::TOPIC
        && [AclOperation::CREATE, AclOperation::DELETE].contains(&request.operation)
    {
        second.resource = Resources::cluster();
    }
    [request.clone(), second]
}

#[test]
fn decisions_match_kafka() {
    let mut cases = Vec::new();
    let mut inputs = Vec::new();
    for seed in 0..300 {
        let mut random = Random::new(seed);
        let records = random_acl_history(&mut random, 5 + seed as usize % 60);
        let requests: Vec<Request> = (0..50).map(|_| Request::random(&mut random)).collect();
        let checks: Vec<Request> = requests.iter().flat_map(checks_of).collect();
        cases.push(write_case(&records, &random_settings(&mut random), &checks));
        inputs.push((seed, records, requests));
    }

    let answers = ask_kafka(&cases);
    let mut command_count = 0;
    for (case, (seed, records, requests), letters) in izip!(&cases, &inputs, &answers) {
        let file = ServerProperties::read_from_disk(&case.path().join("settings.properties"));
        let authorizer = Authorizer::new(builder::state(records).image(), &[file.unwrap()]);
        for (request, (one, other)) in requests.iter().zip_eq(letters.chars().tuples()) {
            let is_allowed = one == 'A' || other == 'A';
            let decision = authorizer.decide(&request.scope(), request.operation);
            assert_eq!(decision.is_allowed, is_allowed, "{seed}: {request:?} {decision:?}");
            // On the command line, a star is a wildcard.
            if !request.resource.name.contains('*') {
                let (status, output) = run_access(case, request);
                assert_eq!(status, u8::from(!is_allowed), "{seed}: {request:?}\n{output}");
                command_count += 1;
            }
        }
    }

    let counts = answers.concat().chars().counts();
    println!("{command_count} commands, {counts:?}");
    assert!(command_count >= 10_000);
    assert!(counts[&'A'] > 6000 && counts[&'D'] > 6000 && counts[&'F'] > 0, "{counts:?}");
}

/// The code of each problem with each ACL that it names.
fn reported_acls(records: &[RecordBuilder]) -> Vec<(&'static str, Uuid)> {
    let timed = records.iter().map(|record| (builder::WRITE_TIME, record));
    let log = builder::LogBuilder::from_timed(timed).open();
    let mut reported = Vec::new();
    for problem in audit(&log, &AuditOptions::default()).rule_problems {
        for object in problem.subjects.listed.iter() {
            if let Some(id) = object.name.strip_prefix("ACL ") {
                reported.push((problem.code.as_str(), id.parse().unwrap()));
            }
        }
    }
    reported
}

/// What a rule says about an ACL, and the requests for its type of resource.
struct Claim {
    seed: u64,
    code: &'static str,
    acl: Acl,
    requests: Vec<Request>,
}

impl Claim {
    /// Takes Kafka's answers with the ACL and without it.
    fn is_true(&self, with: &str, without: &str) -> bool {
        let mut changed = Vec::new();
        let mut in_type = String::new();
        let mut in_scope = String::new();
        let mut changes_real_resource = false;
        for (request, with, without) in izip!(&self.requests, with.chars(), without.chars()) {
            if (with == 'A') != (without == 'A') {
                changed.push(request.operation);
                changes_real_resource |= !request.resource.is_impossible_topic();
            }
            if request.resource.escapes_wildcard() {
                continue;
            }
            in_type.push(with);
            if self.acl.scope.intersection(&request.scope()).is_some() {
                in_scope.push(with);
            }
        }

        let implied = [AclOperation::DESCRIBE, AclOperation::DESCRIBE_CONFIGS];
        match self.code {
            // The rule says that an overridden ALLOW may still imply these.
            "shadowed-acl" if self.acl.is_allow() => changed.iter().all(|it| implied.contains(it)),
            "shadowed-acl" | "unmatched-acl-host" | "misnamed-cluster-acl" => changed.is_empty(),
            "unmatched-acl-topic" => !changes_real_resource,
            "denied-to-everyone" => !in_type.contains('A'),
            "untyped-principal" => !in_scope.contains('A'),
            // No ACL names User:admin.
            "permissive-acl" => self.requests.iter().zip(with.chars()).any(|(request, letter)| {
                letter == 'A'
                    && request.principal == "User:admin"
                    && !implied.contains(&request.operation)
            }),
            // No request has the principal `Group:*`, or some of the hosts.
            "wildcard-topic-acl" => {
                let changes = [AclOperation::WRITE, AclOperation::DELETE, AclOperation::ALTER];
                in_scope.is_empty()
                    || self.requests.iter().zip(with.chars()).any(|(request, letter)| {
                        letter == 'A'
                            && changes.contains(&request.operation)
                            && self.acl.scope.intersection(&request.scope()).is_some()
                    })
            }
            code => panic!("nothing checks {code}"),
        }
    }
}

#[test]
fn rules_on_acls_agree_with_kafka() {
    const CLAIMS_PER_RULE: usize = 25;
    let mut counts = BTreeMap::<&str, usize>::new();
    let mut claims = Vec::new();
    let mut cases = Vec::new();
    for seed in 0..300 {
        let records = random_acl_history(&mut Random::new(seed), 30);
        let acls = AclSet::from_image(builder::state(&records).image());
        for (code, id) in reported_acls(&records) {
            // Whether a topic exists is no question for the authorizer.
            if code == "dangling-acl" || counts.get(code) == Some(&CLAIMS_PER_RULE) {
                continue;
            }
            *counts.entry(code).or_default() += 1;

            let acl = acls.iter().find(|acl| acl.id == id).unwrap().clone();
            let mut requests = Request::all();
            requests.retain(|it| it.resource.resource_type == acl.scope.resources.resource_type);
            cases.push(write_case(&records, "", &requests));
            cases.push(write_case(&[&records[..], &[remove_acl(id)]].concat(), "", &requests));
            claims.push(Claim { seed, code, acl, requests });
        }
    }

    for (claim, (with, without)) in claims.iter().zip_eq(ask_kafka(&cases).iter().tuples()) {
        assert_eq!(with.len(), claim.requests.len());
        assert!(claim.is_true(with, without), "{}: {} {:?}", claim.seed, claim.code, claim.acl);
    }
    println!("{counts:?}");
    assert_eq!(counts.len(), 8, "{counts:?}");
}

#[test]
fn kafka_refuses_exactly_the_reported_duplicates() {
    let histories = ["10.0.0.7", "10.0.0.7/32"].map(|host| {
        vec![
            feature("metadata.version", 33),
            acl(ALLOW, ("t", 3), ("User:alice", "10.0.0.7"), 3, 3),
            acl(DENY, ("t", 3), ("User:alice", host), 3, 3),
        ]
    });
    let cases = histories.each_ref().map(|records| write_case(records, "", &[]));
    assert_eq!(ask_kafka(&cases), ["not loaded", ""]);

    let reported = histories.map(|it| reported_acls(&it).contains(&("duplicate-acl", DENY)));
    assert_eq!(reported, [true, false]);
}
