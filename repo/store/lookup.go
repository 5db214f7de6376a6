package store

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

func kindIn(k object.Kind, kinds []object.Kind) bool {
	return len(kinds) == 0 || slices.Contains(kinds, k)
}

func infoOf(h object.Hash, e packfile.Entry) Info {
	return Info{Hash: h, Kind: e.Kind, SizeBytes: int(e.Size), SealSizeBytes: int(e.SealBytes)}
}

// sortedPrefix sorts hashes, drops duplicates, and returns at most limit of them if limit is positive.
func sortedPrefix(hashes []object.Hash, limit int) []object.Hash {
	slices.SortFunc(hashes, object.Hash.Compare)
	hashes = slices.Compact(hashes)
	if limit > 0 && len(hashes) > limit {
		hashes = hashes[:limit]
	}
	return hashes
}
