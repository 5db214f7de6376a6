#!/bin/sh
# Makes seventh.tar.gz with aergo 0.7, whose blocks are of edition 4:
#
#	go test -c -o /tmp/seventh/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/seventh.sh /tmp/seventh/aergo
#
# It has what 0.7 stores and 0.6 did not:
#
#	hub     a shared folder with two proposals. Each other branch merges rightly only by a new record, on it or on master
#	shop    a clone whose remote, mirror, has lost a removal
#	app     a repository behind sql --serve, with a client's uncommitted transaction
#	lab     a workbook without a key; and lab.xlsx, a download of it that was uploaded
#	follow  a repository that follows git in git's own folder
#
# It also has the keys, which serve nothing else. It is never made again: later releases must read these files.
# The script needs git, psql, curl, jq, and a python3 with openpyxl.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
server=
trap 'kill $server 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
aergo() { "$aergo" -q "$@" >> "$work/said"; }
sql() { aergo sql --dialect postgres "BEGIN; $1; COMMIT"; aergo commit -m "$2"; }
save() { sed -i "$2" "$1"; aergo commit -a -m "$3"; }

# serve starts a server, and sets address to the first one that it prints.
serve() {
	: > "$work/address"
	"$aergo" "$@" > "$work/address" 2>&1 < /dev/null &
	server=$!
	until address=$(grep -m 1 -o '[a-z]*://[^ ]*' "$work/address"); do sleep 0.1; done
}
stop() { kill $server; wait $server || true; }

aergo init ada
cd ada
printf 'id,name,city,fee\n1,Ash,Oslo,paid\n2,Birch,Bern,due\n3,Cedar,Rome,due\n' > members.csv
printf 'nav:\n  - Guide:\n      - Install: install.md\n      - Use: use.md\n      - Tips: tips.md\n      - Help: help.md\n' > menu.yml
aergo add members.csv --key id
aergo add menu.yml
sql "CREATE TABLE prices (id text PRIMARY KEY, net int); INSERT INTO prices VALUES ('pen', 100);
	CREATE TABLE guests (id int PRIMARY KEY, name text, paid int); INSERT INTO guests VALUES (1, 'Fir', 0);
	CREATE TABLE tickets (id int PRIMARY KEY, title text, state text, seen int); INSERT INTO tickets VALUES (1, 'Lamp', 'open', 1);
	CREATE TABLE fees (id int PRIMARY KEY, n int); INSERT INTO fees VALUES (1, 40), (2, 40), (3, 40)" Tables
aergo schema tickets --on-conflict seen=max
aergo commit -m Rule
for branch in cedar menu elm tax done raise; do aergo branch $branch; done

# Saved files: master types a member over whom the branch cedar edits, and both sides edit one section of the menu.
save members.csv 's/Cedar,Rome/Dove,Graz/' Dove
save menu.yml s/help.md/faq.md/ FAQ
aergo checkout cedar
save members.csv /Cedar/s/due/paid/ 'Cedar has paid'
aergo checkout menu
save menu.yml s/install.md/setup.md/ Setup

# A migration with a data step has not seen a row of master. A rule ends the conflict in a ticket.
aergo checkout tax
sql "ALTER TABLE prices ADD gross int; UPDATE prices SET gross = net * 120 / 100" Tax
aergo checkout done
sql "UPDATE tickets SET state = 'done', seen = 3" Done
aergo checkout master
sql "INSERT INTO prices VALUES ('ink', 50); UPDATE tickets SET title = 'Desk lamp', seen = 2" Ink

# Keeping both new guests moves Elm to another key. The branch elm pays under the old one.
sql "INSERT INTO guests VALUES (2, 'Moss', 0)" Moss
aergo checkout elm
sql "INSERT INTO guests VALUES (2, 'Elm', 0)" Elm
aergo checkout master
aergo merge elm
aergo resolve guests 2 --both
aergo checkout elm
aergo put guests 2 paid=10
aergo commit -m 'Elm has paid'

# master splits an addition, which the branch whole applies as it is.
aergo checkout raise
sql "UPDATE fees SET n = n + 5" Raise
aergo checkout master
sql "DELETE FROM fees WHERE id = 3" Left
aergo merge raise
aergo checkout -b whole
aergo resolve fees 3 --take-other
aergo checkout master
aergo resolve fees 3 --apply-rest

# Proposal 1 is of a pushed branch, and proposal 2 of a personal copy.
aergo share ../hub
for branch in cedar menu elm tax done raise whole; do aergo push origin $branch; done
aergo checkout -b dearer
sql "UPDATE tickets SET title = 'Dear lamp'" Dearer
aergo push -u origin dearer
aergo propose
aergo checkout -b guest master
sql "UPDATE guests SET paid = 1 WHERE id = 1" Fir
aergo propose
cd ..
aergo -C hub gc

# The mirror is set back to before Ben's removal. It is not called origin, so only remote-directories.json tells.
aergo init mirror
aergo -C mirror put stock pen left=20
aergo -C mirror commit -m Pens
aergo -C mirror share .
aergo -C mirror share add ben "$("$aergo" directory key ben 2> /dev/null)"
cp -a mirror earlier
aergo clone mirror shop --origin mirror
aergo -C mirror share remove ben
aergo -C shop fetch mirror
rm -r mirror
mv earlier mirror

# A merge has numbered a tag, which the sequence has not counted. A data frame has replaced a table.
aergo init app
cd app
aergo sql --default-dialect postgres
sql "CREATE TABLE posts (id int PRIMARY KEY, cents int); INSERT INTO posts VALUES (1, 100);
	CREATE TABLE frame (id bigint PRIMARY KEY, price bigint); INSERT INTO frame VALUES (1, 4), (2, 7)" Tables
aergo checkout -b tags
sql "CREATE TABLE tags (id serial PRIMARY KEY, post int); INSERT INTO tags (post) SELECT id FROM posts ORDER BY id" Tags
aergo checkout -b edit master
sql "UPDATE frame SET price = 5 WHERE id = 1" Dearer
aergo checkout master
sql "INSERT INTO posts VALUES (2, 200)" Post
aergo merge tags
sql "DROP TABLE frame; CREATE TABLE frame (id bigint, price bigint); INSERT INTO frame VALUES (1, 4), (2, 8)" Frame
aergo gc
serve sql --serve
psql -Xq -v ON_ERROR_STOP=1 "$address" -c 'INSERT INTO posts VALUES (3, 300)'
stop
cd ..

# A branch has a note on one sheet, and master on another. The download lacks master's last change.
book() {
	python3 - "$@" <<-'END'
		import os, sys, openpyxl
		from openpyxl.comments import Comment
		path, change = sys.argv[1:]
		book = openpyxl.load_workbook(path) if os.path.exists(path) else openpyxl.Workbook()
		lab = book.worksheets[0]
		exec(change)
		book.loaded_theme = b'<theme xmlns="http://schemas.openxmlformats.org/drawingml/2006/main"/>'  # the usual one has 10 kB
		book.save(path)
	END
}
aergo init lab
cd lab
book lab.xlsx "lab.title = 'Lab'; book.create_sheet('Plan').append(['rent', 500])
for row in ['name', 'room', 'left'], ['HCl', 'A', 5], ['HCl', 'B', 5], ['KOH', 'A', 7], ['KOH', 'B', 7], ['Urea', 'B', 5]: lab.append(row)
lab['A3'].comment = Comment('corrosive', 'Ada')"
aergo add lab.xlsx --sheet Lab
aergo commit -m Lab
aergo checkout -b plan
book lab.xlsx "book['Plan']['A1'].comment = Comment('monthly', 'Ada'); book['Plan'].page_setup.orientation = 'landscape'"
aergo commit -a -m Plan
aergo checkout master
serve web --no-browser
api=${address%%/open/*}/api/v1/repositories/lab/-
get() { curl -sSfL --noproxy '*' -b "$work/jar" -c "$work/jar" -H "Origin: ${address%%/open/*}" "$@"; }
upload() {
	get -H 'Content-Type: application/octet-stream' --data-binary @../lab.xlsx "$api/table-file?table=lab&name=lab.xlsx&base=detect$1"
}
get -o /dev/null "$address"
get -o ../lab.xlsx "$api/table-file?table=lab"
sql "UPDATE lab SET name = 'Acid', room = 'C', \"left\" = 1 WHERE name = 'HCl' AND room = 'B'" Moved
book ../lab.xlsx "lab['C4'] = 6; lab['A6'].comment = Comment('dry', 'Ada')"
upload "&head=$(upload '' | jq -r .head)" | jq -e .commit > /dev/null
stop
aergo gc
cd ..

# git writes sales.csv, into which a row was exported before its commit. aergo has taken stock.csv over.
git init -q -b master --template= follow
cd follow
printf 'day,item\nmon,tea\nmon,tea\n' > sales.csv
printf 'id,left\ntea,100\n' > stock.csv
git add .
date=2024-03-01T12:00:00Z
GIT_AUTHOR_DATE=$date GIT_COMMITTER_DATE=$date git -c user.name=Grace -c user.email=grace@example.org commit -q -m 'From git'
git gc -q --prune=now
aergo init
aergo import-git .
aergo add --take-over --as-is stock.csv
aergo sql "INSERT INTO sales (day, item) VALUES ('tue', 'jam')"
aergo export sales -o sales.csv
aergo commit -m Jam
cd ..

sed -i "s|$work|/srv|g" shop/.aergo/config.json follow/.aergo/files/files.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/seventh.tar.gz" \
	home/keys hub shop mirror app lab lab.xlsx follow
ls -l "$here/seventh.tar.gz"
