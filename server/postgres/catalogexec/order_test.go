package catalogexec

import (
	"fmt"
	"strings"
	"testing"
)

// In Postgres NULL is the largest value, unless a term says where it goes.
func TestOrderOfNull(t *testing.T) {
	const numbers = "(VALUES (1), (NULL), (2)) v(x)"
	queries := map[string]string{
		"a selection":  "SELECT x FROM " + numbers + " ORDER BY x %s",
		"a union":      "SELECT 1 AS x UNION ALL SELECT NULL UNION ALL SELECT 2 ORDER BY x %s",
		"an aggregate": "SELECT unnest(a) FROM (SELECT array_agg(x ORDER BY x %s) AS a FROM " + numbers + ") s",
		"a window":     "SELECT x FROM (SELECT x, rank() OVER (ORDER BY x %s) AS r FROM " + numbers + ") s ORDER BY r",
	}
	for direction, want := range map[string]string{
		"":                 "[[1] [2] [NULL]]",
		"ASC":              "[[1] [2] [NULL]]",
		"DESC":             "[[NULL] [2] [1]]",
		"NULLS FIRST":      "[[NULL] [1] [2]]",
		"NULLS LAST":       "[[1] [2] [NULL]]",
		"DESC NULLS FIRST": "[[NULL] [2] [1]]",
		"DESC NULLS LAST":  "[[2] [1] [NULL]]",
	} {
		for name, query := range queries {
			rows, err := runQuery(t, numberCatalog(0), fmt.Sprintf(query, direction))
			if got := strings.ReplaceAll(fmt.Sprint(rows), "<nil>", "NULL"); err != nil || got != want {
				t.Errorf("%s by x %s: got %s, %v; want %s", name, direction, got, err, want)
			}
		}
	}
}
