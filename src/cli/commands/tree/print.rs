//! `tree`: prints nodes recursively.

use super::entries::{self, EntryArgs, TreeEntryJson, TreeResult, WorkingDir};
use crate::answers::tree::Shortfall;
use crate::base::text::{Append as _, Escaped, escape};
use crate::cli::args::selection::{self, SelectionArgs};
use crate::cli::exit_status::{Failure, usage_error};
use crate::cli::output::console::{Colorizer, Console, Tone};
use crate::diff::write_state_lines;
use crate::image::Topic;
use crate::model::{
    DerivedState, Field, Id, Kind, Object, ObjectData, UnknownPast, ValueFormat, ValueWriter,
};
use crate::query::tree::{
    Child, Node, TopicsBy, Tree, partitions_in_text_order, quote, topic_field_names,
};
use crate::render::formats::parallel::{CHUNK_BYTES, format_chunks_in_parallel};
use crate::render::formats::rows::RowFormat;
use clap::{Args, ValueEnum};
use std::io::{self, Write};
use std::ops::Range;

/// Print entries of the tree with everything below them
///
/// /image is the tree of kafka-metadata-shell, and `-o kafka` prints it as Kafka does. Start at /
/// to include /quorum, /static-configs and /problems.
///
/// `-o lines` prints one fact per line in a stable order, which is suitable for git.
#[derive(Debug, Args)]
#[command(mut_arg("nodes", |arg| arg.help("Path or object to start at [default: /image]")))]
#[command(after_help = "\
Examples:
  kraftlens tree /var/lib/kafka /image/cluster
  kraftlens tree /var/lib/kafka / -o jsonl
  kraftlens tree /var/lib/kafka settings -o lines > cluster.txt")]
pub(crate) struct TreeArgs {
    #[command(flatten)]
    pub(super) entries: EntryArgs,

    #[command(flatten)]
    selection: SelectionArgs,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = TreeFormat::Text)]
    format: TreeFormat,
}

impl TreeArgs {
    pub(super) fn has_kafka_format(&self) -> bool {
        matches!(self.format, TreeFormat::Kafka | TreeFormat::KafkaJsonl)
    }

    pub(super) fn has_lines_format(&self) -> bool {
        self.format == TreeFormat::StateLines
    }
}

/// The formats of trees.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum TreeFormat {
    /// Readable text, laid out as in Kafka's metadata shell; may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per entry
    Jsonl,
    /// Sorted lines, one fact each; the same state gives the same bytes
    #[value(name = "lines")]
    StateLines,
    /// What Kafka's metadata shell prints
    Kafka,
    /// Kafka's tree as a server holds it, a {"path","kind","text"} a line; takes no ENTRY
    KafkaJsonl,
}

pub(super) fn show(args: &TreeArgs, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> TreeResult {
    let tree = cwd.tree;
    if args.format != TreeFormat::StateLines && !args.selection.parse()?.selects_everything() {
        return Err(usage_error("--only and --ignore need -o lines; other formats take an ENTRY"));
    }

    let has_entries = !args.entries.nodes.is_empty();
    match args.format {
        TreeFormat::StateLines => return write_lines_format(args, tree, console),
        TreeFormat::KafkaJsonl if has_entries => {
            return Err(usage_error(
                "--format kafka-jsonl shows all of Kafka's tree and takes no ENTRY",
            ));
        }
        _ => {}
    }
    let (nodes, mut shortfall) = cwd.find_or_report_missing(
        &args.entries.nodes,
        if cwd.path == "/" { "/image" } else { "." },
        console,
    );
    for node in &nodes {
        shortfall.depends_on(tree.doubt_about_paths_below(node));
        if tree.has_unknown_leaf(node) {
            shortfall.depends_on(UnknownPast::Values);
        }
    }

    match args.format {
        TreeFormat::KafkaJsonl => tree.for_each_kafka_line(&mut |line| {
            writeln!(console.out, "{line}").map_err(Failure::Write)
        })?,
        TreeFormat::Text | TreeFormat::StateLines => {
            let writer = TextWriter { tree, paint: console.paint };
            nodes.iter().try_for_each(|node| writer.write(node, 0, console.out))?;
        }
        TreeFormat::Kafka => {
            nodes.iter().try_for_each(|node| write_kafka_tree(&tree, node, 0, console))?
        }
        TreeFormat::Json => write_rows(cwd, &nodes, RowFormat::Json, &mut shortfall, console.out)?,
        TreeFormat::Jsonl => {
            write_rows(cwd, &nodes, RowFormat::Jsonl, &mut shortfall, console.out)?
        }
    }
    Ok(shortfall)
}

fn write_lines_format(args: &TreeArgs, tree: Tree<'_>, console: &mut Console<'_>) -> TreeResult {
    let mut terms = args.selection.clone();
    terms.objects = selection::terms(&args.entries.nodes).map(str::to_owned).collect();
    let selection = terms.parse()?;

    let image = tree.state().image();
    // An object that the state lacks may be in its damaged records.
    terms.check_names_exist(&[image], |_| image.is_incomplete())?;
    write_state_lines(image, &selection, tree.reveals_secrets(), &mut |lines| {
        console.out.write_all(lines.as_bytes())
    })?;
    Ok(Shortfall::default())
}

const INDENT: &str = "  ";
/// The separator between fields.
const FIELD_GAP: &str = "  ";

/// Kafka's layout with readable values. An object's fields follow its name. Empty fields are
/// omitted, except for a partition's default columns, where a missing leader matters.
struct TextWriter<'a> {
    tree: Tree<'a>,
    paint: Colorizer,
}

impl<'a> TextWriter<'a> {
    /// Writes a leaf, or everything below a directory. Children are formatted in parallel.
    fn write(&self, node: &Node, depth: usize, out: &mut dyn Write) -> io::Result<()> {
        /// Topics with up to this many partitions are formatted in one piece.
        const MAX_UNSPLIT_PARTITIONS: usize = 4096;
        if !node.is_directory() {
            let mut text = String::new();
            self.write_leaf(node, depth, 0, &mut text);
            return out.write_all(text.as_bytes());
        }
        let is_small = |node: &Node| match node {
            Node::Topic(_, id) => {
                let topic = self.tree.state().image().topics().by_id(*id);
                topic.is_some_and(|topic| topic.partitions().len() <= MAX_UNSPLIT_PARTITIONS)
            }
            node => !node.is_directory(),
        };
        let children = self.tree.children(node);
        let make = |range: Range<usize>| {
            // Preallocate: a topic takes many lines, and growing the buffer costs more than filling
            // it.
            let mut text = String::with_capacity(2 * CHUNK_BYTES);
            let mut end = range.start;
            for child in &children[range] {
                end += 1;
                if !is_small(&child.node) {
                    self.write_heading(child, depth, &mut text);
                    text.push('\n');
                    break;
                }
                self.write_child(child, depth, &mut text);
                if text.len() > CHUNK_BYTES {
                    break;
                }
            }
            (text, end)
        };
        format_chunks_in_parallel(0..children.len(), &make, &mut |text, end| {
            out.write_all(text.as_bytes())?;
            let last = &children[end - 1].node;
            if is_small(last) { Ok(()) } else { self.write(last, depth + 1, out) }
        })
    }

    fn write_heading(&self, child: &Child<'_>, depth: usize, out: &mut String) {
        indent(depth, out);
        if self.paint.is_enabled() {
            out.push_str(&self.paint.colorize(Tone::Heading, quote(&child.name)));
        } else {
            out.push_str(&quote(&child.name));
        }
        out.push(':');
        // The fields of these already show what their notes would.
        if !matches!(
            child.node,
            Node::Partition(..) | Node::TopicField(..) | Node::DecommissionedController(_)
        ) && let Some((tone, note)) = entries::listing_note(&self.tree, &child.node)
            && !note.is_unknown
        {
            out.push_str(&format!("  ({})", self.paint.colorize(tone, Escaped(&note.text))));
        }
    }

    fn write_child(&self, child: &Child<'_>, depth: usize, out: &mut String) {
        let line_start = out.len();
        self.write_heading(child, depth, out);
        let depth = depth + 1;
        if !child.node.is_directory() {
            out.push(' ');
            return self.write_leaf(&child.node, depth, line_start, out);
        }
        out.push('\n');
        if let Node::Topic(by, id) = child.node
            && let Some(topic) = self.tree.state().image().topics().by_id(id)
        {
            return self.write_topic(by, topic, depth, out);
        }
        for child in self.tree.children(&child.node) {
            self.write_child(&child, depth, out);
        }
    }

    /// Writes a topic's children directly. Creating nodes for millions of partitions would be
    /// slower than printing them.
    fn write_topic(&self, by: TopicsBy, topic: &'a Topic, depth: usize, out: &mut String) {
        let fields: Vec<_> = Kind::Partition.diffed_fields().collect();
        self.tree.state().image().records().prefetch_partitions([topic]);
        let mut object = None;
        for partition in partitions_in_text_order(topic) {
            let object = object.get_or_insert_with(|| {
                let id = Id::Partition(topic.id(), partition.id());
                let part = ObjectData::Partition(Some(topic), partition);
                Object::in_image(self.tree.state().image(), id, part)
            });
            object.reuse_for_partition(partition);
            let line_start = out.len();
            indent(depth, out);
            if self.paint.is_enabled() {
                out.push_str(&self.paint.colorize(Tone::Heading, partition.id()));
            } else {
                out.add_number(partition.id());
            }
            out.push_str(": ");
            self.write_fields(object, &fields, depth + 1, line_start, out);
        }
        for field in topic_field_names(topic) {
            let node = Node::TopicField(by, topic.id(), field);
            self.write_child(&Child { name: (*field).into(), node }, depth, out);
        }
    }

    /// Appends a leaf's contents and a newline. The current line starts at `line_start`.
    fn write_leaf(&self, node: &Node, depth: usize, line_start: usize, out: &mut String) {
        match (self.tree.object(node), node) {
            _ if self.tree.is_withheld(node) => {
                out.add(&self.tree.annotation(node).text).push('\n')
            }
            (
                Some(object),
                Node::Partition(..) | Node::Object(_) | Node::DecommissionedController(_),
            ) => {
                let fields = Vec::from_iter(object.id().kind().diffed_fields());
                self.write_fields(&object, &fields, depth, line_start, out);
            }
            // The name or the id of a topic, or our version.
            _ => out.add(&escape(&self.tree.annotation(node).text)).push('\n'),
        }
    }

    /// Appends an object's fields, wrapping as needed, and a newline.
    fn write_fields(
        &self,
        object: &Object<'_>,
        fields: &[&Field],
        depth: usize,
        mut start: usize,
        out: &mut String,
    ) {
        const WIDTH: usize = 100;
        let is_single = fields.len() < 2;
        let is_partition = object.partition().is_some();
        let reveal = self.tree.reveals_secrets();
        let mut is_first = true;
        let mut value = String::with_capacity(WIDTH);
        for field in fields {
            value.clear();
            field.write(object, None, &mut ValueWriter::new(&mut value, ValueFormat::Cell, reveal));
            if value == "-" && !is_single && !(is_partition && field.is_default_column) {
                continue;
            }
            let name = if is_single { "" } else { field.name };
            let length =
                out.len() + FIELD_GAP.len() + name.len() + usize::from(!is_single) + value.len();
            if is_first {
                is_first = false;
            } else if length - start > WIDTH {
                out.push('\n');
                start = out.len();
                indent(depth, out);
            } else {
                out.push_str(FIELD_GAP);
            }
            if !is_single {
                out.add(name).push(' ');
            }
            out.push_str(&value);
        }
        out.push('\n');
    }
}

fn indent(depth: usize, out: &mut String) {
    (0..depth).for_each(|_| out.push_str(INDENT));
}

/// Prints in the shell's format (`TreeCommandHandler`), with each leaf's text indented below its
/// name.
fn write_kafka_tree(
    tree: &Tree<'_>,
    node: &Node,
    depth: usize,
    console: &mut Console<'_>,
) -> io::Result<()> {
    let blanks = INDENT.repeat(depth);
    if !node.is_directory() {
        let text = tree.metadata_shell_text(node).unwrap_or_default();
        for line in text.split('\n') {
            console.writeln_raw_or_escaped(&format!("{blanks}{line}"))?;
        }
        return Ok(());
    }
    for child in tree.children(node) {
        console.writeln_raw_or_escaped(&format!("{blanks}{}:", child.name))?;
        write_kafka_tree(tree, &child.node, depth + 1, console)?;
    }
    Ok(())
}

fn write_rows(
    cwd: WorkingDir<'_>,
    nodes: &[Node],
    format: RowFormat,
    shortfall: &mut Shortfall,
    out: &mut dyn Write,
) -> io::Result<()> {
    let tree = &cwd.tree;
    let derived = DerivedState::with_server_properties(tree.state(), tree.server_properties())
        .with_full_replay();

    // Unlike the text, rows have derived fields. The head of the document must have their caveat.
    if shortfall.doubt.is_none()
        && tree.state().image().unknowns().is_some()
        && nodes.iter().any(|node| has_unknown_field(tree, node, &derived))
    {
        shortfall.depends_on(UnknownPast::Values);
    }

    let mut rows = entries::begin_tree_entry_rows(format, &cwd, *shortfall, out)?;
    for node in nodes {
        entries::walk(tree, node, &mut tree.path(node), &mut |node, path| {
            let mut entry = TreeEntryJson::new(tree, node, path);
            if !node.is_directory() {
                entry = entry.with_fields(tree.fields(node, &derived));
            }
            rows.write(&entry, out)
        })?;
    }
    entries::end_tree_entry_rows(rows, tree, out)
}

fn has_unknown_field<'a>(tree: &Tree<'a>, node: &Node, derived: &DerivedState<'a>) -> bool {
    if node.is_directory() {
        return tree.children(node).iter().any(|it| has_unknown_field(tree, &it.node, derived));
    }
    tree.fields(node, derived).iter().any(|field| field.value.is_unknown())
}
