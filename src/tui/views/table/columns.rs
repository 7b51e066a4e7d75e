//! Which columns are shown, how wide, and which one rows are sorted by.

use crate::model::{Field, Kind, Type};
use crate::text::display_width;
use crate::tui::views::grid::{self, Head};

/// The maximum column width, unless there is room to spare.
const MOST: usize = 32;
/// The same for paths: the name of a snapshot, and that there is something before it.
const PATH: usize = 44;

#[derive(Debug)]
struct Shown {
    column: &'static Field,
    title: String,
    /// The widest cell that was seen, or the name.
    needs: usize,
}

impl Shown {
    fn new(column: &'static Field) -> Self {
        let title = title(column);
        // With an arrow beside it when rows are sorted by it.
        Self { column, needs: title.len().saturating_add(1), title }
    }
}

#[derive(Debug)]
pub(super) struct Columns {
    shown: Vec<Shown>,
    /// The first that is shown after the one that always stays.
    first: usize,
    sorted: Option<(&'static Field, bool)>,
    all: bool,
    /// The width of the table.
    pub(super) width: usize,
}

impl Columns {
    /// The usual ones; those that are the same in all partitions of a topic left out for one topic.
    pub(super) fn usual(kind: Kind, one_topic: bool) -> Self {
        let usual = kind.fields().filter(|column| is_usual(column));
        let usual = usual.filter(|column| !(one_topic && column.name == "topic"));
        Self { shown: usual.map(Shown::new).collect(), first: 1, sorted: None, all: false, width: 0 }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &'static Field> {
        self.shown.iter().map(|shown| shown.column)
    }

    /// The names over them.
    pub(super) fn titles(&self) -> Vec<String> {
        self.shown.iter().map(|shown| shown.title.clone()).collect()
    }

    /// The column that rows are sorted by, and whether the greatest come first.
    pub(super) fn sorted(&self) -> Option<(&'static Field, bool)> {
        self.sorted
    }

    /// Scrolls horizontally.
    pub(super) fn scroll(&mut self, by: isize) {
        let last = self.shown.len().saturating_sub(1).max(1);
        self.first = self.first.saturating_add_signed(by).clamp(1, last);
    }

    /// Sorts by a column, or reverses the order. Counts start descending.
    pub(super) fn sort(&mut self, place: usize) {
        let Some(chosen) = self.shown.get(place).map(|shown| shown.column) else {
            return;
        };
        // Counts have a plural unit, such as bytes; ids do not.
        let first = chosen.kind.is_amount() && chosen.unit.ends_with('s');
        self.sorted = match self.sorted {
            Some((column, descending)) if column == chosen => Some((chosen, !descending)),
            _ => Some((chosen, first)),
        };
    }

    /// All columns, or the usual ones again.
    pub(super) fn toggle_all(&mut self, kind: Kind, one_topic: bool) {
        let (all, sorted) = (!self.all, self.sorted);
        *self = Self::usual(kind, one_topic);
        if all {
            self.shown = kind.fields().map(Shown::new).collect();
        }
        (self.all, self.sorted) = (all, sorted);
    }

    /// Makes room for cells; columns never become narrower while one scrolls.
    pub(super) fn grow<'c>(&mut self, lines: impl Iterator<Item = &'c [String]>) {
        for cells in lines {
            for (shown, cell) in self.shown.iter_mut().zip(cells) {
                shown.needs = shown.needs.max(display_width(cell));
            }
        }
    }

    /// Those that are on the screen, as far as there is room.
    pub(super) fn heads(&self) -> Vec<Head> {
        let width = self.width;
        let shown = self.shown.iter().enumerate();
        let shown = shown.filter(|(place, _)| *place == 0 || *place >= self.first);
        let head = |(place, shown): (usize, &Shown)| {
            let arrow = match self.sorted {
                Some((column, true)) if column == shown.column => "▼",
                Some((column, false)) if column == shown.column => "▲",
                _ => "",
            };
            // Columns are left out after the first.
            let more = if place == 0 && self.first > 1 { " …" } else { "" };
            let is_path = ["path", "originFile"].contains(&shown.column.name);
            Head {
                cell: place,
                name: format!("{}{arrow}{more}", shown.title),
                width: shown.needs.min(if is_path { PATH } else { MOST }),
                right: shown.column.kind.is_amount(),
                by_end: is_path,
            }
        };
        let mut heads: Vec<Head> = shown.map(head).collect();
        let mut spare = grid::spare(&heads, width);
        for head in &mut heads {
            let more = self.shown.get(head.cell).map_or(0, |shown| shown.needs).saturating_sub(head.width).min(spare);
            head.width = head.width.saturating_add(more);
            spare = spare.saturating_sub(more);
        }
        // A config is useless without its value, so the columns before it give way.
        let value = heads.iter().position(|head| head.name.starts_with("value")).filter(|_| !self.all);
        if let Some(heads) = value.and_then(|value| heads.get_mut(..=value)) {
            grid::make_room(heads, width);
        }
        heads
    }
}

/// Ids of 16 bytes and epochs take much room and say little: the details have them.
fn is_usual(column: &Field) -> bool {
    column.usual && column.kind != Type::Id && !column.volatile
}

/// The name of a field as people write it: `replicationFactor` is `RF`, `underMinIsr` is `under min ISR`.
fn title(column: &Field) -> String {
    match column.name {
        "replicationFactor" => return "RF".to_owned(),
        "permissionType" => return "access".to_owned(),
        "resourceType" => return "type".to_owned(),
        "resourceName" => return "name".to_owned(),
        "patternType" => return "pattern".to_owned(),
        "underReplicated" => return "out of sync".to_owned(),
        _ => {}
    }
    let mut words = String::new();
    for c in column.name.chars() {
        if c.is_ascii_uppercase() {
            words.push(' ');
        }
        words.push(c.to_ascii_lowercase());
    }
    let words = words.split(' ').map(|word| if word == "isr" { "ISR" } else { word });
    words.collect::<Vec<_>>().join(" ")
}

/// An order as `--sort` takes it.
pub(super) fn sorted_by(column: &Field, descending: bool) -> String {
    let sign = if descending { "-" } else { "" };
    format!("{sign}{}", column.name)
}
