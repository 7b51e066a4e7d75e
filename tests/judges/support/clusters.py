"""The files of a cluster: NODE/server.properties, NODE/data and hosts."""

import re
import shutil
import subprocess


def nodes(cluster, prefix=""):
    """Returns the directories of the nodes whose names start with the prefix, sorted."""
    return sorted(file.parent for file in cluster.glob(prefix + "*/server.properties"))


def setting(node, key):
    """Returns a value from the node's server.properties, or None."""
    found = re.search(f"(?m)^{key}=(.*)", (node / "server.properties").read_text())
    return found[1] if found else None


def roles(node):
    return setting(node, "process.roles")


def disks(node):
    """Returns the node's log directories, including a separate one for the metadata."""
    paths = setting(node, "log.dirs").split(",")
    if metadata_path := setting(node, "metadata.log.dir"):
        paths.append(metadata_path)
    return [node.parent / path for path in paths]


def metadata(node):
    return node / "data" / "__cluster_metadata-0"


def write_hosts(cluster, names):
    """Writes the only host names that resolve while Drill.java runs the cluster."""
    (cluster / "hosts").write_text("".join(f"127.0.0.1 {name}\n" for name in names))


def copy(source, target):
    """Copies a directory with its timestamps, over any files that the target already has."""
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["cp", "-aT", "--sparse=always", source, target], check=True)


def remove(path):
    """Removes a file or a directory, if it exists."""
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)
