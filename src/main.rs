//! The `kraftlens` command.

fn main() -> std::process::ExitCode {
    kraftlens::internal::cli::main()
}
