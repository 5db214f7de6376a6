package bucket

import (
	"os"
	"testing"
)

// Each new cache simulates a short command, which adds so much that it measures the folder with a probability
// of one half. The test fails by chance only if none of the last 32 commands measures it, which happens once
// in four billion runs.
func TestShortCommandsKeepTheCacheSmall(t *testing.T) {
	const limit, block = 32 << 10, 1 << 10
	folder := t.TempDir()
	for n := range int64(200) {
		newCache(folder, limit).save(blockName("part", n), make([]byte, block))
	}
	if blocks, err := os.ReadDir(folder); err != nil || len(blocks) > 2*limit/block {
		t.Errorf("a cache for %d blocks has %d: %v", limit/block, len(blocks), err)
	}
}
