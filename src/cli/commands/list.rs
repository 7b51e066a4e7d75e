//! `list`: tables for people and scripts.

use crate::base::problem::Code;
use crate::base::text::{Escaped, counted, join_and, join_with_noun, similar_names};
use crate::cli::args::at_flag::AtArg;
use crate::cli::args::global::GlobalArgs;
use crate::cli::args::list_operands::{KINDS_HINT, ListOperands};
use crate::cli::args::object_name::absence_error;
use crate::cli::exit_status::{CommandResult, Failure, Outcome, usage_error};
use crate::cli::output::console::{Console, Tone};
use crate::diagnosis::rule_runner::{AuditOptions, audit, skipped_rules};
use crate::history::{ObjectName, Presence};
use crate::image::State;
use crate::kafka::codes::AclResourceType;
use crate::log::{Log, LogOptions, Origin, ReadDepth, ServerProperties};
use crate::model::effective_configs::MAIN_TOPIC_KEYS;
use crate::model::known::KnownImage;
use crate::model::{
    Column, DerivedState, Doubt, Field, FieldType, Kind, Replica, Selector, UnknownField, Value,
    state_with_elections, suggest_names,
};
use crate::query::table::{Filter, FilterError, RowIndex, Table, count_by_field, select, sort};
use crate::render::formats::caveats::{Caveats, Envelope};
use crate::render::formats::fit::is_name_column;
use crate::render::formats::rows::RowFormat;
use crate::render::formats::table::{RowBuffer, TableWriter};
use crate::render::{stopped_cluster_note, wrap_text};
use clap::Args;
use itertools::Itertools as _;
use std::collections::BTreeSet;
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

    /// Only rows that match this condition (repeatable)
    #[arg(long = "where", value_name = "TEST")]
    filters: Vec<String>,

    /// Sort by these columns; -COLUMN sorts descending
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',', allow_hyphen_values = true)]
    sort: Vec<String>,

    /// Print these columns
    #[arg(long, value_name = "COLUMN,...", value_delimiter = ',')]
    columns: Vec<String>,

    /// Print at most this many rows
    #[arg(short = 'n', long, value_name = "N")]
    limit: Option<usize>,

    /// Count the rows for each value of a column
    #[arg(long, value_name = "COLUMN", conflicts_with_all = ["sort", "columns"])]
    count_by: Option<String>,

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
         kraftlens list /var/lib/kafka partitions --count-by leader\n  \
         kraftlens list /var/lib/kafka acl:topic:payments"
    )
}

const INEXACT_TIME_NOTE: &str = "some times are only known to be before a snapshot. They were \
    compared as the time of that snapshot, but may be much earlier";
const FIRST_RECORD_NOTE: &str = "a time that reads \"set at\" counts as null, because that record may \
    repeat an older value. To include such rows, also test for null";

pub(crate) fn run(
    args: &ListArgs,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let Some((kind, name)) = &args.operands.kind(global)? else {
        if !args.help {
            return list_kinds(args, global, console);
        }
        return command_help(console);
    };
    if args.help {
        return help(*kind, console);
    }
    // Validate the arguments before reading the input.
    let request = ListRequest::parse(args, *kind)?;
    if matches!(kind, Kind::StaticConfig | Kind::EffectiveConfig | Kind::ConfigDifference)
        && let Some(files) = args.operands.config_files(global)?
    {
        return list_config_files(&files, (*kind, name), &request, args, global, console);
    }
    list_table((*kind, name), &request, args, &global.needing(kind.table_needs()), console)
}

/// The state to list, and for the table of replicas the partition directories.
fn read_state(
    kind: Kind,
    path: &Path,
    global: &GlobalArgs,
) -> Result<(State, Vec<Replica>), Failure> {
    let state = match kind {
        Kind::Replica => return super::check::read_replicas(path, global),
        Kind::Problem => {
            super::check::read_diagnosed_state(path, &global.server_properties, global)?
        }
        _ => global.read_unchecked_state(path)?,
    };
    Ok((state, Vec::new()))
}

fn list_table(
    (kind, name): (Kind, &ObjectName),
    request: &ListRequest,
    args: &ListArgs,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    let path = &args.operands.path(global)?;
    let (state, replicas) = read_state(kind, path, global)?;
    let state = global.leak_if_exiting(state);
    global.warnings.warn_if_damaged(&state);
    let caveats = global.check_state(&[path.to_owned()], &state, &|it| kind.depends_on(it));

    let files = global.find_server_properties(path);
    let with_elections = state_with_elections(&state, kind);
    let derived =
        DerivedState::with_server_properties(with_elections.as_ref().unwrap_or(&state), &files)
            .with_replicas(&replicas)
            .with_full_replay();
    let table =
        Table::from_derived(derived, kind, global.reveal).with_keys_named_by(&request.filters);
    let rows = select_rows(&table, &name.selector, &request.filters);
    let row_count = rows.len();

    let doubt = find_doubt(&table, &rows, name, request);
    if let Some(doubt) = doubt {
        global.queue_note(doubt.to_string());
    }
    let empty_note = if rows.is_empty() && doubt.is_none() {
        explain_empty_table(&table, name, request, global)?
    } else {
        None
    };

    let envelope = Envelope::new(&state, caveats.as_caveats());
    print(&table, rows, request, &envelope, args, console)?;
    console.out.flush()?;
    if table.has_compared_first_record() {
        global.queue_note(FIRST_RECORD_NOTE.to_owned());
    }
    if table.has_compared_inexact_time() {
        global.queue_note(INEXACT_TIME_NOTE.to_owned());
    }

    if !global.quiet {
        let shows_table = row_count > 0 && args.format == RowFormat::Text;
        let mut notes = Vec::from_iter(empty_note);
        notes.extend(match kind {
            Kind::Replica => replica_note(&replicas, global),
            Kind::Topic | Kind::Partition | Kind::Broker => shutdown_note(&state, args),
            Kind::EffectiveConfig | Kind::ConfigDifference => {
                broker_config_note(table.derived(), &files)
            }
            Kind::StaticConfig => static_config_source_note(table.derived(), &files),
            _ => acl_note(&table, name, row_count, args),
        });
        if shows_table && kind == Kind::Broker {
            notes.extend(cordon_note(&state));
        }
        notes.extend(unknown_config_note(&table, request, shows_table));
        for note in notes {
            console.note(&note)?;
        }
    }

    let has_failed = replicas.iter().any(|replica| replica.is_unreadable);
    let mut outcome = Outcome { has_failed, ..Outcome::from_state(&state) };
    outcome.is_negative_verdict |= doubt.is_some();
    Ok(outcome)
}

/// Why the table of replicas is incomplete or empty.
fn replica_note(replicas: &[Replica], global: &GlobalArgs) -> Option<String> {
    if let count @ 1.. = replicas.iter().filter(|replica| replica.is_unreadable).count() {
        Some(format!(
            "{count} of the partition directories could not be read; `kraftlens audit` says why"
        ))
    } else if global.at.is_some() {
        Some("partition directories have no history; remove --at".into())
    } else if replicas.is_empty() {
        Some("there are no partition directories here; pass a broker's log directory".into())
    } else {
        None
    }
}

/// After a shutdown, everything looks offline.
fn shutdown_note(state: &State, args: &ListArgs) -> Option<String> {
    let asks_for_offline = args.filters.iter().any(|filter| filter.contains("offline"));
    if args.format != RowFormat::Text && !asks_for_offline {
        return None;
    }
    let note = stopped_cluster_note(state.image())?;
    Some(format!("{note}; --at last-healthy shows the state before"))
}

/// Set if an unknown value is in the table, or could add a row to it or change its order.
fn find_doubt(
    table: &Table<'_>,
    rows: &[RowIndex],
    name: &ObjectName,
    request: &ListRequest,
) -> Option<Doubt> {
    let image = table.state().image();
    let unknowns = image.unknowns()?;
    if table.kind == Kind::Problem && !skipped_rules(table.state()).is_empty() {
        return Some(Doubt::Entries);
    }

    // A topic or an ACL of which only the ID is known may match any name that nothing else has.
    let has_nameless =
        matches!(table.kind, Kind::Topic | Kind::Acl) && unknowns.ids(table.kind).next().is_some();
    let selector = &name.selector;
    let is_one_object = selector.names_topic_or_node() && selector.exists_in(image);
    if table.undecided_row_count() > 0
        || ((has_nameless || unknowns.may_hide(table.kind)) && !is_one_object)
    {
        return Some(Doubt::Entries);
    }

    let mut fields = request.count_by.map_or_else(|| request.columns.clone(), |field| vec![field]);
    fields.extend(request.sort.iter().map(|(field, _)| *field));
    let mut cursor = table.cursor();
    let has_unknown_value = rows.iter().any(|row| {
        cursor.seek(*row).is_some_and(|object| {
            unknowns.object(object.id()).is_some()
                || !object.unknown_fields(fields.iter().copied(), table.derived()).is_empty()
        })
    });
    has_unknown_value.then_some(Doubt::Values)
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

fn acl_note(
    table: &Table<'_>,
    name: &ObjectName,
    row_count: usize,
    args: &ListArgs,
) -> Option<String> {
    let shows_table = row_count > 0 && args.format == RowFormat::Text;
    match table.kind {
        Kind::Acl | Kind::User
            if row_count > 0 && !table.derived().authorizer().settings.has_any_authorizer() =>
        {
            Some("no authorizer is enabled, so ACLs are not enforced".into())
        }
        Kind::Acl if shows_table && matches!(name.selector, Selector::AclsForResource(..)) => {
            Some("`kraftlens access` shows the effective permissions".into())
        }
        Kind::Acl if row_count == 0 && !args.filters.is_empty() => Some(
            "prefixed and wildcard ACLs may apply too: `kraftlens list PATH acl:topic:NAME` shows \
             all ACLs for a topic"
                .into(),
        ),
        _ => None,
    }
}

fn cordon_note(state: &State) -> Option<String> {
    let view = KnownImage::new(state.image());
    let mut ids = view.possible_broker_ids();
    ids.retain(|id| view.has_cordoned_dirs(*id) == Ok(true));
    if ids.is_empty() {
        return None;
    }
    let brokers = join_with_noun("broker", &ids);
    Some(format!("log directories are cordoned on {brokers}, and get no new replicas"))
}

fn broker_config_note(derived: &DerivedState<'_>, files: &[ServerProperties]) -> Option<String> {
    let notes = [
        refused_thread_count_note(derived.state(), files),
        static_config_source_note(derived, files),
    ];
    notes.into_iter().flatten().reduce(|one, other| format!("{one}; {other}"))
}

/// Lists the configs of `server.properties` files that come without any metadata.
fn list_config_files(
    files: &[ServerProperties],
    (kind, name): (Kind, &ObjectName),
    request: &ListRequest,
    args: &ListArgs,
    global: &GlobalArgs,
    console: &mut Console<'_>,
) -> CommandResult {
    if let Some(id) = files.iter().filter_map(ServerProperties::node_id).duplicates().next() {
        return Err(usage_error(format!(
            "several files have node.id={id}; pass one file per node"
        )));
    }

    let state = State::read(Arc::new(Log::empty()?));
    let derived = DerivedState::with_server_properties(&state, files);
    let table =
        Table::from_derived(derived, kind, global.reveal).with_keys_named_by(&request.filters);
    let rows = select_rows(&table, &name.selector, &request.filters);
    if rows.is_empty() && request.filters.is_empty() {
        global.queue_note(format!("no {} in these files", kind.plural()));
    }
    if let Some(note) = static_config_source_note(table.derived(), files) {
        global.queue_note(note);
    }

    print(&table, rows, request, &Envelope::new(&state, Caveats::default()), args, console)?;
    Ok(Outcome::default())
}

/// Names the brokers whose unknown static configs a column depends on.
fn unknown_config_note(
    table: &Table<'_>,
    request: &ListRequest,
    shows_table: bool,
) -> Option<String> {
    if table.kind != Kind::Topic {
        return if shows_table { assumed_min_isr_note(table, request) } else { None };
    }

    let image = table.state().image();
    let mut keys = Vec::new();
    let mut brokers = BTreeSet::new();
    for key in MAIN_TOPIC_KEYS {
        if !request.named_columns.iter().any(|name| [key, "configsDiffer"].contains(name)) {
            continue;
        }
        let defaults = table.derived().topic_defaults();
        let unknown = Vec::from_iter(defaults.unknown_brokers(key));
        // A topic that a filter has left out may be the very one that it was meant to find.
        let mut values =
            image.topics().iter().map(|topic| defaults.of_topic(image, topic).get(key));
        if !unknown.is_empty()
            && !defaults.keys_with_unknown_past.contains(key)
            && values.any(|value| value.has_unknown_broker)
        {
            keys.push(key);
            brokers.extend(unknown);
        }
    }
    if keys.is_empty() {
        return None;
    }
    Some(format!(
        "it is unknown which {} topics inherit from {}; use --server-properties to pass the \
         complete files",
        join_and(keys),
        join_with_noun("broker", &Vec::from_iter(brokers))
    ))
}

/// Names the leaders whose min.insync.replicas is unknown, unless every topic has its own.
fn assumed_min_isr_note(table: &Table<'_>, request: &ListRequest) -> Option<String> {
    let has_column = |name: &str| request.columns.iter().any(|field| field.name == name);
    if request.count_by.is_some() || !has_column("minIsr") || has_column("minIsrFrom") {
        return None;
    }

    let image = table.state().image();
    let min_isr = table.derived().min_isr();
    let mut brokers = Vec::from_iter(image.cluster().brokers().keys().copied());
    brokers.retain(|id| min_isr.is_assumed(*id));
    if brokers.is_empty() || image.topics().iter().all(|it| min_isr.topic_override(it).is_some()) {
        return None;
    }
    Some(format!(
        "minIsr is assumed on {}, unless a topic sets it; to confirm, use --server-properties",
        join_with_noun("broker", &brokers)
    ))
}

fn select_rows(table: &Table<'_>, selector: &Selector, filters: &[Filter]) -> Vec<RowIndex> {
    let mut rows = select(table, table.rows(), filters, &|_| true).unwrap_or_default();
    if !matches!(selector, Selector::Kind(_)) {
        let mut cursor = table.cursor();
        rows.retain(|row| {
            cursor
                .seek(*row)
                .is_some_and(|object| selector.names(&object.subject_with_id(object.id().clone())))
        });
    }
    rows
}

/// Says why no row is selected, unless another note does. Fails for a topic, partition or node
/// that the files never mention.
fn explain_empty_table(
    table: &Table<'_>,
    name: &ObjectName,
    request: &ListRequest,
    global: &GlobalArgs,
) -> Result<Option<String>, Failure> {
    let kind = table.kind;
    let image = table.state().image();
    let unfiltered = select_rows(table, &name.selector, &[]);
    if !unfiltered.is_empty() {
        let checked = counted(unfiltered.len(), "row", "rows");
        let mut note = format!("no {} match --where ({checked} checked)", kind.plural());
        if let Some(condition) = similar_condition(table, &unfiltered, &request.filters) {
            note += &format!("; did you mean {condition}?");
        }
        return Ok(Some(note));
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
        global.note_absence(&resolved, image.log());
        return Ok(None);
    }

    let scope = if image.is_incomplete() { "the records that were read" } else { "this state" };
    if table.rows().is_empty() {
        return Ok(match kind {
            Kind::Replica => None,
            Kind::Problem => Some("no problems found".to_owned()),
            _ => Some(format!("no {} in {scope}", kind.plural())),
        });
    }

    let mut note = format!("nothing in {scope} matches '{}'", name.text);
    if let Selector::AclsForResource(AclResourceType::USER, user) = &name.selector {
        let condition = format!("principal = User:{}", &**user);
        note += &format!("; for the ACLs of a user, list acls with --where '{condition}'");
    } else if let Some(hint) = suggest_names(&name.selector, image, &[]) {
        note += &format!("; {hint}");
    }
    Ok(Some(note))
}

/// A test for a name that one of `rows` has, in place of a similar name that none has.
fn similar_condition(table: &Table<'_>, rows: &[RowIndex], filters: &[Filter]) -> Option<String> {
    for field in table.kind.fields().filter(|field| is_name_column(field.name)) {
        for wanted in filters.iter().flat_map(|filter| filter.texts_asked_of(field.name)) {
            let counts = count_by_field(table, rows, field);
            let known = counts.iter().filter_map(|(value, _)| value.as_text());
            if let [similar, ..] = similar_names(wanted, known)[..]
                && counts.iter().all(|(value, _)| value.as_text() != Some(wanted))
            {
                return Some(format!("{} = {similar}", field.name));
            }
        }
    }
    None
}

/// `list PATH`: each kind, with the number of rows that its table has.
fn list_kinds(args: &ListArgs, global: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    let names_columns = !args.filters.is_empty()
        || !args.sort.is_empty()
        || !args.columns.is_empty()
        || args.count_by.is_some();
    if names_columns {
        return Err(usage_error("--where, --sort, --columns and --count-by need a KIND"));
    }

    let path = &args.operands.path(global)?;
    let files = &global.server_properties;
    let (state, caveats) = global.read_state_for(path, &|_| true)?;
    let state = global.leak_if_exiting(state);
    let diagnosed = super::check::read_diagnosed_state(path, files, global)?;
    let diagnosed = global.leak_if_exiting(diagnosed);

    let mut counts = Vec::new();
    for kind in Kind::tables().take(args.limit.unwrap_or(usize::MAX)) {
        if kind == Kind::Replica {
            counts.push((kind, count_replicas(path, global)));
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
    Ok(Outcome::from_state(&state))
}

/// Counts the partition directories without reading their segments.
fn count_replicas(path: &Path, global: &GlobalArgs) -> u64 {
    if global.at.is_some() {
        return 0;
    }
    let options = LogOptions { partition_depth: ReadDepth::Listing, ..global.log_options() };
    let catalog = global.catalog(&[path.to_owned()]);
    let evidence = catalog.collect_newest(&global.server_properties, &options);
    let disks = evidence.clusters.iter().flat_map(|cluster| cluster.log_dirs());
    disks.map(|disk| disk.partitions.len() as u64).sum()
}

/// Says which dynamic configs are no longer in force after a restart. Only thread counts depend on
/// earlier values.
fn refused_thread_count_note(state: &State, files: &[ServerProperties]) -> Option<String> {
    let mut keys =
        state.image().configs().iter().flat_map(|(_, configs)| configs.iter()).map(|(key, _)| key);
    keys.find(|key| key.contains("threads") || key.ends_with("fetchers"))?;
    let options = AuditOptions { node_configs: files.to_vec(), ..AuditOptions::default() };
    let problems = audit(&Arc::new(Log::clone(state.image().log())), &options).rule_problems;
    let refused =
        problems.into_iter().find(|problem| problem.code == Code::REFUSED_THREAD_COUNT)?;
    Some(format!("{}, and ignores the other dynamic configs of the same scope", refused.summary))
}

/// Says which brokers' static configs are unknown, and which files belong to no node.
fn static_config_source_note(
    derived: &DerivedState<'_>,
    files: &[ServerProperties],
) -> Option<String> {
    let configs = derived.broker_configs();
    let mut notes = Vec::new();
    let unknown: Vec<_> =
        configs.broker_ids().filter(|id| !configs.knows_static_configs(*id)).collect();
    if !unknown.is_empty() {
        notes.push(format!(
            "the static configs of {} are unknown; add --server-properties FILE for each",
            join_with_noun("broker", &unknown)
        ));
    }

    let mut ignored = Vec::from_iter(files);
    ignored.retain(|file| file.node_id().and_then(|id| configs.file(id)).is_none());
    if !ignored.is_empty() {
        let paths = join_and(ignored.iter().map(|file| file.path.display()));
        notes.push(format!("ignored {paths}: node.id or process.roles is missing"));
    }
    (!notes.is_empty()).then(|| notes.join("; "))
}

/// The validated request.
struct ListRequest {
    filters: Vec<Filter>,
    sort: Vec<(&'static Field, bool)>,
    columns: Vec<&'static Field>,
    count_by: Option<&'static Field>,
    /// The columns that any option names.
    named_columns: Vec<&'static str>,
    /// The default columns that may be dropped. `None` if the columns were chosen.
    optional_columns: Option<Vec<&'static str>>,
}

impl ListRequest {
    fn parse(args: &ListArgs, kind: Kind) -> Result<Self, Failure> {
        let field = |flag: &str, name: &str| {
            kind.field(name.trim()).map_err(|missing| unknown_column_failure(flag, &missing))
        };
        let filters = args.filters.iter().map(|text| Filter::parse(text, kind));
        let sort = args.sort.iter().map(|name| match name.trim().strip_prefix('-') {
            Some(name) => field("--sort", name).map(|field| (field, true)),
            None => field("--sort", name).map(|field| (field, false)),
        });
        let chosen = args.columns.iter().map(|name| field("--columns", name));
        let mut columns = chosen.collect::<Result<Vec<_>, _>>()?;
        let mut named_columns = Vec::from_iter(columns.iter().map(|field| field.name));
        if columns.is_empty() {
            let all = args.format != RowFormat::Text;
            columns = kind.fields().filter(|field| all || field.is_default_column).collect();
        }
        let filters: Vec<Filter> = filters.collect::<Result<_, _>>().map_err(filter_failure)?;
        let sort: Vec<(&Field, bool)> = sort.collect::<Result<_, _>>()?;
        let count_by =
            args.count_by.as_deref().map(|name| field("--count-by", name)).transpose()?;

        // A column that is tested or sorted by was asked for too.
        let is_used = |field: &Field| {
            filters.iter().any(|filter| filter.uses(field))
                || sort.iter().any(|(key, _)| *key == field)
        };
        let used = kind.fields().filter(|field| is_used(field)).chain(count_by);
        named_columns.extend(used.map(|field| field.name));
        let mut optional = kind.optional_columns().to_vec();
        optional.retain(|name| !kind.field(name).is_ok_and(is_used));
        let has_default_columns = args.columns.is_empty() && count_by.is_none();
        let optional_columns = has_default_columns.then_some(optional);
        Ok(Self { filters, sort, columns, count_by, named_columns, optional_columns })
    }
}

/// A syntax error with a marker under it.
fn filter_failure(error: FilterError) -> Failure {
    let (text, marks) = error.text_and_carets();
    Failure::Other {
        message: format!("--where: {}\n  {text}\n  {marks}", Escaped(&error.message)),
        hint: error.hint,
    }
}

fn unknown_column_failure(flag: &str, missing: &UnknownField) -> Failure {
    let hint = match missing.nearest {
        Some(name) => format!("did you mean {name}?"),
        None => format!("`kraftlens list {} --help` shows the columns", missing.kind.plural()),
    };
    Failure::Other {
        message: format!("{flag}: {}", Escaped(&missing.to_string())),
        hint: Some(hint),
    }
}

fn print(
    table: &Table<'_>,
    mut rows: Vec<RowIndex>,
    request: &ListRequest,
    envelope: &Envelope<'_>,
    args: &ListArgs,
    console: &mut Console<'_>,
) -> io::Result<()> {
    let keep_going = |_| true;
    let limit = args.limit.unwrap_or(usize::MAX);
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
    if let Some(field) = request.count_by {
        let mut counts = count_by_field(table, &rows, field);
        counts.truncate(limit);
        let columns = [
            Column(field.name, field.value_type.element_type().unwrap_or(field.value_type)),
            Column("count", FieldType::Number),
        ];
        let write = |buffer: &mut RowBuffer<'_>| {
            while let Some((value, count)) = buffer.next_row(&counts) {
                buffer.push_cell(|sink| sink.put(value));
                buffer.push_cell(|sink| sink.scalar(&Value::Count(*count)));
            }
        };
        return writer("counts", &columns).print(counts.len(), &write, console.out);
    }
    if !request.sort.is_empty() {
        rows = sort(table, rows, &request.sort, &keep_going).unwrap_or_default();
    }
    rows.truncate(limit);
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
    Ok(Outcome::default())
}

/// `list KIND --help`.
fn help(kind: Kind, console: &mut Console<'_>) -> CommandResult {
    writeln!(console.out, "{}: {}\n", kind.plural(), kind.description())?;
    let fields: Vec<&Field> = kind.fields().collect();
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
    let legend = console.paint.colorize(Tone::Dim, "* shown by default in text output");
    writeln!(console.out, "\n{legend}")?;
    Ok(Outcome::default())
}
