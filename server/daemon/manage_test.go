package daemon

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/server/audit"
	"aergo/server/daemon/service"
	"aergo/server/hostbackup"
	"aergo/server/notify/outbox"
	"aergo/server/quota"
)

func TestDeleteAndRenameByHTTP(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ctx := t.Context()
	c.init("other")
	c.grant("shop", "role:leads", directory.Admin)
	ben, lea, out := c.hire("ben", "finance"), c.hire("lea", "leads"), c.hire("out")
	use := func(name string, fn func(r *repo.Repo)) {
		must.Do(t, c.d.hosting.Use(ctx, name, func(r *repo.Repo) error { fn(r); return nil }))
	}
	use("shop", func(r *repo.Repo) {
		repotest.CheckoutNew(t, r, "work")
		repotest.Put(t, r, "proposed", "n", 1)
		repotest.Checkout(t, r, "master")
	})
	type body = map[string]any

	ben.Wants(400, "", shopAPI+"branch-rename", body{"name": "work"})
	ben.Wants(200, "", shopAPI+"branch-rename", body{"name": "work", "to": "prices"})
	ben.Wants(403, "administrator", shopAPI+"branch-delete", body{"name": "prices", "force": true})
	ben.Wants(200, "", shopAPI+"proposals", body{"from": "prices"})
	lea.Wants(409, "proposal 1 is open", shopAPI+"branch-delete", body{"name": "prices", "force": true})
	lea.Wants(200, "", shopAPI+"protections", body{"branch": "master", "approvals": 1})

	box, err := outbox.OpenOn(c.root, FolderOf(c.root, outbox.Folder), nil)
	must.Do(t, err)
	_, err = box.Change(ctx, "shop", func(s *outbox.State) error {
		s.Genesis, s.LastHook = c.directory("shop").Genesis, 7
		return nil
	})
	must.Do(t, err)
	const rename, remove = "/api/v1/repository-rename", "/api/v1/repository-delete"
	out.Wants(404, "no-repository", remove, body{"name": "shop"})
	ben.Wants(403, "not an administrator", rename, body{"name": "shop", "to": "mine"})
	lea.Wants(409, "protected", remove, body{"name": "shop"})
	lea.Wants(409, "exists", rename, body{"name": "shop", "to": "other"})
	lea.Wants(409, "exists", rename, body{"name": "shop", "to": "shop/inner"})
	lea.Wants(400, "", rename, body{"name": "shop", "to": "../outside"})
	lea.Wants(400, "", rename, body{"name": "shop"})
	lea.Wants(200, "", rename, body{"name": "shop", "to": "team/store"})
	ben.Wants(404, "", shopAPI+"rows?table=t", nil)
	ben.Wants(200, "from shop", "/api/v1/repositories/team/store/-/rows?table=t", nil)
	if s, err := box.Read("team/store"); err != nil || s.LastHook != 7 || s.Repository != "team/store" {
		t.Errorf("the webhooks have not followed: %+v, %v", s, err)
	}

	wantAudit := func(want ...string) {
		t.Helper()
		trail, err := audit.Read(ctx, c.registry, c.d.hosting, audit.Filter{})
		must.Do(t, err)
		for _, each := range want {
			if !slices.ContainsFunc(trail.Events, func(e audit.Event) bool { return strings.HasPrefix(e.Who+" "+e.Verb+": "+e.What, each) }) {
				t.Errorf("the audit lacks %q: %v", each, trail.Events)
			}
		}
	}
	wantAudit("ben branch: branch work was deleted", "ben branch: branch prices was created")

	use("team/store", func(r *repo.Repo) {
		change, err := proposal.RuleChange(ctx, r.Inside(), proposal.RuleRequest{Branch: "master"})
		must.Do(t, err)
		_, err = r.ChangeDirectory(ctx, change)
		must.Do(t, err)
	})
	lea.Wants(200, "", remove, body{"name": "team/store"})
	if _, err := os.Stat(filepath.Join(c.root, "team")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the folder stays: %v", err)
	}
	wantAudit("lea rename: lea renamed the repository to team/store", "lea delete: lea deleted the repository")
}

func TestDeleteAndRenameByPage(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.grant("shop", "role:leads", directory.Admin)
	ben, lea := c.hire("ben", "finance"), c.hire("lea", "leads")

	ben.Wants(403, "not an administrator", "/r/shop/-/settings", nil)
	lea.Wants(200, `href="/r/shop/-/settings"`, "/r/shop", nil)
	lea.Wants(200, "To confirm, type shop", "/r/shop/-/settings", nil)
	lea.Wants(200, "Shop-stock", "/repository-rename", url.Values{"name": {"shop"}, "to": {"Shop stock"}})

	remove := url.Values{"name": {"Shop-stock"}, "confirmed": {"shop"}}
	lea.Wants(400, "nothing was deleted", "/repository-delete", remove)
	remove.Set("confirmed", "Shop-stock")
	lea.Wants(200, "", "/api/v1/repositories/Shop-stock/-/protections", map[string]any{"branch": "master", "approvals": 1})
	lea.Wants(409, "first remove the protection", "/repository-delete", remove)
	lea.Wants(200, "", "/api/v1/repositories/Shop-stock/-/protections", map[string]any{"branch": "master", "approvals": 0})
	lea.Wants(200, "", "/repository-delete", remove)
	lea.Wants(404, "", "/r/Shop-stock", nil)
}

func TestNoTwoRepositoriesDifferOnlyInCase(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben := c.hire("ben", "finance")
	type body = map[string]string
	for _, name := range []string{"Shop-stock", "Team/caf\u00e9", "mine"} {
		ben.Wants(201, "", "/api/v1/repositories", body{"name": name})
	}

	for _, name := range []string{"shop-stock", "SHOP-STOCK/inner", "team/other", "Team/CAF\u00c9"} {
		ben.Wants(409, "already exists", "/new", url.Values{"name": {name}})
		ben.Wants(409, "already exists", "/api/v1/repositories", body{"name": name})
		ben.Wants(409, "already exists", "/api/v1/repository-rename", body{"name": "mine", "to": name})
	}
	ben.Wants(200, "", "/api/v1/repository-rename", body{"name": "Shop-stock", "to": "shop-stock"})
	ben.Wants(201, "", "/api/v1/repositories", body{"name": "Team/other"})
}

func TestARepositoryInUseIsNotMoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.start(nil)
	c, err := w.connect(d, "ada", "shop")
	must.Do(t, err)

	_, release, err := d.repositories.hold(t.Context(), "shop", func(*repo.Repo) error { return nil })
	must.Do(t, err)
	deleted := make(chan error)
	go func() { deleted <- c.DeleteRepository(t.Context()) }()
	must.Become(t, "new users are refused", func() bool {
		return errors.Is(d.hosting.Use(t.Context(), "shop", func(*repo.Repo) error { return nil }), lock.ErrBusy)
	})
	_, err = d.repositories.folder("shop")
	must.Do(t, err)

	release()
	must.Do(t, <-deleted)
	if _, err := w.connect(d, "ada", "shop"); !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("the deleted repository: %v", err)
	}
}

func TestADaemonPrunes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	w.init("archive/shop")
	d := w.start(func(o *Options) {
		s := service.Find[*quota.Retention](o.Settings.Services)
		s.Keep, s.Growth, s.Except = "2", "1KB", []string{"archive/*"}
	})
	isPruned := func(name string) bool { return strings.Contains(w.log.String(), "msg=pruned repository="+name) }

	for _, name := range []string{"archive/shop", "shop"} {
		r, err := w.clone(d, "ada", name)
		must.Do(t, err)
		for n := range 8 {
			repotest.Put(t, r, "a", "n", n)
			_, err := r.Push(t.Context(), repo.PushRequest{})
			must.Do(t, err)
		}
	}
	must.Become(t, "the daemon prunes", func() bool { return isPruned("shop") })
	if isPruned("archive/shop") {
		t.Error("an exception is pruned")
	}

	must.Become(t, "a clone of the pruned repository", func() bool { // pruning can abort a clone
		r, err := w.clone(d, "ada", "shop")
		return err == nil && repotest.Sound(t, r).Beyond > 0
	})
}

// Delegates keep agreeing although each prunes to a different boundary, so that one node's merge block reads
// states that the other nodes lack.
func TestDelegatesAgreeAfterPruningToDifferentBoundaries(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 3)
	ctx := t.Context()
	l.awaitSeated()
	agree := func() {
		for _, name := range l.names {
			must.Become(t, "the same heads at "+name, func() bool { return l.heads(name) == l.heads("d0") })
		}
	}
	at := func(name string) repo.API {
		api, err := l.daemons[name].openForSocket(ctx, "stock", l.folder(name), rpc.Caller{Identity: "d0"}, rpc.Notes{})
		must.Do(t, err)
		t.Cleanup(func() { _ = api.Close() })
		return api
	}

	stale, late := l.clone("d0", "d0"), l.clone("d0", "d1")
	for range 3 {
		l.push("d0")
	}
	agree()
	for i, name := range l.names[1:] {
		if p, err := at(name).Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: uint64(i + 1)}}); err != nil || p.Commits == 0 {
			t.Fatalf("%s has pruned %+v, %v", name, p, err)
		}
	}

	repotest.Put(t, stale, "row 1", "n", 2)
	if p, err := stale.Push(ctx, repo.PushRequest{}); err != nil || len(p.Excluded) != 1 {
		t.Fatalf("a conflict with pruned history: %+v, %v", p, err)
	}
	repotest.Put(t, late, "late", "n", 1)
	_, err := late.Push(ctx, repo.PushRequest{Branch: "late"})
	must.Do(t, err)
	l.push(l.names...)

	c, err := l.connect(l.daemons["d2"], "d0", "stock")
	must.Do(t, err)
	_, err = c.EditBranch(ctx, repo.BranchEdit{Branch: "late", NewName: "later"})
	must.Do(t, err)
	if err := transfer.Manager(c).DeleteRepository(ctx); !errors.Is(err, repo.ErrShared) {
		t.Errorf("the deletion of a node: %v", err)
	}

	agree()
	for _, name := range l.names {
		_, err := at(name).Prune(ctx, repo.PruneRequest{Keep: repo.Retention{Commits: 1}})
		must.Do(t, err)
		repotest.Sound(t, at(name))
	}
	l.push(l.names...)
}

func TestBackupsOfDeletedRepositoryExpire(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.start(nil)
	host, backups := hostbackup.Host{Root: w.root, Home: t.TempDir(), Repositories: d.hosting}, t.TempDir()
	must.Do(t, hostbackup.RecordDaemon(t.Context(), host))
	_, err := hostbackup.Make(t.Context(), host, backups, 1, time.Now())
	must.Do(t, err)

	must.Do(t, d.hosting.Move(t.Context(), "shop", "", func() error { return nil }))
	_, err = hostbackup.Make(t.Context(), host, backups, 1, time.Now())
	must.Do(t, err)
	if _, err := os.Stat(filepath.Join(backups, "repositories", "shop", ".backups")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the backups stay: %v", err)
	}
}
