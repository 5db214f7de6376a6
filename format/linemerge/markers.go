package linemerge

import (
	"bytes"
	"cmp"
	"strings"
)

// Style is a value of git's merge.conflictStyle. All but the two below show only the sides.
type Style string

// The styles that show the base.
const (
	Diff3  Style = "diff3"
	ZDiff3 Style = "zdiff3" // without the lines with which both sides begin or end
)

// MarkerSize is the usual length of a marker.
const MarkerSize = 7

// Markers says how to show conflicts. Each field has a default.
type Markers struct {
	Size         int
	Style        Style
	Ours, Theirs string // the labels
}

// Marked returns the merged text, with both sides of each conflict between markers.
func (r Result) Marked(m Markers) []byte {
	newline := "\n"
	if line, _, _ := bytes.Cut(r.Ours(), []byte("\n")); bytes.HasSuffix(line, []byte("\r")) {
		newline = "\r\n"
	}
	mark := func(c *Versions) (out []byte) {
		section := func(sign, label string, text []byte) {
			out = append(out, strings.Repeat(sign, cmp.Or(max(m.Size, 0), MarkerSize))+label+newline...)
			out = append(out, text...)
			if out[len(out)-1] != '\n' {
				out = append(out, newline...)
			}
		}
		section("<", " "+cmp.Or(m.Ours, "ours"), c.Ours)
		if m.Style == Diff3 || m.Style == ZDiff3 {
			section("|", " base", c.Base)
		}
		section("=", "", c.Theirs)
		section(">", " "+cmp.Or(m.Theirs, "theirs"), nil)
		return out
	}
	return r.with(func(c *Versions) []byte { return narrow(c, m.Style).with(mark) })
}

// minGap is the number of common lines that split a conflict in two.
const minGap = 4

// narrow takes the lines that the sides have in common out of a conflict, as far as the style allows.
func narrow(c *Versions, style Style) (r Result) {
	if style == Diff3 {
		return Result{{Conflict: c}}
	}
	base, ours, theirs := split(c.Base), split(c.Ours), split(c.Theirs)
	to, o, t := Align(ours, theirs), 0, 0
	for i := 0; i < len(to); i++ {
		if to[i] < 0 {
			continue
		}
		from := i
		for i+1 < len(to) && to[i+1] == to[i]+1 {
			i++
		}
		isAtEdge := from+to[from] == 0 || i+1 == len(ours) && to[i]+1 == len(theirs)
		if isAtEdge || style != ZDiff3 && i+1-from >= minGap {
			r = r.add(base, ours[o:from], theirs[t:to[from]]).addText(ours[from : i+1])
			o, t = i+1, to[i]+1
		}
	}
	return r.add(base, ours[o:], theirs[t:])
}

// HasMarkers reports whether a text has a marked conflict.
func HasMarkers(text []byte) bool { return MarkedLines(text) > 0 }

// MarkedLines returns the number of lines between markers, which have three signs or more.
func MarkedLines(text []byte) (total int) {
	if !bytes.Contains(text, []byte("<<<")) {
		return 0
	}
	size, lines, isDivided := 0, 0, false
	for line := range bytes.Lines(text) {
		switch n := markerSize(line); {
		case n >= 3 && line[0] == '<':
			size, lines, isDivided = n, 0, false
		case n == size && line[0] == '=':
			isDivided = size > 0
		case n == size && line[0] == '>' && isDivided:
			total, size, isDivided = total+lines, 0, false
		default:
			lines++
		}
	}
	return total
}

// markerSize returns the length of a line's first word if that repeats one byte, and otherwise 0.
func markerSize(line []byte) (n int) {
	for n < len(line) && line[n] == line[0] {
		n++
	}
	if n < len(line) && line[n] > ' ' {
		return 0
	}
	return n
}
