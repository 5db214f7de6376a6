package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
)

func TestFsckNamesWhatIsWrong(t *testing.T) {
	cases := map[string]struct {
		damage func(t *testing.T, fs billy.Filesystem)
		want   []string // each must appear in some problem
	}{
		"missing chunk":    {func(t *testing.T, fs billy.Filesystem) { repotest.Lose(t, fs, object.KindChunk) }, []string{"chunk", "is missing"}},
		"missing batch":    {func(t *testing.T, fs billy.Filesystem) { repotest.Lose(t, fs, object.KindBatch) }, []string{"changes", "not found"}},
		"missing body":     {func(t *testing.T, fs billy.Filesystem) { repotest.Lose(t, fs, object.KindBody) }, []string{"contents of commit", "not found"}},
		"missing receipts": {func(t *testing.T, fs billy.Filesystem) { repotest.Lose(t, fs, object.KindReceipts) }, []string{"not found"}},
		"missing state": {func(t *testing.T, fs billy.Filesystem) {
			repotest.Lose(t, fs, object.KindStateNode)
		}, []string{"tree node", "not found"}},
		"missing headers": {func(t *testing.T, fs billy.Filesystem) { repotest.Lose(t, fs, object.KindHeader) }, []string{"commit", "not found"}},
		"damaged ref": {func(t *testing.T, fs billy.Filesystem) {
			repotest.WriteFile(t, fs, "refs/branches/master", []byte("nonsense"))
		}, []string{"refs", "master"}},
		"damaged HEAD": {func(t *testing.T, fs billy.Filesystem) {
			repotest.WriteFile(t, fs, "refs/HEAD", []byte("nonsense"))
		}, []string{"HEAD"}},
		"damaged operation log": {func(t *testing.T, fs billy.Filesystem) { repotest.Bend(t, fs, "oplog", 20) }, []string{"oplog", "byte"}},
		"damaged pack": {func(t *testing.T, fs billy.Filesystem) {
			repotest.Bend(t, fs, "packs/pack-00000001.aergo", 200)
		}, []string{"packs/pack-00000001.aergo"}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			fs := faultfs.New()
			r := repotest.Init(t, fs, repotest.Options(t))
			repotest.Put(t, r, "a", "n", 1)
			repotest.Put(t, r, "a", "n", 2)
			must.Do(t, r.Close())
			c.damage(t, fs)
			r, err := repo.Open(fs, repotest.Options(t))
			must.Do(t, err)
			defer r.Close()
			before := repotest.Snapshot(t, fs)
			f, err := r.Fsck(t.Context())
			must.Do(t, err)
			all := fmt.Sprintf("%+v", f.Problems)
			if len(f.Problems) == 0 {
				t.Fatal("no problem was found")
			}
			for _, want := range c.want {
				if !strings.Contains(all, want) {
					t.Errorf("%s: does not say %q", all, want)
				}
			}
			if repotest.Snapshot(t, fs) != before {
				t.Error("fsck changed something")
			}
		})
	}
}

func TestVerifyCountsBlocksTransactionsAndSignatures(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Put(t, r, "a", "n", 1)
	_, err := r.CheckoutNew(ctx, "side", "")
	must.Do(t, err)
	repotest.Put(t, r, "a", "n", 2)
	_, err = r.Checkout(ctx, "master")
	must.Do(t, err)
	repotest.Put(t, r, "a", "n", 3)
	_, err = r.Merge(ctx, repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	v, err := r.Verify(ctx, repo.VerifyRequest{})
	must.Do(t, err)
	// The blocks are the root, three commits and the merge. The merge decides the source's transaction a
	// second time.
	if want := (repo.VerifyResult{Blocks: 5, Transactions: 4, Signatures: 11, Excluded: 1}); v != want {
		t.Errorf("verified %+v, want %+v", v, want)
	}
	v, err = r.Verify(ctx, repo.VerifyRequest{Rev: "side"})
	must.Do(t, err)
	if v.Blocks != 3 || v.Transactions != 2 {
		t.Errorf("verified %+v", v)
	}
}
