# shellcheck shell=bash
# For the tests that run in a sandbox. Any command that fails ends the test.
set -eu
[ -n "${IN_SANDBOX:-}" ] || { echo "This test changes the system. Run it with ctest, which makes a sandbox."; exit 1; }
trap 'echo "$0:$LINENO: failed"' ERR
cd /tmp

fail() { echo "$0:${BASH_LINENO[-2]}: $*"; exit 1; }

# expect PATTERN COMMAND...: the command must succeed, and its output must match.
expect() {
  local output
  output=$("${@:2}" 2>&1) || fail "${*:2} failed: $output"
  # shellcheck disable=SC2053
  [[ "$output" == $1 ]] || fail "${*:2}: expected $1, got: $output"
}

not() { ! "$@"; }

eventually() {
  local deadline=$((SECONDS + 60))
  until "$@" &>/dev/null; do
    [ $SECONDS -lt $deadline ] || fail "timed out: $*"
    sleep 0.05
  done
}
