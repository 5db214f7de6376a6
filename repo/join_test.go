package repo_test

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/maintenance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// TestJoinPacksJoinsOnlyWhenThereAreEnoughPacks makes commits that each fill a pack, and checks that the
// packs are joined only when there are at least as many as requested.
func TestJoinPacksJoinsOnlyWhenThereAreEnoughPacks(t *testing.T) {
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	rng := random.New(t)
	packs := func() (n int) {
		infos, err := w.Paths["a"].ReadDir("packs")
		must.Do(t, err)
		for _, info := range infos {
			if strings.HasSuffix(info.Name(), ".aergo") {
				n++
			}
		}
		return n
	}
	const commits = 4
	for i := range commits {
		long := make([]byte, 5<<19)
		for at := range long {
			long[at] = byte(rng.Uint32())
		}
		repotest.Apply(t, r, fmt.Sprintf(`{"op":"put","table":"t","key":"%d","fields":{"long":%q}}`, i, hex.EncodeToString(long)))
		repotest.Commit(t, r, "long")
	}
	before := packs()
	if before < commits {
		t.Fatalf("%d packs", before)
	}
	for _, c := range []struct {
		many int
		want bool
	}{{before + 1, false}, {before - 1, true}, {before - 1, false}} {
		joined, err := maintenance.JoinPacks(t.Context(), r.Inside(), c.many)
		must.Do(t, err)
		if joined != c.want {
			t.Errorf("with %d packs of %d: joined is %t", packs(), c.many, joined)
		}
	}
	if n := packs(); n >= before {
		t.Errorf("%d packs are left of %d", n, before)
	}
	repotest.Sound(t, r)
}

// TestChangesJoinSmallPacks checks that few files remain after many changes that each seal a pack.
func TestChangesJoinSmallPacks(t *testing.T) {
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada").Inside()
	rng := rand.NewChaCha8([32]byte{})
	const changes = 16
	for range changes {
		must.Do(t, r.Update(t.Context(), "test", func(c *plumbing.Change) error {
			_, to, err := c.Begin(t.Context())
			for i := 0; i < 4 && err == nil; i++ {
				data := make([]byte, 520<<10)
				_, _ = rng.Read(data)
				err = to.Put(object.KindBlob, object.Sum(data), data)
			}
			return err
		}))
	}
	files, err := w.Paths["a"].ReadDir("packs")
	must.Do(t, err)
	if len(files) > 2*3 { // each pack has an index file
		t.Errorf("%d changes have left %d files", changes, len(files))
	}
}
