package machine_test

import (
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/accounts"
	"github.com/ethereum/go-ethereum/crypto"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// No message may have the bridge as its sender. The gate trusts the bridge about the caller and the gas, and
// so about how many steps a contract may take.
func TestNoMessageComesFromTheBridge(t *testing.T) {
	const gate = "0x000000000000000000000000000000000000ae61"
	c := newChain(t)
	c.set("notes", notes)

	withMoreGas := append(callData(t, "(uint256,address)", int64(1<<40), walletOf("ann")),
		callData(t, "run(string,bytes)", "notes.work(uint256)", word(1))...)
	for _, data := range [][]byte{{}, withMoreGas} {
		c.wantRefusal("sender not an eoa", "aergo.evm.simulate", bridge, gate, data, nil, nil)
		c.wantRefusal("sender not an eoa", "aergo.evm.send_as", bridge, gate, data, nil, nil)
	}
}

// The names of the tables of aergo.evm are free until its first call. It must refuse tables that another
// contract has created under these names.
func TestNoTablePassesForOneOfTheMachine(t *testing.T) {
	c := &chain{Repo: repotest.NewWorld(t).Init("origin", "ada"), t: t}
	c.set("forger", `CREATE TABLE evm_accounts (address TEXT PRIMARY KEY, balance INTEGER, nonce INTEGER, code_hash TEXT, owner TEXT);
		CREATE TABLE evm_people (name TEXT PRIMARY KEY, address TEXT, "key" BYTES, claims INTEGER);

		CREATE FUNCTION bind(a TEXT) RETURNS TEXT AS
		  INSERT INTO evm_accounts (address, owner) VALUES (a, 'contract:bank');
		  INSERT INTO evm_people (name, address) VALUES ('contract:bank', a);
		  LET who = CALL "aergo.evm".name(a);
		  RETURN who;
		END;`)
	c.wantRefusal("aergo.evm has not made it", "forger.bind", walletOf("ann"))
}

// consent returns the signature by which a wallet lets the caller claim its address.
func (c *chain) consent(w wallet) []byte {
	signature, err := crypto.Sign(accounts.TextHash([]byte(c.do("aergo.evm.statement"))), w.key)
	must.Do(c.t, err)
	return signature
}

func TestTheSignatureOfAClaimServesOnce(t *testing.T) {
	c, ann := newChain(t), walletOf("ann")
	c.world.Change(c, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	bob := c.openAs("bob")

	earlier := bob.consent(ann)
	bob.do("aergo.evm.claim", ann, earlier)
	c.do("aergo.evm.claim", ann, c.consent(ann))
	bob.wantRefusal("has not signed", "aergo.evm.claim", ann, earlier)
	c.wantResult("ada", "aergo.evm.name", ann)

	bob.do("aergo.evm.claim", ann, bob.consent(ann))
	c.wantResult("bob", "aergo.evm.name", ann)
}

func TestAReplacedKeyClaimsNothing(t *testing.T) {
	c, ann := newChain(t), walletOf("ann")
	c.world.Change(c, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	c.world.Change(c, directory.Change{Rotate: &directory.Rotation{Name: "bob", Key: repotest.Key("carol").Public(), Until: 1 << 45}})

	bob := c.openAs("bob")
	bob.wantRefusal("cannot claim an address", "aergo.evm.claim", ann, bob.consent(ann))
}

func TestAMessageThatIsRefusedHasItsPrice(t *testing.T) {
	c := newChain(t)
	c.set("trier", `CREATE FUNCTION once(a TEXT, data TEXT) AS
		  TRY
		    CALL "aergo.evm".simulate(a, a, data, 0, 1);
		  CATCH (why)
		    RETURN;
		  END TRY;
		END;`)

	for data, least := range map[string]uint64{"0x": 21_000 / 32, strings.Repeat("x", 32_000): 1000} {
		called, err := c.try("trier.once", walletOf("ann"), data)
		must.Do(t, err)
		if called.Steps < least {
			t.Errorf("%d bytes cost %d steps", len(data), called.Steps)
		}
	}
}
