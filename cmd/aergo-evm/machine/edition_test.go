package machine_test

import (
	"testing"

	"aergo/internal/test/stored"
)

// TestEdition2 executes the stored blocks that need the EVM. A change that makes it fail, such as another
// version of go-ethereum, would alter the outcome of existing blocks, and so needs a new edition.
func TestEdition2(t *testing.T) {
	all := stored.Open(t, "../../../testdata/editions/2-evm.tar.gz")
	census := stored.Execute(t, all)

	census.Require(t, "edition 2", "order merge", "reason contract")
	census.Require(t, stored.Calls("aergo.evm", "send send_as simulate deploy call pay read address name statement",
		"configure warp fund set_balance set_nonce set_code set_storage")...)
	stored.RequireRows(t, all["ethereum"],
		`notes WHERE who LIKE 'evm:0x%'`, // written through the bridge
		`evm_transactions WHERE nonce = 9 AND status = 1`,
		`refusals WHERE words LIKE '%is not a valid address%'`,
	)
}
