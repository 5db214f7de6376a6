package store

import (
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

func TestCompactKeepsOnlyReplacementsInUse(t *testing.T) {
	d := mustOpen(t, osfs.New(t.TempDir(), osfs.WithBoundOS()), smallOptions())
	rng, w := random.New(t), begin(t, d)
	var hashes []object.Hash
	for _, o := range randomObjects(rng, 4) {
		put(t, w, o)
		hashes = append(hashes, o.hash())
	}
	must.Do(t, w.Commit(bg))

	live, forLive, dead, forDead := hashes[0], hashes[1], hashes[2], hashes[3]
	d.SetReplaced(map[object.Hash]object.Hash{live: forLive, dead: forDead})
	must.Do(t, d.Compact(bg, func(h object.Hash) bool { return h == live }))

	d.SetReplaced(nil)
	for i, h := range hashes {
		if has, err := d.Has(bg, h); err != nil || has != (h == forLive) {
			t.Errorf("object %d: Has = %t, %v; only object 1 should be left", i, has, err)
		}
	}
}
