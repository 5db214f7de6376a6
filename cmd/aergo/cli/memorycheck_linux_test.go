package cli

import (
	"errors"
	"runtime/debug"
	"syscall"
	"testing"

	"aergo/format/zipedit"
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

func TestASheetBeyondMemoryEndsTheCommandBeforeItIsLoaded(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	reasons := make(chan error, 1)
	m := WatchMemory(func(err error) { reasons <- err })
	defer func() {
		m.isSteady.Store(true)
		zipedit.WillLoad = nil
	}()

	const megabyte, petabyte = 1 << 20, 1 << 50
	if zipedit.WillLoad(3 * megabyte); len(reasons) > 0 {
		t.Fatalf("a small sheet is refused: %v", <-reasons)
	}
	if zipedit.WillLoad(petabyte); len(reasons) == 0 || !errors.Is(<-reasons, syscall.ENOMEM) {
		t.Error("a sheet of a petabyte would be loaded")
	}
}
