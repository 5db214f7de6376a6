package renumber

import (
	"strings"

	"aergo/contract/evm"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// reachesOtherContract reports whether the account of u, whose creator has no effect on ours, is a contract
// that another transaction has deployed there. A contract's address follows from its sender and nonce, which
// two branches may both use.
func (j *job) reachesOtherContract(u use) (bool, error) {
	tree := j.Ledger.State(j.head)
	account, _, err := tree.Get(j.ctx, []byte(u.row))
	if err != nil {
		return false, j.noteGap(err)
	}
	hash, _ := table.Lookup(account, "code_hash")
	if _, hasCode := value.AsText(hash); !hasCode {
		return false, nil
	}
	for _, row := range u.creator.created {
		if strings.HasPrefix(row, string(rowkey.TablePrefix(evm.TransactionTable))) {
			_, isKnown, err := tree.Get(j.ctx, []byte(row)) // both sides may have the same signed transaction
			return !isKnown && err == nil, j.noteGap(err)
		}
	}
	return j.namesComputedKey(u)
}
