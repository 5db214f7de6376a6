package worktree

import (
	"maps"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
)

// Who gives a column another name in a spreadsheet leaves a file without the old column, and with a new one that has its values. That is
// the same column: its history stays, and so does what others do to it meanwhile.

// Renamed is a column that has another name in a file than in its table.
type Renamed struct {
	From string `json:"from"`
	To   string `json:"to"`
}

const (
	// sampled is how many rows show whether two columns are one.
	sampled = 1000
	// maxPairs bounds the columns that are compared with each other: a file with more that are new is another one.
	maxPairs = 1000
	// mostAlike says that one value in so many may have been edited as well.
	mostAlike = 4
)

// findRenamed returns the columns that a has and b lacks, and that b has under a name which its table does not know.
func findRenamed(a, b content, schema *table.Schema) (out []Renamed) {
	gone, fresh := a.without(b), b.unknownTo(schema)
	if len(gone) == 0 || len(fresh) == 0 || len(gone)*len(fresh) > maxPairs {
		return nil
	}
	alike := compareColumns(a, b, gone, fresh)
	for i, from := range gone {
		best := slices.IndexFunc(fresh, func(to string) bool { return strings.EqualFold(from, to) })
		if best < 0 {
			best = mostAlikeIn(alike[i])
		}
		if best < 0 && len(gone) == 1 && len(fresh) == 1 && a.placeOf(from) == b.placeOf(fresh[0]) && 2*alike[0][0].same >= alike[0][0].all {
			best = 0 // nothing else is new, and it stands where the other one did
		}
		if best >= 0 && !slices.ContainsFunc(out, func(r Renamed) bool { return r.To == fresh[best] }) {
			out = append(out, Renamed{from, fresh[best]})
		}
	}
	return out
}

// mostAlikeIn returns the column that is likely to be the one that was compared with all; -1 for none.
func mostAlikeIn(all []likeness) int {
	best := -1
	for j := range all {
		if all[j].isOne() && (best < 0 || all[j].same > all[best].same) {
			best = j
		}
	}
	return best
}

// noteOnColumns says which columns the table gets, and which it keeps though the file has left them out.
func (e *edits) noteOnColumns() string {
	note := "new in the table: " + strings.Join(e.fresh, ", ")
	if gone := e.copy.without(e.file); len(gone) > 0 {
		note += "; not in the file, and kept in the table: " + strings.Join(gone, ", ")
	}
	return note
}

// placeOf returns where a column stands.
func (c content) placeOf(name string) int {
	i := slices.IndexFunc(c.rows.Columns(), func(k format.Column) bool { return k.Name == name })
	return c.rows.Columns()[i].Position
}

// without returns the columns that the table knows, or is to, and that another version does not have.
func (c content) without(other content) (names []string) {
	has := reversed(other.names)
	for _, k := range c.rows.Columns() {
		if name := c.names[k.Name]; name != "" && has[name] == "" {
			names = append(names, k.Name)
		}
	}
	return names
}

// likeness counts the rows that have something in one of two columns, and those that have the same in both.
type likeness struct {
	same, all int
	first     string // value that both have
	several   bool   // values that both have
}

// isOne says whether two columns are likely to be one. One value in all rows tells nothing.
func (n *likeness) isOne() bool { return n.several && (n.all-n.same)*mostAlike <= n.all }

func compareColumns(a, b content, gone, fresh []string) [][]likeness {
	out := make([][]likeness, len(gone))
	for i := range out {
		out[i] = make([]likeness, len(fresh))
	}
	for at := range min(a.rows.Len(), sampled) {
		before := a.rowAt(at, true)
		after := b.rowAt(b.rows.Find(before.tuple))
		for i := 0; after != nil && i < len(gone); i++ {
			was := plainText(cellIn(before.data, gone[i]))
			for j := range fresh {
				out[i][j].see(was, plainText(cellIn(after.data, fresh[j])))
			}
		}
	}
	return out
}

func (n *likeness) see(was, is string) {
	if was == "" && is == "" {
		return
	}
	if n.all++; was != is {
		return
	}
	if n.same++; n.same == 1 {
		n.first = is
	}
	n.several = n.several || is != n.first
}

// rename finds the columns that have another name in the file, and reads it again with their types.
func (e *edits) rename(w *written) (err error) {
	as := *w
	as.Columns, e.wasCalled = cloned(w.Columns), map[string]string{}
	for field, old := range w.Was { // the file may have been saved over a new name
		if e.file.names[old] == old && e.copy.names[old] == "" && e.file.names[w.Columns[field]] == "" {
			as.Columns[field], e.wasCalled[field] = old, old
		}
	}
	for _, r := range findRenamed(e.copy, e.file, e.schema) {
		column, _ := e.schema.Column(e.copy.names[r.From])
		if e.wasCalled[column.Field()] != "" {
			continue
		}
		if as.Columns[column.Field()] = r.To; column.Name == r.From { // else others have renamed it first
			e.renamed = append(e.renamed, r)
		}
	}
	if !maps.Equal(as.Columns, w.Columns) {
		e.file, err = as.read(e.file.reading, e.file.data, e.schema)
	}
	return err
}

// underNewNames returns changes with the names that somebody has given columns in the file.
func (e *edits) underNewNames(all changes) changes {
	for _, r := range e.renamed {
		all = all.where(func(_ *format.Change, f *format.FieldChange) bool {
			if f.Name == r.From {
				f.Name = r.To
			}
			return true
		})
	}
	return all
}
