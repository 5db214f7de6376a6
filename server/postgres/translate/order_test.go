package translate

import (
	"strings"
	"testing"
)

// NULL is the largest value in Postgres and the smallest in aergo, so a translation has to say where it goes
// unless aergo's order is the one that is asked for, or the value is never NULL.
func TestOrderOfNull(t *testing.T) {
	for term, want := range map[string]string{
		"n":                  "n NULLS LAST",
		"n ASC":              "n NULLS LAST",
		"n DESC":             "n DESC NULLS FIRST",
		"n NULLS FIRST":      "n",
		"n NULLS LAST":       "n NULLS LAST",
		"n DESC NULLS FIRST": "n DESC NULLS FIRST",
		"n DESC NULLS LAST":  "n DESC",
		"id DESC":            "id DESC",
		"count(*) DESC":      "count(*) DESC",
	} {
		for _, statement := range []string{
			`SELECT s FROM "t" ORDER BY @`,
			`SELECT rank() OVER (ORDER BY @) AS "r" FROM "t"`,
			`SELECT string_agg(s, ',' ORDER BY @) AS "a" FROM "t"`,
		} {
			got, err := translateText(t, strings.Replace(statement, "@", term, 1))
			if want := strings.Replace(statement, "@", want, 1); err != nil || got != want {
				t.Errorf("ORDER BY %s\n got %s (%v)\nwant %s", term, got, err, want)
			}
		}
	}
}
