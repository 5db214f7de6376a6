package aergosql

import (
	"errors"
	"os"
	"strings"
	"testing"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
)

// FuzzPrograms compiles and runs arbitrary sources. Every failure must be a compile error or a refusal, and
// the second edition must accept every program that the first accepts.
func FuzzPrograms(f *testing.F) {
	for _, corpus := range []string{corpora[1], corpora[2]} {
		all, err := os.ReadFile(corpus)
		must.Do(f, err)
		for part := range strings.SplitSeq(string(all), "=== ") {
			source, _, _ := strings.Cut(part, "\n> ")
			_, source, _ = strings.Cut(source, "\n")
			f.Add(source)
		}
	}
	f.Fuzz(func(t *testing.T, source string) {
		first, second := tryProgram(t, 1, source), tryProgram(t, 2, source)
		if first == nil {
			return
		}
		if second == nil {
			t.Fatalf("only the first edition takes %q", source)
		}
		for i, fn := range second.Functions {
			if fn.Digest != first.Functions[i].Digest && !fn.CallsAny {
				t.Fatalf("%s has two digests in %q", fn.Name, source)
			}
		}
	})
}

// tryProgram compiles source and runs its functions. It returns nil if source does not compile.
func tryProgram(t *testing.T, edition Edition, source string) *Program {
	t.Helper()
	p, err := compile(edition, source)
	if err != nil {
		if !errors.Is(err, lang.ErrProgram) {
			t.Fatalf("%q: %v", source, err)
		}
		return nil
	}
	p.InspectWith(nil)
	_ = p.CheckNames(func(string) ([]string, error) { return []string{"id"}, nil })

	l := programs.NewLedger(p)
	for _, fn := range p.Functions {
		args := make([]lang.Value, len(fn.Parameters))
		for i, c := range fn.Parameters {
			switch kind, _ := syntax.KindOf(c.Type); kind {
			case lang.Number:
				args[i] = lang.OfInt(int64(i))
			case lang.Text:
				args[i] = lang.OfText(c.Name)
			}
		}
		_, _, unforeseen := l.Predict(fn.Name, args)
		_, steps, err := l.Run(fn.Name, args, 20_000)
		for _, err := range []error{unforeseen, err} {
			if err != nil && refusalOf(err) == nil {
				t.Fatalf("%q: %v", source, err)
			}
		}
		if err == nil && steps > 20_000 {
			t.Fatalf("%q takes %d steps", source, steps)
		}
	}
	return p
}

// FuzzChecks compiles arbitrary conditions, and checks that they still compile after their columns are
// renamed.
func FuzzChecks(f *testing.F) {
	for _, s := range []string{
		"balance >= 0", "length(\"a b\") < 5 AND a IN (1, 2, NULL)", "CASE WHEN a THEN b END", "x LIKE 'a%' OR NOT y", "a BETWEEN -1 AND 1.50",
		`0 OR"A"`, `NOT"a"."b"IS NULL`,
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := CompileCheck(text)
		if err != nil {
			return
		}
		c, err = CompileCheck(c.Spaced())
		if err != nil {
			t.Fatalf("%q with spaces: %v", text, err)
		}
		again, err := CompileCheck(c.Renamed(func(name string) string { return name + "_" }))
		if err != nil || len(again.Columns()) != len(c.Columns()) {
			t.Fatalf("%q is written as %q: %v", text, c.Renamed(func(name string) string { return name + "_" }), err)
		}
		_, err = c.Holds(func(string) (lang.Value, error) { return lang.OfInt(1), nil })
		refused := &lang.Refusal{}
		if err != nil && !errors.As(err, &refused) {
			t.Fatalf("%q: %v", text, err)
		}
	})
}

// FuzzCalls parses calls as users type them, and checks that they parse to the same values after being
// formatted.
func FuzzCalls(f *testing.F) {
	for _, s := range []string{"transfer('a', 'b', 50)", "f()", "f(-1.5, NULL, true, x'00') = 3", "f('a''b'"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name, args, _, err := syntax.ParseCall(text)
		if err != nil {
			return
		}
		written := make([]string, len(args))
		for i, a := range args {
			written[i] = a.String()
		}
		again, args2, _, err := syntax.ParseCall(syntax.QuoteName(name) + "(" + strings.Join(written, ", ") + ")")
		if err != nil || again != name || lang.CompareAll(args, args2) != 0 {
			t.Fatalf("%q is %s%v, and then %s%v: %v", text, name, args, again, args2, err)
		}
	})
}
