package daemon

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/people"
	"aergo/server/quota"
	"aergo/server/search"
)

func putText(key, text string) string {
	return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"text":%q}}`, key, text)
}

// noise returns random text of at least sizeBytes bytes, which compresses to about two thirds.
func noise(sizeBytes int) string {
	var text strings.Builder
	for text.Len() < sizeBytes {
		text.WriteString(rand.Text())
	}
	return text.String()
}

func decodeJSON[T any](t *testing.T, answer string) (out T) {
	t.Helper()
	must.Do(t, json.Unmarshal([]byte(answer), &out))
	return out
}

func TestSearchOverRepositories(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, dan := c.hire("ben", "finance"), c.hire("dan")
	c.awaitDirectorySync()
	var lines []string
	for i := range search.MaxHitsOfOne + 1 {
		lines = append(lines, putText(fmt.Sprint(i), "<b>Crème"))
	}
	for _, name := range []string{"a", "b", "c", "d", "e", "secret", "z"} {
		c.init(name)
		must.Do(t, c.d.hosting.Use(t.Context(), name, func(r *repo.Repo) error {
			repotest.Apply(t, r, lines...)
			repotest.Commit(t, r, "rows")
			repotest.Apply(t, r, putText("pending", "unsaid"))
			return nil
		}))
		if name != "secret" {
			c.grant(name, "role:finance", directory.Read)
		}
	}

	first := decodeJSON[search.Result](t, ben.Wants(200, `"next":"e"`, "/api/v1/search?q=creme", nil))
	if len(first.Hits) != search.MaxHits || len(first.Cut) != 5 {
		t.Errorf("it has found %v", first)
	}
	if rest := ben.Wants(200, `"cut":["z"],"next":null`, "/api/v1/search?q=creme&after=e", nil); strings.Contains(rest, "secret") {
		t.Errorf("it tells of what ben may not read: %s", rest)
	}
	ben.Wants(200, `"cut":[]`, "/api/v1/search?q=creme&in=z", nil)
	ben.Wants(200, "&lt;b&gt;Crème", "/search?q=creme&in=", nil)

	const nothing = `{"items":[],"cut":[],"next":null}`
	ben.Wants(200, nothing, "/api/v1/search?q=secret", nil)
	ben.Wants(200, nothing, "/api/v1/search?q=unsaid", nil)
	dan.Wants(200, nothing, "/api/v1/search?q=creme", nil)
	c.visitor().Wants(200, nothing, "/api/v1/search?q=creme", nil)
	ben.Wants(400, "", "/api/v1/search?q="+strings.Repeat("x", search.MaxTextBytes+1), nil)
}

func TestQuotasRefuseExcessWritesButAllowRevoking(t *testing.T) {
	t.Parallel()
	c := &company{world: newWorld(t)}
	c.registry = people.Open(c.root, people.Options{Own: c.ring})
	c.init("shop")
	c.d = c.start(func(o *Options) {
		q := service.Find[*quota.Service](o.Settings.Services)
		o.Settings.Gateway, q.Repository, q.Host, q.PerPerson = "127.0.0.1:0", []string{"1GB", "sh*=100kB"}, "400kB", 1
	})
	c.grant("shop", "role:finance", directory.Write)
	ben := c.hire("ben", "finance")
	c.awaitDirectorySync()

	const full = "shop is limited to 100 kB"
	refused := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, plumbing.ErrQuota) || !strings.Contains(err.Error(), full) {
			t.Errorf("%s: %v", what, err)
		}
	}
	putFile := func(repository string, sizeBytes, status int, says string) {
		t.Helper()
		got, answer := ben.Send(http.MethodPut, "/api/v1/repositories/"+repository+"/-/file?branch=master&path=f", "text/plain", noise(sizeBytes))
		if got != status || !strings.Contains(answer, says) {
			t.Errorf("a file for %s: %d %s", repository, got, answer)
		}
	}

	ben.Wants(413, full, submitToShop, putText("a", noise(200_000)))
	putFile("shop", 200_000, 413, full)
	clone, err := c.clone(c.d, "ada", "shop")
	must.Do(t, err)
	repotest.Apply(t, clone, putText("a", noise(200_000)))
	repotest.Commit(t, clone, "too much")
	_, err = clone.Push(t.Context(), repo.PushRequest{})
	refused("a push", err)

	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.ApplyLines(t.Context(), repotest.Lines(putText("a", noise(2_000_000))))
		refused("a command", err)
		_, err = r.StoreFile(t.Context(), strings.NewReader(noise(200_000)))
		refused("a stored file", err)
		repotest.Sound(t, r)
		return nil
	}))
	ben.Wants(200, "", submitToShop, repotest.PutLine("a", 1)) // the refused writes have used no space

	ben.Wants(200, "", "/new", url.Values{"name": {"own"}})
	ben.Wants(413, "repositories per person", "/api/v1/repositories", map[string]string{"name": "second"})
	putFile("own", 200_000, 200, "")
	putFile("own", 300_000, 413, "400 kB in total")
	c.visitor().Wants(200, `aergo_quota_used_ratio{repository="shop"} 0.`, namedStatusURL(c.d)+"/metrics", nil)

	// A repository above its quota accepts no data, but people can still be revoked from it.
	must.Do(t, c.d.Stop(t.Context()))
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, service.Find[*quota.Service](o.Settings.Services).Host = "127.0.0.1:0", "1kB"
	})
	ben.Wants(413, "1 kB in total", submitToShop, repotest.PutLine("b", 1))
	ben.Wants(413, "1 kB in total", "/api/v1/repositories", map[string]string{"name": "second"})
	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	if troubles := c.awaitDirectorySync(); len(troubles) > 0 {
		t.Errorf("the repositories do not follow: %v", troubles)
	}
}
