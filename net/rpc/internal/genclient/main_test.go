package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
)

func TestGeneratedFileIsCurrent(t *testing.T) {
	const dir = "../.."
	want, err := generate(dir)
	must.Do(t, err)
	got, err := os.ReadFile(filepath.Join(dir, outputFile))
	must.Do(t, err)

	if !bytes.Equal(got, want) {
		t.Errorf("%s is out of date: run go generate ./net/rpc", outputFile)
	}
}
