package ui

import (
	"errors"
	"strings"
	"testing"
)

func TestPrintfEscapesAllButStylesAndLayout(t *testing.T) {
	var out strings.Builder
	s := &Streams{Out: &out, Color: true}
	s.Printf("%s|%v|%s|%*s|%03d|%s\n", "a\x1b[8m\r\tb\n", errors.New("\u009b"), []byte("\a\xff"), 2, "c", uint64(7), s.Strong("\x1b"))
	if want := "a\\x1b[8m\\r\tb\n|\\u009b|\\a\\xff| c|007|\x1b[1m\\x1b\x1b[0m\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
