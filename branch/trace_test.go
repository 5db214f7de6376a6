package branch

import (
	"testing"

	"aergo/internal/test/must"
)

// After the owner has changed their key, the blocks that they made in a clone look like those of any fork.
func TestTraceJudgesABlockOfAForkByItsOwnDirectory(t *testing.T) {
	b := newTestLedger(t, 1)
	fork, ledger := *b, *b.Ledger
	fork.Ledger, fork.ada = &ledger, person("ben")
	_, fork.Directory = fork.newDirectory(fork.ada, b.Directory)
	block := fork.commit(b.root, put("a", num("n", 1)), put("b", num("n", 2)))

	traced := 0
	must.Do(t, b.Trace(t.Context(), block, func(TxTrace) error {
		traced++
		return nil
	}))
	if traced != 2 {
		t.Errorf("traced %d transactions, want 2", traced)
	}
}
