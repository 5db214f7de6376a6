//go:build long

package worktree_test

import (
	"testing"

	"aergo/internal/test/random"
)

func TestMoreSavedFilesAgainstAModel(t *testing.T) {
	r := random.New(t)
	for range 15 {
		savedFiles(t, r, 60)
	}
}
