package programs_test

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/programs"
	"aergo/internal/test/random"
)

var many = flag.Int("programs", 80, "how many random programs each test runs")

// call is a function call that a test makes.
type call struct {
	function string
	args     []lang.Value
}

// randomProgram returns the source of a random program, and random calls of its functions.
func randomProgram(rng *rand.Rand, edition int) (source string, calls []call) {
	w := &programs.Writer{Rand: rng, Edition: edition}
	source = w.Program()
	for range 8 {
		calls = append(calls, call{fmt.Sprint("f", rng.IntN(programs.Functions)), w.Arguments()})
	}
	return source, calls
}

// newFilledLedger compiles source, and returns a ledger whose tables the program's function fill has
// populated.
func newFilledLedger(t *testing.T, edition int, source string) *programs.Ledger {
	t.Helper()
	p, err := aergosql.Edition(edition).Compile(source)
	if err != nil {
		t.Fatalf("%v\n%s", err, source)
	}
	l := programs.NewLedger(p)
	_, _, err = l.Run("fill", nil, lang.DefaultSteps)
	must.Do(t, err)
	return l
}

func TestForeseeCoversAllThatRunTouches(t *testing.T) {
	rng, predicted := random.New(t), 0
	for range *many {
		source, calls := randomProgram(rng, 2)
		l := newFilledLedger(t, 2, source)
		for _, c := range calls {
			known, _, _ := l.Predict(c.function, c.args)
			foreseen := l.Touched
			_, _, err := l.Run(c.function, c.args, lang.DefaultSteps)
			if err != nil && !errors.As(err, new(*lang.Refusal)) {
				t.Fatalf("%v: %v\n%s", c, err, source)
			}
			if !known {
				continue
			}

			predicted++
			for _, touch := range l.Touched {
				if !slices.ContainsFunc(foreseen, func(f programs.Touch) bool { return f.Covers(touch) }) {
					t.Fatalf("%v does %v, and only %v is foreseen\n%s", c, touch, foreseen, source)
				}
			}
		}
	}
	if predicted < 6**many {
		t.Errorf("only %d calls are foreseen", predicted)
	}
}

// TestSearchesAgreeWithScans runs the same programs in edition 1, which scans tables, and in edition 2, which
// searches them. Edition 2 evaluates known expressions before it reads rows, so one edition may fail on an
// expression that the other never reaches. The comparison of a program stops there.
func TestSearchesAgreeWithScans(t *testing.T) {
	rng, compared := random.New(t), 0
	for range *many {
		source, calls := randomProgram(rng, 1)
		first, second := newFilledLedger(t, 1, source), newFilledLedger(t, 2, source)
		for _, c := range calls {
			want, _, wanted := first.Run(c.function, c.args, lang.DefaultSteps)
			got, _, err := second.Run(c.function, c.args, lang.DefaultSteps)
			if isArithmetic(wanted) != isArithmetic(err) || isArithmetic(err) && err.Error() != wanted.Error() {
				break
			}

			compared++
			if got, want := outcome(second, got, err), outcome(first, want, wanted); got != want {
				t.Fatalf("%v comes to\n%s\nand by scans to\n%s\n%s", c, got, want, source)
			}
		}
	}
	if compared < 6**many {
		t.Errorf("only %d calls are compared", compared)
	}
}

// isArithmetic reports whether err is a failure to evaluate an expression: a division by zero, or a subquery
// with several rows.
func isArithmetic(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "divided by zero") || strings.Contains(err.Error(), "several rows"))
}

func outcome(l *programs.Ledger, answer lang.Value, err error) string {
	if err != nil {
		answer = lang.Value{}
	}
	return fmt.Sprintln(answer, err, l.Events, l.Dump())
}

// transcripts runs count random programs of both editions. It returns a line for each, with a hash of all
// predictions, steps and results of its calls.
func transcripts(t *testing.T, count int) (lines []string) {
	t.Helper()
	rng := random.New(t)
	for i := range count {
		source, calls := randomProgram(rng, 1+i%2)
		l, h := newFilledLedger(t, 1+i%2, source), sha256.New()
		for _, c := range calls {
			known, foreseen, refusal := l.Predict(c.function, c.args)
			fmt.Fprintln(h, known, foreseen, refusal, l.Touched)
			answer, steps, err := l.Run(c.function, c.args, 50+rng.IntN(5000))
			fmt.Fprintln(h, steps, l.Touched, outcome(l, answer, err))
		}
		lines = append(lines, fmt.Sprintf("program %d comes to %x", i, h.Sum(nil)))
	}
	return lines
}

// TestProgramsAreDeterministic checks that running programs is deterministic. It also logs the transcripts
// that TestWasmAgreesWithNativeRunOnRandomPrograms compares.
func TestProgramsAreDeterministic(t *testing.T) {
	lines := transcripts(t, *many)
	if again := transcripts(t, *many/10); !slices.Equal(again, lines[:len(again)]) {
		t.Error("the same programs come to something else")
	}
	t.Log("\n" + strings.Join(lines, "\n"))
}
