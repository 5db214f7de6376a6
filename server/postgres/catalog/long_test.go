//go:build long

package catalog_test

import (
	"strings"
	"testing"

	"aergo/sql/pgparse"
)

func TestLongQueriesAreBounded(t *testing.T) {
	c := shop(t)
	for _, sql := range []string{
		"SELECT " + strings.Repeat("(", 201) + "1" + strings.Repeat(")", 201),
		"SELECT 1" + strings.Repeat("+1", 902),
		"SELECT 1" + strings.Repeat(" ", pgparse.MaxBytes),
		"SELECT " + strings.Repeat("greatest(1, 2, 3, 4, 5, 6, 7, ", 12) + "'" + strings.Repeat("x",
			1<<16) + "'" + strings.Repeat(")", 12) + " FROM orders",
		"SELECT generate_series(1, 2000000000)",
		"WITH RECURSIVE r(t) AS (SELECT quote_ident('a') UNION ALL SELECT t || t FROM r) SELECT 1 FROM r",
	} {
		if _, err := c.ask(t.Context(), sql); codeOf(err) != pgparse.CodeLimit {
			t.Errorf("%.60s: %.200v", sql, err)
		}
	}
}
