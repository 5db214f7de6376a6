#!/bin/sh
# Makes 3.tar.gz, 3-invalid.tar.gz and 3-evm.tar.gz with aergo 0.4, whose blocks are of edition 3:
#
#	go build -o /tmp/fourth/ ./cmd/aergo ./cmd/aergo-evm
#	PATH=/tmp/fourth:$PATH testdata/editions/3.sh
#
# Each folder in them is a repository. Most are named after the fields of editions.Rules that they depend on.
# The archives are never made again: these blocks must keep their meaning. The script needs go, python3 and psql.
set -eu
here=$(dirname "$(realpath "$0")")
root=$here/../..
work=$(mktemp -d)
daemon=
trap 'kill $daemon 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
mkdir -p valid/random/.aergo invalid evm sources
(cd "$root" && go test ./repo -run 'TestEditions/^$' -write-edition "$work/random.tar.gz")
tar -xzf random.tar.gz -C valid/random/.aergo

# The program faulty is aergo without the rule that $WITHOUT names. It makes the invalid blocks.
cat > faulty.go <<'GO'
package main

import (
	"os"
	"reflect"
	_ "unsafe"

	"aergo/repo/editions"
)

//go:linkname rulesByEdition aergo/repo/editions.table
var rulesByEdition [editions.Latest + 1]editions.Rules

func init() { reflect.ValueOf(&rulesByEdition[3]).Elem().FieldByName(os.Getenv("WITHOUT")).SetBool(false) }
GO
echo '{"Replace": {"cmd/aergo/faulty.go": "'"$work"'/faulty.go"}}' > overlay.json
(cd "$root" && go build -overlay "$work/overlay.json" -o "$work/faulty/aergo" ./cmd/aergo)
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC

enter() { aergo init -q "$work/$1"; cd "$work/$1"; }
begin() { enter "valid/$1"; }
commit() { aergo commit -q -m "${1:-Work}"; }
put() { aergo put "$@"; commit; }
sql() { aergo sql "$1"; commit; }
apply() { printf '%s\n' "$@" | aergo apply -; commit; }
call() { aergo call --record "$@"; commit "$1"; }
contract() { cat > "$work/$1.sql"; aergo contract set "$1" "$work/$1.sql"; commit "Set $1"; }
template() { aergo contract new "$1" --template "$2"; aergo contract set "$1" "$1.sql"; commit "Set $1"; }
fork() { aergo checkout -q -b "$@"; }
merge() { aergo checkout -q "$1"; shift; aergo merge "$@"; } # merge TARGET SOURCE
attempt() { # attempt CALL...: makes each call from a contract, and stores the refusals in rows
	{
		echo 'CREATE TABLE refusals (id INTEGER PRIMARY KEY, words TEXT); CREATE FUNCTION run() AS'
		for c; do
			echo "TRY CALL $c; CATCH (why) INSERT INTO refusals (id, words) VALUES ((SELECT count(*) FROM refusals), why); END TRY;"
		done
		echo 'END;'
	} | contract attempt
	call attempt.run
}

## The cost of merges

begin CountsConflicts
put stock pen price=20
fork sale
put stock pen price=15
aergo checkout master
put stock pen price=24
aergo merge sale

# 257 atomic transactions wait, and then so few that the index is removed.
prices() { seq 257 | sed 's/.*/{"op":"put","table":"stock","key":"k&","fields":{"price":'"$1"'}}/'; }
begin IndexesWaiting
apply "$(prices 20)"
fork sale
apply "$(prices 15 | sed 's/.*"key":\("k[0-9]*"\).*/{"tx":[&,{"op":"put","table":"log","key":\1,"fields":{"n":1}}]}/')"
aergo checkout master
apply "$(prices 24)"
aergo merge sale > /dev/null
aergo resolve stock k1 --ours

# A merge passes over the blocks of its target, some of which are opaque.
longHistory() {
	aergo put stock pen left=20
	aergo put stock pad left=20
	put stock ink left=20
	fork sale
	put stock pen left=15
	aergo checkout master
	for n in $(seq 18); do
		if [ $((n % 6)) = 0 ]; then aergo incr stock ink left=1; commit; else put log last n=$n; fi
	done
	aergo merge sale
}
begin history
longHistory

begin PlainDeletions
aergo put stock pen left=20
put stock ink left=20
fork sale
aergo del stock pen
commit
aergo checkout master
for n in 1 2 3; do put stock ink left=$n; done
aergo merge sale

## Rows, reverts and lists

begin RivalRows
sql 'CREATE TABLE people (id INTEGER PRIMARY KEY, name TEXT, phone TEXT); CREATE TABLE visits (id TEXT PRIMARY KEY, who INTEGER REFERENCES people)'
fork desk
sql "INSERT INTO people VALUES (1, 'Bo', NULL), (2, 'Di', '7'), (3, 'Same', '3'); INSERT INTO visits VALUES ('mon', 1)"
aergo checkout master
sql "INSERT INTO people VALUES (1, 'Cy', '5'), (2, 'Ed', NULL), (3, 'Same', '3')"
aergo branch other
aergo merge desk
aergo resolve people 1 --ours
merge other desk --theirs

begin MarkedReverts
put stock pen left=100
aergo incr stock pen left=-5
commit
fork desk
put stock ink left=1
aergo revert HEAD~1
aergo checkout master
aergo revert HEAD
aergo merge desk

list() { apply '{"op":"put","table":"notes","key":"list","fields":{"items":['"$1"']}}'; }
begin ListMoves
list 1,2,3,4
fork desk
list 2,3,4,1
aergo checkout master
list 2,9,3,4
aergo merge desk

# Master chooses a list that a merge has joined. The next write of cyd has not seen its element 12.
begin KeepsJoins
list 5,6,7
fork ann master
list 5,6
fork ben master
list 5,6,7,12
fork cyd master
aergo put log cyd n=1
list 5,6
for side in ben cyd ann; do merge master $side; done
aergo resolve notes list items --ours
aergo checkout cyd
list 13,5,6
aergo merge master

# A formula calculates the total. One side changes the quantity, and the other the price.
workbook() {
	python3 - "$@" <<'PYTHON'
import sys, zipfile
quantity, price = map(int, sys.argv[1:])
base = 'http://schemas.openxmlformats.org/'
main, relations = base + 'spreadsheetml/2006/main', base + 'officeDocument/2006/relationships'
text = lambda at, s: f'<c r="{at}" t="inlineStr"><is><t>{s}</t></is></c>'
refer = lambda kind, to: (f'<Relationships xmlns="{base}package/2006/relationships">'
    f'<Relationship Id="r" Type="{relations}/{kind}" Target="{to}"/></Relationships>')
with zipfile.ZipFile('items.xlsx', 'w') as z:
    z.writestr('[Content_Types].xml', f'<Types xmlns="{base}package/2006/content-types"/>')
    z.writestr('_rels/.rels', refer('officeDocument', 'xl/workbook.xml'))
    z.writestr('xl/_rels/workbook.xml.rels', refer('worksheet', 'worksheets/sheet1.xml'))
    z.writestr('xl/workbook.xml', f'<workbook xmlns="{main}" xmlns:r="{relations}">'
        '<sheets><sheet name="items" sheetId="1" r:id="r"/></sheets></workbook>')
    z.writestr('xl/worksheets/sheet1.xml', f'<worksheet xmlns="{main}"><sheetData><row r="1">'
        + ''.join(map(text, ['A1', 'B1', 'C1', 'D1'], ['id', 'qty', 'price', 'total']))
        + f'</row><row r="2">{text("A2", "cup")}<c r="B2"><v>{quantity}</v></c><c r="C2"><v>{price}</v></c>'
        f'<c r="D2"><f>B2*C2</f><v>{quantity * price}</v></c></row></sheetData></worksheet>')
PYTHON
	aergo add items.xlsx
	commit
}
begin DerivedResults
workbook 2 3
fork desk
workbook 5 3
aergo checkout master
workbook 2 7
aergo merge desk

begin LogicByName
put stock pen left=100
aergo branch depot --merge-logic=sum
fork desk depot
put stock pen left=93
aergo checkout depot
put stock pen left=95
aergo merge desk

## Schemas

begin SchemaCells
sql "CREATE TABLE stock (id TEXT PRIMARY KEY, price INTEGER, note TEXT, size INTEGER); INSERT INTO stock VALUES ('pen', 20, 'blue', 1)"
sql "CREATE TABLE old (id TEXT PRIMARY KEY, n INTEGER); INSERT INTO old VALUES ('a', 1); CREATE TABLE sites (id TEXT PRIMARY KEY)"
fork desk
aergo schema stock --rename price=cost
aergo put stock pen note=red
aergo put stock ink size=2
put old a n=2
aergo checkout master
aergo schema stock --rename price=amount
aergo schema stock --drop note
sql "ALTER TABLE stock ADD COLUMN unit TEXT DEFAULT 'box'; DROP TABLE old; ALTER TABLE sites RENAME TO places"
aergo branch other
aergo merge desk
merge other desk --theirs

begin SchemaNotes
aergo sql --serve localhost:0 > "$work/postgres" &
daemon=$!
until [ -s "$work/postgres" ]; do sleep 0.1; done
psql "$(cat "$work/postgres")" -v ON_ERROR_STOP=1 -c 'CREATE TABLE visits (id serial PRIMARY KEY, who varchar(20))' \
	-c "COMMENT ON TABLE visits IS 'Who came'" -c "INSERT INTO visits (who) VALUES ('ben')"
kill $daemon
wait $daemon || true
commit

## Calls in merges

bank() {
	contract bank <<'SQL'
CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INTEGER CHECK (balance >= 0), note TEXT);
CREATE FUNCTION pay(payer TEXT, payee TEXT, amount INTEGER) AS
  UPDATE accounts SET balance = balance - amount, note = 'paid' WHERE id = payer;
  UPDATE accounts SET balance = balance + amount WHERE id = payee;
END;
SQL
	sql "INSERT INTO accounts (id, balance) VALUES ('a', 100), ('b', 0), ('c', 0)"
}

begin WritesAfterCalls
bank
aergo branch desk
call bank.pay a b 10
aergo revert HEAD
aergo checkout desk
call bank.pay a c 20
aergo merge master

# The call of master waits on till, and merging till does not undo it.
begin KeepsCalls
bank
aergo branch till
call bank.pay a b 50
aergo checkout till
aergo incr accounts a balance=-52
commit
aergo merge master
merge master till

# The write of master to c waits on desk, which takes the deletion that follows it, and creates c again.
# Third applies the write after that deletion, and must keep it when it merges the new row.
begin KeepsUnseenWrites
bank
fork desk
put accounts b note=kept
aergo checkout master
apply '{"tx":[{"op":"del","table":"accounts","key":"b"},{"op":"put","table":"accounts","key":"c","fields":{"note":"unseen"}}]}'
aergo del accounts c
commit
merge desk master
fork third
aergo resolve accounts b --theirs
aergo checkout desk
call bank.pay a a 1
put accounts c note=new
merge master desk
merge third master

## Contracts

begin RevisedGrammar
contract notes <<'SQL'
CREATE TABLE notes (id INTEGER PRIMARY KEY CHECK (id > 0 -- and not too large
  AND id < 10), who TEXT CHECK (who <> 'two  spaces'));
CREATE FUNCTION note(n INTEGER) USES (WRITE notes, CALLER) AS INSERT INTO notes (id, who) VALUES (n, caller()); END;
SQL
call notes.note 1
attempt 'notes.note(10)'
(export PATH="$work/faulty:$PATH" WITHOUT=RevisedGrammar; echo 'CREATE FUNCTION f() AS RETURN -(1; END;' | contract unrevised)
call unrevised.f

begin CallsByName
echo 'CREATE FUNCTION who(n INTEGER) AS RETURN caller() || n; END;' | contract desk
attempt "\"aergo.calls\".call_by_name('desk', 'who', [1])" "\"aergo.calls\".call_by_name('attempt', 'run', [])" \
	"\"aergo.calls\".call_by_name(NULL, 'who', [])"

begin BankQueries
template coin token
call coin.mint ada 100
aergo contract set till "$root/internal/test/modules/puppet.wasm" 'put owner ada'
commit
for query in '"all_balances":{"address":"ada"}' '"denom_metadata":{"denom":"coin"}' '"all_denom_metadata":{}' '"supply":{"denom":"none"}'; do
	call till.execute 'ask {"bank":{'"$query"'}};keep answer'
done

## Links

# office makes the linked ledger of the current repository, and links it.
office() {
	office=$work/sources/$(basename "$PWD")
	(enter "sources/$(basename "$PWD")"; sql "CREATE TABLE barred (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO barred VALUES (2, 'eve'), (150, 'oz')")
	aergo link add office "../../sources/$(basename "$PWD")"
}
atOffice() { (cd "$office"; "$@"); }
quote() { aergo quote "$@"; commit; }
till() {
	contract till <<SQL
CREATE FUNCTION among(low INTEGER, high INTEGER) RETURNS INTEGER AS
  RETURN (SELECT count(*) FROM $1.barred WHERE id >= low AND id <= high);
END;
CREATE FUNCTION named(person INTEGER) RETURNS BOOLEAN AS RETURN EXISTS (SELECT 1 FROM $1.barred WHERE id = person); END;
SQL
}

begin CompleteQuotes
office
quote office barred --from 1 --to 10
till office
attempt 'till.among(2, 10)' 'till.named(7)' 'till.among(2, 11)'
atOffice sql "DELETE FROM barred WHERE id = 2; INSERT INTO barred VALUES (4, 'di')"
quote office barred

begin ContinuousHeads
office
for n in 3 4 5; do atOffice put barred $n name=late; done
quote office barred 3
atOffice aergo reset --hard --force HEAD~1
for n in 6 7; do atOffice put barred $n name=other; done
aergo link follow office || true # which freezes it

begin SignedRows
office
atOffice aergo prove master barred --all --statement -o "$work/barred.proof"
quote office --proof "$work/barred.proof"

begin GuardedSplits
office
quote office barred
till office
atOffice aergo split barred --into ../low=..100
quote office barred
attempt 'till.named(2)' 'till.named(151)'
call aergo.links.accept_split office barred low
call attempt.run

begin GuardedReferences
office
quote office barred 2 150
contract watch <<'SQL'
CREATE TABLE watched (id INTEGER PRIMARY KEY, who INTEGER REFERENCES office.barred);
SQL
fork desk
put watched 1 who=2
aergo checkout master
call aergo.links.freeze office 'it is gone'
aergo merge desk

begin GuardedRoutes
(enter sources/leaf; sql 'CREATE TABLE barred (id INTEGER PRIMARY KEY); INSERT INTO barred VALUES (2)')
office
atOffice aergo link add leaf ../leaf
aergo link add leaf --via office
quote leaf barred 2
till leaf
call aergo.links.freeze office 'it is gone'
attempt 'till.named(2)'

# A writer of a shared folder seals the quoted block.
begin LinksTrustWriters
(enter sources/own; sql 'CREATE TABLE prices (id INTEGER PRIMARY KEY, cents INTEGER)'; aergo share ../team)
aergo -C ../../sources/own share add ben "$(AERGO_HOME=$work/bens AERGO_IDENTITY=ben aergo directory key)"
aergo link add team ../../sources/team
(export AERGO_HOME="$work/bens" AERGO_IDENTITY=ben; cd ../../sources; aergo clone team desk; cd desk; put prices 1 cents=120; aergo push)
quote team prices 1

begin WitnessedChains
lineage=$(printf aergo/ethereum/1/0x0000000000000000000000000000000000000000 | sha256sum | cut -c1-64)
call aergo.links.add eth ethereum none "$lineage" '' '{"witnesses":[{"name":"ada","weight":1}],"kind":{"id":1,"start":0,"scanned":0}}' 1 0 0

# Messages, whose proofs have trails from this edition on.
for name in shop acme; do
	begin $name
	contract post <<'SQL'
CREATE TABLE log (place INTEGER PRIMARY KEY, what TEXT) CLOSED;
CREATE PRIVATE FUNCTION note(what ANY) AS INSERT INTO log (place, what) VALUES ((SELECT count(*) FROM log), caller() || ' ' || what); END;
CREATE FUNCTION ask(n INTEGER) AS SEND acme.post.take(n) WITHIN 100 BLOCKS ON ANSWER note() ON REFUSAL note(); END;
CREATE FUNCTION take(n INTEGER) AS REQUIRE n > 0 ELSE 'too small'; RETURN 2 * n; END;
SQL
done
aergo link add shop ../shop
cd ../shop
aergo link add acme ../acme
for n in 1 0; do call post.ask $n; done
aergo relay . ../acme

## Networks

cat > "$work/ledger.toml" <<'TOML'
governor = "allowlist"
[header]
region = { value = "eu", mandatory = true }
sponsor = { value = "Acme" }
[[contract]]
name = "allowlist"
template = "allowlist"
TOML
aergo init -q --settings "$work/ledger.toml" "$work/valid/FoundingFiles"
cd "$work/valid/FoundingFiles"
fork early HEAD~1
echo 'CREATE FUNCTION f() AS END;' | contract other
merge master early

begin LargeNetworks
put stock pen price=20
aergo network init --seats 100

# The network calls its governor at the end of each term. It seats only ada, although ben has votes too.
# So only ada votes on an amendment.
address=127.0.0.1:${PORT:-47846}
enter served/network
contract chooser <<'SQL'
CREATE TABLE reports (term INTEGER PRIMARY KEY, lines INTEGER) CLOSED;
CREATE TABLE visits (id INTEGER PRIMARY KEY);
CREATE FUNCTION delegates() RETURNS LIST AS RETURN ['ada']; END;
CREATE FUNCTION end_term(ended INTEGER, report LIST, seed BYTES) AS
  REQUIRE caller() = 'network:' ELSE 'only the network calls this';
  REQUIRE ended % 2 = 0 ELSE 'an odd term';
  INSERT INTO reports (term, lines) VALUES (ended, length(report));
END;
CREATE FUNCTION visit(n INTEGER) AS INSERT INTO visits (id) VALUES (n); END;
SQL
printf 'engine = "instant"\nslot_millis = 500\nseats = 3\nterm_rounds = 1\n' > "$work/network.toml"
aergo network init --address "$address" --settings "$work/network.toml"
aergo daemon --root "$work/served" --listen "$address" --log-level error &
daemon=$!
until aergo network status --until ready --wait 1m; do sleep 1; done
aergo network change --governor chooser
for n in 1 2 3; do call chooser.visit $n; done
aergo directory add ben --server --key "$(aergo directory key ben)" --grant read --address "aergo://$(aergo daemon --root "$work/sources" --show-peer --json | cut -d'"' -f4)@127.0.0.1:1/network"
aergo directory allot ben 100
AERGO_IDENTITY=ben aergo directory candidate
AERGO_IDENTITY=ben aergo directory vote ben
aergo network change --seats 4
call chooser.visit 4
kill $daemon
wait $daemon || true
cd "$work"
mv served/network valid/SeatedVoters+SystemCalls

## Ethereum

# The code fails while its slot 0 is 0. Master sets the slot, and the merged transaction stays failed.
enter evm/KeepsEthereumFailures
sender=0x9d8a62f656a8d1615c1294fd71e9cfb3e4855a4f
code=0x00000000000000000000000000000000000000b0
call aergo.evm.set_code $code 0x600054600a57600080fd5b600160015500
fork desk
call aergo.evm.send_as $sender $code 0x 0 100000
aergo checkout master
call aergo.evm.set_storage $code 0x0 0x1
aergo merge desk
call aergo.evm.send_as $sender $code 0x 0 100000

## Invalid blocks

# Without these rules a validator ignores their extensions, so blocks that lack the extensions show the rules.
for rule in Shortcuts ListsOpaqueRows; do
	(export PATH="$work/faulty:$PATH" WITHOUT=$rule; enter invalid/$rule; longHistory)
done

pack() { # pack FOLDER FILE: stores what the blocks of the folder's repositories need
	cd "$work/$1"
	sed -i "s|$work|/srv|" ./*/.aergo/config.json
	for name in *; do
		aergo -C "$name" gc >&2
		echo "$name/.aergo/config.json" "$name/.aergo/packs" "$name/.aergo/refs"
	done | xargs tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner --transform 's|/.aergo||' -c | gzip -9n > "$here/$2"
	ls -l "$here/$2"
}
pack valid 3.tar.gz
pack invalid 3-invalid.tar.gz
pack evm 3-evm.tar.gz
