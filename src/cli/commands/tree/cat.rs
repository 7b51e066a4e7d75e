//! `cat`: the page of an object, the value of a leaf, or the fields of another tree entry.

use super::entries::{
    EntryArgs, Lookup, TreeEntryJson, TreeResult, WorkingDir, begin_tree_entry_rows,
    end_tree_entry_rows, listing_note,
};
use super::page_sources::{PageBackground, PageSources};
use crate::answers::tree::{Shortfall, doubt_about_fields};
use crate::base::text::escape;
use crate::cli::context::Context;
use crate::cli::output::console::{Console, Tone};
use crate::model::DerivedState;
use crate::model::access::Principal;
use crate::query::tree::{Node, Tree};
use crate::render::formats::rows::RowFormat;
use crate::render::subject::{PageOptions, Subject, SubjectPage, find_named_subject, subject_page};
use crate::render::{describe_last_record, fields_page};
use clap::{Args, ValueEnum};
use std::io;

/// For more objects than this, pages have neither a history nor a prediction.
const MAX_COMPLETE_PAGES: usize = 5;

/// Show the details of a topic, broker, user or other object
///
/// A path to a single value prints only that value. A deleted topic or broker is shown in its last
/// state, except in JSON.
///
/// For group:NAME and transactional-id:NAME, shows which broker is the coordinator. JSON has the
/// partition that this broker leads.
///
/// Paths may contain the wildcards ? * and {a,b}; quote them for your shell. To take a name
/// literally, put it in double quotes.
#[derive(Debug, Args)]
#[command(mut_arg("nodes", |arg| {
    arg.required(true).help("An object (topic:orders) or a path (/image/features/*)")
}))]
#[command(after_help = "\
Examples:
  kraftlens cat /var/lib/kafka topic:orders broker:3 User:billing
  kraftlens cat /var/lib/kafka group:billing
  kraftlens cat /var/lib/kafka '/image/topics/byName/orders/*'
  kraftlens cat /var/lib/kafka '/image/cluster/brokers/*' -o jsonl")]
pub(crate) struct CatArgs {
    #[command(flatten)]
    pub(super) entries: EntryArgs,

    /// Also show all rows and fields, and the position of the record
    #[arg(short, long)]
    verbose: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = CatFormat::Text)]
    format: CatFormat,
}

impl CatArgs {
    pub(super) fn has_kafka_format(&self) -> bool {
        self.format == CatFormat::Kafka
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum CatFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per entry
    Jsonl,
    /// What Kafka's metadata shell prints
    Kafka,
}

impl CatArgs {
    pub(super) fn is_text(&self) -> bool {
        self.format == CatFormat::Text
    }
}

pub(super) fn show(
    args: &CatArgs,
    cwd: WorkingDir<'_>,
    pages: &PageSources<'_>,
    ctx: &Context,
    console: &mut Console<'_>,
) -> TreeResult {
    let derived = &pages.derived;
    let tree = &Tree::new(derived.state(), ctx.flags.secrets_mode())
        .with_server_properties(derived.server_properties());
    if args.is_text() {
        return show_text(args, cwd, *tree, pages, ctx, console);
    }

    // A group has no entry of its own.
    let mut entries = args.entries.nodes.clone();
    for entry in &mut entries {
        if let Some(subject) = Subject::parse(entry)
            && let Some(object) = subject.coordinating_object(tree.state().image())
        {
            *entry = object.to_string();
        }
    }

    let (nodes, mut shortfall) = cwd.find_or_report_missing(&entries, ".", console);
    for node in nodes.iter().filter(|node| !is_directory_without_fields(node)) {
        shortfall.depends_on(doubt_about_fields(tree, node, derived));
    }

    let format = if args.format == CatFormat::Json { RowFormat::Json } else { RowFormat::Jsonl };
    let mut rows = begin_tree_entry_rows(format, &cwd, shortfall, console.out)?;

    for node in &nodes {
        let path = tree.path(node);
        let kafka_text = (args.format == CatFormat::Kafka).then(|| tree.metadata_shell_text(node));
        if let Some(Some(text)) = kafka_text {
            console.writeln_raw_or_escaped(&text)?;
        } else if is_directory_without_fields(node) || (kafka_text.is_some() && node.is_directory())
        {
            report_directory(tree, &path, console);
            shortfall.has_failed = true;
        } else if kafka_text.is_some() {
            let _ = writeln!(
                console.err,
                "error: {path} is not in Kafka's tree, so it has no text in Kafka's format"
            );
            shortfall.has_failed = true;
        } else {
            let fields = tree.fields(node, derived);
            let entry = TreeEntryJson::new(tree, node, &path).with_fields(fields);
            rows.write(&entry, console.out)?;
        }
    }
    end_tree_entry_rows(rows, tree, console.out)?;
    Ok(shortfall)
}

fn show_text<'a>(
    args: &CatArgs,
    cwd: WorkingDir<'_>,
    tree: Tree<'a>,
    pages: &PageSources<'a>,
    ctx: &Context,
    console: &mut Console<'_>,
) -> TreeResult {
    let derived = &pages.derived;
    let options = PageOptions {
        secrets: ctx.flags.secrets_mode(),
        history: None,
        lists_all_rows: args.verbose,
        has_date_heading: false,
        stop_predictions: None,
        marks: None,
        is_state_outdated: false,
        has_caveat_above: false,
    };
    let lookups =
        Vec::from_iter(args.entries.nodes.iter().map(|it| (it, look_up(it, cwd, derived))));
    let subjects = lookups.iter().flat_map(|(it, lookup)| possible_subjects(it, lookup, &tree));
    let subjects = Vec::from_iter(subjects);
    let has_earlier_findings = pages.has_findings();
    let background = || {
        if has_earlier_findings && let Some(kept) = &ctx.kept {
            kept.note_use_of_diagnosis();
        }
        pages.background(&args.entries.path, &subjects, ctx)
    };
    let mut printer = TextPrinter {
        tree,
        derived,
        options,
        background: &background,
        prints_complete_pages: true,
        is_first: true,
        follows_page: false,
        has_printed_page: false,
        shortfall: Shortfall::default(),
    };

    for (argument, lookup) in lookups {
        // Users and deleted objects have a page, but no node.
        printer.prints_complete_pages = true;
        if let Some(subject) = named_subject(argument, &lookup)
            && printer.try_print_page(&subject, console)?
        {
            continue;
        }

        printer.shortfall.has_failed |= cwd.report_if_missing(argument, &lookup, console);
        printer.shortfall.depends_on(cwd.doubt_about_matches(argument, &lookup));
        let prints_values = lookup.is_path && !args.verbose;
        let nodes = lookup.nodes;
        printer.prints_complete_pages = nodes.len() <= MAX_COMPLETE_PAGES;
        for node in &nodes {
            if is_directory_without_fields(node) {
                report_directory(&tree, &tree.path(node), console);
                printer.shortfall.has_failed = true;
            } else if prints_values && let Some(value) = tree.single_value(node) {
                printer.print_value(&value, console)?;
            } else {
                printer.print_node(node, console)?;
            }
        }
        if printer.has_printed_page && !printer.prints_complete_pages {
            let note = format!("name at most {MAX_COMPLETE_PAGES} objects to see their history");
            console.note(&note)?;
        }
    }

    // The times on a page leave out the date of the state.
    if printer.has_printed_page
        && let Some(text) = describe_last_record(tree.state().image())
    {
        writeln!(console.out, "\n{}", console.paint.colorize(Tone::Dim, &text))?;
        ctx.omit_requested_time();
    }
    Ok(printer.shortfall)
}

/// The subject that an argument names. `None` for a path or a pattern, and for a name that cannot
/// have a page, which takes a replay and a diagnosis to build.
fn named_subject(argument: &str, lookup: &Lookup) -> Option<Subject> {
    if argument.starts_with('/') {
        return None;
    }

    match &lookup.missing_object {
        Some(resolved) if resolved.is_mistake() => None,
        Some(resolved) => find_named_subject(&resolved.name.text),
        None => find_named_subject(argument),
    }
}

/// Like [`WorkingDir::look_up`], but without the nodes of a user that is sure to have a page.
/// Finding those takes a pass over all ACLs and quotas.
fn look_up(argument: &str, cwd: WorkingDir<'_>, derived: &DerivedState<'_>) -> Lookup {
    let is_plain = |name: &str| name.chars().all(|c| c.is_alphanumeric() || "-_.@".contains(c));
    if let Some(name) = argument.strip_prefix("User:").or_else(|| argument.strip_prefix("user:"))
        && is_plain(name)
        && has_credential_or_acl(&format!("User:{name}"), derived)
    {
        return Lookup { nodes: Vec::new(), is_path: false, missing_object: None };
    }
    cwd.look_up(argument)
}

fn has_credential_or_acl(principal: &str, derived: &DerivedState<'_>) -> bool {
    derived.users().get(principal).is_some_and(|user| {
        !user.logins.is_empty()
            || derived.authorizer().acls.with_principal(&Principal::new(principal)).next().is_some()
    })
}

/// The subjects for which an argument may get a complete page.
fn possible_subjects(argument: &str, lookup: &Lookup, tree: &Tree<'_>) -> Vec<Subject> {
    let mut subjects = Vec::from_iter(named_subject(argument, lookup));
    if lookup.nodes.len() <= MAX_COMPLETE_PAGES {
        let image = tree.state().image();
        subjects.extend(lookup.nodes.iter().filter_map(|node| Subject::from_node(node, image)));
    }
    subjects.dedup();
    subjects
}

struct TextPrinter<'p, 'a> {
    tree: Tree<'a>,
    derived: &'p DerivedState<'a>,
    options: PageOptions<'p>,
    /// It takes a replay and a diagnosis, so it is read only when a page asks.
    background: &'p dyn Fn() -> PageBackground<'p>,
    prints_complete_pages: bool,
    is_first: bool,
    /// Whether the last entry had a title, rather than only a value.
    follows_page: bool,
    has_printed_page: bool,
    shortfall: Shortfall,
}

impl TextPrinter<'_, '_> {
    fn print_title(&mut self, title: &str, console: &mut Console<'_>) -> io::Result<()> {
        if !std::mem::take(&mut self.is_first) {
            writeln!(console.out)?;
        }
        self.follows_page = true;
        writeln!(console.out, "{}", console.paint.colorize(Tone::Heading, title))
    }

    /// As in Kafka's shell, nothing else is printed, so that a script can use the value.
    fn print_value(&mut self, value: &str, console: &mut Console<'_>) -> io::Result<()> {
        if std::mem::take(&mut self.follows_page) {
            writeln!(console.out)?;
        }
        self.is_first = false;
        writeln!(console.out, "{}", escape(value))
    }

    /// Returns whether the files have the subject.
    fn try_print_page(&mut self, subject: &Subject, console: &mut Console<'_>) -> io::Result<bool> {
        let mut options = self.options;
        if self.prints_complete_pages {
            let PageBackground { history, findings } = (self.background)();
            options.history = history;
            if let Some((stop_predictions, marks)) = findings {
                options.stop_predictions = Some(stop_predictions);
                options.marks = Some(marks);
                options.is_state_outdated = marks.is_state_outdated;
            }
        }
        let caveat = Some(subject.caveat());
        options.has_caveat_above = self.shortfall.shown_doubt >= caveat;
        let Some(SubjectPage { mut page, is_partial }) =
            subject_page(subject, self.derived, options)
        else {
            return Ok(false);
        };
        if self.options.lists_all_rows
            && let Some(node) = subject.node(&self.tree)
        {
            page.section("All fields", fields_page(&self.tree, &node, self.derived, true));
            self.shortfall.depends_on(doubt_about_fields(&self.tree, &node, self.derived));
        }

        if self.tree.state().image().unknowns().is_some() {
            self.shortfall.shown_doubt = self.shortfall.shown_doubt.max(caveat);
            if is_partial {
                self.shortfall.depends_on(caveat);
            }
        }

        self.print_title(&escape(&subject.title()), console)?;
        console.show(&page)?;
        self.has_printed_page = true;
        Ok(true)
    }

    fn print_node(&mut self, node: &Node, console: &mut Console<'_>) -> io::Result<()> {
        let tree = self.tree;
        if let Some(subject) = Subject::from_node(node, tree.state().image())
            && self.try_print_page(&subject, console)?
        {
            return Ok(());
        }

        self.shortfall.depends_on(doubt_about_fields(&tree, node, self.derived));
        self.print_title(&tree.path(node), console)?;
        if let Some((tone, note)) = listing_note(&tree, node)
            && !note.is_unknown
        {
            writeln!(console.out, "  {}", console.paint.colorize(tone, escape(&note.text)))?;
        }
        console.show(&fields_page(&tree, node, self.derived, self.options.lists_all_rows))
    }
}

fn report_directory(tree: &Tree<'_>, path: &str, console: &mut Console<'_>) {
    let _ = writeln!(console.err, "error: {path}: is a directory");
    let name = path.trim_start_matches('/');
    if tree.state().image().topics().by_name(name).is_some() {
        let _ = writeln!(console.err, "help: for the topic of that name, use topic:{name}");
    }
    let _ = writeln!(
        console.err,
        "help: `kraftlens ls` lists what is in it, `tree` shows all below it"
    );
}

/// A directory without fields of its own.
fn is_directory_without_fields(node: &Node) -> bool {
    let has_fields = matches!(
        node,
        Node::Topic(..)
            | Node::ConfigResource(_)
            | Node::QuotaEntity(_)
            | Node::BrokerStaticConfigs(_)
    );
    node.is_directory() && !has_fields
}
