//! The `kraftlens` command.

// musl's allocator has one lock for all threads, which halves the speed of reading.
#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    kraftlens::internal::cli::main()
}
