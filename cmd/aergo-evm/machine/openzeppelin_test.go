//go:build ethereum

package machine_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// compileContract returns the code that creates a contract of testdata/Tokens.sol. NODE_PATH must have solc
// and OpenZeppelin's contracts.
func compileContract(t testing.TB, name string) []byte {
	t.Helper()
	node := exec.Command("node", "testdata/compile.js", "testdata/Tokens.sol", name)
	node.Stderr = os.Stderr
	digits, err := node.Output()
	must.Do(t, err)
	return common.FromHex(strings.TrimSpace(string(digits)))
}

func TestOpenZeppelinOverThreeBranches(t *testing.T) {
	c, ann, ben, cay := newChain(t), walletOf("ann"), walletOf("ben"), walletOf("cay")
	coin := c.send(c.signed(ann, 0, "", compileContract(t, "Coin"))).created
	art := c.send(c.signed(ann, 1, "", compileContract(t, "Art"))).created
	send := func(w wallet, nonce uint64, to, signature string, args ...any) {
		t.Helper()
		if sent := c.send(c.signed(w, nonce, to, callData(t, signature, args...))); sent.status != "1" {
			t.Fatalf("%s: %s", signature, sent.output)
		}
	}
	const move = "safeTransferFrom(address,address,uint256)"

	repotest.CheckoutNew(t, c, "one")
	send(ann, 2, coin, transfer, ben, 600_000)
	send(ann, 3, art, move, ann, ben, 1)
	send(ben, 0, art, move, ben, cay, 1)
	c.hasBalance("400000", coin, ann)

	repotest.Checkout(t, c, "master")
	repotest.CheckoutNew(t, c, "two")
	send(ann, 2, coin, "approve(address,uint256)", cay, 500_000)
	send(cay, 0, coin, "transferFrom(address,address,uint256)", ann, cay, 100_000)
	send(cay, 1, coin, "transferFrom(address,address,uint256)", ann, cay, 350_000)
	send(ann, 3, art, move, ann, cay, 1)
	send(ann, 4, art, move, ann, ben, 2)
	c.hasBalance("550000", coin, ann)

	repotest.Checkout(t, c, "master")
	send(ann, 2, coin, transfer, cay, 5)
	c.hasBalance("999995", coin, ann)

	c.wantExclusions(c.merge("one"))
	c.wantExclusions(c.merge("two"), "custom error 0xe450d38c", "custom error 0x177e802f") // too small a balance; not the owner
	c.hasBalance("299995", coin, ann)
	c.hasBalance("600000", coin, ben)
	c.hasBalance("100005", coin, cay)
	c.wantResult("400000", "aergo.evm.read", coin, "allowance(address,address)(uint256)", list{ann, cay})
	c.wantResult("1000000", "aergo.evm.read", coin, "totalSupply()(uint256)", nil)
	c.wantResult(cay.String(), "aergo.evm.read", art, "ownerOf(uint256)(address)", list{1})
	c.wantResult(ben.String(), "aergo.evm.read", art, "ownerOf(uint256)(address)", list{2})
	c.wantResult("Art", "aergo.evm.read", art, "name()(string)", nil)
	repotest.Sound(t, c)
}
