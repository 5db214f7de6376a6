package vm

import (
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// TestTheDictionaryNamesAFile checks that a call is refused if its dictionary does not name a file that it
// passes. No clone would retain or fetch such a file.
func TestTheDictionaryNamesAFile(t *testing.T) {
	w := newWorld(t)
	w.set("c", 2, "CREATE FUNCTION size(f FILE) AS RETURN file_size(f); END;")
	ref := object.FileRef{SizeBytes: 3}
	file, err := lang.OfAny(value.AppendFile(nil, ref))
	must.Do(t, err)
	w.answers("3", "c.size", file)

	names := object.NewChunkBuilder()
	call := &table.Call{Contract: "c", Function: "size", Args: [][]byte{value.AppendFile(nil, ref)}}
	tx, err := w.rt.Draft(w, call, [object.PublicSize]byte{}, signedAt, names)
	must.Do(t, err)
	without := slices.Clone(names.Names())
	without[slices.Index(without, ref.Name())] = "other"

	var out execution.Outcome
	must.Do(t, w.rt.Run(&tx, w.rt.Prepare(without), w, nil, &out))
	if out.Exclusion == nil || !strings.Contains(string(out.Exclusion.Found), "does not name") {
		t.Errorf("it comes to %+v", out)
	}
}
