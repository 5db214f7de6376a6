package render

import (
	"crypto/rand"
	"fmt"
	"html/template"
	"time"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/server/gateway/cells"
)

// templateFuncs returns the functions that all templates can call.
func templateFuncs() template.FuncMap {
	return template.FuncMap{
		"short":  func(h object.Hash) string { return h.Short() },
		"number": func(n uint64) string { return words.Number(int64(min(n, 1<<62))) },
		"count":  func(n uint64, one, many string) string { return words.Count(int64(min(n, 1<<62)), one, many) },
		"clean":  func(text string) string { return words.Clean(personname.Show(text)) },
		"first":  func(message string) string { return words.Clean(personname.Show(words.FirstLine(message))) },
		"formID": rand.Text,
		"lines":  cells.Lines,
		"cell":   cells.Of,
		"reason": shape.Rule,
		"txid":   shape.TxID,
		"args":   namedArgs,
		"rowAt":  rowAt,
		"uint":   func(n int) uint64 { return uint64(max(n, 0)) },
		"stamp":  func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
		"when":   func(t time.Time) string { return t.UTC().Format("2 Jan 2006, 15:04") },
	}
}

// namedArgs turns alternating names and values into a map, so that a template can pass several arguments to
// another.
func namedArgs(pairs ...any) (map[string]any, error) {
	out := map[string]any{"Table": ""}
	for i := 0; i+1 < len(pairs); i += 2 {
		name, ok := pairs[i].(string)
		if !ok {
			return nil, fmt.Errorf("argument %d of a template is not a name", i)
		}
		out[name] = pairs[i+1]
	}
	return out, nil
}

// rowAt returns the revision at which a row of a diff can be viewed: the earlier revision for a removed row,
// and the later one otherwise.
func rowAt(part map[string]any, kind repo.DifferenceKind) any {
	if kind == repo.Removed {
		return part["Before"]
	}
	return part["At"]
}
