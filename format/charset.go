package format

import (
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
)

// This file knows encodings of text by the names that people, Windows and the Web give them, and what
// ends its lines. It does not guess the encoding of a text.

// UTF8 is the usual name of UTF-8.
const UTF8 = "utf-8"

// codePages are names that Windows and DOS have for encodings, and the Web has not.
var codePages = map[string]string{"cp932": "shift_jis", "cp936": "gbk", "cp949": "euc-kr", "cp950": "big5", "ansi": "windows-1252"}

// LookupEncoding returns an encoding and its usual name, nil for UTF-8, and false if none is called so.
func LookupEncoding(name string) (e encoding.Encoding, usual string, ok bool) {
	label := strings.ToLower(strings.TrimSpace(name))
	if usual, ok := codePages[label]; ok {
		label = usual
	}
	switch label {
	case "", "utf8", UTF8:
		return nil, UTF8, true
	case "cp437":
		return charmap.CodePage437, label, true
	case "cp850":
		return charmap.CodePage850, label, true
	}
	e, err := htmlindex.Get(label)
	if err == nil {
		label, err = htmlindex.Name(e)
	}
	return e, label, err == nil && label != "replacement" && label != "x-user-defined"
}
