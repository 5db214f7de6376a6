package spelling

import (
	"encoding/base64"
	"testing"

	"aergo/format/roworder"
)

func firstRow() Row {
	names := Names{Row: func(int) roworder.Mark { return 1 }}
	return names.RowAt(0)
}

func TestTextReadsSealedNoteOnlyWithItsValue(t *testing.T) {
	const text = ` "hunter2, and more than one block of the key stream" `
	other, place := New(), Place{Row: firstRow(), Name: "note", Usual: []byte("hunter2")}
	change, _ := base64.StdEncoding.DecodeString("N3MWC9jCMimltUEFU6j24EXeY3P77eRGppa4pQ/Lxl9wfvX3udxoxFC9G2bPKeITvCdxfOwQPIwB0WhQGUzBFqE=")
	if err := other.Apply(change); err != nil || string(other.Text(place)) != text {
		t.Errorf("got %q, %v", other.Text(place), err)
	}
	place.Usual = []byte("erased")
	if got := other.Text(place); string(got) != "erased" {
		t.Errorf("another value is spelled %q", got)
	}
}

func TestUsualTextsNeedNoNotes(t *testing.T) {
	s, place := New(), Place{Row: firstRow(), Name: "price", Usual: []byte("1.5")}
	s.Set(place, []byte("1.5"))
	if s.Change() != nil {
		t.Errorf("stored %q", s.Change())
	}
	s.Set(place, []byte("1.50"))
	s.Set(place, []byte("1.5"))
	if got := s.Text(place); string(got) != "1.5" {
		t.Errorf("a note that was taken back gives %q", got)
	}
}

func TestApplyRefusesDamage(t *testing.T) {
	for _, change := range []string{"\x05ab", "\x01c", "\x01c\x01short", "\xff"} {
		if New().Apply([]byte(change)) == nil {
			t.Errorf("%q is a change", change)
		}
	}
}
