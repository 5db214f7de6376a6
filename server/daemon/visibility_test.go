package daemon

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/server/people"
)

// ageConfig makes the configuration of shop old enough for a stamp.
func (c *company) ageConfig() {
	long := time.Now().Add(-time.Hour)
	must.Do(c.t, os.Chtimes(filepath.Join(c.root, "shop", repositoryFolder, plumbing.ConfigFile), long, long))
}

func TestListOpensNoRepositoryUntilRightsChange(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	ben, cyd := c.hire("ben", "finance"), c.hire("cyd", "sales")
	c.awaitDirectorySync()
	const list, none = "/api/v1/repositories", `"items":[]`
	ben.Wants(200, "shop", list, nil)
	c.ageConfig()
	for _, cannotOpen := range []bool{false, true, false} {
		c.d.repositories.mu.Lock()
		c.d.repositories.closing["shop"] = cannotOpen
		c.d.repositories.mu.Unlock()
		ben.Wants(200, "shop", list, nil)
		cyd.Wants(200, none, list, nil)
	}

	c.do(people.Request{Verb: people.Join, Person: "cyd", Teams: []string{"finance"}})
	cyd.Wants(200, "shop", list, nil)

	c.ageConfig()
	ben.Wants(200, "shop", list, nil)
	c.grant("shop", "role:finance", directory.None)
	ben.Wants(200, none, list, nil)
}

func TestListRemembersNoRightThatExpires(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	guest := object.Identity{Name: "guest", Key: repotest.Key("bob").Public()}
	until := uint64(time.Now().Add(time.Hour).UnixMilli())
	added := &directory.Identity{Name: guest.Name, Key: guest.Key, Kind: directory.Client, Until: until}
	c.changeDirectory("shop", directory.Change{Add: added})
	c.grant("shop", guest.Name, directory.Read)
	c.ageConfig()

	isVisible, err := c.d.isVisible(t.Context(), guest, "shop")
	must.Do(t, err)
	_, _, isKnown := c.d.visibility.lookup("shop", guest.Key)
	if !isVisible || isKnown {
		t.Errorf("visible: %t, remembered: %t", isVisible, isKnown)
	}
}
