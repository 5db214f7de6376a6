#!/bin/sh
# Makes instant.tar.gz with aergo 0.7, whose engine instant had no rotating leaders:
#
#	testdata/releases/instant.sh PATH_OF_AERGO_0.7
#
#	srv/stock   the stopped node of such a network, with its journal
#	linked      a ledger that links it, and has quoted a row
#	trust.json  what network init printed, with the hash of the founding delegates
#
# It also has the keys, which serve nothing else. It is never made again: later releases must read these files.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
server=
trap 'kill $server 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC
aergo() { "$aergo" -q "$@" >> "$work/said"; }

aergo init srv/stock
aergo -C srv/stock sql "CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER)"
aergo -C srv/stock commit -m Accounts
"$aergo" -C srv/stock network init --engine instant --json > trust.json
"$aergo" daemon --root srv --listen 127.0.0.1:0 > /dev/null 2>&1 < /dev/null &
server=$!
aergo -C srv/stock network status --until ready --wait 1m
for balance in 1 2 3; do
	aergo -C srv/stock put accounts ada balance=$balance
	aergo -C srv/stock commit -m "Balance $balance"
done
aergo -C srv/stock prove master accounts ada --wait 1m -o "$work/ada.proof"

aergo init linked
aergo -C linked link add stock ../srv/stock
aergo -C linked quote stock accounts ada
aergo -C linked commit -m Quote
kill $server
wait $server || true

sed -i "s|$work|/srv|g" linked/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/instant.tar.gz" home/keys srv/stock linked trust.json
ls -l "$here/instant.tar.gz"
