package machine_test

import (
	"testing"
	_ "unsafe" // for go:linkname

	"aergo/internal/test/stored"
	"aergo/repo/editions"
)

// TestEdition2StoredEVMBlocksKeepTheirOutcome executes the stored blocks that need the EVM. A change that
// makes it fail, such as another version of go-ethereum, would alter the outcome of existing blocks, and so
// needs a new edition.
func TestEdition2StoredEVMBlocksKeepTheirOutcome(t *testing.T) {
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

// rulesByEdition is the private table of package editions, which offers no way to change the rules.
//
//go:linkname rulesByEdition aergo/repo/editions.table
var rulesByEdition [editions.Latest + 1]editions.Rules

// TestEdition3StoredEVMFailuresKeepTheirOutcome is like TestEdition2StoredEVMBlocksKeepTheirOutcome, for a
// failed transaction that a merge does not run again.
func TestEdition3StoredEVMFailuresKeepTheirOutcome(t *testing.T) {
	const archive = "../../../testdata/editions/3-evm.tar.gz"
	all := stored.Open(t, archive)
	stored.Execute(t, all).Require(t, "edition 3", "order merge")
	stored.RequireRows(t, all["KeepsEthereumFailures"], `evm_transactions WHERE status = 0`, `evm_transactions WHERE status = 1`)

	stored.RequireInvalidWithout(t, archive, &rulesByEdition[editions.Edition3])
}
