package erase

import (
	"testing"

	"aergo/branch/erasure"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// A caller that keeps what it has written must learn that it would read something else.
func TestViewReplacesOnlyErasedObjects(t *testing.T) {
	ctx, secret, replacement := t.Context(), []byte("hunter2"), []byte("erased")
	to, err := memstore.New().Begin(ctx)
	must.Do(t, err)
	for _, data := range [][]byte{secret, replacement} {
		must.Do(t, to.Put(object.KindBlob, object.Sum(data), data))
	}
	record := &erasure.Record{States: []erasure.Replacement{{Object: object.Sum(secret), By: object.Sum(replacement)}}}
	w := erasedWriter{to, erasure.SetOf(erasure.SignedRecord{Tag: &object.Tag{}, Record: record})}

	for _, data := range [][]byte{secret, replacement} {
		got, err := w.Get(ctx, object.Sum(data))
		must.Do(t, err)
		if isReplaced := w.Replaces(object.Sum(data)); string(got) != "erased" || isReplaced != (string(data) == "hunter2") {
			t.Errorf("%s is read as %s, and Replaces is %t", data, got, isReplaced)
		}
	}
}
