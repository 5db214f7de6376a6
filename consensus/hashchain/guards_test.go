package hashchain

import (
	"testing"

	"aergo/repo/object"
)

func TestAForeignValueHasNoSuccessor(t *testing.T) {
	if next, ok := New(object.Hash{1}, 3).Next(object.Hash{2}); ok || !next.IsZero() {
		t.Errorf("got %s, %v", next.Short(), ok)
	}
}
