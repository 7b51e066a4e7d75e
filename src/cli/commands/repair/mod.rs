//! `recover` and `apply`: a plan that brings a cluster back, and carrying it out on one node.

pub(crate) mod apply;
pub(crate) mod recover;

use crate::base::text::Escaped;
use crate::cli::outcome::{CommandResult, Outcome};
use crate::cli::output::console::Console;
use crate::recover::Refusal;

fn refuse(refusal: &Refusal, console: &mut Console<'_>) -> CommandResult {
    console.out.flush()?;
    writeln!(console.err, "kraftlens: {}\nhint: {}", Escaped(&refusal.message), Escaped(&refusal.hint))?;
    Ok(Outcome::failed())
}
