package spelling

import (
	"bytes"
	"testing"

	"aergo/format/roworder"
)

func firstRow() Row {
	names := Names{Row: func(int) roworder.Mark { return 1 }}
	return names.RowAt(0)
}

func TestACellIsSealedByItsValue(t *testing.T) {
	const text = ` "hunter2, and more than one block of the key stream" `
	s, place := New(), Place{Row: firstRow(), Name: "note", Usual: []byte("hunter2")}
	s.SetCell(place, []byte(text))
	change, other := s.Change(), New()
	if bytes.Contains(change, []byte("hunter2")) || bytes.Contains(change, []byte("stream")) {
		t.Errorf("the value shows in %q", change)
	}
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
	s.SetCell(place, []byte("1.5"))
	if s.Change() != nil {
		t.Errorf("stored %q", s.Change())
	}
	s.SetCell(place, []byte("1.50"))
	s.SetCell(place, []byte("1.5"))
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
