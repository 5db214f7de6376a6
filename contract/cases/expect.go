package cases

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/table/execution"
)

// runLine runs one directive of a case. mark is the directive's keyword.
func (w *testLedger) runLine(mark, text string) (t LineResult, err error) {
	switch mark {
	case "emits":
		t, err = w.expectEvent(text)
	case "has", "lacks":
		t, err = w.expectRow(text, mark == "has")
	default:
		return w.tryCall(text)
	}
	if err != nil {
		return LineResult{}, fmt.Errorf("%s: %w", mark, err)
	}
	t.Case, t.Want = mark, text
	return t, nil
}

// expectEvent checks that the last call has emitted an event, after the events that earlier "emits"
// directives have matched.
func (w *testLedger) expectEvent(text string) (LineResult, error) {
	all := lists.Map(w.events, formatEvent)
	t := LineResult{Got: strings.Join(all, ", ")}
	if len(all) == 0 {
		t.Got = "nothing"
	}
	if text == "nothing" {
		t.Holds = len(all) == 0
		return t, nil
	}

	want, rest, err := parseCall(w.expandSelf(text))
	if err != nil || strings.TrimSpace(rest) != "" {
		return t, errors.New(`expected one [CONTRACT.]EVENT(...), or "nothing"`)
	}
	at := slices.IndexFunc(w.events, func(e execution.Event) bool {
		return e.Name == want.name && (want.contract == "" || e.Contract == want.contract) &&
			slices.EqualFunc(valuesOf(e), want.args, equalValues)
	})
	t.Holds = at >= 0
	if t.Holds {
		w.events = w.events[at+1:]
	}
	return t, nil
}

func valuesOf(e execution.Event) []lang.Value {
	values := make([]lang.Value, len(e.Values))
	for i, enc := range e.Values {
		values[i], _ = lang.OfAny(enc) // a program encoded the value, so it is valid
	}
	return values
}

// formatEvent formats an event in the syntax of an "emits" directive.
func formatEvent(e execution.Event) string {
	texts := lists.Map(valuesOf(e), lang.Value.String)
	return e.Contract + "." + e.Name + "(" + strings.Join(texts, ", ") + ")"
}

// expectRow checks that a table has a row with the given values or, if wanted is false, that it has no such
// row. The result's field Got describes the closest match.
func (w *testLedger) expectRow(text string, wanted bool) (LineResult, error) {
	name, object, _ := strings.Cut(text, " ")
	columns, values, err := parseFields(strings.TrimSpace(object))
	if err != nil {
		return LineResult{}, err
	}

	t, best := LineResult{Got: "no row"}, -1
	err = w.runtime.Select(w, name, columns, func(row []lang.Value) {
		same, texts := 0, make([]string, len(row))
		for i, v := range row {
			if equalValues(v, values[i]) {
				same++
			}
			texts[i] = columns[i] + " " + v.String()
		}
		if same > best {
			best, t.Got = same, "a row with "+strings.Join(texts, ", ")
		}
	})
	t.Holds = (best == len(columns)) == wanted
	return t, err
}
