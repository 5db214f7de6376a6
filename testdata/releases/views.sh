#!/bin/sh
# Made views.tar.gz with aergo 0.7, in which aergo's dialect could still define views and checks:
#
#	go test -c -o /tmp/views/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/views.sh /tmp/views/aergo
#
# The repository shop has views and checks of both dialects, and views on views of the other one. The folder answers has
# what 0.7 printed for each view, in each dialect. It is never made again: later releases must give these answers.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC
own() { "$aergo" -C shop -q sql --dialect aergo "$@"; }
postgres() { "$aergo" -C shop -q sql --dialect postgres "$@"; }

"$aergo" -q init shop
own "CREATE TABLE items (id INTEGER PRIMARY KEY, name TEXT, n INTEGER, CHECK (n / 2 <> 4.5));
	INSERT INTO items VALUES (1, 'Pen', 7), (2, 'pad', 4), (3, 'Ink', NULL)"
"$aergo" -C shop -q schema items --check 'n / 4 < 5.2'
postgres "CREATE TABLE boxes (id int PRIMARY KEY, n int CHECK (n / 2 <> 5)); INSERT INTO boxes VALUES (1, 7), (2, 9)"

# One query, which the dialects answer differently: division, LIKE, and the place of NULL.
query="SELECT id, n / 2 AS half, name LIKE 'p%' AS small, rank() OVER (ORDER BY n) AS place FROM items"
own "CREATE VIEW own AS $query"
postgres "CREATE VIEW pg AS $query"
own "CREATE VIEW own_on_pg AS SELECT id, half, half / 2 AS quarter FROM pg"
postgres "CREATE VIEW pg_on_own AS SELECT id, half, place / 2 AS pair FROM own"
own "CREATE VIEW own_on_pg_on_own AS SELECT id, half, pair, id / 2 AS part FROM pg_on_own"
postgres "CREATE VIEW pg_on_own_on_pg AS SELECT id, quarter, id / 2 AS part FROM own_on_pg"
own "CREATE VIEW own_on_both AS SELECT id, own.half - pg.half AS rest, boxes.n / 2 AS box FROM own JOIN pg USING (id) JOIN boxes USING (id)"
"$aergo" -C shop -q commit -m Views

mkdir answers
for dialect in own postgres; do
	for view in own pg own_on_pg pg_on_own own_on_pg_on_own pg_on_own_on_pg own_on_both; do
		echo "SELECT * FROM $view ORDER BY id;"
	done | $dialect --format csv > answers/$dialect.csv
done

tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/views.tar.gz" home/keys shop answers
