#!/bin/sh
# Redraws every picture in this directory from the program's real output. It needs Chromium; set
# CHROMIUM if the command has another name.
set -eu
cd "$(dirname "$0")/../.."

# The browser's screens. The keys that lead to each are in src/tui/tests/pictures.rs.
KRAFTLENS_REWRITE=1 cargo test --lib -- --include-ignored tui::tests::pictures

# The demo's report, and a screenshot of its top. Chromium's sandbox does not work in most
# containers, and the page is our own.
KRAFTLENS_REWRITE=1 cargo test --test it -- --include-ignored demo_report_is_current
"${CHROMIUM:-chromium}" --headless --no-sandbox --hide-scrollbars --window-size=1040,900 \
    --screenshot=docs/pictures/report.png docs/demo-report.html
