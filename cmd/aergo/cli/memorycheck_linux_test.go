package cli

import (
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
)

func TestImportBeyondMemoryIsRefusedAtOnce(t *testing.T) {
	must.Do(t, CheckFitsMemory(0))

	const exabyte = 1 << 60
	if v := Classify(t.Context(), CheckFitsMemory(exabyte)); v.Exit != problem.ExitStorage || v.Problem.Code != "memory" {
		t.Errorf("an import of an exabyte ends with %+v", v)
	}
}
