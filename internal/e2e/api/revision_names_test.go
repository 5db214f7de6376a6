package api_test

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/ref"
)

func TestANameNeverHidesABlock(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	approved := repotest.Put(t, r, "bolt", "n", 1)
	later := repotest.Put(t, r, "bolt", "n", 666)

	for _, digits := range []int{6, 7, 8, 63} {
		name := ref.Name(approved.String()[:digits])
		_, asBranch := r.CreateBranch(t.Context(), name, "")
		_, asTag := r.CreateTag(t.Context(), name, "HEAD", "")
		if !errors.Is(asBranch, ref.ErrBadName) || !errors.Is(asTag, ref.ErrBadName) {
			t.Errorf("%s: errors are %v and %v", name, asBranch, asTag)
		}
	}

	// Digits that are not a prefix of any block's hash are a valid name. If such a prefix does become a name,
	// as it can through a clone, the block takes precedence.
	tag, err := r.CreateTag(t.Context(), "20260131", later.String(), "")
	must.Do(t, err)
	tag.Name = ref.Name(approved.Short())
	must.Do(t, r.Inside().Refs.SetTag(t.Context(), ref.Tag{}, tag))
	for rev, want := range map[string]string{"20260131": later.Short(), approved.Short(): approved.Short()} {
		if b, err := r.Resolve(t.Context(), rev); err != nil || b.ID.Short() != want {
			t.Errorf("%s is %s: %v", rev, b.ID, err)
		}
	}
}
