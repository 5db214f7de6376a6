package program

import (
	"slices"
	"strings"
	"testing"

	"aergo/contract"
	"aergo/contract/engine"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// TestTheDictionaryNamesAFile has a call whose file nobody would keep or fetch.
func TestTheDictionaryNamesAFile(t *testing.T) {
	w := newWorld(t)
	w.set("c", 2, "CREATE FUNCTION size(f FILE) AS RETURN file_size(f); END;")
	ref := object.FileRef{SizeBytes: 3}
	file, err := engine.OfAny(value.AppendFile(nil, ref))
	must.Do(t, err)
	w.answers("3", "c.size", file)

	names := object.NewChunkBuilder()
	call := &table.Call{Contract: "c", Function: "size", Args: [][]byte{value.AppendFile(nil, ref)}}
	tx, err := w.rt.Draft(w, call, [object.PublicSize]byte{}, signedAt, names)
	must.Do(t, err)
	without := slices.Clone(names.Names())
	without[slices.Index(without, ref.Name())] = "other"

	var out contract.Outcome
	must.Do(t, w.rt.Run(&tx, w.rt.Prepare(without), w, nil, &out))
	if out.Exclusion == nil || !strings.Contains(string(out.Exclusion.Found), "does not name") {
		t.Errorf("it comes to %+v", out)
	}
}
