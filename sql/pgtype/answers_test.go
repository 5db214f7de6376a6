package pgtype_test

import (
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// evaluate runs "SELECT expression" in the time zone Europe/Berlin and returns the formatted rows, or the
// SQLSTATE of the error.
func evaluate(t *testing.T, expression string) string {
	zone, err := pgtype.LoadZone("Europe/Berlin")
	must.Do(t, err)
	env := &pgtype.Env{Zone: zone}
	st, err := pgparse.Parse("SELECT " + expression)
	if err != nil {
		return codeOf(err)
	}
	plan, err := pgquery.Compile(t.Context(), st, pgquery.Options{Env: env})
	if err != nil {
		return codeOf(err)
	}

	var rows []string
	_, err = plan.Run(nil, func(row []pgtype.Value) error {
		cells := make([]string, len(row))
		for i, v := range row {
			cells[i] = "∅"
			if v != nil {
				cells[i] = pgtype.Show(env, plan.Columns[i].Type, v)
			}
		}
		rows = append(rows, strings.Join(cells, "¦"))
		return nil
	})
	return cmp.Or(codeOf(err), strings.Join(rows, " ; "))
}

func codeOf(err error) string {
	var coded *pgparse.Error
	if errors.As(err, &coded) {
		return coded.Code
	} else if err != nil {
		return err.Error()
	}
	return ""
}

// The expected answers were recorded from PostgreSQL 15. TestSameAnswersAsPostgres in server/postgres checks
// them against a real server.
func TestAnswersAreThoseOfPostgres(t *testing.T) {
	text, err := os.ReadFile("testdata/answers.tsv")
	must.Do(t, err)
	for line := range strings.Lines(string(text)) {
		expression, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if got := evaluate(t, expression); got != want {
			t.Errorf("%s\n got %s\nwant %s", expression, got, want)
		}
	}
}

func TestHugeValuesAreRefused(t *testing.T) {
	const long = "repeat('a', 100000)"
	for expression, want := range map[string]string{
		"repeat('ab', 2000000000)":                                  "54000",
		"lpad('a', 2000000000)":                                     "54000",
		"rpad('a', 2000000000, 'xy')":                               "54000",
		"format('%2000000000s', 'a')":                               "54000",
		"replace(" + long + ", 'a', " + long + ")":                  "54000",
		"regexp_replace(" + long + ", 'a', " + long + ", 'g')":      "54000",
		"repeat('a', 9000000) || repeat('a', 9000000)":              "54000",
		"string_agg(" + long + ", '') FROM generate_series(1, 200)": "54000",
		"array_to_string(array_fill(1, '{1000}'), " + long + ")":    "54000",
		"array_fill(1, '{2000000000}')":                             "54000",
		"array_fill(" + long + ", '{1000000}')":                     "54000",
		"string_to_array(repeat(',', 2000000), ',')":                "54000",
		"to_char(1, " + long + ")":                                  "54000",
		"repeat('[', 2000)::jsonb":                                  "54001",
		"factorial(1000000)":                                        "22003",
		"10.0 ^ 1000000":                                            "22003",
		"exp(100000.0)":                                             "22003",
		"'1e1000000'::numeric":                                      "22003",
		"'a' ~ " + long:                                             "2201B",
		long + "::date":                                             "22007",
		long + "::interval":                                         "22007",
	} {
		if got := evaluate(t, expression); got != want {
			t.Errorf("%s: got %.80s, want %s", expression, got, want)
		}
	}
}
