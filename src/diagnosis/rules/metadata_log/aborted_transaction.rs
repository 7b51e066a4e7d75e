use crate::diagnosis::rules::framework::*;
use crate::image::TransactionEnd;

pub(crate) const RULE: Rule = rule!("aborted-transaction", Severity::Info, Check::State(check), {
    title: "Metadata transactions that were aborted",
    summary: SummaryTemplate::WithCount("metadata transaction(s) {was|were} aborted"),
    meaning:
        "A metadata transaction groups records that must apply together. These were aborted, \
         usually by a controller failover, and have no effect.",
    advice:
        "Nothing: the new controller redoes what is needed. The objects in these transactions \
         never existed.",
    kafka_references: "OffsetControlManager, AbortTransactionRecord, KIP-868",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (n, transaction) in context.state.transactions().iter().enumerate() {
        let TransactionEnd::Aborted { reason, .. } = &transaction.end else {
            continue;
        };
        let name = transaction.name.as_deref().unwrap_or("without a name");
        let records = counted(transaction.record_count, "record", "records");
        let mut detail =
            format!("{records}, begun {}", context.format_at(transaction.begin_record));
        if let Some(reason) = reason {
            detail.push_str(&format!("; {reason}"));
        }
        let object = (format!("transaction {name}"), format!("/transactions/{n}"));
        violations.add_lazy_by_path(|| (object, Some(transaction.begin_record), detail));
    }
}
