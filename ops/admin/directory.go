package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
)

// DirectoryInfo describes a repository's Directory.
type DirectoryInfo struct {
	Genesis    object.Hash
	Block      object.Hash // newest block of the Directory
	Height     uint64
	Time       time.Time // time of that block
	Lineage    object.Hash
	Upstream   object.Hash // block of another Directory that this one was forked from; zero for none
	Owner      object.Identity
	Identities []directory.Identity  // sorted by name
	Keys       []directory.KeyRecord // current and former keys, sorted by identity
	Grants     []directory.Grant     // sorted by subject and pattern
	Limits     *directory.Limits     // nil if the repository's edition has no limits
	Edition    uint64                `json:",omitempty"` // edition of the repository's next block

	Network    *directory.Network    // nil if the owner runs the repository alone; then the fields below are empty
	Tokens     []directory.Allotment // sorted by name
	Candidates []directory.Candidate // sorted by name
	Votes      []directory.Vote      // sorted by name
	Names      []directory.Name      // names of other repositories, sorted by identity and name
	// Elector is the contract that ranks the candidates. While it is set, Tokens and Votes do not count.
	Elector string `json:",omitempty"`

	Amendments  []directory.Amendment  `json:",omitempty"` // sorted by number
	Protections []directory.Protection `json:",omitempty"` // sorted by branch

	Volumes      []string                   `json:",omitempty"` // listed here or by a clone's source
	Settings     *directory.GenesisSettings `json:",omitempty"`
	FoundingFile string                     `json:",omitempty"`

	// Former holds the changes that would copy the access rights of the repository that this one was cloned
	// from. It is empty unless both have the same owner and this Directory has no identities or grants yet.
	Former []directory.Change
}

// DirectoryChange requests changes to the Directory. They are applied atomically.
type DirectoryChange struct {
	// Changes may omit values that have defaults. In a change that declares a candidacy, casts a vote or
	// names a repository, the identity defaults to the signer. The anchor of a hash chain defaults to the
	// first value of the signer's own chain.
	Changes []directory.Change
	Message string
	As      string // identity that signs; empty for the repository's usual one
	// Owner is the keyring name of the owner's new key when that key is rotated. If it is empty, the name is
	// unchanged.
	Owner string
	// Confirms names the tags of erasures for which the signer vouches. Changes may then be empty.
	Confirms []ref.Name `json:",omitempty"`
}

// DirectoryChangeResult identifies the block and the batch of a change of the Directory.
type DirectoryChangeResult struct {
	Block  object.Hash
	Height uint64
	Batch  object.Hash
}

// Directory describes the current Directory.
func (v Service) Directory(ctx context.Context) (DirectoryInfo, error) {
	l, head, err := directoryHead(ctx, v.repo)
	if err != nil {
		return DirectoryInfo{}, err
	}
	d := l.Directory
	out := DirectoryInfo{
		Genesis: d.Genesis, Block: d.ID, Height: d.Height, Time: exchange.TimeOf(head.TimeMillis),
		Lineage: d.Lineage, Owner: d.Owner, Grants: d.Grants(), Edition: l.Edition,
	}
	if d.Upstream != nil {
		out.Upstream = d.Upstream.ID
	}
	for _, i := range d.Identities() {
		out.Identities = append(out.Identities, *i)
		out.Keys = append(out.Keys, d.Keys(i.Name)...)
	}
	if editions.Of(l.Edition).StepLimits {
		out.Limits = new(d.Limits())
	}
	for _, p := range d.Protections() {
		out.Protections = append(out.Protections, *p)
	}
	out.Former = formerGrants(d)
	out.Network, out.Tokens, out.Candidates, out.Votes, out.Names = d.Network(), d.Allotments(), d.Candidates(), d.Votes(), d.Names()
	out.Amendments = d.Amendments()
	out.Volumes = d.VolumeLister().Volumes()
	out.Settings = d.Settings
	out.FoundingFile = d.FoundingFile()
	out.Elector, err = askElector(ctx, v.repo, d)
	return out, err
}

// askElector returns the value of [DirectoryInfo.Elector].
func askElector(ctx context.Context, r *plumbing.Repository, d *directory.Directory) (string, error) {
	if d.Network() == nil || d.Network().Governor == "" {
		return "", nil
	}
	governed, err := r.CurrentBranch(ctx)
	if err != nil {
		return "", plumbing.Ignore(plumbing.Ignore(err, plumbing.ErrDetached), ref.ErrNotFound) // as in a copy of the Directory alone
	}
	c, err := governance.CharterAt(ctx, r, d.ID, governed.Head)
	if err != nil {
		return "", err
	}
	return c.AskElector(ctx)
}

// formerGrants returns the value of [DirectoryInfo.Former]: the changes that would give d the identities and
// permissions of an upstream Directory with the same owner. It returns nil if d has identities or permissions
// of its own, or a network.
func formerGrants(d *directory.Directory) []directory.Change {
	if len(d.Identities())+len(d.Grants()) > 0 || d.Network() != nil {
		return nil
	}
	for up := d.Source(); up != nil; up = up.Source() {
		if up.Owner.Key != d.Owner.Key || up.Network() != nil {
			return nil
		}
		var out []directory.Change
		gone := map[string]bool{}
		for _, i := range up.Identities() {
			switch i.Key {
			case directory.Key{}: // revoked
				gone[i.Name] = true
			case d.Owner.Key:
			default:
				out = append(out, directory.Change{Add: i})
			}
		}
		for _, g := range up.Grants() {
			if !gone[g.Subject] {
				out = append(out, directory.Change{Grant: &g})
			}
		}
		if len(out) > 0 {
			return out
		}
	}
	return nil
}

// RefreshedLedger rereads the repository's configuration and returns the ledger with the current Directory.
func RefreshedLedger(ctx context.Context, r *plumbing.Repository) (*branch.Ledger, error) {
	if err := r.RefreshConfig(); err != nil {
		return nil, err
	}
	return r.Ledger(ctx)
}

// directoryHead returns the result of RefreshedLedger and the newest block of its Directory.
func directoryHead(ctx context.Context, r *plumbing.Repository) (*branch.Ledger, branch.Block, error) {
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return nil, branch.Block{}, err
	}
	head, err := l.Block(ctx, l.Directory.ID)
	return l, head, err
}

// ChangeDirectory adds a block with the requested changes to the Directory. An administrator may sign any
// change. In a network, other identities may sign changes to their own votes, candidacies and names. The
// block is sealed by the owner, or by a delegate of the network. The error wraps ErrNotPermitted, or an error
// of package directory.
func ChangeDirectory(ctx context.Context, r *plumbing.Repository, req DirectoryChange) (DirectoryChangeResult, error) {
	return changeDirectory(ctx, r, plumbing.DirectoryOp, req)
}

// AdaptCopy is like ChangeDirectory, for a new copy of a repository, which may be of any edition.
func AdaptCopy(ctx context.Context, r *plumbing.Repository, req DirectoryChange) (DirectoryChangeResult, error) {
	return changeDirectory(ctx, r, plumbing.CopyOp, req)
}

func changeDirectory(ctx context.Context, r *plumbing.Repository, op string, req DirectoryChange) (DirectoryChangeResult, error) {
	var out DirectoryChangeResult
	if err := edit.CheckMessage(req.Message); err != nil {
		return out, err
	}
	err := r.Update(ctx, op, func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		sealer, err := r.Delegate(ctx, l)
		if err != nil {
			return err
		}
		author, err := edit.Author(ctx, r, l, sealer, req.As)
		if err != nil {
			return err
		}
		head, err := l.Block(ctx, l.Directory.ID)
		if err != nil {
			return err
		}
		commit := branch.CommitRequest{Head: head, Author: author, Sealer: sealer}
		p, err := prepareChange(ctx, r, l, req, &commit)
		if err != nil {
			return err
		}
		block, batch, err := l.CommitDirectory(ctx, w, p, commit)
		if err != nil {
			return permissionError(err, author.Identity)
		}
		if err := setDirectoryHead(c, block.ID); err != nil {
			return err
		}
		c.Config.Network = c.Config.Network || slices.ContainsFunc(req.Changes, func(c directory.Change) bool { return c.Found != nil })
		c.Config.Owner = cmp.Or(req.Owner, c.Config.Owner)
		out = DirectoryChangeResult{Block: block.ID, Height: block.Height, Batch: batch.ID}
		if err := checkAdministered(ctx, c, author.Identity.Key); err != nil {
			return err
		}
		return fenceRevokedSealers(ctx, c, sealer)
	})
	return out, err
}

// prepareChange returns the transactions of a change, and sets the time and the message of its commit, which
// lists erasures (see [erase.List]). It fails with ErrNothing if the change has no effect.
func prepareChange(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, req DirectoryChange, commit *branch.CommitRequest,
) (*branch.PendingBatch, error) {
	now := r.Now()
	commit.Message, commit.Authored, commit.Now = req.Message, now, now
	changes, err := fillDefaults(l.Directory, commit.Author, max(now, commit.Head.TimeMillis+1), req.Changes)
	if err != nil {
		return nil, err
	}
	p, err := pendingDirectoryChanges(ctx, l, commit.Head, changes)
	if err != nil {
		return nil, err
	}

	accepted, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return nil, err
	}
	var confirmed []erasure.SignedRecord
	for _, name := range req.Confirms {
		at := slices.IndexFunc(accepted, func(e erasure.SignedRecord) bool { return e.Name == string(name) })
		if at < 0 {
			return nil, hint.With(fmt.Errorf("erasure %s: %w", name, ref.ErrNotFound), "aergo verify --all names the unconfirmed erasures")
		}
		if !access.Allows(l.Directory, commit.Author.Identity.Key, access.Administer, access.AllBranches, now) {
			return nil, notAdminError(commit.Author.Identity)
		}
		confirmed = append(confirmed, accepted[at])
	}
	commit.Message = erase.List(ctx, l, *commit, accepted, confirmed)

	switch {
	case p.Count() > 0:
		return p, nil
	case confirmed != nil && commit.Message != req.Message:
		return p, addEmptyChange(ctx, l, commit.Head, p, confirmed[0].Name)
	}
	return nil, hint.With(fmt.Errorf("directory: %w: the Directory already has these settings", plumbing.ErrNothing),
		"no action is needed; aergo directory show lists the current users, permissions and settings")
}

// addEmptyChange adds a transaction that has no effect, because a block keeps no message without one. It
// writes a grant on the name of a tag, which no branch can have, and deletes it again.
func addEmptyChange(ctx context.Context, l *branch.Ledger, head branch.Block, p *branch.PendingBatch, tag string) error {
	specs, err := l.Directory.Specs(directory.Change{Grant: &directory.Grant{Subject: directory.Anyone, Pattern: tag, May: directory.Write}})
	if err != nil {
		return err
	}
	put := specs[0][0]
	overlay := branch.NewOverlay(ctx, l.Runtime, l.State(head))
	payload, err := table.NewAuthor(p.Open).AppendPayload(nil, overlay, []table.Spec{put, {Code: table.Del, Table: put.Table, Key: put.Key}})
	if err != nil {
		return err
	}
	p.Open.Add(&object.Transaction{Payload: payload})
	return nil
}

// pendingDirectoryChanges converts changes to a pending batch on top of the Directory's head.
func pendingDirectoryChanges(
	ctx context.Context, l *branch.Ledger, head branch.Block, changes []directory.Change,
) (*branch.PendingBatch, error) {
	for _, c := range changes {
		if err := l.Directory.Allows(l.Edition, c); err != nil {
			return nil, err
		}
	}
	transactions, err := l.Directory.Specs(changes...)
	if err != nil {
		return nil, hintTeam(l.Directory, changes, err)
	}
	p := branch.NewPendingBatch(head)
	overlay := branch.NewOverlay(ctx, l.Runtime, l.State(head))
	author := table.NewAuthor(p.Open)
	for i, specs := range transactions {
		payload, err := author.AppendPayload(nil, overlay, specs)
		if err != nil {
			return nil, &edit.ApplyError{Index: i, Err: edit.WrapRefusal(err)}
		}
		tx := object.Transaction{Payload: payload}
		changed, excluded, err := overlay.Try(&tx, l.Runtime.Prepare(p.Open.Names()))
		switch {
		case err != nil:
			return nil, err
		case excluded != nil:
			return nil, &edit.ApplyError{Index: i, Exclusion: excluded, Err: fmt.Errorf("%w: %s", edit.ErrRefused, excluded.Reason)}
		case changed:
			p.Open.Add(&tx)
		}
	}
	return p, nil
}

// hintTeam adds a hint to the error for an unknown identity, if a grant or a protection names a team without
// its @.
func hintTeam(d *directory.Directory, changes []directory.Change, err error) error {
	if !errors.Is(err, directory.ErrUnknown) {
		return err
	}

	var subjects []string
	for _, c := range changes {
		if c.Grant != nil {
			subjects = append(subjects, c.Grant.Subject)
		}
		if c.Protect != nil {
			subjects = append(subjects, c.Protect.From...)
		}
	}
	for _, name := range subjects {
		isMember := func(i *directory.Identity) bool { return slices.Contains(i.Roles, name) }
		if d.Identity(name) == nil && slices.ContainsFunc(d.Identities(), isMember) {
			return hint.With(err, name+" is a team; write @"+name)
		}
	}
	return err
}

// MayRead returns nil if the holder of a key may read the repository. Otherwise it returns
// ErrNoRepository, which does not reveal that the repository exists.
func (v Service) MayRead(ctx context.Context, k directory.Key) error {
	d, err := v.repo.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	if !access.Allows(d, k, access.Read, access.AllBranches, v.repo.Now()) {
		return plumbing.ErrNoRepository
	}

	mayReceive, err := governance.MayReceiveBlocks(ctx, v.repo, d, k)
	if err == nil && !mayReceive {
		err = plumbing.ErrNoRepository
	}
	return err
}

// MayPush returns nil if the holder of a key may push to a branch. Otherwise the error wraps
// ErrNotPermitted, or ErrNoRepository if the holder may not read the repository either.
func (v Service) MayPush(ctx context.Context, k directory.Key, branchName string) error {
	if err := v.MayRead(ctx, k); err != nil {
		return err
	}
	d, err := v.repo.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	if err := access.Authorize(d, access.HolderOf(k), access.Push, ref.Name(branchName), v.repo.Now); err != nil {
		return err
	}
	return access.Authorize(d, access.HolderOf(k), access.Sign, access.AllBranches, v.repo.Now)
}
