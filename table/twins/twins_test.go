package twins

import (
	"fmt"
	"strings"
	"testing"

	"aergo/table/rowcodec"
	"aergo/table/value"
)

// rows parses words such as key:cell,cell.
func rows(text string) (all []Row) {
	for word := range strings.FieldsSeq(text) {
		key, cells, _ := strings.Cut(word, ":")
		var fields []value.Field
		for i, cell := range strings.Split(cells, ",") {
			fields = append(fields, value.Field{Name: fmt.Sprint("c", i), Enc: value.AppendText(nil, cell)})
		}
		row, _ := rowcodec.Append(nil, fields) // the names are valid
		all = append(all, Row{key, row})
	}
	return all
}

func TestEqualRowsAreOneOnlyInAList(t *testing.T) {
	var names, pairs, log strings.Builder
	for i := range 30 {
		fmt.Fprintf(&names, "k%02d:n%d,x ", i, max(i, 1))
		fmt.Fprintf(&pairs, "k%02d:n%d,x%d ", i, i/5, i%5)
		fmt.Fprintf(&log, "k%02d:n%d,x ", i, i%5)
	}
	for title, c := range map[string][4]string{ // base, ours, theirs, and the spare keys
		"nearly a key":      {names.String(), "y:a,b", "z:a,b", "z;"},
		"twice on one side": {names.String(), "x:a,b y:a,b", "z:a,b", "z;"},
		"new column":        {names.String(), "y:a,b", "z:a,b,c", "y;"},
		"two new columns":   {names.String(), "y:a,b,,d", "z:a,b,c", ";"},
		"emptied cell":      {names.String(), "y:a,", "z:a,b", ""},
		"short table":       {"k1:n,x k2:m,x", "y:a,b", "z:a,b", ""},
		"appended":          {pairs.String(), "y:a,b", "z:a,b", ""},
		"prepended":         {pairs.String(), "a:a,b", "b:a,b", ""},
		"above a total":     {pairs.String(), "k28y:a,b", "k28z:a,b", ""},
		"inserted":          {pairs.String(), "k10y:a,b", "k10z:a,b", "k10z;"},
		"many":              {pairs.String(), "u:a,b v:a,c w:a,d", "x:a,b y:a,c z:a,d", "x;y;z;"},
		"log":               {log.String(), "k10y:a,b", "k10z:a,b", ""},
	} {
		for _, f := range []*Finder{NewFinder(rows(c[1]), rows(c[2])), NewFinder(rows(c[2]), rows(c[1]))} {
			for _, row := range rows(c[0]) {
				f.AddOld([]byte(row.Key), row.Fields)
			}
			var got strings.Builder
			for _, p := range f.Pairs() {
				got.WriteString(p.Spare + ";")
			}
			if got.String() != c[3] {
				t.Errorf("%s: got %q", title, got.String())
			}
		}
	}
}
