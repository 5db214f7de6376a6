#!/bin/sh
# Makes fifth.tar.gz with aergo 0.5, whose blocks are of edition 3:
#
#	go test -c -o /tmp/fifth/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/fifth.sh /tmp/fifth/aergo
#
# It has what 0.5 stores and 0.4 did not: a repository, ledger, with saved files, constraints of Postgres, an erasure
# and unfinished work; a clone of it, mine; an encrypted repository, vault; and their owners' keys, which serve nothing
# else. It is never made again: later releases must read these files.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada STORY_CLOCK="$work/clock" TZ=UTC
aergo() { "$aergo" -q "$@" >> "$work/said"; }

# Files that their tables alone cannot rebuild, and a value that is erased from one of them.
aergo init ledger
cd ledger
printf 'id,name,stock,sold\np2,"Nut",10,0\n\np1,Bolt,10,0\np3,Washer,10,0\n' > parts.csv
printf '# Who is on call\n- id: night\n  who:   ada   # until May\n- {id: day, who: hunter2}\n' > shifts.yaml
aergo add parts.csv shifts.yaml
aergo schema parts --counter stock --check 'stock >= 0'
aergo sql "CREATE TABLE racks (id TEXT PRIMARY KEY, size INTEGER); INSERT INTO racks VALUES ('low', 3)"
aergo export racks -o racks.xlsx
aergo add racks.xlsx
aergo directory add ben --key "$("$aergo" -q directory key ben)" --grant write
aergo commit -m 'Three files'
aergo put shifts day who=ben
aergo commit -m 'No password'
aergo erase shifts day who --reason pasted

# Definitions that only the engine for Postgres understands.
aergo sql --dialect postgres "CREATE TYPE mood AS ENUM ('calm', 'cross');
	CREATE TABLE guests (id serial PRIMARY KEY, mail text CHECK (mail ~ '@'), mood mood);
	CREATE UNIQUE INDEX one_mail ON guests (lower(mail));
	INSERT INTO guests (mail, mood) VALUES ('cy@example.org', 'calm')"
aergo commit -m Guests
aergo tag v1

# Orders that wait for a cell, and orders that wait for a check.
aergo checkout -b till
for day in 1 2 3 4 5 6; do
	aergo sql "UPDATE parts SET stock = stock - 1, sold = $day WHERE id = 'p1'"
	aergo sql "UPDATE parts SET stock = stock - 1, sold = $day WHERE id = 'p2'"
	aergo commit -m "Day $day" --as ben
done
aergo checkout master
aergo put parts p1 sold=9
aergo incr parts p2 stock=-8
aergo commit -m 'From the office'
aergo merge till

# Ben's clone has a saved file that is not pushed.
cd ..
export AERGO_IDENTITY=ben
aergo clone ledger mine
sed -i 's/until May/until June/' mine/shifts.yaml
aergo -C mine commit -a -m 'Not pushed'
export AERGO_IDENTITY=ada

aergo init vault
aergo -C vault put staff ada pay=100
aergo -C vault commit -m Staff
aergo -C vault encryption on

# A stash, an uncommitted change, and an edit of a file that is not added.
aergo -C ledger put racks low size=4
aergo -C ledger stash
aergo -C ledger incr parts p3 stock=2
echo 'p4,Pin,5,0' >> ledger/parts.csv

sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/fifth.tar.gz" home/keys ledger mine vault
ls -l "$here/fifth.tar.gz"
