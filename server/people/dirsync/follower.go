package dirsync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/server/daemon/service"
	"aergo/server/people"
)

const (
	// maxBlockChanges stays below the transactions that a block of a Directory may have.
	maxBlockChanges = 1000
	// maxRounds is more than the steps that one person can need: one for each key, and a few.
	maxRounds = 2*people.MaxMachines + 8
	// patience is how long one repository may take, whose lock may be held, or whose delegates may be away.
	patience = 10 * time.Second
	// retryAfter is when a repository is tried again that has not taken all changes.
	retryAfter = 30 * time.Second
)

// Follower keeps the Directories of a host in step with its book. It is safe for concurrent use.
type Follower struct {
	registry *people.Registry
	host     service.Host

	mu    sync.Mutex
	known map[string]*repoState // by the repository's name
}

// repoState is what is known of one repository.
type repoState struct {
	turn *lock.Memory // held while its Directory is changed
	syncResult
}

// syncResult is the result of the last synchronization of a repository.
type syncResult struct {
	entry    uint64      // last one of the registry
	block    object.Hash // of the Directory
	granted  []string
	troubles []string
	failed   time.Time // when a change was not made that may be made later; zero if all were
}

// New returns a follower. It works when it is asked to, and in the background from Run on.
func New(registry *people.Registry, host service.Host) *Follower {
	return &Follower{registry: registry, host: host, known: map[string]*repoState{}}
}

// lookup returns the lock of a repository, and how it was followed last.
func (f *Follower) lookup(name string) (*lock.Memory, syncResult) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.known[name] == nil {
		f.known[name] = &repoState{turn: lock.NewMemory("people")}
	}
	return f.known[name].turn, f.known[name].syncResult
}

func (f *Follower) recordResult(name string, o syncResult) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if known := f.known[name]; known != nil {
		known.syncResult = o
	}
}

func (f *Follower) planner(ctx context.Context, r *repo.Repo) (*planner, error) {
	l, err := admin.RefreshedLedger(ctx, r.Inside())
	if err != nil {
		return nil, err
	}
	return &planner{l.Directory, l.Edition, grantedTeams(l.Directory), f.registry.IsTeam}, nil
}

// Admit is called before a repository's Directory judges a key. It returns an error that wraps
// repo.ErrNotPermitted if the registry refuses the key. A reader waits only if the Directory is out of date
// about that reader. A writer may bring work signed by others, and so waits until the Directory is fully up
// to date.
func (f *Follower) Admit(ctx context.Context, name string, r *repo.Repo, k key.Public, writes bool) error {
	p, err := f.registry.ByKey(k)
	if err != nil || p == nil && (!writes || f.registry.IsEmpty()) {
		return err
	}
	d, err := f.planner(ctx, r)
	if err != nil {
		return err
	}
	if p != nil && len(p.Suspensions) > 0 && k != d.Owner.Key {
		return hint.With(fmt.Errorf("%s: %w: their access to this host is suspended", p.Name, repo.ErrNotPermitted),
			"ask the operator to run aergo people log "+p.Name)
	}
	if p != nil && !p.Has(k) && k != d.Owner.Key {
		return hint.With(fmt.Errorf("key %s: %w: it is revoked on this host", k.Short(), repo.ErrNotPermitted),
			"create a new key with aergo directory key NEWNAME, and add it on your account page")
	}

	if writes || len(d.next(p).changes) > 0 {
		if d, err = f.follow(ctx, name, r); err != nil {
			return err
		}
	}
	if p != nil && d.grantsMore(p, k) {
		return hint.With(
			fmt.Errorf("%s: %w: the repository's permissions do not reflect the latest team changes yet", p.Name, repo.ErrNotPermitted),
			"try again in a moment")
	}
	return nil
}

// Sync returns once a repository's Directory has taken all that it can from the book. Call it before
// accepting or counting the signatures of others in a request that needs only the right to read: a
// submission, or the merge of a proposal.
func (f *Follower) Sync(ctx context.Context, name string, r *repo.Repo) error {
	_, err := f.follow(ctx, name, r)
	return err
}

// Introduce returns the changes of a Directory, preceded by ones that add the people who are granted
// something by name and are not listed yet.
func (f *Follower) Introduce(ctx context.Context, r *repo.Repo, changes []directory.Change) ([]directory.Change, error) {
	d, err := f.planner(ctx, r)
	if err != nil {
		return nil, err
	}

	all := slices.Clone(changes)
	for _, c := range changes {
		if c.Grant == nil || c.Grant.May == directory.None {
			continue
		}
		name := c.Grant.Subject
		adds := func(c directory.Change) bool { return c.Add != nil && c.Add.Name == name }
		if d.Identity(name) != nil || name == d.Owner.Name || name == directory.Anyone || slices.ContainsFunc(all, adds) {
			continue
		}

		p, err := f.registry.ByName(name)
		if err != nil {
			return nil, err
		}
		if p != nil && !p.Left && p.Name == name {
			all = slices.Insert(all, 0, admissionChange(p))
		}
	}
	return all, nil
}

// follow brings a repository's Directory up to the registry, as far as it takes the changes, and returns it.
func (f *Follower) follow(ctx context.Context, name string, r *repo.Repo) (*planner, error) {
	turn, _ := f.lookup(name)
	unlock, err := turn.Acquire(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer unlock()

	_, before := f.lookup(name)
	last, err := f.registry.Last()
	if err != nil {
		return nil, err
	}
	d, err := f.planner(ctx, r)
	if err != nil || f.registry.IsEmpty() || before.entry == last && before.block == d.ID && !before.isDue() {
		return d, err
	}

	roll, err := f.registry.Snapshot()
	if err != nil {
		return nil, err
	}
	d, after, err := f.catchUp(ctx, name, r, roll)
	if err != nil {
		return nil, err
	}

	f.recordResult(name, after)
	for _, trouble := range after.troubles {
		if !slices.Contains(before.troubles, trouble) {
			f.host.Log().Warn("cannot update a repository's people and teams", "repository", name, "reason", trouble)
		}
	}
	return d, nil
}

// isDue reports whether it is time to try again what has failed.
func (o syncResult) isDue() bool { return !o.failed.IsZero() && time.Since(o.failed) > retryAfter }

// catchUp makes blocks until no step is left. It fails only if the Directory cannot be read, or ctx ends.
func (f *Follower) catchUp(ctx context.Context, name string, r *repo.Repo, roll people.Snapshot) (*planner, syncResult, error) {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	refused := map[string]error{} // by the person; for all under the empty name

	for round := 0; ; round++ {
		d, err := f.planner(ctx, r)
		if err != nil {
			return nil, syncResult{}, err
		}
		steps, troubles := d.plan(roll, refused)
		if len(steps) > 0 && round < maxRounds && refused[""] == nil {
			f.applySteps(limited, name, steps, roll.Last, refused)
			continue
		}

		o := syncResult{entry: roll.Last, block: d.ID, granted: d.granted, troubles: troubles}
		if len(steps) > 0 {
			o.failed = time.Now()
			o.troubles = append(o.troubles, fmt.Sprintf("its users and permissions cannot be changed now: %v", refused[""]))
		}
		return d, o, ctx.Err()
	}
}

// plan returns the steps that have changes, and what cannot be done.
func (d *planner) plan(roll people.Snapshot, refused map[string]error) (steps []step, troubles []string) {
	for _, p := range roll.People {
		s := d.next(p)
		if err := refused[p.Name]; err != nil {
			s = step{trouble: fmt.Sprintf("%s: %v", p.Name, err)}
		}

		if len(s.changes) > 0 {
			steps = append(steps, s)
		}
		if s.trouble != "" {
			troubles = append(troubles, s.trouble)
		}
	}

	if !editions.Of(d.edition).AdditionalKeys && len(troubles) > 0 { // it would be said of everybody
		troubles = slices.DeleteFunc(troubles, func(t string) bool { return strings.HasSuffix(t, directory.ErrEdition.Error()) })
		troubles = append(troubles, "its edition does not support keys stored by a host; run aergo upgrade")
	}
	return steps, troubles
}

// applySteps makes steps in as few blocks as will do. Those that the Directory refuses are found by halving,
// so that they hold up no others.
func (f *Follower) applySteps(ctx context.Context, name string, steps []step, entry uint64, refused map[string]error) {
	if refused[""] != nil {
		return
	}
	var changes []directory.Change
	for _, s := range steps {
		changes = append(changes, s.changes...)
	}

	if len(changes) <= maxBlockChanges {
		message := fmt.Sprintf("Follow the people of the host, up to change %d", entry)
		_, err := f.host.Govern(ctx, object.Identity{}, name, repo.DirectoryChange{Changes: changes, Message: message})
		switch {
		case err == nil, errors.Is(err, repo.ErrNothing):
			return
		case !isChangeRejected(err):
			refused[""] = err
			return
		case len(steps) == 1:
			refused[steps[0].person] = err
			return
		}
	}

	f.applySteps(ctx, name, steps[:len(steps)/2], entry, refused)
	f.applySteps(ctx, name, steps[len(steps)/2:], entry, refused)
}

// isChangeRejected reports whether a Directory has refused what a change says, and might take another one.
func isChangeRejected(err error) bool {
	kinds := []error{directory.ErrBadChange, directory.ErrInvalid, directory.ErrKeyTaken, directory.ErrNameTaken, repo.ErrRefused}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}
