package branch

import (
	"errors"
	"strings"
	"testing"

	"aergo/repo/object"
	"aergo/table/value"
)

func TestSigningRejectsUndecodableRecords(t *testing.T) {
	b := newTestLedger(t, 1)
	named := b.ada
	named.Identity.Name = strings.Repeat("n", object.MaxNameBytes+1)

	if _, _, _, err := SignBatch(&object.Batch{}, named); !errors.Is(err, value.ErrLimit) {
		t.Errorf("a batch by a long name: %v", err)
	}
	if _, _, _, err := SignBatch(&object.Batch{Message: "caf\xe9"}, b.ada); !errors.Is(err, value.ErrSyntax) {
		t.Errorf("a batch in Latin-1: %v", err)
	}
	if _, err := PutOrder(b.scratch(), &object.Order{Message: "caf\xe9"}, b.ada); !errors.Is(err, value.ErrSyntax) {
		t.Errorf("an order in Latin-1: %v", err)
	}
}
