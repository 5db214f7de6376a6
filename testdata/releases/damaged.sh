#!/bin/sh
# Makes damaged.tar.gz with aergo 0.3: testdata/releases/damaged.sh AERGO
#
# It holds a repository, shop, in which merges by that release have made two tables unreadable, on the branches
# master and copy. The tag sound is from before the damage. The key of its owner is used nowhere else.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC
aergo() { "$aergo" -q "$@"; }

aergo init shop
cd shop
aergo sql "CREATE TABLE stock (id INTEGER PRIMARY KEY, qty INTEGER NOT NULL); INSERT INTO stock VALUES (1, 5)"
aergo sql "CREATE TABLE parts (id INTEGER PRIMARY KEY, a TEXT, b TEXT); CREATE INDEX i ON parts (a, b)"
aergo commit -m Tables
aergo tag sound
aergo branch other

aergo schema stock --rename qty=count
aergo sql "DROP INDEX i; CREATE INDEX i ON parts (a)"
aergo commit -m Count
aergo checkout other
aergo schema stock --rename qty=amount
aergo sql "DROP INDEX i; CREATE INDEX i ON parts (b)"
aergo commit -m Amount
aergo checkout master
aergo merge other
aergo branch copy

cd ..
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/damaged.tar.gz" home/keys shop
ls -l "$here/damaged.tar.gz"
