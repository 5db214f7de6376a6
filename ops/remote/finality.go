package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/internal/hint"
	"aergo/ops/admin"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/ref"
)

// attestedFolder has a file for each remote, with the newest proof of finality that the remote has presented.
// A later proof must be for a block that descends from the block of the stored proof.
const attestedFolder = "finality"

// evidenceFolder has a file for each remote whose delegates have certified two conflicting histories.
const evidenceFolder = "evidence"

// AttestedFile returns the path of the file that stores a remote's newest proof of its final blocks, a
// lightclient.Finality.
func AttestedFile(remote ref.Name) string { return attestedFolder + "/" + string(remote) }

// verifiedFinality is a remote's proof of its final blocks, after verification.
type verifiedFinality struct {
	remote   ref.Name
	finality *lightclient.Finality // complete, not just the changes since the last Finality
	final    lightclient.Final
}

// foundersOf returns the root of trust for the network that runs d's repository: its first delegates or, if
// there was no network yet, its owner.
func foundersOf(ctx context.Context, l *branch.Ledger, d *directory.Directory) (lightclient.Trust, error) {
	if d.Network() == nil {
		return lightclient.TrustKeys(d.Lineage, d.Owner.Key), nil
	}
	protocol, err := admin.ProtocolOf(ctx, l, d)
	if err != nil {
		return lightclient.Trust{}, err
	}
	return lightclient.Trust{Lineage: d.Lineage, Delegates: protocol.Genesis().Delegates}, nil
}

// fetchFinality asks a remote for the heads that its network has certified, and checks the answer against the
// last stored Finality. It returns nil if no network runs the remote. Call it before asking for the remote's
// refs, so that the certified heads are not newer than the refs.
//
// On first contact, the remote is checked against the founders of this repository's Directory and its
// upstreams. The network of an unrelated fork is trusted on first use.
func fetchFinality(ctx context.Context, r *plumbing.Repository, other exchange.Remote, remote ref.Name) (*verifiedFinality, error) {
	var saved *lightclient.Finality
	var err error
	if remote != "" {
		saved, err = finality.Read(r.FS, AttestedFile(remote))
		if err != nil {
			return nil, err
		}
	}
	if saved != nil {
		return updateFinality(ctx, r, other, remote, saved)
	}
	got, err := requestAttestation(ctx, other, finality.AttestRequest{})
	if got.Finality == nil || err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	trust := got.Finality.Claim()
	for d := l.Directory; d != nil; d = d.Upstream {
		known, err := foundersOf(ctx, l, d)
		if err != nil {
			return nil, err
		}
		if known.Delegates == trust.Delegates {
			trust = known
			break
		}
	}
	trust.Lineage = l.Directory.Lineage
	return verifyFinality(remote, got.Finality, trust)
}

// updateFinality implements fetchFinality for a remote from which an earlier proof of final blocks, the
// argument saved, has been stored.
func updateFinality(
	ctx context.Context, r *plumbing.Repository, other exchange.Remote, remote ref.Name, saved *lightclient.Finality,
) (*verifiedFinality, error) {
	trust := saved.Follow()
	was := saved.Log()
	got, err := requestAttestation(ctx, other, finality.AttestRequest{Changes: trust.Height, Size: was.Size})
	if err != nil {
		return nil, err
	}
	if got.Finality == nil {
		return nil, fmt.Errorf("remote %s: %w: %s was final, but the remote now reports no final block",
			remote, lightclient.ErrRolledBack, was)
	}
	if isRefounded(saved, got.Finality) {
		return nil, hint.With(fmt.Errorf("remote %s: %w: another network runs it now, which the old delegates have not signed for",
			remote, lightclient.ErrSplit), hintTrustAgain(remote))
	}
	now := got.Finality.Log()
	if now.Size < was.Size { // a shorter log is a rollback, whatever it contains
		err := fmt.Errorf("remote %s: %w", remote, lightclient.Compare(was, now, lightclient.Consistency{}))
		return nil, hint.With(err, "try again when the node has caught up; "+hintTrustAgain(remote))
	}
	out, err := verifyFinality(remote, got.Finality, trust)
	if err != nil {
		return nil, err
	}
	out.finality = got.Finality.After(saved)
	err = lightclient.Compare(was, now, got.Then)
	if errors.Is(err, lightclient.ErrSplit) {
		evidence := &lightclient.Evidence{Old: saved.WithoutTree(), New: out.finality.WithoutTree(), Then: got.Then}
		err = hint.With(errors.Join(err, saveEvidence(r, remote, evidence)), "keep the files in .aergo/evidence; "+hintTrustAgain(remote))
	}
	if err != nil {
		return nil, fmt.Errorf("remote %s: %w", remote, err)
	}
	return out, nil
}

// isRefounded reports whether two proofs are of different networks.
func isRefounded(old, now *lightclient.Finality) bool {
	return len(old.Genesis) > 0 && len(now.Genesis) > 0 && !bytes.Equal(old.Genesis, now.Genesis)
}

func hintTrustAgain(remote ref.Name) string {
	return fmt.Sprintf("only if its operators confirm that they have recovered from a disaster, "+
		"run aergo remote remove %[1]s and aergo remote add %[1]s ADDRESS", remote)
}

// saveEvidence stores evidence of a split history, which the user can show to others.
func saveEvidence(r *plumbing.Repository, remote ref.Name, e *lightclient.Evidence) error {
	if err := r.FS.MkdirAll(evidenceFolder, 0o777); err != nil {
		return err
	}
	return durable.Replace(r.FS, evidenceFolder+"/"+string(remote), e.Encode(), 0o644)
}

func requestAttestation(ctx context.Context, other exchange.Remote, known finality.AttestRequest) (finality.Attestation, error) {
	a, ok := other.(finality.Attester)
	if !ok {
		return finality.Attestation{}, nil
	}
	got, err := a.Attest(ctx, known)
	if err != nil {
		return finality.Attestation{}, fmt.Errorf("remote: %w", err)
	}
	if f := got.Finality; f != nil && f.Tree == nil {
		return finality.Attestation{}, hint.With(
			fmt.Errorf("remote: %w: it sent no certified list of branches and tags", lightclient.ErrUnproven),
			"nothing proves that the delegates agreed on these branches and tags; fetch from another node of the network, or ask "+
				"the operator of this one to install a newer version of aergo")
	}
	return got, nil
}

func verifyFinality(remote ref.Name, f *lightclient.Finality, trust lightclient.Trust) (*verifiedFinality, error) {
	final, err := f.Verify(trust)
	if err != nil {
		return nil, fmt.Errorf("remote: %w", err)
	}
	return &verifiedFinality{remote: remote, finality: f, final: final}, nil
}

// checkBranch checks that a remote's branch descends from the head that its delegates have certified. The
// blocks must have been received. A nil receiver accepts any branch.
func (a *verifiedFinality) checkBranch(ctx context.Context, chain branch.Chain, b ref.Branch) error {
	if a == nil {
		return nil
	}
	agreed, known := a.final.Tree.Branch(b.Name)
	if !known || agreed.ID != b.ID || agreed.Head == b.Head {
		return nil
	}
	offered, err := chain.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	isAfter := false
	if final, err := chain.Block(ctx, agreed.Head); err == nil {
		isAfter, err = descends(ctx, chain, offered, final)
		if err != nil {
			return err
		}
	}
	if !isAfter {
		return fmt.Errorf(
			"remote: branch %s: %w: the delegates agreed on block %s, but the remote has block %s, which does not descend from it",
			b.Name, lightclient.ErrSplit, agreed.Head.Short(), b.Head.Short())
	}
	return nil
}

// descends reports whether from is on the first-parent chain of head.
func descends(ctx context.Context, chain branch.Chain, head, from branch.Block) (bool, error) {
	if from.Height > head.Height {
		return false, nil
	}
	below, err := chain.AtHeight(ctx, head, from.Height)
	return err == nil && below.ID == from.ID, err
}

// save stores the remote's verified proof of finality, if the remote has a name. It must run before the
// received blocks become visible, so that this repository never accepts a rollback of the remote past blocks
// that it has already received.
func (a *verifiedFinality) save(r *plumbing.Repository) error {
	if a == nil || a.remote == "" {
		return nil
	}
	known, err := finality.Read(r.FS, AttestedFile(a.remote))
	if err != nil {
		return err
	}
	if known != nil && known.Height() >= a.finality.Height() {
		return nil // the stored Finality is as new, possibly from a concurrent fetch
	}
	if err := r.FS.MkdirAll(attestedFolder, 0o777); err != nil {
		return err
	}
	return durable.Replace(r.FS, AttestedFile(a.remote), a.finality.Encode(), 0o644)
}

// removeFinality removes the stored Finality of a former remote with this name.
func removeFinality(r *plumbing.Repository, remote ref.Name) error {
	return plumbing.Ignore(r.FS.Remove(AttestedFile(remote)), os.ErrNotExist)
}
