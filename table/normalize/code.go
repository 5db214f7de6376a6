package normalize

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/state/key"
)

// ErrZeros reports that keys have lost their leading zeros, as happens when a spreadsheet treats them as
// numbers.
var ErrZeros = problem.New("files.zeros", "keys have lost their leading zeros, probably in a spreadsheet")

// IsCode reports whether text is a code: a non-empty string of digits, such as 00150.
func IsCode(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// StripZeros returns a code as a spreadsheet saves it, 00150 as 150, and reports whether that drops zeros.
func StripZeros(text string) (string, bool) {
	if len(text) < 2 || text[0] != '0' || !IsCode(text) {
		return text, false
	}
	text = strings.TrimLeft(text, "0")
	text = cmp.Or(text, "0")
	return text, true
}

const (
	// FewKept is the tolerance in detecting that a spreadsheet has dropped leading zeros. For every FewKept
	// codes that have lost their zeros, one code may still have them, since the user may have retyped it.
	FewKept = 10
	// sampleKeys is the number of keys that FindLostZeros examines.
	sampleKeys = 1000
)

// LostZeros describes keys whose leading zeros a spreadsheet has dropped.
type LostZeros struct {
	Columns       []int           // indexes of the affected key columns, ascending
	Before, After []key.Component // an example key, with and without its zeros
}

// FindLostZeros checks whether a table's former keys have lost their leading zeros. It examines the first
// thousand of oldKeys; wasKey and isKey report whether a key existed before and exists now. The zeros count
// as lost if most keys that had them, and at least minLost, now occur without them, and none of the shortened
// keys existed before. Otherwise FindLostZeros returns nil.
func FindLostZeros(minLost int, oldKeys iter.Seq[[]byte], wasKey, isKey func(tuple []byte) bool) *LostZeros {
	out, lost, kept, rows := &LostZeros{}, 0, 0, 0
	for tuple := range oldKeys {
		rows++
		if rows > sampleKeys {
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
		case isKey(tuple):
			kept++
		case isKey(bare):
			if wasKey(bare) {
				return nil
			}
			lost++
			if lost == 1 {
				out.Before, out.After = before, after
			}
			for _, i := range changed {
				if at, known := slices.BinarySearch(out.Columns, i); !known {
					out.Columns = slices.Insert(out.Columns, at, i)
				}
			}
		}
	}
	if lost < minLost || kept*FewKept > lost {
		return nil
	}
	return out
}

// stripKeyZeros returns a key as a spreadsheet would save it, and the indexes of the components that lose
// leading zeros.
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
