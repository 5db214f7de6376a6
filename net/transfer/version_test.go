package transfer

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
)

func wantVersionError(t *testing.T, err error, theirs, ours string) {
	t.Helper()
	if !errors.Is(err, ErrVersion) || !strings.Contains(err.Error(), theirs) || !strings.Contains(err.Error(), ours) {
		t.Errorf("got %v, want a refusal that names %q and %q", err, theirs, ours)
	}
}

func TestServerRefusesOtherVersions(t *testing.T) {
	w := newWorld(t)
	repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
	open := func(first message) error {
		s, err := w.dial("bob")(t.Context())
		must.Do(t, err)
		defer s.Close()
		home, err := call[*welcome](newWire(s, Timeouts{}, limits{}), first)
		if err == nil && home.Version != Version {
			t.Errorf("%+v is welcomed in version %d", first, home.Version)
		}
		return err
	}

	must.Do(t, open(&hello{Min: 1, Max: Version, Repository: "up"}))
	must.Do(t, open(&hello{Min: Version, Max: 99, Repository: "up"}))
	for _, first := range []message{
		&hello{Min: 1, Max: 10, Repository: "up"}, &create{Version: 10, Repository: "new"}, &succeed{Version: 10, Repository: "new"},
	} {
		wantVersionError(t, open(first), "the client runs aergo 0.5", "0.7 or later")
	}
	wantVersionError(t, open(&hello{Min: 98, Max: 99, Repository: "up"}), "below 98", "none above 13")
}

func TestClientRefusesAnOlderServer(t *testing.T) {
	w := newWorld(t)
	w.scriptServer(func(s *wire, _ Stream) { _ = s.send(&welcome{Version: 10, Home: repo.Home{Lineage: object.Hash{1}}}) })
	_, err := w.open(t.Context(), "bob", "up")
	wantVersionError(t, err, "the server runs aergo 0.5", "0.7 or later")

	const words = "the client supports versions 11 to 11, the server 1 to 10"
	w.scriptServer(func(s *wire, _ Stream) { _ = s.send(&refusal{Code: CodeVersion, Text: words}) })
	_, err = w.open(t.Context(), "bob", "up")
	wantVersionError(t, err, "1 to 10", "11")
}

func TestCreateRefusesAnOlderServer(t *testing.T) {
	w := newWorld(t)
	from := Origin{Remote: repo.AsRemote(w.init("up", "ada"))}
	for release, answer := range map[string]message{"0.5": &list{}, "0.6": refuse(ErrProtocol)} {
		w.scriptServer(func(s *wire, _ Stream) {
			_ = s.send(answer)
			_, _ = s.receive(1<<20, time.Minute)
		})
		s, err := w.dial("bob")(t.Context())
		must.Do(t, err)
		wantVersionError(t, Create(t.Context(), s, "new", from, ClientOptions{}), "the server runs aergo "+release, "0.7 or later")
		s.Close()
	}
}

func TestRestoreNamesTheReleaseThatItNeeds(t *testing.T) {
	w := newWorld(t)
	w.scriptServer(func(s *wire, _ Stream) { s.refuse(ErrProtocol) })
	s, err := w.dial("bob")(t.Context())
	must.Do(t, err)
	defer s.Close()
	err = Create(t.Context(), s, "new", Origin{repo.AsRemote(w.init("up", "ada")), time.Unix(1, 0)}, ClientOptions{})
	if !errors.Is(err, ErrVersion) || !strings.Contains(err.Error(), "aergo 0.8") {
		t.Errorf("an older host gives %v", err)
	}
}

func TestServerThatCannotReinstateIsCalledOld(t *testing.T) {
	for _, asksFirst := range []bool{false, true} {
		w := newWorld(t)
		w.scriptServer(func(s *wire, _ Stream) {
			_, _ = call[*reinstate](s, &welcome{Version: Version, Home: repo.Home{Lineage: object.Hash{1}}})
			if asksFirst {
				_, _ = call[*objects](s, &want{Hashes: []object.Hash{{2}}})
			}
			s.refuse(ErrProtocol)
		})
		c, err := w.open(t.Context(), "bob", "up")
		must.Do(t, err)

		err = c.Reinstate(t.Context(), noObjects{}, exchange.Reinstatement{})
		if !asksFirst {
			wantVersionError(t, err, "the server runs aergo 0.6", "0.7 or later")
		} else if !errors.Is(err, ErrProtocol) {
			t.Errorf("a server that knows the request gives %v", err)
		}
		must.Do(t, c.Close())
	}
}

// greetAs opens a conversation about the repository "up", as a client whose newest version is the given one.
func (w *world) greetAs(version uint64) *wire {
	w.T.Helper()
	s, err := w.dial("bob")(w.T.Context())
	must.Do(w.T, err)
	w.T.Cleanup(func() { _ = s.Close() })
	conversation := newWire(s, Timeouts{}, limits{})
	home, err := call[*welcome](conversation, &hello{Min: 1, Max: version, Repository: "up"})
	must.Do(w.T, err)
	if home.Version != version {
		w.T.Errorf("a client of version %d is welcomed in version %d", version, home.Version)
	}
	return conversation
}

func TestEncryptionIsStatedToClientsThatKnowIt(t *testing.T) {
	w := newWorld(t)
	w.Opts.Encrypt = true
	w.init("up", "ada")
	for version, want := range map[uint64]bool{oldestVersion: false, Version: true} {
		d, err := call[*description](w.greetAs(version), &describe{})
		must.Do(t, err)
		if d.IsEncrypted != want {
			t.Errorf("in version %d, IsEncrypted is %t", version, d.IsEncrypted)
		}
	}
}

// rotating is a repository whose network has rotating leaders.
type rotating struct{ Repository }

func (r rotating) Home(ctx context.Context) (repo.Home, error) {
	home, err := r.Repository.Home(ctx)
	home.Rotates = true
	return home, err
}

func TestRotatingLeadersAreRefusedToClientsThatLackThem(t *testing.T) {
	w := newWorld(t)
	w.init("up", "ada")
	w.wrapRepository("up", func(r Repository) Repository { return rotating{r} })
	w.greetAs(Version)

	s, err := w.dial("bob")(t.Context())
	must.Do(t, err)
	defer s.Close()
	_, err = call[*welcome](newWire(s, Timeouts{}, limits{}), &hello{Min: 1, Max: oldestVersion, Repository: "up"})
	wantVersionError(t, err, "the client runs aergo 0.7", "0.8 or later")
}

func TestClientAcceptsAServerOfTheOldestVersion(t *testing.T) {
	w := newWorld(t)
	w.scriptServer(func(s *wire, _ Stream) {
		_ = s.send(&welcome{Version: oldestVersion, Home: repo.Home{Lineage: object.Hash{1}}})
	})
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	must.Do(t, c.Close())
}

func TestNoTurnIsBorrowedFromAnOlderServer(t *testing.T) {
	w := newWorld(t)
	w.scriptServer(func(s *wire, _ Stream) {
		_ = s.send(&welcome{Version: versionGroups - 1, Home: repo.Home{Lineage: object.Hash{1}}})
	})
	c, err := w.open(t.Context(), "bob", "up")
	must.Do(t, err)
	if _, err := c.Lend(t.Context(), "master", nil); !errors.Is(err, ErrVersion) {
		t.Errorf("got %v, want %v", err, ErrVersion)
	}
}
