package vm

import (
	"fmt"
	"testing"

	"aergo/internal/test/must"
)

func TestAFullCacheKeepsBuiltInContracts(t *testing.T) {
	rt := withNotary(t).rt
	before, err := rt.builtin("notary")
	must.Do(t, err)

	rt.compiled.put(&Contract{Name: "large", row: make([]byte, cacheBytes)})
	if after, err := rt.builtin("notary"); err != nil || after != before {
		t.Errorf("the contract is made again, and forgets its calls under way: %v", err)
	}
}

func TestTheCacheOfContractsIsBounded(t *testing.T) {
	k := &New().compiled
	row := make([]byte, 400<<10)
	for i := range 200 {
		c := &Contract{Name: fmt.Sprint("c", i), row: row}
		k.put(c)
		if k.get(c.Name) != c {
			t.Fatalf("contract %s is not kept", c.Name)
		}

		kept := 0
		for j := range i + 1 {
			if k.get(fmt.Sprint("c", j)) != nil {
				kept += len(row)
			}
		}
		if kept > cacheBytes || i < 30 && kept != (i+1)*len(row) {
			t.Fatalf("after %d contracts the cache has %d bytes", i+1, kept)
		}
	}
}
