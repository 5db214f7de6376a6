package templates_test

import (
	"errors"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/memledger"
	"aergo/internal/test/must"
)

// TestMemoryLedgerIsolatesTablesClonesAndRefusedCalls checks the ledger on which the properties of the
// economy run: scans in both directions stay in their table, a refusal changes nothing, and clones are
// independent.
func TestMemoryLedgerIsolatesTablesClonesAndRefusedCalls(t *testing.T) {
	first := memledger.New()
	must.Do(t, first.Set("ada", "c", `
CREATE TABLE a (n INTEGER PRIMARY KEY);
CREATE TABLE b (n INTEGER PRIMARY KEY);
CREATE TABLE c (n INTEGER PRIMARY KEY);
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO a (n) VALUES (-1); INSERT INTO b (n) VALUES (1), (2), (3); INSERT INTO c (n) VALUES (9);
END;
CREATE FUNCTION add(x INTEGER) AS INSERT INTO b (n) VALUES (x); REQUIRE caller() = 'network:'; END;
CREATE FUNCTION scan() RETURNS LIST AS
  RETURN [[SELECT n FROM b ORDER BY n DESC], [SELECT n FROM b WHERE n < 3 ORDER BY n DESC], [SELECT n FROM b WHERE n > 1]];
END;`))

	second := first.Clone()
	_, err := second.Call("network:", "c.add", 4)
	must.Do(t, err)
	_, err = first.Call("ben", "c.add", 5)
	if _, ok := errors.AsType[*lang.Refusal](err); !ok {
		t.Errorf("got %v, want a refusal", err)
	}

	for ledger, want := range map[*memledger.Ledger]string{first: "[[3,2,1],[2,1],[2,3]]", second: "[[4,3,2,1],[2,1],[2,3,4]]"} {
		got, err := ledger.Call("ben", "c.scan")
		if err != nil || got.Value.Plain() != want {
			t.Errorf("got %v, %v, want %s", got.Value, err, want)
		}
	}
}
