package format

import (
	"bytes"
	"testing"
	"unicode/utf8"
)

func TestOnlyWesternStrayBytesAreRead(t *testing.T) {
	for text, want := range map[string]string{
		"Gr\xf6\xdfe": "Größe", "Zoë \x805": "Zoë €5", "\x84Fu\xdf\x93": "„Fuß“",
		"\xcc\xee\xf1\xea\xe2\xe0": "", "a\x81": "",
	} {
		if got, ok := decodeStray([]byte(text)); ok != (want != "") || ok && string(got) != want {
			t.Errorf("%q: got %q and %t, want %q", text, got, ok, want)
		}
	}
}

func FuzzStrayBytesAreReadBack(f *testing.F) {
	for _, text := range []string{"Müller", "Ã©", "ääää", "Łódź", "ß“", "\xe9"} {
		f.Add([]byte(text))
	}
	read := func(text []byte) []byte {
		if !utf8.Valid(text) {
			text, _ = decodeStray(text)
		}
		return text
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if got := read(encodeStray(text)); !bytes.Equal(got, read(text)) || !utf8.Valid(got) {
			t.Errorf("%q is read back as %q", text, got)
		}
	})
}
