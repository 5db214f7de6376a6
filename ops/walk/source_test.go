package walk

import (
	"testing"

	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

func TestChainTellsAnAbsentObjectFromAFailure(t *testing.T) {
	ctx, objects, data := t.Context(), memstore.New(), []byte("stored")
	w, err := objects.Begin(ctx)
	must.Do(t, err)
	must.Do(t, w.Put(object.KindBlob, object.Sum(data), data))
	must.Do(t, w.Commit(ctx))

	chain := (&Walker{From: objects}).Chain()
	for h, want := range map[object.Hash]bool{object.Sum(data): true, object.Sum(nil): false} {
		if has, err := chain.Objects.Has(ctx, h); has != want || err != nil {
			t.Errorf("Has = %t, %v; want %t", has, err, want)
		}
	}
}
