#!/bin/sh
# Makes third.tar.gz with aergo 0.3, commit 52509a6d, whose blocks are of edition 2:
#
#	go test -c -o /tmp/third/aergo ./cmd/aergo    # there; the tests' program has a clock of its own
#	testdata/releases/third.sh /tmp/third/aergo
#
# In it are a repository, ledger, with its working files and with work of every kind that is under way; a clone of
# it, mine; a ledger that it links, acme; and the keys of their owners, who are nobody else's. It is not made again:
# what was written then has to be read for ever. The script needs curl.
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

# Working files: one in a form of its own, with dates and an exception; one without a key; and a workbook.
aergo init ledger
cd ledger
{ echo 'id;name;stock;price;due'; seq 9 | sed 's/.*/p&;Part &;10;20,50;2026-01-0&/'; } > parts.csv
printf 'who,said\nada,hello\nada,hello\nben,good day\n' > guests.csv
aergo add parts.csv guests.csv
aergo schema parts --counter stock --check 'stock >= 0'
aergo put parts p9 price=n/a
aergo sql 'CREATE INDEX by_name ON parts (name)'
aergo sql "CREATE TABLE shelves (id TEXT PRIMARY KEY, size INTEGER); INSERT INTO shelves VALUES ('low', 3), ('high', 5)"
aergo export shelves -o shelves.xlsx
aergo add shelves.xlsx
aergo commit -m 'Nine parts'
cat > ../bank.sql <<'SQL'
CREATE TABLE accounts (id INTEGER PRIMARY KEY, payee INTEGER, balance INTEGER, stamped INTEGER) CLOSED;
CREATE TABLE answers (words TEXT PRIMARY KEY) CLOSED;
CREATE UPGRADE FUNCTION open() AS
  FOR i IN 1..130 LOOP INSERT INTO accounts (id, payee, balance) VALUES (i, 131 - i, 0); END LOOP;
END;
CREATE FUNCTION pay(who INTEGER) AS
  LET receiver = (SELECT payee FROM accounts WHERE id = who);
  UPDATE accounts SET balance = balance + 5 WHERE id = receiver;
END;
CREATE FUNCTION stamp(who INTEGER) AS UPDATE accounts SET stamped = block_time() WHERE id = who; END;
CREATE FUNCTION ask() AS SEND acme.desk.greet() WITHIN 100 BLOCKS ON ANSWER note(); END;
CREATE PRIVATE FUNCTION note(said TEXT) AS INSERT INTO answers (words) VALUES (said); END;
SQL
aergo contract set bank ../bank.sql
aergo contract set till "$here/../../internal/test/modules/puppet.wasm" 'put owner ada'
echo 'Open from nine to five.' | aergo file put - --to hours.txt
aergo commit -m 'Contracts and a file'
aergo tag v1 -m 'As it began'
aergo directory add ben --key "$("$aergo" -q directory key ben)" --grant write --role finance
aergo directory grant anyone read

# Proposals for a protected branch: the first is merged, the second is approved, the third has a comment.
aergo branch release
aergo proposals rule release --approvals 1 --from @finance
for n in 1 2 3; do
	aergo checkout -b offer$n release
	aergo put parts p$n name="Offer $n"
	aergo commit -m "Offer $n"
	aergo propose --into release
done
aergo proposals approve 1 --as ben
aergo proposals merge 1
aergo proposals approve 2 --as ben
aergo proposals comment 3 parts p3 name --as ben -m 'Is that its name?'

# A cell with three values, a hidden row, a transaction that waits and a counter. The branch late is not merged.
for side in shop:15 field:30 late:40; do
	aergo checkout -b ${side%:*} v1
	aergo put parts p4 price=${side#*:} stock=9
	aergo commit -m "From the ${side%:*}" --as ben
done
aergo checkout shop
aergo put parts p5 price=15
aergo sql "BEGIN; UPDATE parts SET price = 15 WHERE id = 'p6'; UPDATE parts SET name = 'Seven' WHERE id = 'p7'; COMMIT"
aergo commit -m 'More from the shop' --as ben
aergo checkout master
aergo put parts p4 price=24
aergo del parts p5
aergo put parts p6 price=24
aergo commit -m 'From the office'
aergo merge shop
aergo merge field

# A link with a quote, and a message that nobody has carried.
aergo init ../acme
echo "CREATE FUNCTION greet() AS RETURN 'hello, ' || caller(); END;" > ../desk.sql
aergo -C ../acme contract set desk ../desk.sql
aergo -C ../acme sql "CREATE TABLE rates (id TEXT PRIMARY KEY, rate DECIMAL); INSERT INTO rates VALUES ('eur', 1.10)"
aergo -C ../acme commit -m 'A desk'
aergo link add acme ../acme
aergo -C ../acme link add ledger ../ledger
aergo quote acme rates eur
aergo call bank.ask
aergo commit -m 'A quote and a message'

# So many calls are pending that they have access lists, and that their state is stored.
aergo checkout -b wages v1
seq 130 | sed 's/.*/{"call":"bank.pay","args":[&]}/' | aergo apply -
seq 300 | sed 's/.*/{"op":"incr","table":"bulk","key":"b&","fields":{"n":&},"create":true}/' | aergo apply -
aergo checkout master

# A clone by somebody else, with work that is not pushed and work that is pending.
cd ..
export AERGO_IDENTITY=ben
aergo clone ledger mine
aergo -C mine put parts p8 stock=4
aergo -C mine commit -m 'Not pushed'
aergo -C mine call till.execute 'put clerk ben'
export AERGO_IDENTITY=ada
cd ledger

# The entries of the index, and the draft of a guest.
aergo sql "SELECT id FROM parts WHERE name = 'Part 2'"
"$aergo" web --no-browser --json --listen 127.0.0.1 --guest Bo > ../web &
server=$!
until [ -s ../web ]; do sleep 0.1; done
invitation=$(sed 's/.*"guests".*"url":"\([^"]*\)".*/\1/' ../web)
api=$(echo "$invitation" | cut -d/ -f1-3)/api/v1/repositories/ledger/-
visit() { curl --fail --silent --show-error --noproxy '*' --location -b ../cookies -c ../cookies -H 'Sec-Fetch-Site: same-origin' "$@"; }
visit "$invitation" > /dev/null
row=$(visit "$api/sheet?table=parts" | grep -o '"id":"[^"]*"[^{}]*"p1"' | cut -d'"' -f4)
visit "$api/draft?table=parts" -d '{"edits":[{"do":"set","row":"'"$row"'","column":"name","text":"By Bo"}]}' > /dev/null
kill $server
wait $server || true

# A stash, an operation that is undone, what is pending with a call that asks for the time, and an edit of a file
# that is not taken in yet.
aergo put parts p2 stock=0
aergo stash
aergo put parts p3 name=Mistake
aergo undo
aergo call bank.stamp 1
aergo incr parts p3 stock=2
echo 'cyd,goodbye' >> guests.csv

# What is submitted and accepted is in no block when the daemon dies.
"$aergo" daemon --root .. --listen 127.0.0.1:0 --log-level error --ready-file ../addresses &
server=$!
until [ -s ../addresses ]; do sleep 0.1; done
echo '{"op":"put","table":"parts","key":"p9","fields":{"name":"Nine"}}' | "$aergo" submit - --json > ../receipt
kill -KILL $server
grep -q '"state":"accepted"' ../receipt
wait $server || true

cd ..
rm -f ./*/.aergo/daemon.sock
sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/third.tar.gz" home/keys ledger mine acme
ls -l "$here/third.tar.gz"
