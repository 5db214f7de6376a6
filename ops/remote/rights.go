package remote

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/setback"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Rights travel like commits. A repository remembers the newest Directory that it has seen at each remote,
// and every exchange compares that with the one that is there now. A fetch reports what the remote has lost.
// A sync or a push sends it back first; see sendrights.go. A network needs none of this, since it proves that
// its Directory is final.

// RightsReport says what has become of the changes of people, grants and protections that a remote had lost.
type RightsReport struct {
	Restored []string `json:"restored,omitempty"` // the changes that were sent back
	Lost     []string `json:"lost,omitempty"`     // the changes that the remote still lacks
	// IsUnsafe says that somebody may do at the remote what a lost change has forbidden.
	IsUnsafe bool   `json:"unsafe,omitempty"`
	Refusal  string `json:"refusal,omitempty"` // why they could not be sent back, if that was tried
	// Writes lists what was written meanwhile without the right.
	Writes []setback.Write `json:"writes,omitempty"`
}

// HintLostRights says how a remote gets its lost rights back.
const HintLostRights = "aergo sync sends them back, if not from this clone then from the owner's or, for a host, an administrator's; " +
	"they can also repeat them with aergo directory and aergo proposals rule"

// Lines puts the report into words. remote is the remote's name.
func (p *RightsReport) Lines(remote string) (lines []string) {
	if p == nil {
		return nil
	}
	if len(p.Restored) > 0 {
		lines = append(lines, remote+" had lost changes of its permissions, and has them back: "+strings.Join(p.Restored, "; "))
	}
	if len(p.Lost) > 0 {
		lines = append(lines, remote+" has lost changes of its permissions: "+strings.Join(p.Lost, "; "))
	}
	if len(p.Writes) > 0 {
		list := []string{"written to " + remote + " without the right, while it had lost permissions (aergo revert takes a commit back):"}
		for _, w := range p.Writes {
			list = append(list, w.String())
		}
		lines = append(lines, strings.Join(list, "\n"))
	}
	return lines
}

// Note says the report in notes, for an operation whose result has no place for it.
func (p *RightsReport) Note(r *plumbing.Repository, remote ref.Name) {
	for _, line := range p.Lines(string(remote)) {
		r.Opts.Note(line)
	}
}

// Err returns an error if the remote is still unsafe.
func (p *RightsReport) Err() error {
	if p == nil || !p.IsUnsafe {
		return nil
	}
	return hint.With(fmt.Errorf("%w: the remote's lost permissions could not be sent back", plumbing.ErrNotPermitted),
		"ask the remote's owner or, on a host, an administrator to run aergo sync, or to repeat those changes")
}

// rightsCheck compares a remote's Directory with those that were seen there before.
type rightsCheck struct {
	repo   *plumbing.Repository
	name   ref.Name
	remote exchange.Remote
	refs   exchange.RemoteRefs // without branches until they are needed

	ledger    *branch.Ledger // also reads the remote's Directory, which is validated but not stored yet
	now       *directory.Directory
	sightings []plumbing.Sighting
	last      *setback.Setback // since the newest sighting, if the remote has all of it
	losses    []loss
	report    RightsReport
}

// loss is a sighting that the remote no longer lives up to.
type loss struct {
	plumbing.Sighting
	*setback.Setback
}

// checkRights compares the remote with the given name and refs. The result does nothing if the remote has no
// name, or is a network. refs may lack the branches.
func checkRights(
	ctx context.Context, r *plumbing.Repository, name ref.Name, other exchange.Remote, refs exchange.RemoteRefs,
) (c *rightsCheck, err error) {
	c = &rightsCheck{repo: r, name: name, remote: other, refs: refs}
	if can := r.Capabilities(); name == "" || !can.DecidesAlone || !can.Persists {
		return c, nil
	}
	if c.sightings, err = r.Sightings(ctx, name); err != nil {
		return nil, err
	}
	if err := c.compare(ctx); err != nil {
		return nil, err
	}
	for _, l := range c.losses {
		if err := c.listWrites(ctx, l); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// compare reads the Directory that c.refs names, and finds the losses.
func (c *rightsCheck) compare(ctx context.Context) error {
	if err := c.readDirectory(ctx); c.now == nil {
		return err
	}
	c.losses = nil
	for i, s := range c.sightings {
		seen, err := c.ledger.DirectoryAt(ctx, s.Directory)
		if err != nil {
			return err
		}
		isSame, err := c.isSameRepository(ctx, s, seen)
		if err != nil {
			return err
		}
		if !isSame {
			continue
		}

		found, err := setback.Find(ctx, c.ledger, seen, c.now)
		if err != nil {
			return err
		}
		if found.IsEmpty() {
			c.last = found
			continue
		}
		if s.Heads == nil {
			if c.sightings[i].Heads, err = c.readTrackedHeads(ctx); err != nil {
				return err
			}
		}
		c.losses = append(c.losses, loss{c.sightings[i], found})
	}
	return nil
}

// readDirectory sets c.ledger and c.now. c.now is nil if the remote's Directory is none to compare.
func (c *rightsCheck) readDirectory(ctx context.Context) error {
	r, id := c.repo, c.refs.Directory
	c.now = nil
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if source := l.Directory.Source(); c.name == DefaultName && source != nil && source.Network() != nil {
		return nil
	}
	isStored, err := l.Objects.Has(ctx, id)
	if err == nil && !isStored {
		l, err = c.receiveAside(ctx, l)
	}
	if err != nil {
		return plumbing.Ignore(err, branch.ErrUpgrade) // the clone may still push, and a fetch says to upgrade
	}

	d, err := l.DirectoryAt(ctx, id)
	if err == nil && d.Network() == nil {
		c.ledger, c.now = l, d
	}
	return err
}

// receiveAside validates the remote's Directory in memory, and returns a copy of l that reads it.
func (c *rightsCheck) receiveAside(ctx context.Context, l *branch.Ledger) (*branch.Ledger, error) {
	scratch, err := store.NewScratch(ctx, l.Objects)
	if err != nil {
		return nil, err
	}
	rc := NewReceiver(c.repo, l, scratch, c.remote.Objects())
	rc.begin, rc.progress = func() error { return nil }, func(plumbing.Progress) {}
	if err := c.repo.CheckEditions(ctx, localFirst{scratch, rc.From}, c.refs.Directory); err != nil {
		return nil, err
	}
	_, err = rc.receiveDirectory(ctx, c.refs.Directory)
	return rc.Ledger, err
}

// isSameRepository reports whether the remote is the repository of a sighting, or has taken its place.
func (c *rightsCheck) isSameRepository(ctx context.Context, s plumbing.Sighting, seen *directory.Directory) (bool, error) {
	if seen.Genesis == c.now.Genesis {
		return true, nil
	}
	if err := c.listBranches(ctx); err != nil {
		return false, err
	}
	hasBranch := slices.ContainsFunc(c.refs.Branches, func(b ref.Branch) bool { return b.ID == s.Branch })
	return seen.Network() == nil && (hasBranch || isSuccessor(c.now, seen, c.refs.Branches)), nil
}

// listBranches completes c.refs. A push does that only if it must, since it publishes the remote's commits.
func (c *rightsCheck) listBranches(ctx context.Context) error {
	if c.refs.Branches != nil {
		return nil
	}
	refs, err := remoteRefs(ctx, c.repo, c.remote)
	c.refs.Branches = refs.Branches
	return err
}

func (c *rightsCheck) readTrackedHeads(ctx context.Context) (map[ref.Name]object.Hash, error) {
	tracked, err := c.repo.Refs.RemoteBranches(ctx, c.name)
	if len(tracked) == 0 {
		return nil, err
	}
	heads := map[ref.Name]object.Hash{}
	for _, b := range tracked {
		heads[b.Name] = b.Head
	}
	return heads, err
}

// listWrites adds what was written without a lost right, on any branch of the remote, to the report.
func (c *rightsCheck) listWrites(ctx context.Context, l loss) error {
	if err := c.listBranches(ctx); err != nil {
		return err
	}
	theirs := ReadThrough(c.ledger, c.remote)
	c.addWrites(l.DirectoryWrites())
	for _, b := range c.refs.Branches {
		found, err := l.BranchWrites(ctx, theirs, b, l.Heads[b.Name])
		if err != nil {
			return err
		}
		c.addWrites(found)
	}
	return nil
}

// ReadThrough returns a copy of l that also reads a remote's blocks. They are not validated, so the
// Directories that they cite stay out of the repository's cache.
func ReadThrough(l *branch.Ledger, other exchange.Remote) *branch.Ledger {
	theirs := withObjects(l, walk.SourceReader{Source: localFirst{l.Objects, CheckedSource{From: other.Objects()}}})
	theirs.Directories = directory.NewSet()
	return theirs
}

// listFetchedWrites is listWrites for a remote that has got its rights back from another clone.
func (c *rightsCheck) listFetchedWrites(ctx context.Context, fetched []FetchedBranch) error {
	if c.last == nil || len(c.losses)+len(c.report.Restored) > 0 {
		return nil
	}
	l, err := c.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	for _, b := range fetched {
		if b.Before.IsZero() { // its whole history would have to be read
			continue
		}
		found, err := c.last.BranchWrites(ctx, l, ref.Branch{Name: b.Name, Head: b.Head}, b.Before)
		if err != nil {
			return err
		}
		c.addWrites(found)
	}
	return nil
}

func (c *rightsCheck) addWrites(found []setback.Write) {
	for _, w := range found {
		if !slices.Contains(c.report.Writes, w) {
			c.report.Writes = append(c.report.Writes, w)
		}
	}
}

// describeLosses returns the lost changes in words.
func (c *rightsCheck) describeLosses() (all []string) {
	for _, l := range c.losses {
		all = append(all, l.Losses()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// result returns the report, or nil if there is nothing to say.
func (c *rightsCheck) result() *RightsReport {
	out := c.report
	out.Lost, out.IsUnsafe = c.describeLosses(), slices.ContainsFunc(c.losses, loss.IsUnsafe)
	if len(out.Restored)+len(out.Lost)+len(out.Writes) == 0 {
		return nil
	}
	return &out
}

// rememberLosses records the heads that were last seen before a loss, which a fetch is about to replace.
func (c *rightsCheck) rememberLosses(ctx context.Context) error {
	if len(c.losses) == 0 {
		return nil
	}
	return c.save(ctx, c.sightings)
}

// save replaces the remote's sightings. It takes the lock only if they differ.
func (c *rightsCheck) save(ctx context.Context, list []plumbing.Sighting) error {
	r := c.repo
	old, err := r.Sightings(ctx, c.name)
	if err != nil {
		return err
	}
	if reflect.DeepEqual(old, list) {
		return nil
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return r.Atomically(ctx, func() error { return r.SetSightings(c.name, list) })
}

// remember stores the remote's Directory, and makes it the newest sighting.
func (c *rightsCheck) remember(ctx context.Context) error {
	if c.now == nil {
		return nil
	}
	newest := plumbing.Sighting{Directory: c.now.ID, Branch: mainBranchID(c.refs.Branches)}
	if last := len(c.sightings) - 1; last >= 0 && newest.Branch.IsZero() { // it is the same chain, or they would be listed
		newest.Branch = c.sightings[last].Branch
	}
	list := lists.Map(c.losses, func(l loss) plumbing.Sighting { return l.Sighting })
	list = append(list, newest)

	l, err := c.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	isStored, err := l.Objects.Has(ctx, c.now.ID)
	if err == nil && !isStored {
		err = receiveFrom(ctx, c.repo, c.ledger.Objects, "fetch", func(_ *plumbing.Change, rc *Receiver) error {
			rc.progress = func(plumbing.Progress) {}
			return rc.receiveAll(ctx, c.now.ID) // readDirectory has validated it
		})
	}
	if err != nil {
		return err
	}
	return c.save(ctx, list)
}

// mainBranchID returns the ID of the main branch, or zero if there are no branches.
func mainBranchID(branches []ref.Branch) object.Hash {
	b, _ := branchNamed(exchange.RemoteRefs{Branches: branches}, plumbing.MainBranch(branches))
	return b.ID
}

// CheckRights compares this Directory, that of the remote of r with the given name, with those that r has
// seen there. It changes nothing, and returns nil if there is nothing to report.
func (d *Directory) CheckRights(ctx context.Context, r *plumbing.Repository, name ref.Name) (*RightsReport, error) {
	if err := checkLineage(ctx, r, d.peer.refs.Home); err != nil {
		return nil, err
	}
	c, err := checkRights(ctx, r, name, d.peer.remote, d.peer.refs)
	if err != nil {
		return nil, err
	}
	return c.result(), nil
}

// Remember follows a change of this Directory, that of the remote of r with the given name. r can then send
// the change back without ever having fetched it.
func (d *Directory) Remember(ctx context.Context, r *plumbing.Repository, name ref.Name) {
	noteUnremembered(r, rememberRights(ctx, r, name, d.peer.remote))
}

// RememberRights is like Directory.Remember for a change that was made in another way. It does nothing if
// remote is neither the name nor the address of a remote.
func (v Service) RememberRights(ctx context.Context, remote string) {
	if name, _, _ := lookUp(v.repo, remote); name == "" {
		return
	}
	other, name, err := dial(ctx, v.repo, remote)
	if err == nil {
		err = errors.Join(rememberRights(ctx, v.repo, name, other), other.Close())
	}
	noteUnremembered(v.repo, err)
}

func rememberRights(ctx context.Context, r *plumbing.Repository, name ref.Name, other exchange.Remote) error {
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return err
	}
	c, err := checkRights(ctx, r, name, other, refs)
	if err != nil {
		return err
	}
	if lost := c.describeLosses(); len(lost) > 0 {
		r.Opts.Note(fmt.Sprintf("%s has lost changes of its permissions, which aergo sync sends back: %s", name, strings.Join(lost, "; ")))
	}
	return c.remember(ctx)
}

// noteUnremembered does not fail the command, since that has taken effect.
func noteUnremembered(r *plumbing.Repository, err error) {
	if err != nil {
		r.Opts.Note(fmt.Sprintf("this clone learns the remote's permissions only at its next fetch: %v", err))
	}
}
