package pgparse

import (
	"errors"
	"testing"
)

func TestAMistypedDefinitionIsASyntaxError(t *testing.T) {
	for sql, want := range map[string]string{
		"DROP TABEL t": "42601", "CREATE TABEL t (id int)": "42601", "ALTER TABLE t ADDD n int": "42601",
		"DROP TRIGGER x ON t": "0A000", "CREATE MATERIALIZED VIEW v AS SELECT 1": "0A000", "ALTER TABLE t DISABLE TRIGGER x": "0A000",
	} {
		_, err := ParseDefinition(sql)
		if e, ok := errors.AsType[*Error](err); !ok || e.Code != want {
			t.Errorf("%s: got %v, want %s", sql, err, want)
		}
	}
}
