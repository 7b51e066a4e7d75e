#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| kraftlens_fuzz::targets::preview(data));
