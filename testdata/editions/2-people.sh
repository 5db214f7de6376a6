#!/bin/sh
# Makes 2-people.tar.gz with aergo 0.3, commit 4c8eccb2, whose blocks are of edition 2:
#
#	go build -o /tmp/third/ ./cmd/aergo    # at that commit
#	PATH=/tmp/third:$PATH testdata/editions/2-people.sh
#
# It has the features of that edition which 2.tar.gz lacks: a governor, a link that follows new delegates, the
# claim of an Ethereum address, and additional keys. It is never made again. The script needs go.
set -eu
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
daemons=
trap 'kill $daemons 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"

# sign prints the address of the key 0x4646...46, and that key's signature of a text by EIP-191.
cat > sign.go <<'GO'
package main

import (
	"bytes"
	"fmt"
	"os"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

func main() {
	hash := sha3.NewLegacyKeccak256()
	fmt.Fprintf(hash, "\x19Ethereum Signed Message:\n%d%s", len(os.Args[1]), os.Args[1])
	signature := ecdsa.SignCompact(secp256k1.PrivKeyFromBytes(bytes.Repeat([]byte{0x46}, 32)), hash.Sum(nil), false)
	fmt.Printf("0x9d8a62f656a8d1615c1294fd71e9cfb3e4855a4f 0x%x%x\n", signature[1:], signature[0])
}
GO
(cd "$here" && go build -o "$work/sign" "$work/sign.go")
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC

begin() { aergo init -q "$work/$1"; cd "$work/$1"; }
commit() { aergo commit -q -m "${1:-Work}"; }
call() { aergo call --record "$@"; commit "$1"; }
member() { sed 's/.*"'"$1"'":"\([^"]*\)".*/\1/'; }
serve() { aergo daemon --root "$work/$1" --listen "$2" --log-level error & daemons="$daemons $!"; }
stop() { kill $daemons; wait; daemons=; }
port=${PORT:-47846}

# Ada claims an address, releases it, and claims it again.
begin claims
claim() { call aergo.evm.claim $("$work/sign" "$(aergo call aergo.evm.statement | sed 's/.*it returns //')"); }
claim
call aergo.evm.address ada
call aergo.evm.release
claim

# Ben has a key that the host keeps, and a further one on his laptop, with which he calls a contract.
export AERGO_DAEMON_ROOT="$work/host"
begin host/keys
cat > "$work/door.sql" <<'SQL'
CREATE TABLE visits (who TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION visit() AS INSERT INTO visits (who) VALUES (caller()); END;
SQL
aergo contract set door "$work/door.sql"
commit
aergo people add ben --team finance
aergo people token ben > /dev/null
aergo people key ben "$(aergo directory key ben)" --label laptop
aergo directory grant @finance write
serve host 127.0.0.1:0
until aergo directory export | grep -q '"ben"'; do sleep 1; done
(export AERGO_IDENTITY=ben; call door.visit)
stop
unset AERGO_DAEMON_ROOT

# One link trusts an owner, who then founds a network alone. Another trusts the two founders of a network, of whom a
# governor then lets only one sit.
for name in solo network; do
	begin ada/$name
	aergo sql "CREATE TABLE accounts (id TEXT PRIMARY KEY, balance INTEGER); INSERT INTO accounts VALUES ('ada', 10)"
	commit
	aergo directory grant anyone read
done
aergo contract new council --template council
aergo contract set council council.sql
commit
begin linked
aergo link add solo ../ada/solo

cd "$work"
mkdir ben
ada=aergo://$(aergo daemon --root ada --show-peer --json | member peer)@127.0.0.1:$port/network
ben=aergo://$(aergo daemon --root ben --show-peer --json | member peer)@127.0.0.1:$((port + 1))/network
ticket=$(AERGO_IDENTITY=ben aergo -C ada/network network ticket --address "$ben" --json | member ticket)
aergo -C ada/network network init --address "$ada" --delegate "$ticket" --engine instant --slot 1s
aergo -C ada/solo network init --address "${ada%/*}/solo"
serve ada "127.0.0.1:$port"
export AERGO_IDENTITY=ben
until aergo network join "$ada" ben/network; do sleep 1; done
serve ben "127.0.0.1:$((port + 1))"
aergo -C ben/network network status --until ready --wait 5m
export AERGO_IDENTITY=ada
pay() { # pay BALANCE: changes the row, and has the link follow once the block has a certificate
	aergo put accounts ada balance="$1"
	commit
	until aergo prove master accounts ada -o "$work/row.proof"; do sleep 1; done
	(name=$(basename "$PWD"); cd "$work/linked"; aergo quote "$name" accounts ada; commit)
}
cd ada/solo
pay 11
cd ../network
aergo tag founded
aergo -C ../../linked link add network "$ada"
pay 11

aergo network settings | sed 's/^term_rounds.*/term_rounds = 1/; s/^governor.*/governor = "council"/' > "$work/network.toml"
aergo network change --settings "$work/network.toml"
until AERGO_IDENTITY=ben aergo -C ../../ben/network network approve 1; do sleep 1; done
until aergo network changes | grep -q enacted; do sleep 1; done
call council.bar ben true
for n in 1 2 3 4 5 6; do aergo tag "t$n"; done

# The commands call handover only after more than 16 changes of delegates, so take its argument from a proof. That
# begins with 17 bytes, the finality's length in 2 bytes, and the finality.
until aergo prove t6 accounts ada -o "$work/row.proof"; do sleep 1; done
length=$(od -A n -j 17 -N 2 -t u2 --endian big "$work/row.proof")
(cd "$work/linked"; call aergo.links.handover network "$(od -A n -v -j 19 -N $length -t x1 "$work/row.proof" | tr -d ' \n')")
pay 12
stop

cd "$work"
mv ada/network host/keys .
sed -i "s|$work|/srv|" ./*/.aergo/config.json
for name in claims keys linked network; do
	aergo -C "$name" gc >&2
	echo "$name/.aergo/config.json" "$name/.aergo/packs" "$name/.aergo/refs"
done | xargs tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner --transform 's|/.aergo||' -c | gzip -9n > "$here/2-people.tar.gz"
ls -l "$here/2-people.tar.gz"
