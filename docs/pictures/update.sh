#!/bin/sh
# Redraws the SVG pictures and the animation in this directory from the browser's real screens.
# The keys that lead to each screen are in src/tui/tests/pictures.rs.
set -eu
cd "$(dirname "$0")/../.."
KRAFTLENS_REWRITE=1 cargo test --lib tui::tests::pictures
