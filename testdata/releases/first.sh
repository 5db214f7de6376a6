#!/bin/sh
# Makes first.tar.gz with aergo 0.1, commit 29aee63:
#
#	go test -c -o /tmp/first/aergo ./cmd/aergo     # there; the tests' program has a clock of its own
#	testdata/releases/first.sh /tmp/first/aergo
#
# In it are a repository, ledger, that has had work of all sorts, a clone of it, mine, whose remote it is, and
# the keys of their owners, who are nobody else's. It is not made again: what was written then has to be read
# for ever.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC
aergo() { "$aergo" -q "$@" >> "$work/said"; }

rows() { # rows FIRST LAST: as CSV
	echo id,name,stock,price
	seq "$1" "$2" | while read -r i; do echo "p$i,Part $i,$((i * 7 % 40)),$((i * 13 % 90)).50"; done
}

# What is there at the beginning, and who may do what.
aergo init ledger
cd ledger
aergo schema parts id=text name=text stock=integer price=decimal --key id
rows 1 40 > ../parts.csv
aergo import ../parts.csv --table parts
aergo commit -m 'Forty parts'
aergo apply - <<'LINES'
{"op":"put","table":"notes","key":"list","fields":{"tags":["a","b","c"],"seen":0,"by":"ada"}}
{"op":"put","table":"notes","key":"old","fields":{"by":"ada","seen":1}}
{"tx":[{"op":"put","table":"notes","key":"one","fields":{"n":1}},{"op":"put","table":"notes","key":"two","fields":{"n":2}}]}
LINES
aergo commit -m 'Notes'
aergo tag v1 -m 'As it began'
for who in ben cyd; do AERGO_IDENTITY=$who "$aergo" -q directory key > ../$who.key; done
aergo directory add ben --key "$(cat ../ben.key)" --role staff --grant write
aergo directory add cyd --key "$(cat ../cyd.key)"
aergo directory grant cyd propose 'cyd-*'
aergo directory grant anyone read

# Two branches that contradict master: one is merged with exclusions, one with a side that wins.
for branch in field shop; do
	aergo checkout -b $branch v1
	aergo put parts p1 price=1.25 name="Part 1 of $branch"
	aergo incr parts p2 stock=5
	aergo put parts p3 price=3.25
	aergo commit -m "Prices of $branch"
	aergo del parts p4
	aergo apply - <<LINES
{"op":"append","table":"notes","key":"list","fields":{"tags":"$branch"}}
{"tx":[{"op":"put","table":"notes","key":"one","fields":{"n":10},"exact":true},{"op":"incr","table":"notes","key":"two","fields":{"n":1}}]}
{"op":"put","table":"notes","key":"old","fields":{"by":"$branch"}}
LINES
	aergo commit -m "Notes of $branch" --as ben
done
aergo checkout master
aergo put parts p1 price=1.75
aergo incr parts p2 stock=-3
aergo put parts p4 stock=9
aergo apply - <<'LINES'
{"op":"put","table":"notes","key":"one","fields":{"n":11}}
{"op":"del","table":"notes","key":"old"}
LINES
aergo commit -m 'Prices'
aergo merge field
aergo merge shop --dry-run
aergo checkout -b ours
aergo merge shop --ours
aergo checkout -b theirs master
aergo merge shop --theirs -m 'The shop knows'
aergo checkout master

# What was excluded is replayed, given up, or stays open.
"$aergo" excluded list --json > ../excluded
tx() { sed -n "$1s/.*\"tx\":\"\([0-9a-f.]*\)\".*/\1/p" ../excluded; }
aergo excluded replay "$(tx 1)" --set price=1.50
aergo excluded drop "$(tx 2)"

# Single transactions and whole blocks go elsewhere and back.
aergo checkout -b picked v1
aergo cherry-pick field~1
aergo revert HEAD
aergo checkout master

# Merge logic, built in and of one's own.
cat > ../rules.sql <<'RULES'
-- Both sides count from the same stock.
on parts.stock: ours + theirs - base;
on parts.price: (SELECT max(p) FROM (SELECT ours AS p UNION SELECT theirs));
on *: exclude('people decide this');
RULES
aergo contract set stock ../rules.sql
aergo commit -m 'Rules'
aergo branch counted --merge-logic=stock
aergo branch total --merge-logic=sum
aergo checkout -b count
aergo put parts p10 stock=40 price=2.00
aergo commit -m 'Counted'
aergo checkout -b named
aergo put parts p10 name=Ten
aergo commit -m 'Named'
for branch in counted total; do
	aergo checkout $branch
	aergo put parts p10 stock=35 price=3.00 name='No 10'
	aergo commit -m 'Sold'
	aergo merge count
done
aergo checkout counted
aergo merge named
aergo checkout master

# A clone by somebody else, with work that has come back and work that has not.
cd ..
AERGO_IDENTITY=ben aergo clone ledger mine
cd mine
export AERGO_IDENTITY=ben
aergo put parts p20 stock=1
aergo commit -m 'From the clone'
aergo push
aergo incr parts p21 stock=2
aergo commit -m 'Not pushed'
aergo put parts p22 stock=3
cd ../ledger
export AERGO_IDENTITY=ada
aergo put parts p21 price=7.00
aergo commit -m 'Not pulled'
aergo put parts p30 stock=0
aergo put parts p31 stock=0
aergo undo

# What is submitted and accepted is in no block when the daemon dies.
"$aergo" daemon --root .. --listen 127.0.0.1:0 --log-level error --ready-file ../addresses &
daemon=$!
until [ -s ../addresses ]; do sleep 0.1; done
echo '{"op":"put","table":"parts","key":"p40","fields":{"stock":100}}' | "$aergo" submit - --json > ../receipt
kill -KILL $daemon
grep -q '"state":"accepted"' ../receipt
wait $daemon || true

cd ..
rm -f ledger/.aergo/daemon.sock mine/.aergo/daemon.sock
sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/first.tar.gz" home/keys ledger/.aergo mine/.aergo
ls -l "$here/first.tar.gz"
