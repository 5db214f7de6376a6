package aergosql

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
)

var update = flag.Bool("update", false, "write the answers of new programs into the corpus; those of old ones are fixed for ever")

// corpora holds the path of each edition's corpus.
var corpora = map[Edition]string{1: "testdata/corpus.txt", 2: "testdata/corpus2.txt"}

// TestTheEditionIsFixed runs the programs of each corpus. Their answers, step counts and accessed rows must
// be the same as when they were recorded.
func TestTheEditionIsFixed(t *testing.T) {
	for edition, corpus := range corpora {
		t.Run(fmt.Sprint(edition), func(t *testing.T) { checkCorpus(t, edition, corpus) })
	}
}

func checkCorpus(t *testing.T, edition Edition, corpus string) {
	t.Helper()
	want, err := os.ReadFile(corpus)
	must.Do(t, err)
	var got, source strings.Builder
	var l *programs.Ledger
	var p *Program
	for line := range strings.Lines(string(want)) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "| ") {
			continue // answers are generated again
		}
		fmt.Fprintln(&got, line)
		switch request, isRequest := strings.CutPrefix(line, "> "); {
		case strings.HasPrefix(line, "=== "):
			source.Reset()
			l, p = nil, nil
		case !isRequest:
			fmt.Fprintln(&source, line)
		default:
			if l == nil {
				p, err = compile(edition, source.String())
				if err != nil {
					fmt.Fprintln(&got, "| no program:", err)
					continue
				}
				l = programs.NewLedger(p)
			}
			for _, answer := range answersTo(t, p, l, request) {
				fmt.Fprintln(&got, "| "+answer)
			}
		}
	}
	if got.String() == string(want) {
		return
	}
	if *update {
		must.Do(t, os.WriteFile(corpus, []byte(got.String()), 0o600))
		return
	}
	is, was := strings.Split(got.String(), "\n"), strings.Split(string(want), "\n")
	for i := range is {
		if i >= len(was) || is[i] != was[i] {
			t.Fatalf("%s, line %d, is now\n%s\nThe edition is released: make a new one for what has to change.", corpus, i+1, is[i])
		}
	}
}

// answersTo runs a call or a query, and returns the lines that describe its outcome. For the request
// "compile" it lists the program's functions with their digests.
func answersTo(t *testing.T, p *Program, l *programs.Ledger, request string) (out []string) {
	t.Helper()
	if request == "compile" {
		for _, f := range p.Functions {
			out = append(out, fmt.Sprintf("%s %x", f.Name, f.Digest[:4]))
		}
		return out
	}
	if strings.HasPrefix(request, "SELECT") {
		rows, steps, err := runQuery(Edition(p.tree.Edition), l, request)
		if err != nil {
			return []string{"refused: " + err.Error()}
		}
		for _, r := range rows {
			cells := make([]string, len(r))
			for i, v := range r {
				cells[i] = v.String()
			}
			out = append(out, strings.Join(cells, ", "))
		}
		return append(out, fmt.Sprintf("%d steps", steps))
	}
	name, args, rest, err := syntax.ParseCall(request)
	must.Do(t, err)
	l.By = "ada"
	if by, ok := strings.CutPrefix(strings.TrimSpace(rest), "by "); ok {
		l.By = by
	}
	if p.Function(name) == nil {
		t.Fatalf("the corpus calls %s, which is not there", name)
	}
	known, foreseen, err := l.Predict(name, args)
	touches := describeAccesses(l)
	if !known {
		touches = "what only running it tells"
	}
	out = append(out, fmt.Sprintf("touches %s; known after %d steps (%v)", touches, foreseen, err))

	v, steps, err := l.Run(name, args, lang.DefaultSteps)
	if err != nil {
		return append(out, fmt.Sprintf("refused after %d steps: %v", steps, err))
	}
	out = append(out, fmt.Sprintf("returns %v after %d steps", v, steps))
	for _, e := range l.Events {
		out = append(out, "emits "+e)
	}
	return out
}

// compile compiles source in the given edition.
func compile(edition Edition, source string) (*Program, error) {
	p, err := edition.Compile(source)
	if err != nil {
		return nil, err
	}
	return p.(*Program), nil
}

// runQuery returns the rows of a query, and the number of steps that it took.
func runQuery(edition Edition, l *programs.Ledger, sql string) (rows [][]lang.Value, steps int, err error) {
	q, err := syntax.ParseQuery(sql, syntax.Edition(edition))
	if err != nil {
		return nil, 0, err
	}
	c := newCompiler(nil, 0)
	compiled := c.compileQuery(q)
	m := newMachine(settings{ledger: l, edition: syntax.Edition(edition), limit: lang.DefaultSteps})
	m.frame = m.newFrame(nil, c.code, 0)
	err = m.eachResult(compiled, 0, func(values []lang.Value) (bool, error) {
		rows = append(rows, slices.Clone(values))
		return true, nil
	})
	return rows, m.steps, err
}

// describeAccesses formats the accesses that a ledger has recorded.
func describeAccesses(l *programs.Ledger) string {
	var all []string
	for _, t := range l.Touched {
		all = append(all, t.String())
	}
	return strings.Join(slices.Compact(all), ", ")
}
