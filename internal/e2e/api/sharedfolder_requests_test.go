package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/sharing"
	"aergo/repo"
)

func (w *team) requests() []sharing.Request {
	w.t.Helper()
	all, err := w.people().Requests()
	must.Do(w.t, err)
	return all
}

func TestAnAlteredRequestDoesNotCount(t *testing.T) {
	t.Parallel()
	w := newTeam(t)
	ben, eve := repotest.Key("ben"), repotest.Key("eve").Public().String()
	asked, err := w.people().Ask(t.Context(), "ben", ben)
	must.Do(t, err)
	folder, file := w.Paths["place"], "requests/"+ben.Public().String()
	text, err := util.ReadFile(folder, file)
	must.Do(t, err)

	for name, altered := range map[string]string{
		file:              strings.Replace(string(text), `"ben"`, `"ada"`, 1),
		"requests/" + eve: strings.Replace(string(text), ben.Public().String(), eve, 1),
		"requests/copy":   string(text),
		"requests/noise":  "\x00{",
	} {
		must.Do(t, util.WriteFile(folder, name, []byte(altered), 0o666))
	}
	if _, err := w.people().FindRequest(asked.Code); !errors.Is(err, directory.ErrUnknown) || len(w.requests()) > 0 {
		t.Errorf("got %v, and the requests %v", err, w.requests())
	}
}

func TestRequestsAreLimited(t *testing.T) {
	t.Parallel()
	p := newTeam(t).people()
	ask := func(n int) error {
		_, err := p.Ask(t.Context(), "ben", repotest.Key(fmt.Sprint("key", n)))
		return err
	}
	for n := range sharing.MaxRequests {
		must.Do(t, ask(n))
	}
	must.Do(t, ask(0))
	if err := ask(-1); !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestARequestSurvivesACrashAtEveryWrite(t *testing.T) {
	t.Parallel()
	letIn := func(w *team) error {
		p, err := sharing.Open(t.Context(), w.ada.Inside(), "")
		if err != nil {
			return err
		}
		defer p.Close()
		if p.Knows(repotest.Key("ben").Public()) {
			return nil
		}
		req, err := p.Ask(t.Context(), "ben", repotest.Key("ben"))
		if err != nil {
			return err
		}
		_, err = p.Accept(t.Context(), req, directory.None)
		return err
	}

	w := newTeam(t)
	start := w.Paths["place"].(*faultfs.FS)
	for step, isLast := 0, false; !isLast; step++ {
		disk := start.Clone()
		disk.SetPlan(faultfs.CrashAt(step))
		w.Paths["place"] = disk
		isLast = letIn(w) == nil && disk.Ops() <= step

		w.Paths["place"] = disk.SyncedClone()
		must.Do(t, letIn(w))
		must.Do(t, w.open("place", "ada").MayPush(t.Context(), repotest.Key("ben").Public(), "master"))
		if left := w.requests(); len(left) > 0 {
			t.Fatalf("after a crash at %d, %v still waits", step, left)
		}
	}
}
