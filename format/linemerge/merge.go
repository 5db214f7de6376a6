// Package linemerge merges three versions of a text by line, and marks conflicts as git does.
package linemerge

import (
	"bytes"
	"slices"
	"strings"

	"aergo/internal/lists"
)

// Versions are two texts and their common ancestor.
type Versions struct{ Base, Ours, Theirs []byte }

// Part is a run of lines: merged text, or a conflict.
type Part struct {
	Text     []byte
	Conflict *Versions
}

// Result is a merged text.
type Result []Part

// Merge merges by line. Different changes conflict unless an unchanged line is between them.
func Merge(v Versions) Result {
	r := Contrast(v)
	for i, p := range r {
		switch c := p.Conflict; {
		case c == nil:
		case bytes.Equal(c.Base, c.Ours):
			r[i] = Part{Text: c.Theirs}
		case bytes.Equal(c.Base, c.Theirs):
			r[i] = Part{Text: c.Ours}
		}
	}
	return r
}

// Contrast returns a result in which every difference between the sides is a conflict.
func Contrast(v Versions) (r Result) {
	base, ours, theirs := split(v.Base), split(v.Ours), split(v.Theirs)
	toOurs, toTheirs := append(Align(base, ours), len(ours)), append(Align(base, theirs), len(theirs))
	b, o, t := 0, 0, 0
	for i := range toOurs {
		if toOurs[i] < 0 || toTheirs[i] < 0 {
			continue
		}
		r = r.add(base[b:i], ours[o:toOurs[i]], theirs[t:toTheirs[i]])
		r = r.addText(base[i:min(i+1, len(base))])
		b, o, t = i+1, toOurs[i]+1, toTheirs[i]+1
	}
	return r
}

func (r Result) add(base, ours, theirs []string) Result {
	if slices.Equal(ours, theirs) {
		return r.addText(ours)
	}
	return append(r, Part{Conflict: &Versions{join(base), join(ours), join(theirs)}})
}

func (r Result) addText(lines []string) Result {
	for _, line := range lines {
		if len(r) == 0 || r[len(r)-1].Conflict != nil {
			r = append(r, Part{})
		}
		r[len(r)-1].Text = append(r[len(r)-1].Text, line...)
	}
	return r
}

func split(text []byte) []string { return slices.Collect(strings.Lines(string(text))) }

func join(lines []string) []byte { return []byte(strings.Join(lines, "")) }

// Conflicts returns the number of conflicts.
func (r Result) Conflicts() (n int) {
	return lists.Count(r, func(p Part) bool { return p.Conflict != nil })
}

// Ours returns the merged text, with our side of each conflict.
func (r Result) Ours() []byte { return r.with(func(c *Versions) []byte { return c.Ours }) }

// Theirs returns the merged text, with their side of each conflict.
func (r Result) Theirs() []byte { return r.with(func(c *Versions) []byte { return c.Theirs }) }

func (r Result) with(resolve func(*Versions) []byte) []byte {
	text := []byte{}
	for _, p := range r {
		text = append(text, p.Text...)
		if p.Conflict != nil {
			text = append(text, resolve(p.Conflict)...)
		}
	}
	return text
}
