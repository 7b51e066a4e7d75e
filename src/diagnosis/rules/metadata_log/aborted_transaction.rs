use crate::diagnosis::rules::framework::*;
use crate::image::TransactionEnd;

pub(crate) const RULE: Rule = rule!("aborted-transaction", Severity::Info, Check::State(check), {
    title: "Aborted metadata transactions",
    summary: SummaryTemplate::WithCount("metadata transaction(s) {was|were} aborted"),
    meaning:
        "A metadata transaction groups records that must be applied together. These transactions \
         were aborted, usually because of a controller failover, and have no effect.",
    advice:
        "No action is needed, because the new controller retries whatever is required. The objects \
         in these transactions were never created.",
    kafka_references: "OffsetControlManager, AbortTransactionRecord, KIP-868",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (n, transaction) in context.state.transactions().iter().enumerate() {
        let TransactionEnd::Aborted { reason, .. } = &transaction.end else {
            continue;
        };
        let name = transaction.name.as_deref().unwrap_or("(unnamed)");
        let records = counted(transaction.record_count, "record", "records");
        let mut detail =
            format!("{records}, started {}", context.format_at(transaction.begin_record));
        if let Some(reason) = reason {
            detail.push_str(&format!("; {reason}"));
        }
        let mut subject = Subject::new(SubjectId::Other).named(format!("transaction {name}"));
        subject.tree_path = format!("/transactions/{n}");
        violations.add_subject(subject, Some(transaction.begin_record), detail);
    }
}
