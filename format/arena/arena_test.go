package arena

import (
	"bytes"
	"math"
	"runtime"
	"testing"
)

// TestRowsBeyondMemoryLimitReadBackUnchanged stores more rows than the arena keeps in memory, and reads them
// all back unchanged in a different order.
func TestRowsBeyondMemoryLimitReadBackUnchanged(t *testing.T) {
	var a Rows
	const rows, rowBytes = 3000, 30_000 // 90 MB, of which 64 MiB are in memory
	cell := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, rowBytes) }
	for i := range rows {
		row := AppendCell(AppendLine(a.Reserve(rowBytes+2*MaxHead), i), cell(i), false)
		a.Commit(AppendCell(row, nil, true))
	}
	if runtime.GOOS == "linux" && (a.spill == nil || a.spill.file.bytes == 0) {
		t.Error("all rows are in memory")
	}
	for n := range rows {
		i := n * 7 % rows
		line, rest := TakeLine(a.At(a.Starts[i]))
		c, null, rest := TakeCell(rest)
		_, empty, _ := TakeCell(rest)
		if line != i || null || !empty || !bytes.Equal(c, cell(i)) {
			t.Fatalf("row %d is not as it was: line %d, %d bytes", i, line, len(c))
		}
		a.ReleaseBehind(n)
	}
}

// TestDiskIsFull simulates a full disk by requesting an impossibly large piece. The spill file must then
// allocate no more pieces, and rows must stay in memory.
func TestDiskIsFull(t *testing.T) {
	s := newSpill()
	if s.allocSlab(math.MaxInt) != nil || s.allocSlab(1) != nil {
		t.Error("a full disk has room")
	}
	a := Rows{spill: s, slabs: make([][]byte, memorySlabs)}
	a.Commit(AppendCell(a.Reserve(10), []byte("cell"), false))
	if c, _, _ := TakeCell(a.At(a.Starts[0])); string(c) != "cell" {
		t.Errorf("the row holds %q", c)
	}
}
