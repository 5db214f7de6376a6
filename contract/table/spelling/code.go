package spelling

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"aergo/repo/state/key"
)

// ErrZeros says that keys have lost zeros in front, as spreadsheets do with numbers.
var ErrZeros = errors.New("keys have lost zeros in front, as in a spreadsheet")

// IsCode says whether a text has digits alone, as 00150.
func IsCode(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// Bare returns a code as spreadsheets save it, who take it for a number: 00150 as 150. It says whether the code loses zeros so.
func Bare(text string) (string, bool) {
	if len(text) < 2 || text[0] != '0' || !IsCode(text) {
		return text, false
	}
	if text = strings.TrimLeft(text, "0"); text == "" {
		text = "0"
	}
	return text, true
}

const (
	// FewKept says that one code in so many may have its zeros still when a spreadsheet has taken them: somebody has written it again.
	FewKept = 10
	// someKeys is how many rows show whether keys have lost their zeros.
	someKeys = 1000
)

// LostZeros are keys that a spreadsheet has taken the zeros in front of.
type LostZeros struct {
	Columns       []int           // of the key, ascending
	Before, After []key.Component // one of the keys
}

// FindLostZeros looks at the first of the encoded keys that a table had, and whether it has them now. It returns nil unless most that begin
// with zeros are there without them, at least so many, and none of these was a key of its own.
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
		after, changed := bareKey(before)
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

// bareKey returns a key as spreadsheets save it, and the places of the components that lose zeros so.
func bareKey(comps []key.Component) (bare []key.Component, changed []int) {
	bare = slices.Clone(comps)
	for i := range bare {
		text, isText := bare[i].Text()
		if text, lost := Bare(text); isText && lost {
			bare[i] = key.Text(text)
			changed = append(changed, i)
		}
	}
	return bare, changed
}
