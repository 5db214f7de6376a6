package workbook

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/repo/words"
)

// A topic is compared as a whole, but a message about it must say where to look. So a form also has the
// places of each topic's pieces, by the hashes of these. A piece that only one version has names a change.

// A place is a cell, or else the name of something that is in no cell.
type place struct {
	column, row int
	name        string
	sheet       string // only in a topic of the whole workbook
}

// A Named thing, such as a style, is a part of a fact that messages mention.
type Named string

func (d *Digester) addPlace(at sheetTopic, sum uint64, p place) {
	if d.places[at] == nil {
		d.places[at] = map[uint64]place{}
	}
	d.places[at][sum] = p
}

// placesOf returns the places of a topic's pieces. A stored snapshot has none.
func (s *Snapshot) placesOf(at sheetTopic) map[uint64]place {
	if s.form == nil {
		return nil
	}
	return s.form.places[sheetTopic{s.Outline.compile().nameOf(at.sheet), at.topic}]
}

// changedPlaces returns where a topic has new pieces, or else where it has lost some.
func (s *Snapshot) changedPlaces(before *Snapshot, at sheetTopic) []place {
	now, old := s.placesOf(at), before.placesOf(at)
	for _, pair := range [][2]map[uint64]place{{now, old}, {old, now}} {
		only := maps.Clone(pair[0])
		maps.DeleteFunc(only, func(sum uint64, _ place) bool { return pair[1][sum] != place{} })
		if len(only) > 0 {
			return slices.Compact(slices.SortedFunc(maps.Values(only), func(a, b place) int {
				return cmp.Or(strings.Compare(a.sheet, b.sheet), a.row-b.row, a.column-b.column, strings.Compare(a.name, b.name))
			}))
		}
	}
	return nil
}

// describeTopic says where a topic has changed since the snapshot before, as in "validations at Stock!C2".
func (s *Snapshot) describeTopic(before *Snapshot, m *sheetMap, at sheetTopic) string {
	const most = 3
	sheet, text := m.nameOf(at.sheet), at.topic
	var names []string
	for _, p := range s.changedPlaces(before, at) {
		if p.name != "" {
			names = append(names, fmt.Sprintf("%q", p.name))
		} else if on := cmp.Or(p.sheet, sheet); on != "" {
			names, text = append(names, on+"!"+formula.Cell(p.column, p.row).String()), at.topic+" at"
		}
	}
	switch {
	case names != nil:
		return text + " " + words.Some(names, most)
	case sheet != "":
		return text + " on sheet " + sheet
	}
	return text + " of the workbook"
}

// describeColumns says how the header of the table on a sheet has changed.
func describeColumns(sheet string, was, now Header) string {
	at := func(h Header, i int) string { return " at " + sheet + "!" + formula.Cell(i+1, h.Row).String() }
	var changes, renamed []string
	for i, name := range now.Names {
		switch {
		case name == "" || slices.Contains(was.Names, name): // it is not new
		case len(was.Names) == len(now.Names) && was.Names[i] != "" && !slices.Contains(now.Names, was.Names[i]):
			changes, renamed = append(changes, "column "+was.Names[i]+" renamed to "+name+at(now, i)), append(renamed, was.Names[i])
		default:
			changes = append(changes, "new column "+name+at(now, i))
		}
	}
	for i, name := range was.Names {
		if name != "" && !slices.Contains(now.Names, name) && !slices.Contains(renamed, name) {
			changes = append(changes, "no column "+name+at(was, i))
		}
	}
	if changes != nil {
		return strings.Join(changes, ", ")
	}
	first := 0
	for first < min(len(was.Names), len(now.Names))-1 && was.Names[first] == now.Names[first] {
		first++
	}
	return "moved columns" + at(now, first)
}
