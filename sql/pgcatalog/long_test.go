//go:build long

package pgcatalog_test

import (
	"strings"
	"testing"

	"aergo/sql/pgparse"
)

func TestLongQueriesAreBounded(t *testing.T) {
	c := newShopClient(t)
	for _, sql := range []string{
		"SELECT " + strings.Repeat("(", 201) + "1" + strings.Repeat(")", 201),
		"SELECT 1" + strings.Repeat("+1", 902),
		"SELECT 1" + strings.Repeat(" ", pgparse.MaxBytes),
	} {
		if _, err := c.query(t.Context(), sql); codeOf(err) != pgparse.CodeLimit {
			t.Errorf("%.60s: %.200v", sql, err)
		}
	}
}
