package dirsync

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
	// maxBlockChanges limits the changes in one block. It is below a Directory's limit on the transactions of
	// a block.
	maxBlockChanges = 1000
	// maxRounds exceeds the number of successive changes to the Directory that one person can need: one for
	// each key, and a few more.
	maxRounds = 2*(people.MaxMachines+people.MaxTokens) + 8
	// syncTimeout limits the time spent on one repository, whose lock may be held, or whose delegates may be
	// offline.
	syncTimeout = 10 * time.Second
	// retryAfter is the delay before a repository that has not accepted all changes is tried again.
	retryAfter = 30 * time.Second
)

// ErrUnconfirmed is wrapped if a host or a repository knows someone of a person's name, and nobody has said
// whether that is the same person.
var ErrUnconfirmed = errors.New("it may be another person")

// UnconfirmedError returns an error that wraps ErrUnconfirmed. known says who knows the name.
func UnconfirmedError(name, known string) error {
	return hint.With(fmt.Errorf("%s: %w: %s; %w", name, directory.ErrNameTaken, known, ErrUnconfirmed),
		"if it is the same person, add --same-person; otherwise choose another name")
}

// Follower keeps the Directories of a host in step with its registry of people. It is safe for concurrent
// use.
type Follower struct {
	registry *people.Registry
	host     service.Host

	mu    sync.Mutex
	repos map[string]*repoState // by the repository's name
}

// repoState is the synchronization state of one repository.
type repoState struct {
	lock *lock.Memory // held while the repository's Directory is changed
	syncResult
}

// syncResult is the result of the last synchronization of a repository.
type syncResult struct {
	entry    uint64      // number of the last registry entry applied
	block    object.Hash // the Directory's head
	subjects []string    // see planner.subjects
	problems []string
	awaits   bool      // the end of a proposal will allow a revocation
	failed   time.Time // time of the last retryable failure; zero if there was none
}

// New returns a Follower. It synchronizes on demand, and also in the background once Run is called.
func New(registry *people.Registry, host service.Host) *Follower {
	return &Follower{registry: registry, host: host, repos: map[string]*repoState{}}
}

// lookup returns the lock of a repository and the result of its last synchronization. It creates the
// repository's state if needed.
func (f *Follower) lookup(name string) (*lock.Memory, syncResult) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.repos[name] == nil {
		f.repos[name] = &repoState{lock: lock.NewMemory("people")}
	}
	return f.repos[name].lock, f.repos[name].syncResult
}

func (f *Follower) recordResult(name string, o syncResult) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if known := f.repos[name]; known != nil {
		known.syncResult = o
	}
}

func (f *Follower) newPlanner(ctx context.Context, r *repo.Repo) (*planner, error) {
	l, err := admin.RefreshedLedger(ctx, r.Inside())
	if err != nil {
		return nil, err
	}
	return &planner{Directory: l.Directory, edition: l.Edition, granted: grantedTeams(l.Directory), isTeam: f.registry.IsTeam}, nil
}

// Admit must be called before a repository's Directory is used to authorize the key k. It returns an error
// that wraps repo.ErrNotPermitted if the host's registry of people refuses the key. For a reader, Admit waits
// only if the Directory is out of date about that reader. A writer may bring work signed by others, so for a
// writer Admit waits until the Directory is fully up to date with the registry.
func (f *Follower) Admit(ctx context.Context, name string, r *repo.Repo, k key.Public, writes bool) error {
	p, err := f.registry.ByKey(k)
	if err != nil || p == nil && (!writes || f.registry.IsEmpty()) {
		return err
	}
	d, err := f.newPlanner(ctx, r)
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

// Sync brings a repository's Directory up to date with the registry, as far as the Directory accepts the
// changes. Call it before accepting or counting other people's signatures in a request that needs only read
// access: a submission, or the merge of a proposal.
func (f *Follower) Sync(ctx context.Context, name string, r *repo.Repo) error {
	_, err := f.follow(ctx, name, r)
	return err
}

// Introduce returns changes, preceded by an Add change for each person who is granted a right by name and is
// not yet in the Directory. It refuses a grant to a revoked identity, which would give nothing.
func (f *Follower) Introduce(ctx context.Context, r *repo.Repo, changes []directory.Change) ([]directory.Change, error) {
	d, err := f.newPlanner(ctx, r)
	if err != nil {
		return nil, err
	}

	all := slices.Clone(changes)
	for _, c := range changes {
		if c.Grant == nil || c.Grant.May == directory.None {
			continue
		}
		name := c.Grant.Subject
		adds := func(c directory.Change) bool {
			return c.Add != nil && c.Add.Name == name || c.Rotate != nil && c.Rotate.Name == name
		}
		if name == d.Owner.Name || name == directory.Anyone || slices.ContainsFunc(all, adds) {
			continue
		}
		if known := d.Identity(name); known != nil && known.Key == (directory.Key{}) {
			return nil, revokedError(name)
		} else if known != nil {
			continue
		}

		p, err := f.registry.ByName(name)
		if err != nil {
			return nil, err
		}
		if p != nil && !p.Left && p.Name == name {
			all = slices.Insert(all, 0, d.admissionChange(p, nil))
		}
	}
	return all, nil
}

func revokedError(name string) error {
	return hint.With(fmt.Errorf("%w: %s is revoked in this repository, and needs a new key", directory.ErrBadChange, name),
		"have the host's operator revoke and restore the account, unless that is done, and then invite "+name+" as the same person")
}

// Enroll returns the changes that make a person known to a repository. isSame confirms that an identity
// which has the person's name, but none of their keys, is that person. The error wraps
// directory.ErrNameTaken if the name is another person's.
func (f *Follower) Enroll(ctx context.Context, r *repo.Repo, p *people.Person, isSame bool) ([]directory.Change, error) {
	d, err := f.newPlanner(ctx, r)
	if err != nil {
		return nil, err
	}
	known := d.Identity(p.Name)
	if known == nil && p.Name != d.Owner.Name {
		c := d.admissionChange(p, d.granted)
		if err := d.Allows(d.edition, c); errors.Is(err, directory.ErrNameTaken) {
			return nil, hint.With(err, "choose another name")
		} else if err != nil {
			return nil, err
		}
		return []directory.Change{c}, nil
	}
	if d.isSamePerson(p) || slices.Contains(p.Keys(), d.Owner.Key) {
		return nil, nil
	}
	if known == nil || known.Kind != directory.Client || p.Name == d.Owner.Name {
		return nil, hint.With(fmt.Errorf("%s: %w: it belongs to the repository's owner or to a server", p.Name, directory.ErrNameTaken),
			"choose another name")
	}

	if d.KeyState(p.Key) == directory.Revoked {
		return nil, revokedError(p.Name)
	}
	holder, err := f.registry.ByKey(known.Key)
	if err != nil {
		return nil, err
	}
	isLeftover := holder == nil && d.IsKept(known.Key) // from a crash while the person was being added
	if !isSame && !isLeftover && !d.wasKeptFor(p) {
		return nil, UnconfirmedError(p.Name, "this repository knows someone of that name")
	}
	return admin.Enroll(d.Directory, p.Name, p.Key, p.Kept).Changes, nil
}

// follow brings a repository's Directory up to date with the registry, as far as the Directory accepts the
// changes. It returns a planner for the resulting Directory.
func (f *Follower) follow(ctx context.Context, name string, r *repo.Repo) (*planner, error) {
	repoLock, _ := f.lookup(name)
	unlock, err := repoLock.Acquire(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer unlock()

	_, before := f.lookup(name)
	last, err := f.registry.Last()
	if err != nil {
		return nil, err
	}
	d, err := f.newPlanner(ctx, r)
	if err != nil || f.registry.IsEmpty() || before.entry == last && before.block == d.ID && !before.isDue() && !before.awaits {
		return d, err
	}

	snapshot, err := f.registry.Snapshot()
	if err != nil {
		return nil, err
	}
	d, after, err := f.catchUp(ctx, name, r, snapshot)
	if err != nil {
		return nil, err
	}

	f.recordResult(name, after)
	for _, trouble := range after.problems {
		if !slices.Contains(before.problems, trouble) {
			f.host.Log().Warn("cannot update a repository's people and teams", "repository", name, "reason", trouble)
		}
	}
	return d, nil
}

// isDue reports whether a failed synchronization should be retried now.
func (o syncResult) isDue() bool { return !o.failed.IsZero() && time.Since(o.failed) > retryAfter }

// catchUp adds blocks to the Directory until it matches snapshot, the host's list of people, as far as it can
// be changed. It fails only if the Directory cannot be read, or ctx ends.
func (f *Follower) catchUp(ctx context.Context, name string, r *repo.Repo, snapshot people.Snapshot) (*planner, syncResult, error) {
	limited, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	refused := map[string]error{} // by person; the key "" is for a failure that affects everyone

	for round := 0; ; round++ {
		d, err := f.newPlanner(ctx, r)
		if err != nil {
			return nil, syncResult{}, err
		}
		d.awaited = d.findAwaited(ctx, r, snapshot.People)
		steps, troubles := d.plan(snapshot, refused)
		if len(steps) > 0 && round < maxRounds && refused[""] == nil {
			f.applySteps(limited, name, steps, snapshot.Last, refused)
			continue
		}

		o := syncResult{entry: snapshot.Last, block: d.ID, subjects: d.subjects(), problems: troubles, awaits: len(d.awaited) > 0}
		if len(steps) > 0 {
			o.failed = time.Now()
			o.problems = append(o.problems, fmt.Sprintf("its users and permissions cannot be changed now: %v", refused[""]))
		}
		return d, o, ctx.Err()
	}
}

// plan returns the next step for each person who needs changes, and descriptions of the changes that cannot
// be made.
func (d *planner) plan(snapshot people.Snapshot, refused map[string]error) (steps []step, troubles []string) {
	isOld, hasTrouble := !editions.Of(d.edition).AdditionalKeys, false
	for _, p := range snapshot.People {
		s := d.next(p)
		if err := refused[p.Name]; err != nil {
			s = step{trouble: fmt.Errorf("%s: %w", p.Name, err)}
		}

		if len(s.changes) > 0 {
			steps = append(steps, s)
		}
		if s.trouble == nil {
			continue
		}
		hasTrouble = true
		if !isOld || !errors.Is(s.trouble, directory.ErrEdition) {
			troubles = append(troubles, s.trouble.Error())
		}
	}

	if isOld && hasTrouble { // report the old edition once, not for each person
		troubles = append(troubles, "its edition does not support keys stored by a host; run aergo upgrade")
	}
	return steps, troubles
}

// applySteps applies steps, each the Directory changes for one person, in as few blocks as possible. It
// bisects the list to find the steps that the Directory refuses, so that they do not block the others, and
// records their errors in refused.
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

// isChangeRejected reports whether the Directory has rejected the content of a change, so that other changes
// might still succeed.
func isChangeRejected(err error) bool {
	kinds := []error{directory.ErrBadChange, directory.ErrInvalid, directory.ErrKeyTaken, directory.ErrNameTaken, repo.ErrRefused}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}
