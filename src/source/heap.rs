//! Hints for the allocator of glibc.

/// Asks Linux to back the next 30 MiB that this thread allocates with huge pages.
///
/// Without them, a quarter of the time to read a large snapshot goes to page faults. An allocator
/// that always uses them would add more than 10 MiB to every small run, so they are requested only
/// for large inputs.
///
/// This is only a hint. It advises a large block and frees it again, and relies on glibc to serve
/// the following allocations from that block.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[expect(unsafe_code, reason = "there is no safe way to advise memory of the heap")]
pub(crate) fn prepare_heap() {
    /// Just below the largest block that glibc takes from a heap (M_MMAP_THRESHOLD in mallopt(3)).
    const BLOCK_BYTES: usize = 30 << 20;
    const HUGE_PAGE_BYTES: usize = 2 << 20;

    // glibc maps the first block of this size separately. Once that is freed, it uses the heap.
    for _ in 0..2 {
        let mut block: Vec<u8> = Vec::new();
        if block.try_reserve_exact(BLOCK_BYTES).is_err() {
            return;
        }

        let padding = block.as_ptr().align_offset(HUGE_PAGE_BYTES);
        let Some(aligned) = block.spare_capacity_mut().get_mut(padding..) else { return };
        // SAFETY: the range is inside `block`, and this advice does not change its contents.
        unsafe { libc::madvise(aligned.as_mut_ptr().cast(), aligned.len(), libc::MADV_HUGEPAGE) };
    }
}

/// The static binary's allocator asks for huge pages itself, and other systems have no such hint.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) fn prepare_heap() {}

/// Returns the free pages of all heaps to the system. glibc has a heap for each thread, so what one
/// large task has freed is otherwise of no use to the next one.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[expect(unsafe_code, reason = "the standard library has no such call")]
pub(crate) fn release_free_pages() {
    // SAFETY: it takes no pointer, and touches only memory that is not allocated.
    unsafe { libc::malloc_trim(0) };
}

/// The other allocators do that by themselves.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) fn release_free_pages() {}
