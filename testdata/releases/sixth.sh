#!/bin/sh
# Makes sixth.tar.gz with aergo 0.6, whose blocks are of edition 4:
#
#	go test -c -o /tmp/sixth/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/sixth.sh /tmp/sixth/aergo
#
# It has what 0.6 stores and 0.5 did not: a shared folder, hub, with a history from git, a plain file, a migration, holds
# and a request for access; a clone of it, mine, with an upstream and unfinished work; a host's root, srv, with an open
# link; a git remote with a branch of its own, hub.git; and the keys, which serve nothing else. It is never made again:
# later releases must read these files. The script needs git.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
daemon=
trap 'kill $daemon 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
aergo() { "$aergo" -q "$@" >> "$work/said"; }
sql() { aergo sql --dialect postgres "BEGIN; $1; COMMIT"; aergo commit -m "$2"; }

# Commits that name those of git, a file with short rows, YAML with two documents, and a plain file.
git init -q -b master data
printf 'id,name,note\n1,Ada\n2,Bo,away\n' > data/people.csv
printf 'name: web\nport: 80\n---\n# The other one\nname: db\nport: 5432\n' > data/services.yaml
printf '# Our data\n\nAsk Ada.\n' > data/README.md
gitCommit() {
	git -C data add .
	GIT_AUTHOR_DATE=$1 GIT_COMMITTER_DATE=$1 git -C data -c user.name=Grace -c user.email=grace@example.org commit -q -m "$2"
}
gitCommit 2024-03-01T12:00:00Z 'From git'
echo 3,Cy >> data/people.csv
gitCommit 2024-05-01T12:00:00Z 'Add Cy'
aergo init hub
cd hub
aergo import-git ../data people.csv services.yaml README.md --key people.csv=id

# A migration leaves notes of a fill and a conversion. The branch late has a row that it has not seen.
sql "CREATE TABLE prices (id text PRIMARY KEY, price int); INSERT INTO prices VALUES ('pen', 250);
	CREATE TABLE accounts (id text PRIMARY KEY, n int); INSERT INTO accounts VALUES ('a', 100), ('b', 100), ('c', 100), ('d', 100)" Tables
aergo checkout -b late
sql "INSERT INTO prices VALUES ('ink', 900)" Ink
aergo checkout master
sql "ALTER TABLE prices ADD unit text DEFAULT 'box'; ALTER TABLE prices ALTER unit DROP DEFAULT;
	ALTER TABLE prices ALTER price TYPE numeric(8,2) USING price / 100.0" Migration
sql "UPDATE prices SET price = price * 2" 'A derived value'

# A transfer is chosen, and displaces its rival together with the one that builds on it.
aergo checkout -b desk
sql "UPDATE accounts SET n = 70 WHERE id = 'a'; UPDATE accounts SET n = 130 WHERE id = 'd'" 'To d'
aergo checkout master
sql "UPDATE accounts SET n = 50 WHERE id = 'a'; UPDATE accounts SET n = 150 WHERE id = 'b'" 'To b'
sql "UPDATE accounts SET n = 140 WHERE id = 'b'; UPDATE accounts SET n = 110 WHERE id = 'c'" 'On to c'
aergo merge desk
aergo resolve accounts a --take-other
aergo gc
aergo share .

# Ben has asked for access. His branch follows master, and he has edited the plain file.
cd ..
export AERGO_HOME="$work/ben" AERGO_IDENTITY=ben
aergo clone hub mine
aergo -C mine checkout -b work
aergo -C mine branch -u origin/master
aergo -C mine invite --request
echo 'Or ask Ben.' >> mine/README.md
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada

mkdir srv
"$aergo" daemon --root srv --listen 127.0.0.1:0 --gateway 127.0.0.1:0 --log-level error > address &
daemon=$!
until [ -s address ]; do sleep 0.1; done
aergo invite cy --root srv
kill $daemon
wait $daemon || true

git init -q --bare --template= hub.git
aergo init small
aergo -C small put stock pen left=20
aergo -C small commit -m Pens
aergo -C small share "git+$work/hub.git"
git -C hub.git gc -q --prune=now

sed -i "s|$work|/srv|g" mine/.aergo/config.json srv/.daemon/started-with.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/sixth.tar.gz" home/keys ben/keys hub mine srv hub.git
ls -l "$here/sixth.tar.gz"
