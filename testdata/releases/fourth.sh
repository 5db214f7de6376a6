#!/bin/sh
# Makes fourth.tar.gz with aergo 0.4, whose blocks are of edition 3:
#
#	go test -c -o /tmp/fourth/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/fourth.sh /tmp/fourth/aergo
#
# It has a repository, ledger, with working files and unfinished work of many kinds; a clone of it, mine; a linked
# ledger, acme; an encrypted repository, vault; and their owners' keys, which serve nothing else. It is never made
# again: later releases must read these files.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
server=
trap 'kill $server 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC
aergo() { "$aergo" -q "$@" >> "$work/said"; }

# Working files, a contract, and a private file.
aergo init ledger
cd ledger
{ echo 'id;name;stock;price'; seq 6 | sed 's/.*/p&;Part &;10;20,50/'; } > parts.csv
aergo add parts.csv
aergo schema parts --counter stock --check 'stock >= 0'
aergo sql "CREATE TABLE racks (id TEXT PRIMARY KEY, size INTEGER); INSERT INTO racks VALUES ('low', 3); ALTER TABLE racks RENAME TO shelves"
aergo export shelves -o shelves.xlsx
aergo add shelves.xlsx
cat > ../desk.sql <<'SQL'
CREATE TABLE visits (who TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION visit() USES (WRITE visits, CALLER) AS INSERT INTO visits (who) VALUES (caller()); END;
SQL
aergo contract set desk ../desk.sql
aergo directory add ben --key "$("$aergo" -q directory key ben)" --grant write --role finance
echo 'Salaries' | aergo file put - --to pay.txt --readers @finance
aergo commit -m 'Six parts'
aergo tag v1 -m 'As it began'

# An approved proposal for a protected branch.
aergo branch release
aergo proposals rule release --approvals 1 --from @finance
aergo checkout -b offer release
aergo put parts p1 name=Offer
aergo commit -m Offer
aergo propose --into release
aergo proposals approve 1 --as ben

# Conflicts in a cell, between two new rows, and in the schema.
aergo checkout -b shop v1
aergo put parts p4 price=15 stock=9
aergo put parts p7 name=Bolt stock=1 price=1
aergo schema shelves --rename size=width
aergo commit -m 'From the shop' --as ben
aergo checkout master
aergo put parts p4 price=24 stock=8
aergo put parts p7 name=Nut stock=2 price=2
aergo schema shelves --rename size=depth
aergo commit -m 'From the office'
aergo merge shop

# A link with a complete quote.
aergo init ../acme
aergo -C ../acme sql "CREATE TABLE rates (id TEXT PRIMARY KEY, rate DECIMAL); INSERT INTO rates VALUES ('eur', 1.10)"
aergo -C ../acme commit -m Rates
aergo link add acme ../acme
aergo quote acme rates
aergo commit -m 'A quote'

# Ben's clone has a commit that is not pushed, and an uncommitted call.
cd ..
export AERGO_IDENTITY=ben
aergo clone ledger mine
aergo -C mine put parts p6 stock=4
aergo -C mine commit -m 'Not pushed'
aergo -C mine call desk.visit
export AERGO_IDENTITY=ada

# An encrypted repository.
aergo init vault
aergo -C vault put staff ada pay=100
aergo -C vault commit -m Staff
aergo -C vault encryption on

# A stash, an undone operation, an uncommitted change, and an edit of a file that is not added.
cd ledger
aergo put parts p2 stock=0
aergo stash
aergo put parts p3 name=Mistake
aergo undo
aergo incr parts p3 stock=2
echo 'p8;Washer;5;0,10' >> parts.csv

# The daemon dies after it has accepted a submission, and before that is in a block.
"$aergo" daemon --root .. --listen 127.0.0.1:0 --log-level error --ready-file ../addresses &
server=$!
until [ -s ../addresses ]; do sleep 0.1; done
echo '{"op":"put","table":"parts","key":"p5","fields":{"name":"Five"}}' | "$aergo" submit - --json > ../receipt
kill -KILL $server
grep -q '"state":"accepted"' ../receipt
wait $server || true

cd ..
rm -f ./*/.aergo/daemon.sock
sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/fourth.tar.gz" home/keys ledger mine acme vault
ls -l "$here/fourth.tar.gz"
