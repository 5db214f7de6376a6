package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Upgrade is like admin.Upgrade. An upgraded clone cannot push to an origin of an earlier edition, so Upgrade
// first upgrades the origin, if that exists only for its clones and the caller is in charge of it: the owner
// of a shared folder, an object store or a git remote, or an administrator of a repository on a host. For any
// other origin the result says who must do it. If the origin refuses, the clone stays as it is.
func Upgrade(ctx context.Context, r *plumbing.Repository, req admin.UpgradeRequest) (admin.UpgradeResult, error) {
	config, err := r.FreshConfig()
	if err != nil {
		return admin.UpgradeResult{}, err
	}
	address, hasOrigin := config.Remotes[DefaultName]
	if req.Here || !hasOrigin || admin.Of(r).IsDelegated() {
		return admin.Upgrade(ctx, r, req)
	}

	if _, err := admin.Upgrade(ctx, r, admin.UpgradeRequest{DryRun: true}); err != nil { // before the origin changes
		return admin.UpgradeResult{}, err
	}
	origin, err := upgradeOrigin(ctx, r, address, req.DryRun)
	if err != nil {
		return admin.UpgradeResult{}, fmt.Errorf("remote: %w", err)
	}

	out, err := admin.Upgrade(ctx, r, req)
	if err != nil && origin.Upgraded && !req.DryRun {
		return out, hint.With(fmt.Errorf("origin is upgraded, but this clone is not: %w", err), "run aergo upgrade again")
	}
	out.Origin = &origin
	out.Remotes = slices.DeleteFunc(out.Remotes, func(name ref.Name) bool { return name == DefaultName })
	return out, err
}

func upgradeOrigin(ctx context.Context, r *plumbing.Repository, address string, dryRun bool) (out admin.OriginUpgrade, err error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return out, err
	}
	d, err := OpenDirectory(ctx, memfs.New(), r.Opts, address)
	if err != nil {
		out.Advice = fmt.Sprintf("it cannot be read (%v); run aergo upgrade again when it can", err)
		return out, ctx.Err()
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if d.Newest.Lineage != l.Directory.Lineage {
		out.Advice = "it is no clone of this repository"
		return out, nil
	}
	if out.From, err = d.readEdition(ctx); err != nil {
		return out, err
	}

	switch {
	case out.From == branch.Edition:
		return out, nil
	case d.Newest.Network() != nil:
		out.Advice = "each of its delegates must run aergo upgrade on their node"
	case d.Folder() != nil:
		out.Advice, err = upgradeFolder(ctx, d.Folder(), address, dryRun)
	default:
		out.Advice, err = upgradeHosted(ctx, r, d, dryRun)
	}
	out.Upgraded = err == nil && out.Advice == ""
	return out, err
}

// readEdition returns the remote's edition. A daemon does not tell it, but an upgrade leaves a commit.
func (d *Directory) readEdition(ctx context.Context) (uint64, error) {
	if folder := d.Folder(); folder != nil {
		l, err := folder.Ledger(ctx)
		if err != nil {
			return 0, err
		}
		return folder.EditionUnder(l.Directory), nil
	}
	if d.Newest.Network() != nil {
		return max(d.Newest.Edition(), 1), nil
	}
	newest, _ := plumbing.NewestEdition(ctx, d.peer.remote.Objects(), headsOf(d.peer.refs.Branches))
	return max(newest, d.Newest.MadeBy, 1), ctx.Err()
}

// upgradeFolder upgrades an origin that no daemon serves, or returns the advice on how to do that.
func upgradeFolder(ctx context.Context, folder *plumbing.Repository, address string, dryRun bool) (advice string, _ error) {
	l, err := folder.Ledger(ctx)
	if err != nil {
		return "", err
	}
	isWorkplace := !folder.Capabilities().ManyUsers && !strings.Contains(address, "://") && folder.IsDurableWhenSynced()
	_, notOwner := folder.Delegate(ctx, l)
	switch {
	case notOwner != nil && isWorkplace:
		return fmt.Sprintf("ask %s to run aergo upgrade in it", l.Directory.Owner.Name), ctx.Err()
	case notOwner != nil:
		return fmt.Sprintf("ask %s to run aergo upgrade in their clone", l.Directory.Owner.Name), ctx.Err()
	case isWorkplace: // the clone may be there to try the upgrade
		return "run " + upgradeCommand(address), nil
	}
	return "", folder.Batch(ctx, func(r *plumbing.Repository) error {
		_, err := admin.Upgrade(ctx, r, admin.UpgradeRequest{DryRun: dryRun})
		return err
	})
}

// upgradeCommand returns the command that upgrades the repository in a folder.
func upgradeCommand(folder string) string { return "aergo -C " + hint.Quote(folder) + " upgrade" }

// upgradeHosted asks a daemon to upgrade a repository, or returns the advice on how to do that.
func upgradeHosted(ctx context.Context, r *plumbing.Repository, d *Directory, dryRun bool) (advice string, _ error) {
	const byOperator = "its host's operator must run aergo upgrade in its folder, with this version or a newer one"
	to, isSubmitter := d.peer.remote.(mempool.Submitter)
	if !isSubmitter {
		return byOperator, nil
	}
	signer, unknown := r.Signer(ctx, cmp.Or(r.Opts.Identity, r.Config().Owner))
	if unknown != nil || !access.Allows(d.Newest, signer.Identity.Key, access.Administer, access.AllBranches, r.Now()) {
		return "ask one of its administrators to run aergo upgrade in their clone", ctx.Err()
	}
	if dryRun {
		return "", nil
	}

	_, err := to.Submit(ctx, upgradeSubmission())
	if errors.Is(err, object.ErrMalformed) || errors.Is(err, branch.ErrInvalid) || errors.Is(err, ref.ErrNotFound) {
		return "its host runs aergo 0.6, which lacks this request of 0.7 and later, so " + byOperator, nil
	}
	return "", err
}

// upgradeSubmission returns the request for a daemon to upgrade a repository to the newest edition. No batch
// is encoded like it. It needs no signature, since the daemon judges the key of the conversation.
func upgradeSubmission() mempool.Submission {
	return mempool.Submission{Branch: "aergo.upgrade", Batch: fmt.Appendf(nil, "edition %d", branch.Edition)}
}

// IsUpgrade reports whether a submission asks for an upgrade; see [AcceptUpgrade].
func IsUpgrade(s mempool.Submission) bool {
	asked := upgradeSubmission()
	return s.Branch == asked.Branch && slices.Equal(s.Batch, asked.Batch)
}

// AcceptUpgrade upgrades a served repository for r's actor, who must be an administrator.
func AcceptUpgrade(ctx context.Context, r *plumbing.Repository, s mempool.Submission) (mempool.SubmitResult, error) {
	if err := r.Authorize(ctx, access.Administer, access.AllBranches); err != nil {
		return mempool.SubmitResult{}, err
	}
	_, err := admin.Upgrade(ctx, r, admin.UpgradeRequest{})
	return mempool.SubmitResult{Branch: s.Branch, Batch: object.Sum(s.Batch), State: mempool.SubmissionSealed}, err
}
