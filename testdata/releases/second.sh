#!/bin/sh
# Makes second.tar.gz with aergo 0.2, commit b6b4d57, whose blocks are of edition 1:
#
#	go test -c -o /tmp/second/aergo ./cmd/aergo    # there; the tests' program has a clock of its own
#	testdata/releases/second.sh /tmp/second/aergo
#
# In it are a repository, ledger, with disputes of all kinds, open and decided, a clone of it, mine, whose
# remote it is, and the keys of their owners, who are nobody else's. It is not made again: what was written
# then has to be read for ever.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC
aergo() { "$aergo" -q "$@" >> "$work/said"; }

tx() { # tx KEY: the open transaction that is left out at a row
	"$aergo" excluded list --json | grep "\"$1\"" | sed 's/.*"tx":"\([0-9a-f.]*\)".*/\1/'
}

# What is there at the beginning: each part costs 20, and 20 are in each fund and in Ada's account.
aergo init ledger
cd ledger
aergo schema parts id=text name=text stock=integer price=integer --key id
{ echo id,name,stock,price; seq 30 | sed 's/.*/p&,Part &,10,20/'; } > ../parts.csv
aergo import ../parts.csv --table parts
aergo schema funds id=text balance=integer --key id --check 'balance >= 0'
aergo put funds till balance=20
aergo put funds safe balance=20
aergo schema shelves id=text size=integer --key id
echo '{"op":"put","table":"notes","key":"list","fields":{"tags":["red","blue"]}}' | aergo apply -
aergo commit -m 'Thirty parts'
cat > ../bank.sql <<'SQL'
CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INTEGER NOT NULL) CLOSED;
CREATE FUNCTION open(account TEXT, amount INTEGER) AS
  INSERT INTO accounts (id, balance) VALUES (account, amount);
END;
CREATE FUNCTION transfer(sender TEXT, receiver TEXT, amount INTEGER) AS
  REQUIRE (SELECT balance FROM accounts WHERE id = sender) >= amount ELSE 'there is not enough';
  UPDATE accounts SET balance = balance - amount WHERE id = sender;
  UPDATE accounts SET balance = balance + amount WHERE id = receiver;
  EMIT paid(sender, receiver, amount);
END;
SQL
cat > ../rules.sql <<'SQL'
-- Both sides count from the same stock.
on parts.stock: ours + theirs - base;
on *: exclude('people decide this');
SQL
aergo contract set bank ../bank.sql
aergo contract set stock ../rules.sql
aergo commit -m 'Contracts'
aergo call bank.open ada 20
aergo call bank.open shop 0
aergo call bank.open rent 50
aergo commit -m 'Three accounts'
long=$(yes 'All work and no play.' | head -n 5000 | tr '\n' ' ')
echo "{\"op\":\"put\",\"table\":\"notes\",\"key\":\"long\",\"fields\":{\"text\":\"${long}The end.\"}}" |
	aergo apply -
echo 'Open from nine to five.' | aergo file put - --to hours.txt
aergo commit -m 'A long value and a file'
aergo tag v1 -m 'As it began'
AERGO_IDENTITY=ben "$aergo" -q directory key > ../ben.key
aergo directory add ben --key "$(cat ../ben.key)" --grant write
aergo directory grant anyone read

# Disputes that are decided: p11 by an edit, p12 by a drop, p13 by a replay with another value, the safe by
# a replay as it is, p14 by --ours and p15 by --theirs.
aergo checkout -b field v1
for part in p11 p12 p13; do aergo put parts $part price=15; done
aergo incr funds safe balance=-15
aergo commit -m 'From the field' --as ben
aergo checkout -b refused v1
aergo put parts p14 price=15
aergo commit -m 'Refused' --as ben
aergo checkout -b taken v1
aergo put parts p15 price=15
aergo commit -m 'Taken' --as ben
aergo checkout master
for part in p11 p12 p13 p14 p15; do aergo put parts $part price=24; done
aergo incr funds safe balance=-12
aergo commit -m 'Dearer'
aergo merge field
overdraft=$(tx safe)
aergo put parts p11 price=18
aergo incr funds safe balance=30
aergo commit -m 'In between, and money for the safe'
aergo excluded drop "$(tx p12)"
aergo excluded replay "$(tx p13)" --set price=19
aergo excluded replay "$overdraft"
aergo merge refused --ours
aergo merge taken --theirs
aergo tag decided

# Disputes that stay open. The shop has one with a third branch, about p6, which master inherits.
aergo checkout -b third v1
aergo put parts p6 price=33
aergo commit -m 'A third price'
aergo checkout -b shop v1
aergo put parts p1 price=15
aergo del parts p2
aergo put parts p3 price=15
aergo put parts p6 price=15
aergo put parts new name=Bolt price=5
aergo incr parts p7 stock=5
aergo incr funds till balance=-15
aergo schema shelves size=decimal
aergo apply - <<'LINES'
{"tx":[{"op":"put","table":"parts","key":"p4","fields":{"price":15}},{"op":"incr","table":"parts","key":"p5","fields":{"stock":1}}]}
{"op":"append","table":"notes","key":"list","fields":{"tags":"green"}}
LINES
aergo commit -m 'From the shop' --as ben
aergo call bank.transfer ada shop 15
aergo commit -m 'Shopping'
aergo merge third
aergo checkout master
aergo put parts p1 price=24
aergo put parts p2 price=24
aergo del parts p3
aergo put parts p4 price=24
aergo put parts new name=Screw price=5
aergo incr parts p7 stock=-3
aergo incr funds till balance=-12
aergo call bank.transfer ada rent 12
aergo schema shelves size=text
echo '{"op":"remove","table":"notes","key":"list","fields":{"tags":"red"}}' | aergo apply -
aergo commit -m 'From the office'
aergo merge shop
aergo tag open

# Branches that are not merged yet, with work on those cells: one that has seen none of it, three that have
# gone on since they were merged, one that has seen the disputes and decides two, and one that has merged
# them beside work of its own, and so has the values from before both sides.
aergo checkout -b late v1
for part in p1 p2 p3 p11 p12 p14 p15; do aergo put parts $part price=30; done
aergo incr funds till balance=-2
aergo commit -m 'Late' --as ben
aergo call bank.transfer rent ada 10
aergo commit -m 'Money back'
aergo checkout shop
aergo put parts p1 price=16
aergo commit -m 'Not as cheap' --as ben
aergo checkout third
aergo put parts p6 price=34
aergo commit -m 'Another third price'
aergo checkout field
aergo put parts p12 price=16
aergo put parts p13 price=16
aergo commit -m 'From the field again' --as ben
aergo checkout -b deciding open
aergo put parts p1 price=21
aergo commit -m 'In between'
aergo excluded drop "$(tx new)"
aergo checkout -b beside decided
aergo put parts p8 price=8
aergo commit -m 'Another row'
aergo merge open

# Two that have merged each other crosswise, and dispute p9.
for side in left:1 right:2; do
	aergo checkout -b ${side%:*} v1
	aergo put parts p9 price=${side#*:}
	aergo incr parts p9 stock=${side#*:}
	aergo commit -m "From the ${side%:*}"
done
aergo merge left
aergo checkout left
aergo merge right~1

# Merge logic: it has added up the stock of p10 and left its name to people. One more count is not merged.
aergo checkout -b count v1
aergo put parts p10 stock=13
aergo put parts p10 name=Ten
aergo commit -m 'Counted'
aergo branch counted v1 --merge-logic=stock
aergo checkout counted
aergo put parts p10 stock=8 name='No 10'
aergo commit -m 'Sold'
aergo merge count
aergo checkout count
aergo put parts p10 stock=14
aergo commit -m 'Found one'

# So much is pending that its state is stored.
aergo checkout -b bulk open
seq 300 | sed 's/.*/{"op":"put","table":"bulk","key":"b&","fields":{"n":&}}/' | aergo apply -
aergo put parts p1 price=22
aergo checkout master

# A clone by somebody else: work that has come back, a dispute of its own about p21, work that is not pushed,
# and a call that is pending.
cd ..
AERGO_IDENTITY=ben aergo clone ledger mine
cd mine
export AERGO_IDENTITY=ben
aergo put parts p20 stock=1
aergo commit -m 'From the clone'
aergo push
aergo put parts p21 price=15
aergo commit -m 'Cheaper'
AERGO_IDENTITY=ada aergo -C ../ledger put parts p21 price=24
AERGO_IDENTITY=ada aergo -C ../ledger commit -m 'Dearer again'
aergo pull
aergo put parts p22 price=15
aergo commit -m 'Not pushed'
aergo call bank.transfer rent shop 1
cd ../ledger
export AERGO_IDENTITY=ada
aergo put parts p22 price=24
aergo commit -m 'Not pulled'

# A stash, which has an open cell, and what is pending.
aergo put parts p4 price=23
aergo put parts p29 stock=0
aergo stash
aergo put parts p30 stock=0

# What is submitted and accepted is in no block when the daemon dies.
"$aergo" daemon --root .. --listen 127.0.0.1:0 --log-level error --ready-file ../addresses &
daemon=$!
until [ -s ../addresses ]; do sleep 0.1; done
echo '{"op":"put","table":"parts","key":"p28","fields":{"stock":100}}' | "$aergo" submit - --json > ../receipt
kill -KILL $daemon
grep -q '"state":"accepted"' ../receipt
wait $daemon || true

cd ..
rm -f ledger/.aergo/daemon.sock mine/.aergo/daemon.sock
sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/second.tar.gz" home/keys ledger/.aergo mine/.aergo
ls -l "$here/second.tar.gz"
