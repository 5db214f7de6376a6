#!/bin/sh
# Makes 3-clones.tar.gz with aergo 0.4, whose blocks are of edition 3:
#
#	go build -o /tmp/fourth/ ./cmd/aergo
#	PATH=/tmp/fourth:$PATH testdata/editions/3-clones.sh
#
# It has a clone that has merged a change to a closed contract by an administrator who was appointed after the
# clone was made. It is never made again.
set -eu
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC
clone=LaterAdministrators

aergo init -q origin
echo 'CREATE TABLE notes (id TEXT PRIMARY KEY); CREATE FUNCTION note(word TEXT) AS INSERT INTO notes (id) VALUES (word); END;' > desk.sql
aergo -C origin contract set desk ../desk.sql
aergo -C origin contract close desk
aergo -C origin commit -m Desk
AERGO_IDENTITY=cyd aergo clone origin $clone

aergo -C origin directory add ben --key "$(AERGO_IDENTITY=ben aergo directory key)" --grant admin
AERGO_IDENTITY=ben aergo -C origin contract open desk
AERGO_IDENTITY=ben aergo -C origin commit -m Open

export AERGO_IDENTITY=cyd
aergo -C $clone put stock pen price=20
aergo -C $clone commit -m Pen
aergo -C $clone pull
aergo -C $clone gc

sed -i "s|$work|/srv|" $clone/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner --transform 's|/.aergo||' \
	-c $clone/.aergo/config.json $clone/.aergo/packs $clone/.aergo/refs | gzip -9n > "$here/3-clones.tar.gz"
ls -l "$here/3-clones.tar.gz"
