# Shared by .ci/run and .ci/soak.
set -uo pipefail
cd "$(dirname "$0")/.."
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# Short processes spend most of their time in the JIT compiler, which is faster when .NET need not map its code twice.
export DOTNET_EnableWriteXorExecute=0
# Each part writes NAME.log there, and NAME.failed if it fails.
results=$PWD/artifacts/$(basename "$0")/$(date +%Y%m%d-%H%M%S)
export PATH=$PATH:$PWD/artifacts/rclone/bin:$PWD/artifacts/actionlint/bin

# For the SDK's tools: they end before profiles of their methods would pay, and make much garbage.
sdk() { DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x400 DOTNET_GCgen0size=0x10000000 "$@"; }

# A developer's machine is changed only on request.
may_change_system() { [ "${CI:-}" = true ] || [ "${DYNAMO_INSTALL:-}" = 1 ]; }

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else may_change_system && sudo -n -E env "PATH=$PATH" "$@"; fi; }

# Tests that miss a tool are skipped, and say why. Debian starts the services that it installs, unless a policy says no.
install_packages() {
  may_change_system || { echo "skipped: $* is not installed; DYNAMO_INSTALL=1 lets this script install it"; return; }
  as_root sh -c '
    policy=/usr/sbin/policy-rc.d
    [ -e $policy ] || { printf "#!/bin/sh\nexit 101\n" >$policy; chmod +x $policy; trap "rm $policy" EXIT; }
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"
  ' - "$@" || echo "skipped: could not install $*"
}

# install_from_conda PROGRAM: installs it into artifacts/PROGRAM, unless it is on the PATH.
install_from_conda() {
  command -v "$1" || micromamba create -y -q -p "$PWD/artifacts/$1" -c conda-forge "$1" \
    || echo "skipped: could not install $1"
}

install_tools() {
  command -v chromium chromium-browser google-chrome || install_packages chromium
  # The tests of backups on S3 need rclone's server, which Debian's version lacks.
  install_from_conda rclone
  install_from_conda actionlint
}

# Tests of processes run what users run, which also starts in half the time.
publish() {
  export DYNAMO_PROGRAMS=$PWD/artifacts/published
  sdk dotnet publish Dynamo.Cli -c Release -v q -o "$DYNAMO_PROGRAMS"
}

# projects_with LEVEL: the folders of the projects that have tests of that level.
projects_with() {
  grep -rlE --include='*.cs' --include='*.csproj' "Trait\(\"Level\", \"$1\"\)|<DefaultTestLevel>$1<" tests \
    | cut -d/ -f1,2 | sort -u
}

# run_tests LEVEL PROJECT...
run_tests() {
  local project status=0
  for project in "${@:2}"; do
    DYNAMO_TESTS=$1 dotnet test "$project" -c Release --no-build ${filter:+--filter "$filter"} \
      --logger trx --results-directory "$results" || status=1
  done
  return $status
}

# part NAME COMMAND...: prints its summary when it has ended, and its whole output if it fails.
part() {
  local log=$results/$1.log began=$SECONDS
  mkdir -p "$results"
  if "${@:2}" >"$log" 2>&1 </dev/null; then
    echo "== $1 passed in $((SECONDS - began)) s"
    grep -E '^(Passed!|Skipped!|skipped:|endurance:|searching |[0-9]+ (runs|worlds),|[0-9]+ of [0-9]+ cases)' "$log" || true
  else
    touch "$results/$1.failed"
    echo "== $1 FAILED after $((SECONDS - began)) s"
    grep -v ', 0 faults$' "$log"
    return 1
  fi
}

# Waits for all parts, prints "N passed, N failed", and exits. A part that counts no tests itself counts as one.
finish() {
  wait
  local log passed=0 failed=0 count
  echo "== the slowest tests"
  .ci/slowest "$results" 15
  echo "== $((SECONDS / 60)) min $((SECONDS % 60)) s; logs are in $results"
  total() { grep -oE "$1: +[0-9]+," "$log" | awk '{ n += $2 } END { print n + 0 }'; }
  for log in "$results"/*.log; do
    count=$(total Passed)
    if [ -e "${log%.log}.failed" ]; then
      passed=$((passed + count)) count=$(total Failed)
      failed=$((failed + (count ? count : 1)))
    else
      passed=$((passed + (count ? count : 1)))
    fi
  done
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}

# Background jobs of a script ignore Ctrl+C, and hand that on to the programs under test. Job control prevents both.
lane() { set -m; "$@" & set +m; }
trap 'for job in $(jobs -p); do kill -- "-$job"; done 2>/dev/null; exit 130' INT TERM
