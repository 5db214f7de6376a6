package daemon

import (
	"net/http"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/server/audit"
	"aergo/server/daemon/service"
	"aergo/server/mirror"
	"aergo/server/people"
)

func TestPrivateFilesOverHTTP(t *testing.T) {
	t.Parallel()
	const secret = "the salaries of 2027"
	c := newCompany(t, nil)
	ben, cyd, dee := c.hire("ben", "finance"), c.hire("cyd", "finance", "board"), c.hire("dee", "finance")
	put := func(v *visitor, query, content string, want int) {
		t.Helper()
		if status, answer := v.Send(http.MethodPut, shopAPI+"file?branch=master&path=README.md"+query, "text/plain", content); status != want {
			t.Fatalf("PUT %s: %d %s", query, status, answer)
		}
	}
	put(ben, "&readers=nobody", secret, 400)
	put(ben, "&readers=@board", "a draft", 200)
	put(ben, "", secret, 200)
	put(dee, "", "public", 403)

	listed := dee.Wants(200, `"readers":"ada,ben,role:board"`, shopAPI+"files", nil)
	_, hash, _ := strings.Cut(listed, `"hash":"`)
	for _, to := range []string{shopAPI + "file?path=README.md", shopAPI + "value?table=files&key=README.md&field=content"} {
		cyd.Wants(200, secret, to, nil)
		dee.Wants(403, `"private"`, to, nil)
	}
	dee.Wants(403, `"private"`, shopAPI+"join?branch=master", []map[string]any{{"hash": hash[:64], "size": len(secret)}})
	for _, page := range []string{"/r/shop", "/r/shop/-/files?path=README.md"} {
		cyd.Wants(200, secret, page, nil)
		if strings.Contains(dee.Wants(200, "", page, nil), secret) {
			t.Errorf("%s shows the content", page)
		}
	}

	c.do(people.Request{Verb: people.Leave, Person: "cyd", Teams: []string{"board"}})
	cyd.Wants(403, `"private"`, shopAPI+"file?path=README.md", nil)
}

// propose protects master with the given number of approvals, and has by open proposal 1, which changes
// master.
func (c *company) propose(by *visitor, approvals uint64) {
	c.t.Helper()
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.CreateBranch(c.t.Context(), "work", "master")
		must.Do(c.t, err)
		_, err = r.SetRule(c.t.Context(), proposal.RuleRequest{Branch: "master", Approvals: approvals})
		return err
	}))
	by.Wants(200, "", shopAPI+"submit?branch=work&wait=block", repotest.PutLine("a", 1))
	by.Wants(200, "", shopAPI+"proposals", map[string]string{"from": "work"})
}

func (c *company) review(by *visitor, kind string, status int, says string) {
	c.t.Helper()
	var head string
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), "shop", func(r *repo.Repo) error {
		head = repotest.Branch(c.t, r, "work").Head.String()
		return nil
	}))
	by.Wants(status, says, shopAPI+"proposals/1", map[string]string{"kind": kind, "head": head})
}

// addProgram registers a program as an administrator, and returns a client with a token that by has created
// for the program.
func (c *company) addProgram(by *visitor, name string) *visitor {
	c.t.Helper()
	c.do(people.Request{Verb: people.Add, Person: name, Teams: []string{"finance", people.Admins}})
	_, secret, _ := strings.Cut(by.Wants(200, "", "/api/v1/people/add-token", people.Request{Person: name}), `"secret":"`)
	v := c.visitor()
	v.Token, _, _ = strings.Cut(secret, `"`)
	return v
}

func TestAProgramCountsAsWhoeverMadeItsToken(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	adam, eve := c.hire("adam", "finance", people.Admins), c.hire("eve", "finance", people.Admins)
	nightly, evening := c.addProgram(adam, "nightly"), c.addProgram(eve, "evening")
	grandchild := c.addProgram(c.addProgram(adam, "weekly"), "monthly")
	c.propose(nightly, 2)

	c.review(adam, "approve", 409, "cannot approve it")
	c.review(grandchild, "approve", 409, "cannot approve it")
	c.review(eve, "approve", 200, "")
	c.review(evening, "approve", 200, "")
	c.review(adam, "merge", 409, "1 of 2 approvals")
	c.review(c.hire("ben", "finance"), "approve", 200, "")
	c.review(adam, "merge", 200, "")
}

func TestASuspensionEndsGrantsByName(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd")
	c.changeDirectory("shop", directory.Change{Add: &directory.Identity{Name: "cyd", Kind: directory.Client, Key: c.person("cyd").Key,
		Since: 5}})
	c.grant("shop", "cyd", directory.Write)
	c.propose(ben, 1)
	c.review(cyd, "approve", 200, "")

	_, err := c.registry.Provision(t.Context(), "scim:provider", "cyd", func(*people.Person) (people.Profile, error) {
		return people.Profile{UserName: "cyd"}, nil
	})
	must.Do(t, err)
	if troubles := c.awaitDirectorySync(); len(troubles) > 0 || c.directory("shop").MayRead(c.person("cyd").Key, 2e12) {
		t.Errorf("the Directory still grants Cyd something: %v", troubles)
	}
	c.review(ben, "merge", 409, "0 of 1 approval")

	c.do(people.Request{Verb: people.Restore, Person: "cyd"})
	c.review(ben, "merge", 200, "")
	if since := c.directory("shop").Identity("cyd").Since; since != 5 {
		t.Errorf("Cyd's validity now starts at %d", since)
	}
}

func TestSchedulesActUnderTheirOwnNames(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.hire("nightly", "finance")
	c.hire("idle")
	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		repotest.CheckoutNew(t, r, "ours")
		repotest.Put(t, r, "ours", "n", 1)
		repotest.CheckoutNew(t, r, "plain")
		repotest.CheckoutNew(t, r, "refused")
		repotest.Checkout(t, r, "master")
		repotest.Put(t, r, "theirs", "n", 1)
		return nil
	}))
	must.Do(t, c.d.Stop(t.Context()))

	var schedules *mirror.Service
	c.d = c.start(func(o *Options) {
		schedules = service.Find[*mirror.Service](o.Settings.Services)
		schedules.Merges = []string{
			"shop:ours from master every 1h as nightly", "shop:plain from master every 1h", "shop:refused from master every 1h as idle",
		}
	})
	for i, want := range []mirror.Outcome{mirror.Current, mirror.Current, mirror.Failed} {
		must.Become(t, "the schedule has run", func() bool { return schedules.States()[i].Outcome != mirror.Waiting })
		if got := schedules.States()[i]; got.Outcome != want {
			t.Errorf("%+v", got)
		}
	}

	for who, branch := range map[string]string{"nightly": "ours", "schedule:host": "plain"} {
		trail, err := audit.Read(t.Context(), c.registry, c.d.hosting, audit.Filter{Who: who, Verb: "merge"})
		must.Do(t, err)
		if len(trail.Events) != 1 || trail.Events[0].Subject != branch {
			t.Errorf("the audit of %s has %v", who, trail.Events)
		}
	}
	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		repotest.Checkout(t, r, "ours")
		repotest.Verify(t, r)
		return r.Log(t.Context(), "ours", 1, func(b repo.Block) error {
			if signer := b.Orders[0].Signer; signer != c.person("nightly").Identity() {
				t.Errorf("%s has signed the merge", signer.Name)
			}
			return nil
		})
	}))
}
