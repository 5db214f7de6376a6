package api_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/table/keytext"
	"aergo/table/value"
)

// newEditedRepo returns a repository with three blocks: the first creates rows a and b, the second changes
// a.n, and the third replaces b by c.
func newEditedRepo(t *testing.T) *repo.Repo {
	t.Helper()
	r := repotest.New(t)
	for i, lines := range [][]string{
		{`{"op":"put","table":"t","key":"a","fields":{"m":1,"n":1}}`, repotest.PutLine("b", 1)},
		{repotest.PutLine("a", 2)},
		{`{"op":"del","table":"t","key":"b"}`, repotest.PutLine("c", 3)},
	} {
		repotest.Apply(t, r, lines...)
		repotest.Commit(t, r, fmt.Sprint("block ", i+1))
	}
	return r
}

func TestDiffNamesOnlyWhatDiffers(t *testing.T) {
	t.Parallel()
	r := newEditedRepo(t)
	for _, c := range [][3]string{
		{"master@1", "master@3", "[a changed n:1>2 b removed n:1> c added n:>3]"},
		{"master@2", "master@1", "[a changed n:2>1]"},
		{"master", "master@3", "[]"},
	} {
		var got []string
		must.Do(t, r.Diff(t.Context(), c[0], c[1], "t", func(d query.Difference) error {
			got = append(got, keytext.Format(d.Key), string(d.Kind))
			for _, f := range d.Fields {
				got = append(got, fmt.Sprintf("%s:%s>%s", f.Name, value.AppendPlain(nil, f.Old), value.AppendPlain(nil, f.New)))
			}
			return nil
		}))
		if fmt.Sprint(got) != c[2] {
			t.Errorf("from %s to %s: %v, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestBlameNamesTheLastChangeOfEachField(t *testing.T) {
	t.Parallel()
	r := newEditedRepo(t)
	for at, want := range map[string]string{"master": "[m block 1 n block 2]", "master@1": "[m block 1 n block 1]"} {
		all, err := r.Blame(t.Context(), "t", "a", at)
		must.Do(t, err)

		var got []string
		for _, b := range all {
			got = append(got, b.Field, b.Note)
		}
		if fmt.Sprint(got) != want {
			t.Errorf("at %s: %v, want %s", at, got, want)
		}
	}
}

func TestOnlyTheEmptyRevisionShowsWhatIsPending(t *testing.T) {
	t.Parallel()
	r := newEditedRepo(t)
	repotest.Apply(t, r, repotest.PutLine("d", 4))
	for _, c := range []struct {
		table, key, at string
		want           error
	}{
		{"t", "d", "", nil},
		{"t", "d", "HEAD", query.ErrNoRow},
		{"t", "b", "", query.ErrNoRow},
		{"t", "b", "HEAD^", nil},
		{"u", "a", "", query.ErrNoTable},
	} {
		if _, err := r.Get(t.Context(), c.table, c.key, c.at); !errors.Is(err, c.want) {
			t.Errorf("%s %s at %q: %v, want %v", c.table, c.key, c.at, err, c.want)
		}
	}
}
