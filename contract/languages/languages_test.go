package languages

import (
	"strings"
	"testing"

	"aergo/repo/editions"
)

func TestStoredSourcesOutliveTheRevisedGrammar(t *testing.T) {
	before, _ := Of(editions.Edition2).ByNumber(2)
	revised, _ := Of(editions.Edition3).ByNumber(2)
	const function = " CREATE FUNCTION f() AS END;"
	for source, refusal := range map[string]string{
		"CREATE FUNCTION f() AS RETURN -(1; END;":                                                   "where ) is wanted",
		"CREATE FUNCTION f() AS RETURN (SELECT a || 'x  y' FROM t GROUP BY a || 'x y'); END;":       "may differ within a group",
		"CREATE TABLE t (a TEXT PRIMARY KEY CHECK (a <> '' -- and\n AND a = caller()));" + function: "cannot depend on the caller",
	} {
		if _, err := before.CompileAs("c", source); err != nil {
			t.Errorf("edition 2 refuses %s: %v", source, err)
		}
		if _, err := revised.CompileAs("c", source); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("a new source %s: %v, want %q", source, err, refusal)
		}
		if _, err := revised.CompileStored("c", source); err != nil {
			t.Errorf("a stored source %s: %v", source, err)
		}
	}

	const exceedsUses = "CREATE FUNCTION f() USES () AS RETURN caller(); END;"
	if _, err := revised.CompileStored("c", exceedsUses); err == nil || !strings.Contains(err.Error(), "does not declare CALLER") {
		t.Errorf("a stored function that exceeds its USES: %v", err)
	}
}
