package format

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/table"
	"aergo/table/value"
)

func TestLenientCSVNamesEveryValue(t *testing.T) {
	for text, want := range map[string][]string{
		"id,a\n1\n2,x\n":               {"id", "a"},
		"id,,a\n1,,x\n2,y,z,,w\n":      {"id", "unnamed 1", "a", "", "unnamed 3"},
		",id\n,1\nx,2\n":               {"index", "id"},
		"id,unnamed 1\n1,x\n2,y,z\n":   {"id", "unnamed 1", "unnamed 2"},
		"id\ta\n1\t\"x\" y\n2\t\"\"\n": {"id", "a"},
	} {
		rows, err := ReadCSV(strings.NewReader(text), Options{Key: []string{"id"}, Lenient: true})
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if got := rows.Dialect().Columns; !slices.Equal(got, want) || rows.Len() != 2 {
			t.Errorf("%q: %d rows with the columns %q", text, rows.Len(), got)
		}
	}
}

func TestLenientCSVRefusesConflictsAndEndlessRows(t *testing.T) {
	for row, want := range map[string]error{"<<<<<<< HEAD": ErrSyntax, strings.Repeat("1,", table.MaxFields+1): ErrLimit} {
		if _, err := ReadCSV(strings.NewReader("id,a\n"+row), Options{Key: []string{"id"}, Lenient: true}); !errors.Is(err, want) {
			t.Errorf("%.20q: %v", row, err)
		}
	}
}

func TestChooseRowsPrefersKnownColumnsThenData(t *testing.T) {
	all := []Candidate{{"schema.fields", nil, 900}, {"links", []string{"url"}, 10}, {"data", nil, 50}}
	for want, found := range map[int]map[string]value.Type{1: {"url": value.TypeText}, 2: nil} {
		opt := Options{Lenient: true, Found: found}
		if got, err := opt.ChooseRows(all); err != nil || got != want {
			t.Errorf("got %d, %v; want %d", got, err, want)
		}
	}
}
