package daemon

import (
	"context"
	"errors"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/net/transfer"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxVisibilities bounds a visibilityCache, to a few megabytes.
const maxVisibilities = 1 << 16

// visibilityCache remembers who may read which repository, so that a list need not open them all. It serves
// only lists: every request for a repository's contents is authorized afresh. The zero value is empty.
type visibilityCache struct {
	mu    sync.Mutex
	repos map[string]*visibility
	added int
}

// visibility holds the answers for one repository. They are valid until the registry of people changes, or
// the configuration file, which names the Directory's head.
type visibility struct {
	files      billy.Filesystem
	config     durable.Stamp
	lastPeople uint64
	mayRead    map[key.Public]bool // guarded by the cache's mu
}

func (v *visibility) isCurrent(lastPeople uint64) bool {
	return v != nil && v.lastPeople == lastPeople && v.config.Holds(v.files, plumbing.ConfigFile)
}

func (c *visibilityCache) lookup(name string, who key.Public) (v *visibility, mayRead, isKnown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v = c.repos[name]
	if v != nil {
		mayRead, isKnown = v.mayRead[who]
	}
	return v, mayRead, isKnown
}

func (c *visibilityCache) add(name string, v *visibility, who key.Public, mayRead bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.repos == nil || c.added == maxVisibilities {
		c.repos, c.added = map[string]*visibility{}, 0
		clear(v.mayRead)
	}
	c.repos[name], v.mayRead[who] = v, mayRead
	c.added++
}

// isVisible reports whether a list of repositories may show one of them to who.
func (d *Daemon) isVisible(ctx context.Context, who object.Identity, name string) (bool, error) {
	lastPeople, err := d.people.Registry().Last()
	if err != nil {
		return false, err
	}
	v, mayRead, isKnown := d.visibility.lookup(name, who.Key)
	isCurrent := v.isCurrent(lastPeople)
	if isKnown && isCurrent {
		return mayRead, nil
	}

	err = d.hosting.Use(ctx, name, func(r *repo.Repo) error {
		if !isCurrent { // the stamp comes first, so that it is never newer than an answer
			files := r.Inside().FS
			v = &visibility{files, durable.StampOf(files, plumbing.ConfigFile), lastPeople, map[key.Public]bool{}}
		}
		err := d.allow(ctx, r, Request{Who: who.Key, Repository: name, Action: transfer.Read, byToken: true})
		if err != nil && !errors.Is(err, transfer.ErrDenied) {
			return err
		}
		mayRead = err == nil
		if hasLastingRights(ctx, r, who.Key) && v.isCurrent(lastPeople) {
			d.visibility.add(name, v, who.Key, mayRead)
		}
		return nil
	})
	return mayRead, err
}

// hasLastingRights reports whether the rights of a key depend on neither the clock nor a network's governor.
func hasLastingRights(ctx context.Context, r *repo.Repo, k key.Public) bool {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil || d.Network() != nil {
		return false
	}
	record, _ := d.Record(k)
	who := d.Identity(record.Identity)
	return who == nil || who.Since == 0 && who.Until == 0
}
