package jsonscan

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
)

// DropRepeated returns JSON text without the members whose object has their name again later, as most readers
// of JSON see it. It also returns a note for the user, or "" if there is no such member.
func DropRepeated(text []byte) (rest []byte, note string) {
	type object struct {
		starts []int          // the offsets of its members
		latest map[string]int // by name, an index of starts
	}
	var open []object
	var cuts [][2]int
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{':
			open = append(open, object{latest: map[string]int{}})
		case '}':
			open = open[:max(len(open)-1, 0)]
		case '"':
			start, name := i, ""
			i = EndOfString(text, start) - 1
			isName := len(open) > 0 && bytes.HasPrefix(bytes.TrimLeft(text[i+1:], " \t\r\n"), []byte(":"))
			if !isName || json.Unmarshal(text[start:i+1], &name) != nil {
				continue
			}
			o := &open[len(open)-1]
			o.starts = append(o.starts, start)
			if n, ok := o.latest[name]; ok {
				cuts = append(cuts, [2]int{o.starts[n], o.starts[n+1]})
				note = cmp.Or(note, fmt.Sprintf("an object has the member %.40q twice, and only the last one counts", name))
			}
			o.latest[name] = len(o.starts) - 1
		}
	}
	if len(cuts) == 0 {
		return text, ""
	}

	slices.SortFunc(cuts, func(a, b [2]int) int { return a[0] - b[0] })
	done := 0
	for _, cut := range cuts {
		if cut[0] >= done { // otherwise it lies inside a dropped member
			rest, done = append(rest, text[done:cut[0]]...), cut[1]
		}
	}
	return append(rest, text[done:]...), note
}
