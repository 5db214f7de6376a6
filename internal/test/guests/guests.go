// Package guests is a model of a list that people edit, for tests of merges. Its rows have an identity that
// the file does not show.
package guests

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// Guest is a row. Its name and mail are unique, and only the World knows whose they are.
type Guest struct {
	ID    int
	Cells [4]string // name, mail, town and paid
}

// List is a version of the file.
type List []Guest

// World makes lists in one format.
type World struct {
	*rand.Rand
	Name       string // of the file
	IsNumbered bool   // each save numbers the rows from 1
	owners     map[string]int
}

// New returns a world, and its first list.
func New(seed uint64) (*World, List) {
	w := &World{Rand: rand.New(rand.NewPCG(seed, 0)), IsNumbered: seed%2 == 1, owners: map[string]int{}}
	w.Name = "guests." + []string{"csv", "json", "yaml"}[seed%3]
	var l List
	for range 4 + w.IntN(8) {
		l = append(l, w.guest())
	}
	return w, l
}

func (w *World) guest() Guest {
	g := Guest{ID: len(w.owners) + 1}
	for i := range g.Cells {
		g.Cells[i] = w.value(g.ID, i)
	}
	return g
}

func (w *World) value(id, column int) string {
	if column >= 2 {
		return [][]string{{"Ulm", "Rome"}, {"yes", "no"}}[column-2][w.IntN(2)]
	}
	word := fmt.Sprintf("w%xw", w.Uint32())
	w.owners[word] = id
	return word
}

// Edit returns a list in which a row is added, deleted, moved or changed.
func (w *World) Edit(l List) List {
	l = slices.Clone(l)
	if len(l) < 3 {
		return append(l, w.guest())
	}
	switch i := w.IntN(len(l)); w.IntN(9) {
	case 0:
		return append(l, w.guest())
	case 1:
		return slices.Insert(l, i, w.guest())
	case 2:
		return slices.Delete(l, i, i+1)
	case 3:
		g := l[i]
		return slices.Insert(slices.Delete(l, i, i+1), w.IntN(len(l)), g)
	default:
		column := w.IntN(4)
		l[i].Cells[column] = w.value(l[i].ID, column)
		return l
	}
}

// Write returns the file. Each row has one line, since git alone may mix rows of several.
func (w *World) Write(l List) []byte {
	head, number, row, gap, tail := "name,mail,town,paid\n", "%d,", "%s%s,%s,%s,%s", "\n", "\n"
	switch {
	case strings.HasSuffix(w.Name, "json"):
		head, number, row, gap, tail = "[\n", `"nr": %d, `, `{%s"name": %q, "mail": %q, "town": %q, "paid": %q}`, ",\n", "\n]\n"
	case strings.HasSuffix(w.Name, "yaml"):
		head, number, row = "", "nr: %d, ", "- {%sname: %s, mail: %s, town: %s, paid: %s}"
	case w.IsNumbered:
		head = "nr," + head
	}
	var rows []string
	for i, g := range l {
		first := ""
		if w.IsNumbered {
			first = fmt.Sprintf(number, i+1)
		}
		rows = append(rows, fmt.Sprintf(row, first, g.Cells[0], g.Cells[1], g.Cells[2], g.Cells[3]))
	}
	return []byte(head + strings.Join(rows, gap) + tail)
}

// Read parses a file. It fails if a guest is there twice, or has another's mail.
func (w *World) Read(text string) (l List, _ error) {
	for _, m := range regexp.MustCompile(`\b(w\w+w)\b.*\b(w\w+w)\b.*(Ulm|Rome).*(yes|no)`).FindAllStringSubmatch(text, -1) {
		g := Guest{w.owners[m[1]], [4]string(m[1:])}
		if w.owners[m[2]] != g.ID || l.Find(g.ID).ID != 0 {
			return nil, fmt.Errorf("%s is mixed up or repeated", m[1])
		}
		l = append(l, g)
	}
	return l, nil
}

// Find returns the zero Guest if the list has no such row.
func (l List) Find(id int) Guest {
	if i := slices.IndexFunc(l, func(g Guest) bool { return g.ID == id }); i >= 0 {
		return l[i]
	}
	return Guest{}
}

// Check fails unless merged has both sides' changes, and no others.
func Check(base, ours, theirs, merged List) error {
	for _, g := range slices.Concat(base, ours, theirs) {
		for i, got := range merged.Find(g.ID).Cells {
			b, o, t := base.Find(g.ID).Cells[i], ours.Find(g.ID).Cells[i], theirs.Find(g.ID).Cells[i]
			if o != b && got != o || t != b && got != t || o == t && got != o {
				return fmt.Errorf("%s: %q became %q and %q, and is merged as %q", g.Cells[0], b, o, t, got)
			}
		}
	}
	return nil
}

// AreTraceable reports whether each guest keeps the name or the mail between any two of the lists. Otherwise
// nobody could tell an edited row from a new one.
func AreTraceable(lists ...List) bool {
	all := slices.Concat(lists...)
	return !slices.ContainsFunc(all, func(a Guest) bool {
		return slices.ContainsFunc(all, func(b Guest) bool { return a.ID == b.ID && a.Cells[0] != b.Cells[0] && a.Cells[1] != b.Cells[1] })
	})
}
