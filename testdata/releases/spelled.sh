#!/bin/sh
# Made spelled.tar.gz. The aergo on the PATH was the tests' program of b34847844, which writes spellings as 0.4 does.
# The repository files has three working files whose cells depart from their styles.
set -e
out=$PWD/spelled.tar.gz
cd "$(mktemp -d)"
export AERGO_HOME=$PWD/home AERGO_IDENTITY=ada STORY_CLOCK=$PWD/clock
aergo init files
printf '"Parts"\n\nid,name,price\n1,"bolt",1.50\n2,nut,2\n\n3,rod,3\n4,cap,4\n' >files/parts.csv
printf -- '- id: 1\n  n: 1_000\n  t: >\n    folded\n    text\n- id: 2\n  n: 5\n' >files/notes.yaml
printf '%s\n' '{"v": 1.50, "rows": [{"id": 1, "a": "\u00e9"},' ' {"a": "é",  "id": 2}]}' >files/rows.json
aergo -C files add parts.csv notes.yaml rows.json
aergo -C files commit -m Files
tar --owner 0 --group 0 --numeric-owner -czf "$out" home/keys files
