//! `list`: tables for people and scripts.

use super::check::premises::read_stop_verdicts;
use crate::answers::doubts::notes;
use crate::answers::table::{
    TableQuestion, asked_codes, may_lack_rows, select_rows, with_limits_of_input,
};
use crate::base::answer::{Answer, Conclusion};
use crate::base::text::{Escaped, join_and, similar_names};
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::list_operands::{KINDS_HINT, ListOperands};
use crate::cli::args::object_name::absence_error;
use crate::cli::args::query::QueryArgs;
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{CommandResult, Failure, usage_error};
use crate::cli::output::console::{Console, Tone};
use crate::history::{Gap, ObjectName, Presence};
use crate::image::{Needs, State};
use crate::log::{Log, Origin, ReadDepth, ServerProperties};
use crate::model::{
    Column, DerivedState, Field, FieldType, Kind, Selector, Value, state_with_elections,
};
use crate::query::table::{
    Filter, Grouping, Query, RowIndex, Schema, Table, Totals, distinct_values, sort, tally,
};
use crate::render::formats::caveats::{Caveats, Envelope};
use crate::render::formats::fit::is_name_column;
use crate::render::formats::results::print_totals;
use crate::render::formats::rows::RowFormat;
use crate::render::formats::table::{RowBuffer, TableWriter};
use crate::render::wrap_text;
use clap::Args;
use itertools::Itertools as _;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Print a table: topics, partitions, brokers, configs, ...
///
/// `kraftlens list KIND --help` shows the columns. Conditions in --where can be
/// combined with and, or, not and parentheses:
///   offline                      a yes/no column
///   leader = 3, size >= 64K      also != < <=, and times as 2026-01-01T14:00:00Z
///   value < 7d, value > 1G       configs and quotas in the unit of their key
///   3 in replicas, id in (1, 2)  also not in, and len(isr) < len(replicas)
///   topic ~ orders-*             wildcards ? * {a,b}; =~ takes a regex
///   leader is null               null prints as - and is not equal to any value
#[derive(Debug, Args)]
#[command(
    disable_help_flag = true,
    verbatim_doc_comment,
    override_usage = "kraftlens list [OPTIONS] [PATH]... [KIND]",
    after_help = after_help()
)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    pub(crate) operands: ListOperands,

    #[command(flatten)]
    query: QueryArgs,

    /// Exit with 1 if a row matches, or else with 2 if one may, or the files are damaged
    #[arg(long)]
    pub(crate) fail_on_match: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = RowFormat::Text)]
    format: RowFormat,

    /// Print help; with KIND, list its columns
    #[arg(short, long)]
    help: bool,
}

fn after_help() -> String {
    let kinds: Vec<&str> = Kind::tables().map(Kind::plural).collect();
    let kinds = wrap_text(&format!("Kinds: {}", kinds.join(", ")), 78).join("\n");
    format!(
        "{kinds}\n\n\
         Examples:\n  \
         kraftlens list /var/lib/kafka partitions --where 'offline and topic !~ test-*'\n  \
         kraftlens list /var/lib/kafka brokers --where 'state = down'\n  \
         kraftlens list /var/lib/kafka brokers --columns id,rack,canStop\n  \
         kraftlens list /var/lib/kafka partitions --count-by leader\n  \
         kraftlens list /var/lib/kafka topics --where 'name ~ pay*' --sum partitions\n  \
         kraftlens list /var/lib/kafka topics --where 'partitions < 3' --fail-on-match\n  \
         kraftlens list /var/lib/kafka acl:topic:payments"
    )
}

pub(crate) fn run(args: &ListArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    let Some((kind, name)) = &args.operands.kind(ctx)? else {
        if !args.help {
            return list_kinds(args, ctx, console);
        }
        return command_help(console);
    };
    if args.help {
        return help(*kind, console);
    }
    // Validate the arguments before reading the input.
    let request = ListRequest::parse(args, *kind, ctx)?;
    if matches!(kind, Kind::StaticConfig | Kind::EffectiveConfig | Kind::ConfigDifference)
        && let Some(files) = args.operands.config_files(ctx)?
    {
        return list_config_files(&files, (*kind, name), &request, args, ctx, console);
    }
    list_table((*kind, name), &request, args, ctx, console)
}

fn list_table(
    (kind, name): (Kind, &ObjectName),
    request: &ListRequest,
    args: &ListArgs,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    let path = &args.operands.path(ctx)?;
    let input = &ctx.request(kind.table_needs());
    let mut replicas = Vec::new();
    let mut about_codes = None;
    let (state, diagnosis_doubt) = match kind {
        Kind::Problem => {
            let codes = asked_codes(&request.filters, args.fail_on_match);
            let (state, doubt, answer) =
                super::check::read_diagnosed_state(path, codes, input, ctx)?;
            about_codes = Some(answer);
            (state, doubt)
        }
        Kind::Replica => {
            let (state, found) = super::check::read_replicas(path, input, ctx)?;
            replicas = found;
            (state, None)
        }
        _ => (ctx.read_unchecked_state(path, input)?, None),
    };
    let state = ctx.leak_if_exiting(state);
    ctx.warnings.warn_if_damaged(&state);
    // The caveats of the state include the notes on files that are not used.
    let files = ctx.find_server_properties(path, input);
    let of_state =
        ctx.check_state(std::slice::from_ref(path), &state, &|it| kind.depends_on(it), input);

    let with_elections = state_with_elections(&state, kind);
    let derived =
        DerivedState::with_server_properties(with_elections.as_ref().unwrap_or(&state), &files)
            .with_replicas(&replicas);
    let table = Table::for_listing(derived, kind, ctx.flags.reveal, &request.filters);
    if request.named_columns.contains(&Field::CAN_STOP) {
        table.derived().set_stop_verdicts(read_stop_verdicts(path, state.image(), ctx));
    }
    let rows = select_rows(&table, &name.selector, &request.filters);
    let row_count = rows.len();

    let question = TableQuestion {
        is_in_gap: !of_state.as_caveats().gaps.is_empty(),
        replicas: ctx.at.is_none().then_some(&replicas),
        about_codes: about_codes.as_ref(),
        ..request.question(name, args)
    };
    let mut answer = question.answer(&table, &rows);
    if ctx.at.is_none() && question.is_about_topic_configs(kind) {
        let others =
            ctx.catalog(std::slice::from_ref(path), input).find_nodes_with_other_configs(&state);
        answer = question.compare_nodes(answer, &table, &others);
    }
    // These two tables are about what is on the disk.
    if !matches!(kind, Kind::Replica | Kind::File) {
        let log = state.image().log();
        answer = answer.with_caveats(ctx.find_dead_node(path, log, args.fail_on_match, input));
    }
    let mut hints = Vec::new();
    if rows.is_empty() && !answer.caveats().iter().any(|caveat| caveat.is_doubt) {
        hints.extend(explain_empty_table(&table, name, request, ctx)?);
    }

    // Sorting may compare inexact times, which the head of a JSON document has to say.
    let listing = Listing::new(&table, rows, request, &answer, args.query.limit);
    let asks_for_offline = args.query.filters.iter().any(|filter| filter.contains("offline"));
    let shows_health = args.format == RowFormat::Text || asks_for_offline;
    let doubts = [diagnosis_doubt, of_state.doubts.doubt()].into_iter().flatten();
    let answer = with_limits_of_input(answer, &table, shows_health, &of_state.others, doubts);

    let inner_gaps = Gap::in_table(kind, table.state().image().log());
    for gap in &inner_gaps {
        ctx.queue_note(gap.to_string());
    }
    let gaps = [&inner_gaps, of_state.as_caveats().gaps].concat();

    let all_caveats = Caveats { gaps: &gaps, others: answer.caveats(), ..of_state.as_caveats() };
    print(&table, listing, request, &Envelope::new(&state, all_caveats), args, console)?;
    console.out.flush()?;

    match kind {
        Kind::Acl => hints.extend(acl_hint(&table, name, row_count, args)),
        Kind::Broker if row_count > 0 && args.format == RowFormat::Text => {
            hints.extend(notes::of_cordoned_dirs(&state))
        }
        _ => {}
    }
    if !ctx.flags.quiet {
        for hint in hints {
            console.note(&hint)?;
        }
    }
    ctx.note_caveats(answer.caveats());
    Ok(answer)
}

/// In JSON, an unknown value is null, so each row also names its unknown fields.
fn print_partly_known(
    table: &Table<'_>,
    rows: &[RowIndex],
    fields: &[&'static Field],
    writer: TableWriter<'_>,
    out: &mut dyn io::Write,
) -> io::Result<()> {
    let is_json = matches!(writer.format, RowFormat::Json | RowFormat::Jsonl);
    let mut columns = writer.columns.to_vec();
    if is_json {
        columns.push(Column("unknownFields", FieldType::Texts));
    }

    let write = |buffer: &mut RowBuffer<'_>| {
        let mut cursor = table.cursor();
        while let Some(row) = buffer.next_row(rows) {
            let Some(object) = cursor.seek(*row) else { continue };
            for field in fields {
                buffer.push_cell(|sink| field.write(object, Some(table.derived()), sink));
            }
            if is_json {
                buffer.push_cell(|sink| {
                    sink.put(object.unknown_fields(fields.iter().copied(), table.derived()))
                });
            }
        }
    };
    TableWriter { columns: &columns, ..writer }.print(rows.len(), &write, out)
}

fn acl_hint(
    table: &Table<'_>,
    name: &ObjectName,
    row_count: usize,
    args: &ListArgs,
) -> Option<String> {
    let shows_table = row_count > 0 && args.format == RowFormat::Text;
    if shows_table
        && matches!(name.selector, Selector::AclsForResource(..))
        && table.derived().authorizer().settings.has_any_authorizer()
    {
        Some("`kraftlens access` shows the effective permissions".into())
    } else if row_count == 0 && !args.query.filters.is_empty() {
        Some(
            "prefixed and wildcard ACLs may apply too: `kraftlens list PATH acl:topic:NAME` shows \
             all ACLs for a topic"
                .into(),
        )
    } else {
        None
    }
}

/// Lists the configs of `server.properties` files that come without any metadata.
fn list_config_files(
    files: &[ServerProperties],
    (kind, name): (Kind, &ObjectName),
    request: &ListRequest,
    args: &ListArgs,
    ctx: &Context,
    console: &mut Console<'_>,
) -> CommandResult {
    if let Some(id) = files.iter().filter_map(ServerProperties::node_id).duplicates().next() {
        return Err(usage_error(format!(
            "several files have node.id={id}; pass one file per node"
        )));
    }

    let state = State::read(Arc::new(Log::empty()?));
    let derived = DerivedState::with_server_properties(&state, files);
    let table = Table::for_listing(derived, kind, ctx.flags.reveal, &request.filters);
    let rows = select_rows(&table, &name.selector, &request.filters);
    if rows.is_empty() && request.filters.is_empty() {
        ctx.queue_note(notes::none_in_files(kind.plural()));
    }

    let answer = request.question(name, args).answer(&table, &rows);
    ctx.note_caveats(answer.caveats());

    let caveats = Caveats { others: answer.caveats(), ..Caveats::default() };
    let listing = Listing::new(&table, rows, request, &answer, args.query.limit);
    print(&table, listing, request, &Envelope::new(&state, caveats), args, console)?;
    Ok(answer)
}

/// Says why no row is selected, unless another note does. Fails for a topic, partition or node
/// that the files never mention.
fn explain_empty_table(
    table: &Table<'_>,
    name: &ObjectName,
    request: &ListRequest,
    ctx: &Context,
) -> Result<Option<String>, Failure> {
    let image = table.state().image();
    let unfiltered = select_rows(table, &name.selector, &[]);
    if !unfiltered.is_empty() {
        let similar = similar_condition(table, &unfiltered, &request.filters);
        return Ok(Some(notes::no_matching_row(table.kind, unfiltered.len(), similar)));
    }

    if name.selector.names_topic_or_node() {
        let resolved = name.resolve(image);
        if name.is_bare_word() && matches!(resolved.presence, Presence::NeverMentioned(None)) {
            let message = format!("no kind or topic named '{}'", Escaped(&name.text));
            return Err(Failure::Other { message, hint: Some(KINDS_HINT.to_owned()) });
        }
        if resolved.is_mistake() {
            return Err(absence_error(&resolved, image.log()));
        }
        ctx.queue_note(notes::of_absence(&resolved, image.log()));
        return Ok(None);
    }

    Ok(notes::of_empty_table(table, name))
}

/// A test for a name that one of `rows` has, in place of a similar name that none has.
fn similar_condition(table: &Table<'_>, rows: &[RowIndex], filters: &[Filter]) -> Option<String> {
    /// Each is compared with all rows, and a list may have thousands.
    const MAX_SPELL_CHECKED_NAMES: usize = 5;
    for field in table.kind.fields().filter(|field| is_name_column(field.name)) {
        let asked = filters.iter().flat_map(|filter| filter.texts_asked_of(field.name));
        for wanted in asked.take(MAX_SPELL_CHECKED_NAMES) {
            let values = distinct_values(table, rows, field);
            let known = values.iter().filter_map(Value::as_text);
            if let [similar, ..] = similar_names(wanted, known)[..]
                && values.iter().all(|value| value.as_text() != Some(wanted))
            {
                return Some(format!("{} = {similar}", field.name));
            }
        }
    }
    None
}

/// `list PATH`: each kind, with the number of rows that its table has.
fn list_kinds(args: &ListArgs, ctx: &Context, console: &mut Console<'_>) -> CommandResult {
    if args.query.names_columns() {
        return Err(usage_error("--where, --sort, --columns and totals need a KIND"));
    }

    if args.fail_on_match {
        return Err(usage_error("--fail-on-match needs a KIND"));
    }

    let path = &args.operands.path(ctx)?;
    let input = &ctx.request(Needs::Everything);
    let files = &ctx.find_server_properties(path, input);
    let (state, caveats) = ctx.read_state(path, input)?;
    let state = ctx.leak_if_exiting(state);
    let (diagnosed, ..) = super::check::read_diagnosed_state(path, None, input, ctx)?;
    let diagnosed = ctx.leak_if_exiting(diagnosed);

    let mut counts = Vec::new();
    for kind in Kind::tables().take(args.query.limit.unwrap_or(usize::MAX)) {
        if kind == Kind::Replica {
            counts.push((kind, count_replicas(path, input, ctx)));
            continue;
        }
        let state = if kind == Kind::Problem { &diagnosed } else { &state };
        let derived = DerivedState::with_server_properties(state, files).with_full_replay();
        counts.push((kind, Table::from_derived(derived, kind, false).rows().len() as u64));
    }

    let writer = TableWriter {
        screen_width: console.terminal_width(),
        paint: console.paint,
        format: args.format,
        json_kind_and_key: ["kinds", "counts"],
        envelope: Some(&Envelope::new(&state, caveats.as_caveats())),
        columns: &[
            Column("kind", FieldType::Text),
            Column("count", FieldType::Number),
            Column("description", FieldType::Text),
        ],
        optional_columns: None,
        reveal: false,
    };
    let write = |buffer: &mut RowBuffer<'_>| {
        while let Some((kind, count)) = buffer.next_row(&counts) {
            buffer.push_cell(|sink| sink.put(kind.plural()));
            buffer.push_cell(|sink| sink.scalar(&Value::Count(*count)));
            buffer.push_cell(|sink| sink.put(kind.description()));
        }
    };
    writer.print(counts.len(), &write, console.out)?;
    Ok(caveats.doubts.apply_to(state.answer(Conclusion::Shown)))
}

/// Counts the partition directories without reading their segments.
fn count_replicas(path: &Path, input: &InputRequest, ctx: &Context) -> u64 {
    if input.at.is_some() {
        return 0;
    }
    let options = ctx.log_options(input).with_partition_depth(ReadDepth::Listing);
    let catalog = ctx.catalog(&[path.to_owned()], input);
    let evidence = catalog.collect_newest(&ctx.server_properties, &options);
    let disks = evidence.clusters.iter().flat_map(|cluster| cluster.log_dirs());
    disks.map(|disk| disk.partitions.len() as u64).sum()
}

/// The validated request.
struct ListRequest {
    filters: Vec<Filter>,
    sort: Vec<(&'static Field, bool)>,
    columns: Vec<&'static Field>,
    grouping: Option<Grouping>,
    /// The columns that are printed, counted or sorted by.
    used_columns: Vec<&'static Field>,
    /// The columns that any option names.
    named_columns: Vec<&'static str>,
    /// The default columns that may be dropped. `None` if the columns were chosen.
    optional_columns: Option<Vec<&'static str>>,
}

impl ListRequest {
    fn parse(args: &ListArgs, kind: Kind, ctx: &Context) -> Result<Self, Failure> {
        let query = args.query.parse(Schema::Objects(kind), || {
            let input = &ctx.request(Needs::Nothing);
            let state = ctx.read_unchecked_state(&args.operands.path(ctx)?, input)?;
            Ok(Some(state.image().provenance().time))
        })?;
        let columns = query.shown_columns(args.format == RowFormat::Text);
        let mut used_columns =
            if query.grouping.is_some() { query.total_columns() } else { columns.clone() };
        used_columns.extend(query.sort.iter().map(|(field, _)| *field));
        let named = kind.queried_fields().filter(|field| query.names(field));
        let named_columns = named.map(|field| field.name).collect();

        // A column that is tested or sorted by was asked for too.
        let mut optional = kind.optional_columns().to_vec();
        optional.retain(|name| !kind.field(name).is_ok_and(|field| query.selects_by(field)));
        let optional_columns = (!query.needs_table()).then_some(optional);

        let Query { filters, sort, grouping, .. } = query;
        Ok(Self { filters, sort, columns, grouping, used_columns, named_columns, optional_columns })
    }

    fn question<'a>(&'a self, name: &'a ObjectName, args: &ListArgs) -> TableQuestion<'a> {
        TableQuestion {
            selector: &name.selector,
            filters: &self.filters,
            used_columns: &self.used_columns,
            named_columns: &self.named_columns,
            is_text: args.format == RowFormat::Text,
            is_gate: args.fail_on_match,
            is_in_gap: false,
            replicas: None,
            about_codes: None,
        }
    }
}

/// What is printed, in its order and within `--limit`.
enum Listing<'r> {
    Rows(Vec<RowIndex>),
    Totals(Totals<'r>),
}

impl<'r> Listing<'r> {
    fn new(
        table: &Table<'_>,
        mut rows: Vec<RowIndex>,
        request: &'r ListRequest,
        answer: &Answer,
        limit: Option<usize>,
    ) -> Self {
        if let Some(grouping) = &request.grouping {
            let tally = tally(table, &rows, &request.filters, grouping);
            return Self::Totals(tally.finish(may_lack_rows(answer), limit));
        }

        if !request.sort.is_empty() {
            rows = sort(table, rows, &request.sort, &|_| true).unwrap_or_default();
        }
        rows.truncate(limit.unwrap_or(usize::MAX));
        Self::Rows(rows)
    }
}

fn print(
    table: &Table<'_>,
    listing: Listing<'_>,
    request: &ListRequest,
    envelope: &Envelope<'_>,
    args: &ListArgs,
    console: &mut Console<'_>,
) -> io::Result<()> {
    let screen_width = console.terminal_width();
    let paint = console.paint;
    let writer = |list, columns| TableWriter {
        screen_width,
        paint,
        format: args.format,
        json_kind_and_key: [table.kind.plural(), list],
        envelope: Some(envelope),
        columns,
        optional_columns: request.optional_columns.as_deref().map(|names| (table.kind, names)),
        reveal: table.reveal_secrets,
    };
    let rows = match listing {
        Listing::Rows(rows) => rows,
        Listing::Totals(totals) => {
            return print_totals(&totals, writer("counts", &[]), &(), console.out);
        }
    };

    let columns: Vec<Column> = request.columns.iter().map(|field| Column::from(*field)).collect();
    if table.state().image().unknowns().is_some() {
        return print_partly_known(
            table,
            &rows,
            &request.columns,
            writer("rows", &columns),
            console.out,
        );
    }

    let shared = |field: &Field| (field.same_per_topic, field.same_for_snapshot_objects);
    let runs: Vec<_> = request.columns.chunk_by(|one, next| shared(one) == shared(next)).collect();
    let has_snapshot_fields = !table.derived().is_full_replay_enabled()
        && request.columns.iter().any(|field| field.same_for_snapshot_objects);
    let write = |buffer: &mut RowBuffer<'_>| {
        let mut cursor = table.cursor();
        let mut topic = None;
        let mut origin = None;
        let mut written = vec![Default::default(); runs.len()];
        while let Some(row) = buffer.next_row(&rows) {
            let Some(object) = cursor.seek(*row) else { continue };
            let same_topic = topic.is_some() && topic == object.id().topic();
            topic = object.id().topic();
            let same_snapshot = has_snapshot_fields
                && Origin::are_in_same_snapshot(origin.as_ref(), object.origin());
            if has_snapshot_fields && !same_snapshot {
                origin = object.origin().cloned();
            }
            if !same_topic
                && request.sort.is_empty()
                && let Some(topic) = object.topic()
            {
                object.records().prefetch_partitions([topic]);
            }
            for (&run, written) in runs.iter().zip(&mut written) {
                if run.first().is_some_and(|field| {
                    (field.same_per_topic && same_topic)
                        || (field.same_for_snapshot_objects && same_snapshot)
                }) {
                    buffer.repeat_cells(written);
                    continue;
                }
                written.start = buffer.position();
                for field in run {
                    buffer.push_cell(
                        #[inline(always)]
                        |sink| field.write_known(object, Some(table.derived()), sink),
                    );
                }
                written.end = buffer.position();
            }
        }
    };
    writer("rows", &columns).print(rows.len(), &write, console.out)
}

/// `list --help`.
fn command_help(console: &mut Console<'_>) -> CommandResult {
    let page = super::help::command_help(&crate::cli::command(), "list", true).unwrap_or_default();
    console.out.write_all(page.as_bytes())?;
    Ok(Answer::shown())
}

/// `list KIND --help`.
fn help(kind: Kind, console: &mut Console<'_>) -> CommandResult {
    writeln!(console.out, "{}: {}\n", kind.plural(), kind.description())?;
    let mut fields: Vec<&Field> = kind.fields().collect();
    let mut legend = "* shown by default in text output".to_owned();
    match kind.extra_fields() {
        [] => {}
        _ if kind == Kind::Topic => {
            legend += "; every other topic config, such as segment.bytes, is a column too";
        }
        extras => {
            fields.extend(extras);
            let names = join_and(extras.iter().map(|extra| extra.name));
            let is = if extras.len() == 1 { "is" } else { "are" };
            legend += &format!("; {names} {is} shown only with --columns");
        }
    }
    let columns = ["column", "type", "unit", "meaning"].map(|name| Column(name, FieldType::Text));
    let writer = TableWriter {
        screen_width: console.terminal_width(),
        paint: console.paint,
        format: RowFormat::Text,
        json_kind_and_key: ["", ""],
        envelope: None,
        columns: &columns,
        optional_columns: Some((kind, &["unit"])),
        reveal: false,
    };
    let write = |buffer: &mut RowBuffer<'_>| {
        while let Some(field) = buffer.next_row(&fields) {
            let star = if field.is_default_column { "*" } else { "" };
            buffer.push_cell(|sink| sink.put(format!("{}{star}", field.name)));
            buffer.push_cell(|sink| sink.put(field.value_type.to_string()));
            buffer.push_cell(|sink| sink.put(field.unit));
            buffer.push_cell(|sink| sink.put(field.description));
        }
    };
    writer.print(fields.len(), &write, console.out)?;
    let legend = console.paint.colorize(Tone::Dim, legend);
    writeln!(console.out, "\n{legend}")?;
    Ok(Answer::shown())
}
