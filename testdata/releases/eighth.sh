#!/bin/sh
# Makes eighth.tar.gz with aergo 0.8, whose blocks are of edition 4:
#
#	go test -c -o /tmp/eighth/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/eighth.sh /tmp/eighth/aergo
#
# It has what 0.8 stores and 0.7 did not:
#
#	hub        a shared folder. Each other branch merges rightly only by a new record, on it or on master
#	restored   a backup of it that was restored, and has had no proposal since
#	app        a repository whose sql --serve was killed during a run of transactions
#	books      a clone with a workbook that shares only its tables, one with an empty row, and the export mailed.xlsx
#	srv        a host with statuses, a removed comment, a draft, an upload, an ended token and an ended session
#	job        a clone that was made with the ended token
#	net/stock  a node of a network with rotating leaders, which was killed during a run of blocks
#
# It also has the keys, which serve nothing else. It is never made again: later releases must read
# these files. The script needs psql, curl, jq, and a python3 with openpyxl.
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
sql() { aergo sql "BEGIN; $1; COMMIT"; aergo commit -m "$2"; }
save() { sed -i "$2" "$1"; aergo commit -a -m "$3"; }

# serve SCHEME COMMAND... starts a server, and sets address to the first one of that scheme that it prints.
serve() {
	scheme=$1
	shift
	: > "$work/address"
	"$aergo" "$@" > "$work/address" 2>&1 < /dev/null &
	server=$!
	until address=$(grep -m 1 -o "$scheme://[^ \"]*" "$work/address"); do sleep 0.1; done
}
stop() { kill "$@" $server; wait $server || true; }

aergo init ada
cd ada
printf 'id,name,city\n1,Ash,Oslo\n2,Birch,\n9,Cedar,Rome\n' > members.csv
aergo add members.csv --key id
sql "CREATE TABLE prices (id text PRIMARY KEY, net int); INSERT INTO prices VALUES ('pen', 100);
	CREATE TABLE stock (id text PRIMARY KEY, n int, sold int); INSERT INTO stock VALUES ('tea', 100, 0);
	CREATE TABLE users (id int PRIMARY KEY, pin text); INSERT INTO users VALUES (1, '1234');
	CREATE TABLE texts (id int PRIMARY KEY, body text); INSERT INTO texts SELECT n, '' FROM generate_series(1, 300) n" Tables
aergo schema stock --equal sold=both
aergo commit -m Answer
for branch in cents count till hashed long elm; do aergo branch $branch; done

# A computed UPDATE, and a conversion that is not recorded, have each missed a row of master.
aergo checkout cents
sql "UPDATE prices SET net = net * 100" Cents
aergo checkout hashed
sql "ALTER TABLE users ALTER pin TYPE text USING md5('salt' || pin)" Hashes
aergo checkout master
sql "INSERT INTO prices VALUES ('ink', 50); INSERT INTO users VALUES (2, '9876')" Rows

# Both sides import the same count, and both sell one.
printf 'id,n\ntea,95\n' > ../count.csv
for branch in count master; do
	aergo checkout $branch
	aergo import ../count.csv --table stock
	aergo commit -m "Count on $branch"
done
for branch in till master; do
	aergo checkout $branch
	aergo put stock tea sold=1
	aergo commit -m "Sale on $branch"
done

# A statement that is too large for one transaction meets one edit of master.
sql "UPDATE texts SET body = 'short' WHERE id = 7" Short
aergo checkout long
sql "UPDATE texts SET body = '$(printf '%02000d' 0)'" Long

# Both sides insert a line out of the order of keys.
aergo checkout elm
save members.csv '2a 7,Elm,Graz' Elm
aergo checkout master
save members.csv '1a 8,Fir,' Fir

# A name is erased, from a recorded statement too.
sql "CREATE TABLE guests (id int PRIMARY KEY, name text, nights int); INSERT INTO guests VALUES (1, 'Zebulon', 2)" Guests
sql "UPDATE guests SET nights = nights * 2 WHERE name = 'Zebulon'" Longer
sql "DELETE FROM guests" Left
aergo erase guests 1 --reason asked

aergo share ../hub
for branch in cents count till hashed long elm; do aergo push origin $branch; done
aergo checkout elm
aergo propose
cd ..
aergo -C hub gc
aergo -C hub backup ../backup
aergo backup restore backup restored

aergo init app
cd app
sql "CREATE TABLE posts (id int PRIMARY KEY)" Posts
serve postgres sql --serve
for id in 1 2 3 4 5; do echo "INSERT INTO posts VALUES ($id);"; done | psql -Xq -v ON_ERROR_STOP=1 "$address"
stop -KILL
cd ..

book() {
	python3 - "$@" <<-'END'
		import os, sys, openpyxl
		path, change = sys.argv[1:]
		book = openpyxl.load_workbook(path) if os.path.exists(path) else openpyxl.Workbook()
		sheet = book.worksheets[0]
		exec(change)
		book.loaded_theme = b'<theme xmlns="http://schemas.openxmlformats.org/drawingml/2006/main"/>'  # the usual one has 10 kB
		book.save(path)
	END
}
aergo init books
cd books
book staff.xlsx "sheet.title = 'Staff'; sheet.append(['id', 'room']); sheet.append([1, 'A']); book.create_sheet('Pay').append(['Qx7', 98765])"
book costs.xlsx "sheet.title = 'Costs'
for row in ['id', 'eur'], [1, 500], [2, 80], ['Total', 580]: sheet.append(row)"
aergo add staff.xlsx --sheet Staff --share sheets
aergo add costs.xlsx
aergo commit -m Books
aergo export staff -o ../mailed.xlsx
aergo put staff 1 room=B
aergo commit -m Moved
aergo checkout -b spaced
book costs.xlsx "sheet.insert_rows(4)"
aergo commit -a -m Space
aergo checkout master
book costs.xlsx "sheet['C1'] = 'tax'; sheet['C2'] = 9"
aergo commit -a -m Tax
aergo gc
cd ..

export AERGO_DAEMON_ROOT="$work/srv" STORY_TIME=real
aergo init srv/shop
cd srv/shop
sql "CREATE TABLE bolts (id int PRIMARY KEY, name text); INSERT INTO bolts VALUES (1, 'M4')" Bolts
aergo directory grant @staff write
cd ../..
mkdir tokens
for name in loader ben; do
	aergo people add $name --team staff
	"$aergo" -q people token $name > tokens/$name
done
serve http daemon --listen 127.0.0.1:0 --gateway 127.0.0.1:0
host=${address%/}
api=$host/api/v1/repositories/shop/-
get() { curl -sSf --noproxy '*' -H 'Sec-Fetch-Site: same-origin' "$@"; }
ben() { get -H "Authorization: Bearer $(cat tokens/ben)" "$@"; }
send() { ben -H 'Content-Type: application/json' -d "$2" "$api/$1" > /dev/null; }
upload() { ben --no-fail -H 'Content-Type: application/octet-stream' --data-binary @bolts.csv "$api/table-file?table=bolts&name=bolts.csv$1"; }

# Ben's upload and master have each added a row 2, and he keeps both. Then he begins a draft.
ben -o bolts.csv "$api/table-file?table=bolts"
echo 2,M6 >> bolts.csv
aergo -C srv/shop put bolts 2 name=M5
aergo -C srv/shop commit -m M5
choice=$(upload '' | jq -r '"&head=\(.head)&both=\(.conflicts[0].id | @uri)"')
upload "$choice" | grep -q '"commit":'
send 'draft?table=bolts' '{"edits":[{"do":"set","row":"'"$(ben "$api/sheet?table=bolts" | jq -r '.rows[0].id')"'","column":"name","text":"M3"}]}'

# The loader's token ends while its proposal is open. It lacks one of two statuses.
aergo -C srv/shop proposals rule master --approvals 1 --status tests --status lint
export AERGO_TOKENS="$(cat tokens/loader)@${host#http://}"
aergo clone "$host/shop" job
aergo -C job checkout -b nuts
aergo -C job put nuts 1 name=M4
aergo -C job commit -m Nuts
aergo -C job push
aergo -C job propose
unset AERGO_TOKENS
aergo -C srv/shop proposals status 1 tests pass
send proposals/1 '{"kind":"comment","text":"Regretted"}'
send proposals/1 '{"kind":"remove-comment","title":"2"}'
aergo -C srv/shop proposals approve 1
aergo people token loader --remove "$("$aergo" people show loader | awk '/^token/ { print $2 }')"

# Cy joins with a link and signs out. Eve's keys were stolen.
get -o /dev/null -c jar -d accept=yes --data-urlencode "link=$("$aergo" -q -C srv/shop invite 'Cy Twombly')" "$host/join"
get -o /dev/null -b jar -d '' "$host/signout"
aergo people add eve --team staff
aergo people revoke eve --stolen
stop
unset AERGO_DAEMON_ROOT

aergo init net/stock
aergo -C net/stock sql "CREATE TABLE accounts (name text PRIMARY KEY, balance int)"
aergo -C net/stock commit -m Accounts
"$aergo" -C net/stock network init --json > trust.json
"$aergo" daemon --root net --listen 127.0.0.1:0 > /dev/null 2>&1 < /dev/null &
server=$!
aergo -C net/stock network status --until ready --wait 1m
for balance in 1 2 3 4 5 6; do
	echo '{"op":"put","table":"accounts","key":"no'$balance'","fields":{"balance":'$balance'}}' | aergo -C net/stock submit -
done
stop -KILL

sed -i "s|$work|/srv|g" books/.aergo/files/files.json srv/.daemon/started-with.json net/.daemon/started-with.json
find app net srv -type s -delete
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/eighth.tar.gz" \
	home/keys hub restored app books mailed.xlsx srv job net trust.json
ls -l "$here/eighth.tar.gz"
