package transfer

import (
	"errors"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestOldClientsHearOfNoSlashes checks that refs with a slash in their names are hidden from a client of
// protocol version 2, which would reject the whole list because of one such name.
func TestOldClientsHearOfNoSlashes(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	repotest.CheckoutNew(t, up, "feature/x")
	_, err := up.CreateBranch(t.Context(), "fix", "")
	must.Do(t, err)
	for _, tag := range []ref.Name{"v1", "v/2"} {
		_, err := up.CreateTag(t.Context(), tag, "", "")
		must.Do(t, err)
	}
	for version, want := range map[uint64]string{2: "fix master v1 on fix", Version: "feature/x fix master v/2 v1 on feature/x"} {
		s, err := w.dial("bob")(t.Context())
		must.Do(t, err)
		c := newWire(s, Timeouts{}, limits{})
		must.Do(t, c.send(&hello{Min: 1, Max: version, Repository: "up"}))
		_, err = c.receive(1<<20, time.Minute)
		must.Do(t, err)
		must.Do(t, c.send(&list{}))
		m, err := c.receive(1<<20, time.Minute)
		must.Do(t, err)
		var names []string
		for _, b := range m.(*refs).Branches {
			names = append(names, string(b.Name))
		}
		for _, g := range m.(*refs).Tags {
			names = append(names, string(g.Name))
		}
		if got := strings.Join(names, " ") + " on " + string(m.(*refs).Head.Branch); got != want {
			t.Errorf("version %d is told of %s, want %s", version, got, want)
		}
		s.Close()
	}
}

// TestOldServersAreAskedForNoSlashes checks that a push to a server of protocol version 2 refuses a branch
// with a slash in its name, and omits such tags.
func TestOldServersAreAskedForNoSlashes(t *testing.T) {
	w := newWorld(t)
	asked := make(chan message, 1)
	w.scriptServer(func(s *wire, _ Stream) {
		_ = s.send(&welcome{Version: 2, Home: repo.Home{Lineage: object.Sum([]byte("lineage"))}})
		if m, err := s.receive(1<<20, time.Minute); err == nil {
			asked <- m
			_ = s.send(refuse(errors.New("that is all")))
		}
	})
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	if _, err := c.Merge(t.Context(), nil, repo.RemoteMerge{Branch: "feature/x"}); !errors.Is(err, ErrVersion) {
		t.Errorf("a branch with a slash: %v", err)
	}
	_, _ = c.Merge(t.Context(), nil, repo.RemoteMerge{Branch: "master", Tags: []ref.Tag{{Name: "v/2"}, {Name: "v1"}}})
	if m := (<-asked).(*merge); len(m.Tags) != 1 || m.Tags[0].Name != "v1" {
		t.Errorf("it is asked for %+v", m.Tags)
	}
	must.Do(t, c.Close())
}
