//! Lists the controllers, including decommissioned ones, and each broker's static configs.
//!
//!     cargo run --example list_nodes -- sample-snapshots/demo/controller-3001

use kraftlens::{Image, Log, LogOptions, NodeId, State, escape};
use std::error::Error;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::process::ExitCode;

fn main() -> ExitCode {
    let Err(error) = run() else { return ExitCode::SUCCESS };
    // The reader has seen enough, as in `| head`.
    if error.downcast_ref().is_some_and(|e: &io::Error| e.kind() == io::ErrorKind::BrokenPipe) {
        return ExitCode::SUCCESS;
    }
    let _ = writeln!(io::stderr(), "error: {error}");
    ExitCode::from(2)
}

fn run() -> Result<(), Box<dyn Error>> {
    let paths: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [path] = paths.as_slice() else { return Err("usage: list_nodes PATH".into()) };
    let state = State::read(Log::open(path, &LogOptions::default())?.into());
    // A damaged log still gives an image, but it may lack the latest registrations.
    if let Some(defect) = state.damage().next() {
        return Err(format!("{}: {}", defect.location, defect.summary).into());
    }

    let mut out = BufWriter::new(io::stdout().lock());
    print_controllers(&mut out, state.image())?;
    print_static_configs(&mut out, state.image())?;
    Ok(out.flush()?)
}

fn print_controllers(out: &mut impl Write, image: &Image) -> io::Result<()> {
    let controllers = image.cluster().controllers();
    if controllers.is_empty() {
        writeln!(out, "no controllers are registered")?;
    }

    let voters = image.quorum().voter_ids();
    for (id, controller) in controllers {
        write!(out, "controller {id}: registered")?;
        if voters.contains(&NodeId(*id)) {
            write!(out, ", voter")?;
        }
        if controller.is_decommissioned() {
            write!(out, ", decommissioned")?;
        }
        writeln!(out)?;
    }
    Ok(())
}

fn print_static_configs(out: &mut impl Write, image: &Image) -> io::Result<()> {
    for id in image.cluster().brokers().keys() {
        // Not reported, null and empty are three different things.
        let Some(configs) = image.static_configs(*id) else {
            writeln!(out, "broker {id}: static configs not reported")?;
            continue;
        };
        for (key, value) in configs {
            match value {
                // A secret prints as [redacted].
                Some(value) => writeln!(out, "broker {id}: {}={value}", escape(&key))?,
                None => writeln!(out, "broker {id}: {} is null", escape(&key))?,
            }
        }
    }
    Ok(())
}
