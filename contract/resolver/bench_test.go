package resolver

import (
	"context"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/table"
	"aergo/table/value"
)

// BenchmarkResolve measures resolving one cell in a warm session. For comparison it also computes a sum in
// plain Go on the same encoded rows.
func BenchmarkResolve(b *testing.B) {
	c := cell(b, `{"v":10,"u":1,"n":"Ada"}`, `{"v":12,"u":5,"n":"Ada"}`, `{"v":15,"u":9,"n":"Ada"}`)
	d := cell(b, `{"v":10.50}`, `{"v":12.50}`, `{"v":15.75}`)
	l := cell(b, `{"v":["a","b"]}`, `{"v":["a","b","c","e"]}`, `{"v":["a","b","d"]}`)
	for _, bench := range []struct {
		name, source string
		c            *Case
	}{
		{"exact-sum", "ours + theirs - base", c},
		{"exact-newest", "iif(theirs.u > ours.u, theirs, ours)", c},
		{"exact-decimal", "ours + theirs - base", d},
		{"sum", "ours + theirs - base", c},
		{"newest", "iif(theirs.u > ours.u, theirs, ours)", c},
		{"tables", "SELECT max(ours.v, theirs.v) FROM ours, theirs", c},
		{"exclude", "exclude('no')", c},
		{"decimal", "decimal_sub(decimal_add(ours, theirs), base)", d},
		{"list", "SELECT json_group_array(value) FROM (SELECT value FROM json_each(ours) UNION SELECT value FROM json_each(theirs))", l},
	} {
		b.Run(bench.name, func(b *testing.B) {
			language := LanguageSQLite
			if strings.HasPrefix(bench.name, "exact-") {
				language = LanguageExact
			}
			r, err := CompileIn(language, []byte(bench.source))
			must.Do(b, err)
			s := r.NewSession()
			defer s.Close()
			steps := 0
			b.ReportAllocs()
			for b.Loop() {
				a, err := s.Resolve(context.Background(), bench.c)
				must.Do(b, err)
				steps = a.Steps
			}
			b.ReportMetric(float64(steps), "steps")
		})
	}
	b.Run("sum-in-go", func(b *testing.B) {
		for b.Loop() {
			ours, _ := table.Lookup(c.Ours, "v")
			theirs, _ := table.Lookup(c.Theirs, "v")
			base, _ := table.Lookup(c.Base, "v")
			less, err := value.AppendNegated(nil, base)
			must.Do(b, err)
			sum, err := value.Add(ours, theirs)
			if err == nil {
				_, err = value.Add(sum, less)
			}
			must.Do(b, err)
		}
	})
}

// BenchmarkStart measures the one-time costs: compiling a resolver, and opening a session and getting its
// first answer.
func BenchmarkStart(b *testing.B) {
	source := []byte("on stock.v: ours + theirs - base")
	c := cell(b, `{"v":10}`, `{"v":12}`, `{"v":15}`)
	b.Run("compile", func(b *testing.B) {
		for b.Loop() {
			if _, err := Compile(source); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("session", func(b *testing.B) {
		r, err := Compile(source)
		must.Do(b, err)
		for b.Loop() {
			s := r.NewSession()
			if _, err := s.Resolve(context.Background(), c); err != nil {
				b.Fatal(err)
			}
			must.Do(b, s.Close())
		}
	})
}
