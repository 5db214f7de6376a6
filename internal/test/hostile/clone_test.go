package hostile

import (
	"context"
	"testing"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// forgedRemote offers a forged head, and leaves the victim's repository open.
type forgedRemote struct{ offer }

func (r forgedRemote) Objects() repo.Source { return source{r.f} }
func (r forgedRemote) Close() error         { return nil }

// However large a remote's history is, a clone takes none of it on trust.
func TestForgeriesAreRefusedByALargeClone(t *testing.T) {
	v := newVictims(t)
	var all []forgery
	for _, some := range [][]forgery{forgedHeaders(), forgedBodies(v.f.Edition), forgedRights(), forgedDirectories()} {
		all = append(all, some...)
	}
	for _, x := range all {
		t.Run(x.name, func(t *testing.T) {
			clear(v.f.seals)
			clear(v.f.withheld)
			head := x.make(v.f, v.h)
			v.Dial = func(context.Context, string, string) (repo.Remote, error) {
				return forgedRemote{offer{repo.AsRemote(v.up), v.f, head, nil}}, nil
			}
			defer func() { v.Dial = v.reach }()

			_, _, err := v.TryClone("victim", "bob", repo.CloneRequest{From: "test://up", CopyFromBytes: 1})
			if err == nil {
				t.Fatal("the clone accepts it")
			}
			if problem.Of(t.Context(), err).Exit != problem.ExitIntegrity && branch.FaultOf(err) != x.fault {
				t.Errorf("the clone fails for another reason than the forgery: %v", err)
			}
		})
	}
	clear(v.f.seals)
	clear(v.f.withheld)
	repotest.Sound(t, v.up)
}
