//! The report's grid of the broker configs that differ.

use super::markup::{
    MAX_ROWS, nothing_found, ranked_table, severity_class, text_to_html, truncation_note,
};
use crate::base::problem::Severity;
use crate::history::Importance;
use crate::model::DerivedState;
use crate::render::config_grid::{ConfigCell, ConfigGrid, ConfigRow, format_id_ranges};
use crate::render::subject::ProblemMarks;
use maud::{Html, html};

pub(super) fn to_html(derived: &DerivedState<'_>, marks: &ProblemMarks) -> Html {
    let keys = derived.broker_configs().compare_all();
    let grid = ConfigGrid::new(&keys);
    let severity = |row: &ConfigRow<'_>| {
        let marked = marks.of_broker_config(&row.comparison.key).first().map(|mark| mark.severity);
        marked.or(row.differs.then_some(Severity::Warning))
    };
    let mut notable = Vec::from_iter(&grid.rows);
    notable.retain(|row| row.is_notable() || severity(row).is_some());
    if notable.is_empty() {
        return nothing_found(derived);
    }

    let fits = grid.fits();
    let mut head = vec!["Key".to_owned()];
    if fits {
        for ids in &grid.columns {
            let noun = if ids.len() == 1 { "Node" } else { "Nodes" };
            head.push(format!("{noun} {}", format_id_ranges(ids)));
        }
    } else {
        head.extend(["Most nodes", "Except"].map(str::to_owned));
    }
    let has_remarks = notable.iter().any(|row| !row.remark().is_empty());
    if has_remarks {
        head.push("Remark".to_owned());
    }

    let mut ranked = Vec::new();
    for &row in &notable {
        let importance = match severity(row) {
            Some(Severity::Error) => Importance::High,
            Some(Severity::Warning) => Importance::Ordinary,
            _ => Importance::Routine,
        };
        ranked.push((importance, row));
    }
    let to_row = |row: &&ConfigRow<'_>| {
        html! { tr.(severity_class(severity(row))) {
            td.what.key { (text_to_html(&row.comparison.key)) }
            @if fits {
                @for cell in &row.cells { td { (cell_to_html(cell)) } }
            } @else {
                (exceptions_to_html(row))
            }
            @if has_remarks { td.intro { (row.remark()) } }
        } }
    };
    html! {
        p.intro {
            "Effective values."
            @if fits { " Nodes that agree share a column, and odd values are highlighted." }
        }
        (ranked_table(&head, &ranked, MAX_ROWS, to_row))
        (truncation_note(notable.len(), "kraftlens list PATH config-differences"))
    }
}

fn exceptions_to_html(row: &ConfigRow<'_>) -> Html {
    let exceptions = row.exceptions(usize::MAX);
    html! {
        td { (text_to_html(&exceptions.most)) }
        td { @for other in &exceptions.others { div { (text_to_html(other)) } } }
    }
}

fn cell_to_html(cell: &ConfigCell<'_>) -> Html {
    if cell.is_unknown() {
        return html! { span.intro { "unknown" } };
    }

    let value = text_to_html(&cell.text());
    html! {
        @if cell.is_odd { mark { (value) } } @else { (value) }
        @if cell.is_dynamic { " " span.intro { "(dynamic)" } }
    }
}
