#![no_main]

libfuzzer_sys::fuzz_target!(init: kraftlens_fuzz::one_thread(), |data: &[u8]| {
    kraftlens_fuzz::targets::image(data)
});
