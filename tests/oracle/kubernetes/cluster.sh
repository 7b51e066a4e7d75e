# shellcheck shell=bash disable=SC2154
# A real Kubernetes with one node, for `run`, which sets $here, $tools and $work.
#
# It lives in namespaces of its own, so it cannot change the cgroups, sysctls or network of the
# machine, and nothing outside can connect to it.

# What uid 0 of the node is on this machine.
first_uid=200000

# Unpacks the programs into $tools, once. No package is installed.
fetch_tools() (
  [ ! -f "$tools/.done" ] || exit 0
  mkdir -p "$work/download/lists/partial"
  cd "$work/download" || exit

  micromamba create -q -y -r "$PWD/mamba" -p "$tools" --override-channels -c conda-forge \
    kubernetes-{server,node,client}=1.34 etcd
  apt=(apt-get -qq -o Dir::State::Lists="$PWD/lists" -o Dir::Cache="$PWD")
  "${apt[@]}" update
  "${apt[@]}" -o APT::Sandbox::User=root download \
    containerd runc containernetworking-plugins busybox-static
  for package in *.deb; do
    dpkg -x "$package" "$tools/debian"
  done
  touch "$tools/.done"
)

kubectl() {
  KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache \
    timeout --foreground 300 nsenter -t "$node_pid" -n "$tools/bin/kubectl" "$@"
}

# Repeats a command until it succeeds.
await() {
  local deadline=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "timed out: $*"
    sleep 2
  done
}

is_node_ready() {
  local query='{.spec.taints}{.status.conditions[?(@.type=="Ready")].status}'
  [ "$(kubectl get node localhost --request-timeout=5s -o "jsonpath=$query")" = True ]
}

start_kubernetes() {
  local holder launcher
  install -d -o $first_uid -g $first_uid "$work"/{logs,volumes,tools}
  install "$here/node" "$work/node"
  cat >"$work/kubeconfig" <<END
apiVersion: v1
kind: Config
current-context: drill
contexts: [{name: drill, context: {cluster: drill, user: admin}}]
users: [{name: admin, user: {token: drill}}]
clusters:
  - {name: drill, cluster: {server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true}}
END

  # Only a process outside can map the uids of a user namespace. Descriptor 8 then keeps it alive.
  unshare --user sleep 60 &
  holder=$!
  await test ! /proc/$holder/ns/user -ef /proc/$$/ns/user
  echo "0 $first_uid 65536" >/proc/$holder/uid_map
  echo "0 $first_uid 65536" >/proc/$holder/gid_map
  exec 8</proc/$holder/ns/user
  kill $holder

  # The node's uids may be unable to reach our directories, so these are mounted for it first.
  # shellcheck disable=SC2016
  local mount='mount --bind "$0" /srv && mount --bind "$1" /srv/tools && shift && cd / && exec "$@"'
  setsid unshare --mount sh -c "$mount" "$work" "$tools" \
    env -i HOME=/run KUBECONFIG=/srv/kubeconfig \
    PATH=/srv/tools/bin:/srv/tools/debian/usr/bin:/srv/tools/debian/usr/sbin:/usr/sbin:/usr/bin \
    nsenter --user=/proc/self/fd/8 unshare -mnpiu --mount-proc --kill-child bash /srv/node \
    </dev/null >"$work/logs/node.log" 2>&1 &
  launcher=$!
  await pgrep -P $launcher -fx 'bash /srv/node'
  node_pid=$(pgrep -P $launcher -fx 'bash /srv/node')
  await is_node_ready
}

stop_kubernetes() {
  [ -n "${node_pid:-}" ] || return 0
  kill "$node_pid" || true
  await test ! -d "/proc/$node_pid"
  node_pid=
}

# load_image NAME DIR: builds DIR/Containerfile, and gives the image to the node.
load_image() {
  local buildah=(buildah --root "$work/images" --runroot "$work/images" --storage-driver vfs)
  "${buildah[@]}" build --quiet --isolation chroot --tag "$1" "$2"
  "${buildah[@]}" push --quiet "$1" "docker-archive:$2.tar:$1"
  nsenter -t "$node_pid" -U -m -p /srv/tools/debian/usr/bin/ctr -n k8s.io \
    images import --snapshotter native - <"$2.tar"
}

# create_volume CLAIM: an empty volume for that claim, in $work/volumes/CLAIM. Like a new ext4 file
# system, it belongs to root and has a lost+found.
create_volume() {
  install -d -o $first_uid -g $first_uid "$work/volumes/$1"
  install -d -o $first_uid -g $first_uid -m 700 "$work/volumes/$1/lost+found"
  kubectl apply -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: default, name: $1}
  local: {path: /srv/volumes/$1}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
END
}
