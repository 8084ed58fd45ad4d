# Shared by the commands in this folder. Each prepares with network access, then runs itself again in new network, mount
# and PID namespaces, whose processes end with it. They need root on Debian or Ubuntu.
set -eEuo pipefail
trap 'echo "failed at ${BASH_SOURCE[0]}:$LINENO: $BASH_COMMAND" >&2' ERR
self=$(realpath "$0")
root=$(realpath "$(dirname "$self")/../..")
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

step() { echo "== $1 ($(date +%T))"; }
fail() { echo "$1" >&2; exit 1; }
skip() { echo "skipped: ${self##*/} $1" >&2; exit 77; }

await() {
  local end=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "not within five minutes: $*"
    sleep 1
  done
}

install_packages() {
  [ "$(dpkg-query -W -f '${db:Status-Status}\n' "$@" 2>&1 | sort -u)" != installed ] || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "$@" >/dev/null
}

# Usage: block_of PAGE TEXT. Prints the first block of code in docs/operate/PAGE that has the text.
block_of() {
  awk -v text="$2" '/^```/ { if (open && index(block, text)) { printf "%s", block; found = 1; exit } open = !open; block = ""; next }
    { block = block $0 "\n" } END { exit !found }' "$root/docs/operate/$1" || fail "$1 has no block with '$2'"
}

# Runs such a block in this shell.
follow() {
  local block
  block=$(block_of "$@")
  eval "$block"
}

# Usage: responds STATUS ARGUMENTS_OF_CURL...
responds() { [ "$(curl -sS -o /dev/null -m 20 -w '%{http_code}' "${@:2}")" = "$1" ]; }

dotnet_root() { dirname "$(realpath "$(command -v dotnet)")"; }

# Copies the programs from DYNAMO_PROGRAMS, or publishes them.
programs_to() {
  if [ -n "${DYNAMO_PROGRAMS:-}" ]; then cp -r "$DYNAMO_PROGRAMS" "$1"
  else dotnet publish "$root/Dynamo.Cli" -c Release -v q -o "$1"; fi
  chmod -R a+rX "$1"
}

# A bridge for containers, whose names resolve only through ./hosts.
make_network() {
  mount -t tmpfs none /run
  mount -t tmpfs none /dev/shm
  printf 'hosts: files\npasswd: files\ngroup: files\n' >nsswitch
  mount --bind nsswitch /etc/nsswitch.conf
  ip link add br0 address 02:00:00:00:00:01 up type bridge
  ip address add 192.0.2.1/24 dev br0
}

# A command redefines this to remove what outlives its namespaces. It runs at every exit.
clean_up() { :; }

finish() {
  local status=$?
  clean_up
  if ((status == 0 || status == 77)); then rm -rf "$work"; else echo "logs: $work" >&2; fi
}

# Calls the command's `prepare`, then its `run` in the folder $work. Exits 77 if this machine cannot run it.
main() {
  if [ -n "${DYNAMO_PLATFORM_WORK:-}" ]; then
    work=$DYNAMO_PLATFORM_WORK
    cd "$work"
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
    ip link set lo up
    echo "127.0.0.1 localhost $HOSTNAME" >hosts
    mount --bind hosts /etc/hosts
    run "$@"
    return
  fi
  local isolate=(unshare --net --pid --mount-proc --kill-child)
  if ! command -v apt-get >/dev/null || ! "${isolate[@]}" true 2>/dev/null; then
    skip "needs apt-get, and root for its namespaces"
  fi
  work=$(mktemp -d)
  chmod 755 "$work"
  trap finish EXIT
  prepare "$@"
  DYNAMO_PLATFORM_WORK=$work "${isolate[@]}" "$self" "$@" </dev/null || exit
  step passed
}
