package execution_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// The text of a refusal can be stored in a block, in an exclusion or in a row, so it is part of the edition.
// The stored test blocks cover only a few refusals. This test reads all the format strings of editions 2
// and 3, and fails if one of them is missing from the source.
func TestRefusalsKeepTheirWords(t *testing.T) {
	var source strings.Builder
	for _, folder := range []string{"..", "../../contract", "../../cmd/aergo-evm/machine"} {
		must.Do(t, filepath.WalkDir(folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(name)
			source.Write(text)
			return err
		}))
	}

	for _, list := range []string{"2-words.txt", "3-words.txt"} {
		fixed, err := os.ReadFile("../../testdata/editions/" + list)
		must.Do(t, err)
		for line := range strings.Lines(string(fixed)) {
			if literal := strings.TrimSpace(line); !strings.Contains(source.String(), literal) {
				t.Errorf("the refusal %s is gone: other words need a new edition", literal)
			}
		}
	}
}
