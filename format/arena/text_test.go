package arena

import (
	"bytes"
	"runtime"
	"testing"
)

func TestTextKeepsItsBytesOutsideTheHeap(t *testing.T) {
	want := bytes.Repeat([]byte("1,tea\n"), 100_000)
	text := NewText(len(want))
	defer text.Close()
	if runtime.GOOS == "linux" && text.spill.file.bytes == 0 {
		t.Error("the text is on the heap")
	}
	copy(text.Bytes, want)
	text.spill.releasePages()
	if !bytes.Equal(text.Bytes, want) {
		t.Error("the text has changed")
	}
}
