#!/bin/sh
# Makes 4.tar.gz and 4-invalid.tar.gz with aergo 0.6, whose blocks are of edition 4:
#
#	go build -o /tmp/sixth/ ./cmd/aergo
#	PATH=/tmp/sixth:$PATH testdata/editions/4.sh
#
# Each folder in them is a repository. Its name has the fields of editions.Rules that it depends on, or the fault of its
# last block. The archives are never made again: these blocks must keep their meaning. The script needs go.
set -eu
here=$(dirname "$(realpath "$0")")
root=$here/../..
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p valid/random/.aergo invalid
(cd "$root" && go test ./repo -run 'TestEditions/^$' -write-edition "$work/random.tar.gz")
tar -xzf random.tar.gz -C valid/random/.aergo

# The program craft makes the blocks that no command would. It is no part of the module, so an overlay puts it there.
echo '{"Replace": {"cmd/craft/main.go": "'"$here"'/4-craft.go.txt"}}' > overlay.json
(cd "$root" && go build -overlay "$work/overlay.json" -o "$work/craft" ./cmd/craft)
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC

craft() { "$work/craft" "$@"; }
enter() { aergo init -q "$work/$1"; cd "$work/$1"; }
begin() { enter "valid/$1"; }
commit() { aergo commit -q -m Work; }
put() { aergo put "$@"; commit; }
incr() { aergo incr "$@"; commit; }
sql() { aergo sql --dialect postgres "BEGIN; $1; COMMIT"; commit; }
contract() { cat > "$work/$1.sql"; aergo contract set "$1" "$work/$1.sql"; commit; }
fork() { aergo checkout -q -b "$@"; }
on() { aergo checkout -q "$1"; }
accounts() {
	aergo sql "CREATE TABLE accounts (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0), note TEXT);
		INSERT INTO accounts (id, n) VALUES ('a', 100), ('b', 100), ('c', 100), ('d', 100)"
	commit
}
transfer() { sql "UPDATE accounts SET n = $2 WHERE id = '$1'; UPDATE accounts SET n = $4 WHERE id = '$3'"; } # saves both balances

## Holds that commands make

# A transfer waits, and so does the next one, which builds on it. Choosing them takes master's transfer back.
begin Holds+transfers
accounts
fork desk
transfer a 50 b 150
transfer b 140 c 110
on master
transfer a 70 d 130
aergo branch other
aergo merge desk
aergo resolve accounts a --take-other
on other
aergo merge desk --take-other
on desk
aergo merge master

# A transfer that would wait was cancelled, so both are discarded.
begin Holds+cancelled
accounts
fork desk
transfer a 50 b 150
transfer a 100 b 100
transfer a 90 c 110
on master
transfer a 70 d 130
aergo merge desk

## Holds that a validator must accept from anybody

sides() { # three transactions: one that both sides have, and one of each
	accounts
	transfer c 90 d 110
	aergo tag shared
	fork desk
	put accounts b n=2
	aergo tag theirs
	on master
	put accounts a n=1
	aergo tag ours
}

# Each fate for each of them, alone and together.
begin Holds+fates
sides
for fate in 0 1 2; do
	for tx in theirs ours shared; do
		fork "$tx$fate" ours
		craft merge desk "$fate,$tx"
	done
	fork "all$fate" ours
	craft merge desk "$fate,ours" "$fate,theirs" "$fate,shared"
done

# The reason of a conflict is worked out from the cell, and any other is copied.
fork reasons ours
craft merge desk 0,theirs,1,accounts/b,n 0,shared,16,accounts/d,n 0,ours,3,accounts/c,note

# A transaction that waits keeps its cell, and one that is given up is not displaced.
on reasons
craft merge desk 1,theirs,19,accounts/a,n
fork given ours
craft merge desk 2,theirs
on desk
put accounts b note=later
on given
craft merge desk 1,theirs

# The decisions of holds spread. Fate 3 keeps a transaction that the source has given up.
fork follows ours
craft merge ours2
fork stays ours
craft merge ours2 3,ours
fork displaced ours
craft merge ours1

# A replay may only hold, may hold what it names, and may swap two transactions.
begin Holds+replays
sides
craft merge desk 0,theirs
craft replay - 0,shared
craft replay shared 1,shared
craft replay theirs 1,ours
craft replay ours 2,theirs
put accounts b n=3
put accounts c n=4
craft replay shared 0,shared

# The source has deleted a row and made it again. All of that is held, or only its second half.
begin Holds+rows
accounts
fork desk
aergo del accounts a
commit
put accounts a n=5
on master
put accounts a note=ours
craft merge desk 0,desk~1 0,desk
fork kept master~1
aergo del accounts b
commit
on master
put accounts b note=ours
aergo merge kept
on kept
put accounts b n=7
on master
craft merge kept 0,kept

# One of two new rows under a key is held.
begin Holds+rivals
accounts
fork desk
put accounts e n=5
on master
put accounts e n=6 note=x
craft merge desk 0,desk

# A held edit comes before a call on its row.
begin Holds+calls
accounts
echo "CREATE FUNCTION pay() AS UPDATE accounts SET n = n - 10 WHERE id = 'a'; END;" | contract bank
fork desk
put accounts a note=desk
aergo call --record bank.pay
commit
on master
put accounts a n=50
craft merge desk 0,desk~1
fork both master~1
craft merge desk 0,desk~1 0,desk

# The source's only new act on a row is held, so the row stays as it is, whatever cells the source has open.
begin Holds+open-cells
accounts
fork desk
put accounts a n=1
on master
put accounts a n=2
aergo branch before
aergo merge desk
on desk
aergo merge before
put accounts a note=x
on master
aergo resolve accounts a n --keep-local
craft merge desk 0,desk

# Master discards a sale together with its revert. Desk has restored the sale, which then counts once.
begin Holds+reverts
accounts
incr accounts a n=-5
aergo revert HEAD
fork desk
aergo revert HEAD
on master
craft replay - 2,master~1 2,master
craft merge desk

# Desk gives up the closing of a contract, which master keeps, since only an administrator may open it.
notes() {
	echo 'CREATE TABLE notes (id TEXT PRIMARY KEY); CREATE FUNCTION note(word TEXT) AS INSERT INTO notes (id) VALUES (word); END;' | contract log
}
closing() { aergo contract close log; commit; aergo tag closing; }
begin Holds+closed
notes
aergo branch desk
closing
on desk
craft merge master 2,closing
on master
craft merge desk

# An incoming call can be held.
on desk
aergo call --record log.note first
commit
fork waits closing~1
craft merge desk 0,desk

## Fills

fills() {
	sql "CREATE TABLE stock (id text PRIMARY KEY); INSERT INTO stock VALUES ('pen')"
	fork desk
	sql "INSERT INTO stock VALUES ('ink')"
	on master
	sql "ALTER TABLE stock ADD unit text DEFAULT 'box', ADD size int DEFAULT 1, ADD colour text, ADD shelf int DEFAULT 7"
	sql "ALTER TABLE stock ALTER unit DROP DEFAULT, ALTER size SET DEFAULT 2, ALTER colour SET DEFAULT 'red'"
}
begin NotedFills
fills
aergo branch other
aergo merge desk
on desk
aergo merge other

## The transaction tree

# Payments from one account under a rule form a chain, which is cut.
payments() {
	aergo sql "CREATE TABLE accounts (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0), note TEXT);
		INSERT INTO accounts VALUES ('a', 1000, 'Zq7Kx2Wv9'), ('b', 0, NULL)"
	commit
	seq 64 | sed 's/.*/{"tx":[{"op":"incr","table":"accounts","key":"a","fields":{"n":-1}},{"op":"incr","table":"accounts","key":"b","fields":{"n":1}}]}/' |
		aergo apply -
	commit
}
begin WholeRowCuts
payments

# The claims have copied the note, so its erasure removes the tree.
begin erased-cuts
payments
put accounts a note=gone
aergo erase accounts a note --reason pasted

# The call is too long to be predicted.
slow() {
	contract slow <<'SQL'
CREATE TABLE sums (id INTEGER PRIMARY KEY, n INTEGER CHECK (n > 0));
CREATE TABLE rates (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE log (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE names (id INTEGER PRIMARY KEY, n INTEGER UNIQUE);
CREATE PRIVATE FUNCTION think() AS LET s = 0; FOR i IN 1..8000 LOOP LET s = s + i; END LOOP; END;
CREATE FUNCTION total() USES (WRITE sums, READ rates) AS
  CALL think(); INSERT INTO sums (id, n) VALUES (1, 1 + (SELECT count(*) FROM rates));
END;
CREATE FUNCTION undeclared() AS CALL think(); INSERT INTO sums (id, n) VALUES (1, 1); END;
CREATE FUNCTION name() USES (WRITE names) AS CALL think(); INSERT INTO names (id, n) VALUES (1, 1); END;
SQL
}
beside() { # beside FUNCTION TABLE COUNT: one block with a call, and puts after it
	{
		echo '{"call":"slow.'"$1"'","args":[]}'
		seq "$3" | sed 's/.*/{"op":"put","table":"'"$2"'","key":"1&","fields":{"n":2}}/'
	} | aergo apply -
	commit
}
begin ReservedTables
slow
beside total log 200

## Invalid blocks

enter invalid/NotedFills
fills
WITHOUT=NotedFills craft merge desk

# refused FAULT+CASE HOLD...: a valid merge gets holds that it must not have
refused() {
	enter "invalid/$1"
	shift
	sides
	fork elsewhere
	put accounts c note=elsewhere
	on master
	aergo merge desk
	craft holds "$@"
}
refused order-hold+twice 0,theirs 2,theirs
refused order-hold+on-neither-side 0,elsewhere
refused order-hold+incoming-stays 3,theirs
refused order-hold+row-in-no-table 0,theirs,20,0wait,

enter invalid/order-hold+needed-by-a-rule
sides
incr accounts d n=50
aergo tag deposit
incr accounts d n=-150
aergo merge desk
craft holds 0,deposit

taken() { # taken FAULT+CASE COMMAND...: a merge takes back the commit that the command makes
	enter "invalid/$1"
	shift
	notes
	fork desk
	put other a n=1
	on master
	"$@"
	aergo merge desk
	craft holds 0,master~1
}
call() { aergo call --record log.note first; commit; }
taken order-hold+call call
taken order-hold+closing closing

enter invalid/order-hold+revert-of-a-call
accounts
echo "CREATE FUNCTION pay() AS UPDATE accounts SET n = 90, note = 'paid' WHERE id = 'a'; UPDATE accounts SET n = 110 WHERE id = 'b'; END;" | contract bank
fork desk
put other a n=1
on master
aergo call --record bank.pay
commit
aergo revert HEAD
aergo merge desk
craft holds 0,master~1

mkdir "$work/invalid/order-hold+edition-3"
cd "$work/invalid/order-hold+edition-3"
craft init 3
sides
aergo merge desk
craft holds 0,theirs

enter invalid/unapproved+holds
sides
aergo directory add ben --key "$(aergo directory key ben)" --grant write
aergo proposals rule master --approvals 1
on desk
aergo propose -m Desk
AERGO_IDENTITY=ben aergo proposals approve 1
aergo proposals merge 1
on master
craft holds 0,theirs

# parallel FAULT+CASE FUNCTION TABLE: a call and a put get the tree P(1,1)
parallel() {
	enter "invalid/$1"
	slow
	beside "$2" "$3" 1
	craft tree 8401090283010101
}
parallel tree-hides-conflict+written-table total sums
parallel tree-hides-conflict+read-table total rates
parallel tree-hides-conflict+no-clause undeclared log
parallel tree-hides-conflict+unique-rule name log

# Two additions to a row without rules get the tree C[0](1,1), although neither writes the whole row.
enter invalid/tree-cut+partial-changes
put stock pen n=1
aergo incr stock pen n=1
aergo incr stock pen n=1
commit
craft tree 840109028402010182004180

pack() { # pack FOLDER FILE: stores what the blocks of the folder's repositories need
	cd "$work/$1"
	for name in *; do
		aergo -C "$name" gc >&2
		echo "$name/.aergo/config.json" "$name/.aergo/packs" "$name/.aergo/refs"
	done | xargs tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner --transform 's|/.aergo||' -c | gzip -9n > "$here/$2"
	ls -l "$here/$2"
}
pack valid 4.tar.gz
pack invalid 4-invalid.tar.gz
