#!/bin/sh
# Runs scenarios.py with a network and a /mnt of its own. See README.md.
set -e
here=$(dirname "$0")
# This fetches the jars while there is still a network.
"$here/../oracle/run" programs </dev/null
exec unshare --net --mount --uts sh -c \
  'ip link set lo up && hostname localhost && mount -t tmpfs none /mnt && exec python3 -B "$@"' \
  sh "$here/scenarios.py" "$@"
