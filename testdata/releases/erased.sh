#!/bin/sh
# Makes erased.tar.gz with aergo 0.4:
#
#	go test -c -o /tmp/erased/aergo ./cmd/aergo    # the tests' program has a clock of its own
#	testdata/releases/erased.sh /tmp/erased/aergo
#
# It has a shared folder, hub, with two erasures that no Directory lists: a writer's, and that of an administrator who
# was demoted afterwards, which left the argument of a call. The clone old has neither. It is never made again: later
# releases must read these files.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" STORY_CLOCK="$work/clock" TZ=UTC
as() { who=$1; shift; AERGO_IDENTITY=$who "$aergo" -q "$@"; }

cat > club.sql <<'SQL'
CREATE TABLE members (id TEXT PRIMARY KEY, mail TEXT);
CREATE FUNCTION enrol(who TEXT, address TEXT) AS INSERT INTO members (id, mail) VALUES (who, address); END;
SQL
as ada init first
as ada -C first contract set club "$work/club.sql"
as ada -C first call club.enrol k1 hunter2@example.org
as ada -C first commit -m Enrolled
as ada -C first del members k1
as ada -C first commit -m Left
as ada -C first share "$work/hub"
as ada -C hub directory add ben --grant write --key "$(as ben directory key)"
as ada -C hub directory add cyd --grant admin --key "$(as cyd directory key)"
as ada clone hub old

as cyd clone hub cyd
as cyd -C cyd erase members k1 --reason asked
as cyd -C cyd push
as ada -C hub directory grant cyd write

as ben clone hub ben
as ben -C ben put notes x text=hunter3
as ben -C ben commit -m Pasted
as ben -C ben put notes x text=none
as ben -C ben commit -m Corrected
as ben -C ben erase notes x --reason pasted
as ben -C ben push

sed -i "s|$work|/srv|" ./*/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/erased.tar.gz" home/keys hub old
ls -l "$here/erased.tar.gz"
