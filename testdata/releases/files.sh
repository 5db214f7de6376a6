#!/bin/sh
# Makes files.tar.gz with aergo 0.3: testdata/releases/files.sh AERGO
#
# It holds a repository, shop, and its clone, mine, with working files whose layout that release did not share: a
# CSV file with a title, a footer and a counter, and JSON with an envelope, both out of order. A pull has written into
# both files of mine, which remembers that. before.csv is its file before the pull. The keys are used nowhere else.
set -eu
[ $# = 1 ] || { echo "usage: $0 AERGO" >&2; exit 2; }
aergo=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC
aergo() { "$aergo" -q "$@"; }

aergo init shop
printf 'Stock\nname;id;left\n"tea";3;10\nrye;1;20\noat;2;30\n\nCounted by Ada\n' > shop/stock.csv
printf '{"open": true, "rows": [\n  {"id": 2, "name": "Bo"},\n  {"id": 1, "name": "Ada"}\n]}\n' > shop/staff.json
aergo -C shop add stock.csv --last-row 5
aergo -C shop add staff.json
aergo -C shop schema stock --counter left
aergo -C shop commit -m Begin

aergo clone shop mine
cp mine/stock.csv before.csv
sed -i 's/rye;1;20/wheat;1;18/' shop/stock.csv
sed -i 's/Bo/Ben/' shop/staff.json
aergo -C shop commit -a -m Wheat
aergo -C mine pull

sed -i "s|$work|/srv|" mine/.aergo/config.json
tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner -czf "$here/files.tar.gz" home/keys shop mine before.csv
ls -l "$here/files.tar.gz"
