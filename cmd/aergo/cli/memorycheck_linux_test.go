package cli

import (
	"archive/zip"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
)

func TestImportBeyondMemoryIsRefusedAtOnce(t *testing.T) {
	must.Do(t, CheckFitsMemory(0, 0))

	const exabyte = 1 << 60
	if v := Classify(t.Context(), CheckFitsMemory(exabyte, 0)); v.Exit != problem.ExitStorage || v.Problem.Code != "memory" {
		t.Errorf("an import of an exabyte ends with %+v", v)
	}
}

func TestAWorkbookCountsAsItUnpacks(t *testing.T) {
	for unpacked, want := range map[uint64]error{1 << 20: nil, 1 << 40: syscall.ENOMEM, 1 << 63: syscall.ENOMEM} {
		file, err := os.Create(filepath.Join(t.TempDir(), "b.xlsx"))
		must.Do(t, err)
		w := zip.NewWriter(file)
		_, err = w.CreateRaw(&zip.FileHeader{Name: "sheet.xml", UncompressedSize64: unpacked})
		must.Do(t, errors.Join(err, w.Close(), file.Close()))
		if err := CheckWorkbookFits(file.Name()); !errors.Is(err, want) {
			t.Errorf("%d bytes: got %v, want %v", unpacked, err, want)
		}
	}
}
