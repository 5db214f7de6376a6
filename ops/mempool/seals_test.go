package mempool

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// When the signatures of a group are verified together, one bad signature fails only its own request.
func TestSealsOfAGroup(t *testing.T) {
	workers := dtt.NewPool(2)
	defer workers.Close()
	l := &branch.Ledger{Keys: key.NewCache(8), Workers: workers}
	private, err := key.Generate(nil)
	must.Do(t, err)
	by := branch.Signer{Identity: object.Identity{Key: private.Public(), Name: "ada"}, Private: private}
	for size := range 5 {
		for bad := range size + 1 { // bad == size means that all are valid
			var group []*branch.AcceptedBatch
			for i := range size {
				batch, _, seal, err := branch.SignBatch(&object.Batch{Lineage: object.Hash{1}, TimeMillis: uint64(100*size + 10*bad + i)}, by)
				must.Do(t, err)
				if i == bad {
					seal[0] ^= 1
				}
				group = append(group, &branch.AcceptedBatch{Batch: batch, Seal: seal})
			}
			found, err := checkSeals(t.Context(), l, size, func(i int) *branch.AcceptedBatch { return group[i] })
			must.Do(t, err)
			for i := range group {
				if refused := errors.Is(found[i], branch.FaultBatchSeal); refused != (i == bad) || !refused && found[i] != nil {
					t.Errorf("%d of %d, where %d is bad: %v", i, size, bad, found[i])
				}
			}
		}
	}
}
