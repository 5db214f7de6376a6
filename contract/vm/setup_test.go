package vm

import "testing"

// Tests of contracts install the repository's other contracts, which an earlier edition may have stored.
func TestInstallAcceptsTheSourcesOfEarlierEditions(t *testing.T) {
	if _, err := New().Install("c", "CREATE FUNCTION f() AS RETURN -(1; END;", 2, false); err != nil {
		t.Errorf("a source of edition 2: %v", err)
	}
	if _, err := New().Install("c", "CREATE FUNCTION f() AS RETURN (1; END;", 2, false); err == nil {
		t.Error("a source that no edition accepts was installed")
	}
}
