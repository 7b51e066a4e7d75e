use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Acl, Check, Context, Rule, Summary, Violations};
use crate::kafka::codes::{AclPatternType, AclResourceType};
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "misnamed-cluster-acl", severity: Severity::Warning },
    title: "Cluster ACLs with the wrong resource name",
    summary: Summary::Counted([
        "cluster ACL never matches, because its resource name is wrong",
        "cluster ACLs never match, because their resource names are wrong",
    ]),
    meaning: "For cluster operations the authorizer always uses the name kafka-cluster, whatever the cluster is \
              called or what its id is. An ACL with another name neither allows nor denies anything.",
    advice: "Add it again for the name kafka-cluster, which the option --cluster of kafka-acls.sh does, and remove \
             this one.",
    kafka: "Resource.CLUSTER_NAME, StandardAuthorizerData",
    messages: &[],
    check: Check::State(check),
};

const CLUSTER_NAME: &[u8] = b"kafka-cluster";

fn matches(acl: &Acl<'_>) -> bool {
    match acl.pattern {
        AclPatternType::PREFIXED => CLUSTER_NAME.starts_with(acl.name.bytes()),
        _ => acl.is_wildcard_resource() || acl.name.bytes() == CLUSTER_NAME,
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for acl in context.acls.iter() {
        if acl.resource == AclResourceType::CLUSTER && !matches(acl) {
            let detail = format!("{}, named {}", acl.describe(), acl.name);
            violations.add(&Id::Acl(acl.id), acl.record, detail);
        }
    }
}
