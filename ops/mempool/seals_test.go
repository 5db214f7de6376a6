package mempool

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// When the signatures of a group are verified together, one bad signature fails only its own request.
func TestSealsOfAGroup(t *testing.T) {
	keys := key.NewCache(8)
	private, err := key.Generate(nil)
	must.Do(t, err)
	by := branch.Signer{Identity: object.Identity{Key: private.Public(), Name: "ada"}, Private: private}
	for size := range 5 {
		for bad := range size + 1 { // bad == size means that all are valid
			var group []*request
			for i := range size {
				batch, _, seal, err := branch.SignBatch(&object.Batch{Lineage: object.Hash{1}, TimeMillis: uint64(100*size + 10*bad + i)}, by)
				must.Do(t, err)
				if i == bad {
					seal[0] ^= 1
				}
				group = append(group, &request{AcceptedBatch: &branch.AcceptedBatch{Batch: batch, Seal: seal}})
			}
			must.Do(t, checkSeals(t.Context(), keys, 2, group))
			for i, req := range group {
				if refused := errors.Is(req.err, branch.FaultBatchSeal); refused != (i == bad) || !refused && req.err != nil {
					t.Errorf("%d of %d, where %d is bad: %v", i, size, bad, req.err)
				}
			}
		}
	}
}
