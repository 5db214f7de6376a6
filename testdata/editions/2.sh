#!/bin/sh
# Makes 2.tar.gz and 2-evm.tar.gz with aergo 0.3, commit 52509a6d, whose blocks are of edition 2:
#
#	go build -o /tmp/third/ ./cmd/aergo ./cmd/aergo-evm
#	PATH=/tmp/third:$PATH testdata/editions/2.sh
#
# Each folder in them is a repository, and together they have every kind of thing that edition 2 adds.
# They are not made again: what these blocks meant then, they must mean for ever. The script needs sqlite3.
set -eu
here=$(dirname "$(realpath "$0")")
root=$here/../..
work=$(mktemp -d)
daemon=
trap 'kill $daemon 2> /dev/null || true; rm -rf "$work"' EXIT
(cd "$root" && go test ./repo -run 'TestEditions/^$' -write-edition "$work/random.tar.gz")
cd "$work"
mkdir -p random/.aergo
tar -xzf random.tar.gz -C random/.aergo
export AERGO_HOME="$work/home" AERGO_IDENTITY=ada TZ=UTC

begin() { cd "$work"; aergo init -q "$1"; cd "$1"; }
commit() { aergo commit -q -m "${1:-Work}"; }
call() { aergo call --record "$@"; commit "$1"; }
contract() { cat > "../$1.sql"; aergo contract set "$1" "../$1.sql"; commit "Set $1"; }
template() { aergo contract new "$1" --template "$2"; aergo contract set "$1" "$1.sql"; commit "Set $1"; }
ask() { aergo sql --format csv "$1" | tail -n 1; }
tx() { aergo excluded list --json | grep "$1" | head -n 1 | sed 's/.*"tx":"\([0-9a-f.]*\)".*/\1/'; }
base64_of() { printf %s "$1" | base64 -w 0; }
relay() { (cd "$work"; aergo relay acme market shop) || true; } # it fails while a message waits for its turn

# Tables: dates, exceptions, counters and an index.
begin tables
printf 'id,price,stock,due\n' > ../parts.csv
seq 9 | sed 's/.*/p&,20,10,2026-01-0&/' >> ../parts.csv
aergo import ../parts.csv --table parts --key id
aergo schema parts --counter stock --check 'stock >= 0'
aergo sql 'CREATE INDEX by_price ON parts (price)'
aergo sql 'CREATE TABLE shifts (id INTEGER PRIMARY KEY, day DATE, starts TIME, noted TIMESTAMP)'
aergo sql "INSERT INTO shifts VALUES (1, '2026-02-28', '08:30:00', '2026-02-28 08:31:00'), (2, 'soon', NULL, NULL)"
aergo put parts p9 price=n/a
echo '{"op":"put","table":"notes","key":"list","fields":{"tags":["red","blue"]}}' | aergo apply -
commit

# The law: three sides, of which the values stay open, a row is hidden, and transactions wait.
aergo branch release
aergo branch shop
aergo branch field
aergo put parts p1 price=24 stock=7
aergo del parts p2
for part in p3 p4 p5 p6 p7; do aergo put parts $part price=24; done
aergo put parts p8 stock=2
echo '{"op":"remove","table":"notes","key":"list","fields":{"tags":"red"}}' | aergo apply -
commit
aergo checkout shop
aergo put parts p1 price=15 stock=9
aergo put parts p2 price=15
aergo put parts p6 price=15
aergo put parts p8 stock=3
for part in p3 p4 p5; do
	put='{"op":"put","table":"parts","key":"'$part'","fields":{"price":15}}'
	echo '{"tx":['"$put"',{"op":"incr","table":"notes","key":"'$part'","fields":{"n":1},"create":true}]}'
done | aergo apply -
echo '{"op":"append","table":"notes","key":"list","fields":{"tags":"green"}}' | aergo apply -
commit
aergo checkout field
aergo put parts p1 price=30
aergo put parts p6 price=30
aergo incr parts p7 price=1
commit
aergo merge shop
aergo checkout master
aergo merge shop
aergo excluded drop "$(tx p3)"
aergo excluded replay "$(tx p4)"
aergo put parts p6 price=24
commit
aergo merge field
aergo checkout shop
aergo merge master
aergo checkout master

# The Directory: a writer seals, a key is replaced, steps are limited, a branch is protected, a clone follows.
aergo directory add ben --key "$(aergo directory key ben)" --grant write --role finance
aergo directory add cyd --key "$(aergo directory key cyd)" --grant write
aergo directory rotate cyd --key "$(aergo directory key cyd2)"
aergo directory grant anyone read
AERGO_IDENTITY=ben aergo clone . ../clone
aergo directory limit --call-steps 5000000 --block-steps 50000000
mkdir -p ../bens/keys
cp ../home/keys/ben.* ../bens/keys
(export AERGO_HOME="$work/bens" AERGO_IDENTITY=ben; aergo put parts p9 stock=11; commit 'Sealed by a writer')
aergo proposals rule release --approvals 1 --from @finance
aergo checkout -b dearer release
aergo put shifts 1 day=2026-03-01
commit
aergo propose --into release
aergo proposals approve 1 --as ben
aergo proposals merge 1
aergo checkout master
(cd ../clone; export AERGO_IDENTITY=ben; aergo put parts p9 stock=5; commit; aergo pull)

# Contracts: the second edition of AERGOSQL, access lists, and a call that is signed anew.
begin contracts
template coin token
call coin.mint ada 100
contract payroll <<'SQL'
CREATE TABLE staff (id INTEGER PRIMARY KEY, payee INTEGER, paid INTEGER) CLOSED;
CREATE TABLE seen (id INTEGER PRIMARY KEY, what ANY) CLOSED;
CREATE UPGRADE FUNCTION hire() AS
  FOR i IN 1..130 LOOP INSERT INTO staff (id, payee, paid) VALUES (i, 131 - i, 0); END LOOP;
END;
CREATE FUNCTION pay(who INTEGER) AS
  LET receiver = (SELECT payee FROM staff WHERE id = who);
  UPDATE staff SET paid = paid + 5 WHERE id = receiver;
END;
CREATE FUNCTION look(token TEXT) RETURNS INTEGER AS
  LET all_of = [self(), caller(), block_height(), block_time(), hex(keccak256('a')), hex(sha256('a')), may('ada', 'write')];
  LET all_of = all_of || [SELECT id FROM staff WHERE payee > 127 ORDER BY payee];
  TRY CALL token.transfer('ben', 1); CATCH (why) LET all_of = all_of || [why]; END TRY;
  FOR x IN all_of LOOP INSERT INTO seen (id, what) VALUES ((SELECT count(*) FROM seen), x); END LOOP;
  RETURN length(all_of);
END;
SQL
seq 130 | sed 's/.*/{"call":"payroll.pay","args":[&]}/' | aergo apply -
commit Wages
aergo branch open
call payroll.look coin
call coin.transfer ben 70
sed 's/paid + 5/paid + 6/' ../payroll.sql > ../raised.sql
aergo contract set payroll ../raised.sql
commit
aergo checkout open
call payroll.pay 1
call payroll.look coin
call coin.transfer cyd 70
aergo checkout master
aergo merge open
aergo excluded replay "$(tx payroll.pay)"

# WebAssembly: storage, queries, messages with replies, coins, and each way to fail. The contract attempt keeps
# the words of refusals in rows, so that they are part of the state.
attempt() { # attempt CALL...: makes each call from a contract
	{
		echo 'CREATE TABLE refusals (id INTEGER PRIMARY KEY, words TEXT); CREATE FUNCTION run() AS'
		for c; do
			echo "TRY CALL $c; CATCH (why) INSERT INTO refusals (id, words) VALUES ((SELECT count(*) FROM refusals), why); END TRY;"
		done
		echo 'END;'
	} | contract attempt
	call attempt.run
}
aergo contract set till "$root/internal/test/modules/puppet.wasm" 'put owner ada'
aergo contract set desk "$root/internal/test/modules/puppet.wasm" 'put then who'
commit
call till.execute 'put a 1;put b 2;put c 3;del b;inc a;up _ _;back a z;names;keep found;env;check ada;keep seen'
call till.execute 'ask {"wasm":{"smart":{"contract_addr":"contract:desk","msg":"'"$(base64_of 'get then')"'"}}};keep told'
call till.execute 'ask {"bank":{"balance":{"address":"ada","denom":"coin"}}};keep rich'
call till.execute 'say {"ok":{"attributes":[{"key":"sold","value":"tea"}],"events":[{"type":"sale","attributes":[]}]}}'
for order in 'inc sales' 'fail closed'; do
	message='{"wasm":{"execute":{"contract_addr":"contract:till","msg":"'"$(base64_of "$order")"'","funds":[]}}}'
	call desk.execute 'say {"ok":{"messages":[{"id":7,"reply_on":"always","msg":'"$message"'}]}}'
done
call coin.approve contract:till 5
call till.pay 'say {"ok":{"messages":[{"reply_on":"never","msg":{"bank":{"send":{"to_address":"ben","amount":[{"denom":"coin","amount":"2"}]}}}}]}}' 5coin
call till.sudo 'who;keep admin'
attempt "till.execute('trap')" "till.execute('recurse')" "till.execute('fail never')" "till.execute('say {}')" \
	"till.query('put a 2')" "till.sudo('who')" "till.pay('who', 'much')"

# Links: quotes, a policy, a freeze, keepers, and messages with every outcome, directly and through a hub.
for name in acme market shop; do
	begin $name
	contract post <<'SQL'
CREATE TABLE log (place INTEGER PRIMARY KEY, what TEXT) CLOSED;
CREATE PRIVATE FUNCTION note(what ANY) AS
  INSERT INTO log (place, what) VALUES ((SELECT count(*) FROM log), caller() || ' ' || what);
END;
CREATE FUNCTION ask(route TEXT, n INTEGER, blocks INTEGER) AS
  SEND route.post.take(n) WITHIN blocks BLOCKS IN ORDER ON ANSWER note() ON REFUSAL note() ON TIMEOUT note();
END;
CREATE FUNCTION take(n INTEGER) AS
  REQUIRE n > 0 ELSE 'too small';
  CALL note(n);
  EMIT taken(n);
  RETURN 2 * n;
END;
SQL
done
cd ../acme
aergo sql "CREATE TABLE orders (id INTEGER PRIMARY KEY, country TEXT, total DECIMAL)"
aergo sql "INSERT INTO orders VALUES (1, 'de', 10), (2, 'us', 20), (3, 'fr', 30), (4, 'de', 40)"
commit
cd ../market
template hub hub
call hub.appoint ada 1
for pair in shop:acme shop:market market:acme; do
	aergo -C "../${pair%:*}" link add "${pair#*:}" "../${pair#*:}"
	aergo -C "../${pair#*:}" link add "${pair%:*}" "../${pair%:*}"
done
cd ../shop
aergo quote acme orders 1 2 9
commit
call post.ask acme 1 100
call post.ask acme 0 100
call post.ask market/acme 2 100
call post.ask market/acme 3 100
relay
for vote in true false; do
	(cd ../market; call hub.vote "$(ask 'SELECT id FROM "aergo.inbox" WHERE state = '"'received'")" $vote)
	relay
done
call post.ask acme 4 1
(cd ../acme; for total in 11 12; do aergo put orders 1 total=$total; commit; done)
relay
call post.ask market/acme 6 4
relay
(cd ../market; for n in $(seq 4); do aergo commit -q --allow-empty -m Idle; done)
relay
aergo relay --link acme --always
call post.ask market 5 100
call aergo.links.freeze market 'it is gone'
call aergo.links.give_up market 4
aergo link resume market --height 2
call aergo.links.change acme ../acme 0 0 3600000
aergo quote acme
commit
(cd ../acme; aergo put orders 2 total=21; commit)
aergo link follow acme
(cd ../acme; aergo reset --hard HEAD~1; aergo put orders 2 total=22; commit)
aergo link follow acme || true # which freezes it
aergo link resume acme --height 2
call aergo.links.forget acme orders
call aergo.links.allow contract:attempt true
aergo call aergo.links.allow ben true
aergo directory add ben --key "$(aergo directory key ben)" --grant write
commit
(export AERGO_IDENTITY=ben; aergo link add kept ../contracts)
attempt '"aergo.links".freeze(NULL, NULL)' "\"aergo.links\".follow('acme', x'00')" "\"aergo.links\".follow('none', x'00')" \
	"\"aergo.links\".deliver('acme', x'00')" "\"aergo.links\".forward('a', 'b')" "\"aergo.links\".allow('a', TRUE)" \
	"\"aergo.links\".certified('acme', 'a')" "post.ask('kept', 1, 1)" "post.ask('acme', 1, 0)" "post.ask('a//b', 1, 1)"
call aergo.links.remove kept

# A split, a link by way of another one, and the quote of a call.
cd ../acme
aergo split orders --by country --into ../eu=de,fr
aergo prove master "$(aergo events | awk '/taken/ { print $3; exit }')" -o ../taken.proof
cd ../market
aergo quote acme --proof ../taken.proof
commit
aergo link add eu --via acme
aergo quote eu orders 1
commit

# Witnesses of a database, and Bitcoin: two blocks of regtest, of which the first pays to the words "hi!".
begin witnessed
sqlite3 ../bank.db "CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER); INSERT INTO accounts VALUES (1, 70), (2, 30)"
aergo link add bank sqlite:../bank.db --witness ada
aergo link witness bank accounts
aergo directory add ben --key "$(aergo directory key ben)" --grant write
call aergo.links.appoint bank '[["ada", 2], ["ben", 1]]'
sqlite3 ../bank.db 'UPDATE accounts SET balance = 75 WHERE id = 1'
aergo link witness bank accounts 1
AERGO_IDENTITY=ben aergo link witness bank
call aergo.links.certified bank "$(ask 'SELECT block FROM "aergo.quotes" WHERE row_key = 1')"
call aergo.links.witnesses bank
genesis=0100000000000000000000000000000000000000000000000000000000000000000000003ba3edfd\
7a7b12b27ac72c3e67768f617fc81bc3888a51323a9fb8aa4b1e5e4adae5494dffff7f2002000000
first=0400000006226e46111a0b59caaf126043eb5bbf28c34f3a5e332a1fc7b2b73cf188910fd280bb1c\
f1f8047556fea73083809762d3f841d76ab4416a3c4befbf4183e67632e8494dffff7f2002000000
second=04000000302fdf9337c5d39f578156d3d42ad1c8ccc021336d6745d3d7f5da917c70c37ed280bb1c\
f1f8047556fea73083809762d3f841d76ab4416a3c4befbf4183e6768aea494dffff7f2005000000
block=302fdf9337c5d39f578156d3d42ad1c8ccc021336d6745d3d7f5da917c70c37e
coinbase=584301000000010000000000000000000000000000000000000000000000000000000000000000ff\
ffffff025100ffffffff018813000000000000056a036869210000000080
call aergo.links.add btc bitcoin none 0f9188f13cb7b2c71f2a335e3a4fc328bf5beb436012afca590b1a11466e2206 '' \
	'{"kind":{"start":"'$genesis'","height":0}}' 1 0 0
proof=8370$(printf aergo/bitcoin/v1 | od -A n -t x1 | tr -d ' \n')58a0$first${second}865820${block}00$coinbase$coinbase
call aergo.links.quote btc "$proof"

# A network that changes its engine, and a link that trusts its delegates.
cd "$work"
mkdir served
aergo init served/network
address=127.0.0.1:${PORT:-47846}
aergo -C served/network schema accounts id=text balance=integer --key id
aergo -C served/network put accounts ada balance=10
aergo -C served/network commit -m Open
aergo -C served/network directory grant anyone read
aergo -C served/network network init --address "$address" --engine raft
aergo daemon --root served --listen "$address" --log-level error &
daemon=$!
cd served/network
until aergo network status --until ready --wait 1m; do sleep 1; done
aergo network change --engine instant
aergo put accounts ada balance=11
commit
cd ../../witnessed
aergo link add network "aergo://$address/network"
aergo quote network accounts ada
commit
kill $daemon
wait $daemon || true
mv ../served/network ..

# Ethereum: a signed transaction (the example of EIP-155), Solidity, the bridge both ways, and a merge.
begin ethereum
contract notes <<'SQL'
CREATE TABLE notes (id INTEGER PRIMARY KEY, who TEXT) CLOSED;
CREATE FUNCTION note() AS INSERT INTO notes (id, who) VALUES ((SELECT count(*) FROM notes), caller()); END;
CREATE FUNCTION never() AS REQUIRE FALSE ELSE 'never'; END;
SQL
sender=0x9d8a62f656a8d1615c1294fd71e9cfb3e4855a4f
other=0x00000000000000000000000000000000000000b0
call aergo.evm.configure chain_id 1
call aergo.evm.fund $sender 2000000000000000000
call aergo.evm.set_nonce $sender 9
call aergo.evm.set_balance $other 7
call aergo.evm.set_code $other 0x600160015500
call aergo.evm.set_storage $other 0x2 0x3
call aergo.evm.send 0xf86c098504a817c800825208943535353535353535353535353535353535353535880de0b6b3a76400008025a028ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276a067cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d83
call aergo.evm.send_as $sender $other 0x 1 100000
call aergo.evm.deploy "$(cat "$root/cmd/aergo-evm/machine/testdata/Probe.hex")" '(uint256)' '[1000]'
probe=$(ask "SELECT address FROM evm_accounts WHERE code_hash IS NOT NULL AND address <> '$other'")
call aergo.evm.warp 2000000000
call aergo.evm.call "$probe" 'context()(address,uint256,uint256,uint256,uint256)' '[]'
call aergo.evm.call "$probe" 'locked(string,bytes)' '["notes.note()", "0x"]'
call aergo.evm.call "$probe" 'catchRefusal(string,bytes)(string)' '["notes.never()", "0x"]'
call aergo.evm.pay $other '' '[]' 0
call aergo.evm.read "$probe" 'count()(uint256)' '[]'
call aergo.evm.simulate $sender $other 0x 0 100000
call aergo.evm.address ada
call aergo.evm.name $sender
call aergo.evm.statement
attempt "\"aergo.evm\".\"call\"('$probe', 'transfer(address,uint256)', ['$other', 1])" "\"aergo.evm\".read('$probe', 'f(', [])" \
	"\"aergo.evm\".read('a', 'f()', [])" "\"aergo.evm\".\"send\"('0x00')" "\"aergo.evm\".setting('colour')"
aergo branch side
call aergo.evm.call "$probe" 'transfer(address,uint256)(bool)' '["'$other'", 600]'
aergo checkout side
call aergo.evm.call "$probe" 'bump()(uint256)' '[]'
call aergo.evm.call "$probe" 'transfer(address,uint256)(bool)' '["'$sender'", 600]'
aergo checkout master
aergo merge side

pack() { # pack FILE REPOSITORY...: stores what their blocks need
	file=$1
	shift
	for name; do
		aergo -C "$name" gc >&2
		echo "$name/.aergo/config.json" "$name/.aergo/packs" "$name/.aergo/refs"
	done | xargs tar --sort=name --mtime=2026-01-01 --owner=0 --group=0 --numeric-owner --transform 's|/.aergo||' -c | gzip -9n > "$here/$file"
	ls -l "$here/$file"
}
cd "$work"
sed -i "s|$work|/srv|" ./*/.aergo/config.json
pack 2.tar.gz acme clone contracts eu market network random shop tables witnessed
pack 2-evm.tar.gz ethereum
