package normalize

import (
	"iter"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/state/key"
)

// ErrZeros says that keys have lost zeros in front, as spreadsheets do with numbers.
var ErrZeros = problem.New("files.zeros", "keys have lost their leading zeros, probably in a spreadsheet")

// IsCode reports whether a text has digits alone, as 00150.
func IsCode(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// StripZeros returns a code as a spreadsheet saves it, 00150 as 150, and reports whether that drops zeros.
func StripZeros(text string) (string, bool) {
	if len(text) < 2 || text[0] != '0' || !IsCode(text) {
		return text, false
	}
	if text = strings.TrimLeft(text, "0"); text == "" {
		text = "0"
	}
	return text, true
}

const (
	// FewKept allows one code in this many to still have its zeros after a spreadsheet has dropped them,
	// since the user may have retyped it.
	FewKept = 10
	// someKeys is how many rows show whether keys have lost their zeros.
	someKeys = 1000
)

// LostZeros describes keys whose leading zeros a spreadsheet has dropped.
type LostZeros struct {
	Columns       []int           // of the key, ascending
	Before, After []key.Component // one of the keys
}

// FindLostZeros checks whether a table's former keys, of which it reads the first thousand, have lost their
// leading zeros. That is so if most keys with zeros, and no fewer than least, now occur without them, and
// none of the shortened keys existed before. Otherwise it returns nil.
func FindLostZeros(least int, had iter.Seq[[]byte], wasKey, has func(tuple []byte) bool) *LostZeros {
	out, lost, kept, rows := &LostZeros{}, 0, 0, 0
	for tuple := range had {
		if rows++; rows > someKeys {
			break
		}
		before, err := key.Decode(tuple)
		if err != nil {
			return nil
		}
		after, changed := stripKeyZeros(before)
		if len(changed) == 0 {
			continue
		}
		switch bare := key.Append(nil, after...); {
		case has(tuple):
			kept++
		case has(bare):
			if wasKey(bare) {
				return nil
			}
			if lost++; lost == 1 {
				out.Before, out.After = before, after
			}
			for _, i := range changed {
				if at, known := slices.BinarySearch(out.Columns, i); !known {
					out.Columns = slices.Insert(out.Columns, at, i)
				}
			}
		}
	}
	if lost < least || kept*FewKept > lost {
		return nil
	}
	return out
}

// stripKeyZeros returns a key as spreadsheets save it, and the places of the components that lose zeros so.
func stripKeyZeros(comps []key.Component) (bare []key.Component, changed []int) {
	bare = slices.Clone(comps)
	for i := range bare {
		text, isText := bare[i].Text()
		if text, lost := StripZeros(text); isText && lost {
			bare[i] = key.Text(text)
			changed = append(changed, i)
		}
	}
	return bare, changed
}
