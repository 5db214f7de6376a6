package mempool

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/repo/object"
)

func TestABatchIsRefusedIfAMemberOfAGroupIsExcluded(t *testing.T) {
	member := object.Transaction{Extensions: []object.Extension{object.GroupExtension(1)}}
	a := &branch.AcceptedBatch{Chunks: []*object.Chunk{
		{Transactions: []object.Transaction{{}, member}}, {Transactions: []object.Transaction{member, {}}},
	}}
	for index, isRefused := range []bool{false, true, true, false} {
		err := checkGroups(a, []object.Exclusion{{Index: uint64(index), Reason: object.ReasonRowGone}})
		if errors.Is(err, edit.ErrConflict) != isRefused {
			t.Errorf("transaction %d is excluded: %v", index, err)
		}
	}
}
