package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

var (
	// ErrNoName means that a network has no repository with the given name. See UnknownNameError.
	ErrNoName = problem.New("repo.no-name", "the network has no repository with this name")
	// ErrNoAnswer means that none of a named repository's addresses answers.
	ErrNoAnswer = problem.New("repo.no-answer", "none of its addresses is reachable")
	// ErrOtherLineage means that a different repository answers at a named repository's address.
	ErrOtherLineage = problem.New("repo.other-lineage", "a different repository is at this address")
)

// An UnknownNameError matches ErrNoName, and lists the names that the network does have.
type UnknownNameError struct {
	Name  string   // as requested
	Known []string // sorted, each as IDENTITY/NAME
}

// Error implements error.
func (e *UnknownNameError) Error() string { return fmt.Sprintf("%q: %v", e.Name, ErrNoName) }

// Is makes errors.Is(err, ErrNoName) true.
func (e *UnknownNameError) Is(target error) bool { return target == ErrNoName }

// NameResolution is the repository to which a network resolves a name.
type NameResolution struct {
	directory.Name
	// Certified is set if the network's delegates have certified the Directory's entry for the name.
	// Otherwise the entry is newer than their last certificate, and only the node that answered vouches for
	// it.
	Certified bool
}

// ResolveName looks up IDENTITY/NAME in the network at a path or URL. It transfers only the network's
// Directory, and stores it in the file system scratch; see OpenDirectory.
//
// The error wraps ErrNoName if the name is unknown, directory.ErrNoNetwork if no network runs the repository,
// or lightclient.ErrSplit if the repository's newest Directory does not descend from the Directory that the
// delegates have certified.
func ResolveName(ctx context.Context, scratch billy.Filesystem, opts plumbing.Options, network, name string) (_ NameResolution, err error) {
	d, err := OpenDirectory(ctx, scratch, opts, network)
	if err != nil {
		return NameResolution{}, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if d.Newest.Network() == nil {
		return NameResolution{}, fmt.Errorf("%q: %w", network, directory.ErrNoNetwork)
	}
	identity, short, _ := strings.Cut(name, "/")
	found, known := d.Newest.Name(identity, short)
	if !known {
		unknown := &UnknownNameError{Name: name}
		for _, n := range d.Newest.Names() {
			unknown.Known = append(unknown.Known, nameOf(&n))
		}
		return NameResolution{}, unknown
	}
	out := NameResolution{Name: found}
	if d.Certified != nil {
		then, known := d.Certified.Name(identity, short)
		out.Certified = known && found.Equal(then)
	}
	return out, nil
}

func nameOf(n *directory.Name) string { return n.Identity + "/" + n.Name }

// peer is an open remote, with the proof of its final blocks and the refs that it has presented.
type peer struct {
	address     string
	remote      exchange.Remote // closed by the caller of connect
	attestation finality.Attestation
	refs        exchange.RemoteRefs
}

// connect opens the repository at a path or URL, and gets its refs.
func connect(ctx context.Context, opts plumbing.Options, address string) (*peer, error) {
	other, err := openRemote(ctx, opts, address)
	if err != nil {
		return nil, err
	}
	p := &peer{address: address, remote: other}
	if err := p.refresh(ctx); err != nil {
		_ = other.Close()
		return nil, err
	}
	return p, nil
}

// refresh fetches the remote's current refs, and its proof of which blocks are final.
func (p *peer) refresh(ctx context.Context) (err error) {
	p.attestation, err = requestAttestation(ctx, p.remote, finality.AttestRequest{})
	if err != nil { // the attestation must be requested before the refs; see fetchFinality
		return err
	}
	p.refs, err = p.remote.Refs(ctx)
	if err != nil {
		return fmt.Errorf("remote: %w", err)
	}
	return nil
}

// certifiedDirectory returns the latest Directory that the network's delegates have certified, or nil if
// there is none. It checks that the Directory in the argument newest descends from the certified Directory. l
// must be able to read the blocks of that argument.
func (p *peer) certifiedDirectory(ctx context.Context, l *branch.Ledger, newest *directory.Directory) (*directory.Directory, error) {
	if p.attestation.Finality == nil {
		return nil, nil
	}
	trust, err := foundersOf(ctx, l, newest)
	if err != nil {
		return nil, err
	}
	verified, err := verifyFinality("", p.attestation.Finality, trust)
	if err != nil {
		return nil, err
	}
	split := fmt.Errorf(
		"remote: %w: the delegates certified block %s of the Directory, but the remote has block %s, which does not descend from it",
		lightclient.ErrSplit, verified.final.Tree.Service.Short(), newest.ID.Short())
	final, err := l.Block(ctx, verified.final.Tree.Service)
	if errors.Is(err, store.ErrNotFound) {
		return nil, split
	}
	if err != nil {
		return nil, err
	}
	head, err := l.Block(ctx, newest.ID)
	if err != nil {
		return nil, err
	}
	if is, err := descends(ctx, l.Chain, head, final); !is {
		return nil, cmp.Or(err, split)
	}
	return l.Directories.At(ctx, l.Objects, final.ID)
}

// connectNamed opens a named repository at the first address that answers with the right lineage. The error
// wraps ErrOtherLineage, or ErrNoAnswer if no address answers.
func connectNamed(ctx context.Context, opts plumbing.Options, n *directory.Name) (*peer, error) {
	var missed, other error
	for _, address := range n.Addresses {
		p, err := connect(ctx, opts, address)
		switch {
		case err == nil && (n.Lineage.IsZero() || p.refs.Lineage == n.Lineage):
			return p, nil
		case err == nil:
			_ = p.remote.Close()
			other = joinErrors(other, fmt.Errorf("%q: %w: its repository ID is %s, not %s",
				address, ErrOtherLineage, p.refs.Lineage.Short(), n.Lineage.Short()))
		case ctx.Err() != nil:
			return nil, err
		default:
			missed = joinErrors(missed, err)
		}
	}
	if other != nil {
		return nil, fmt.Errorf("%s: %w", nameOf(n), other)
	}
	return nil, fmt.Errorf("%s: %w", nameOf(n), noAnswerError(missed))
}

// noAnswerError returns ErrNoAnswer, joined with the errors of the addresses if missed is not nil.
func noAnswerError(missed error) error {
	if missed == nil {
		return ErrNoAnswer
	}
	return fmt.Errorf("%w: %w", ErrNoAnswer, missed)
}

// joinErrors is like errors.Join, but keeps the message on one line.
func joinErrors(err, next error) error {
	if err == nil {
		return next
	}
	return fmt.Errorf("%w; %w", err, next)
}

// LineageAt returns the common lineage of the repositories at addresses, so that they can be registered under
// a name. It ignores addresses that do not answer. The error wraps ErrOtherLineage if the lineages differ,
// and ErrNoAnswer if no address answers.
func LineageAt(ctx context.Context, opts plumbing.Options, addresses ...string) (object.Hash, error) {
	var lineage object.Hash
	var missed error
	for _, address := range addresses {
		p, err := connect(ctx, opts, address)
		if err != nil {
			if ctx.Err() != nil {
				return object.Hash{}, err
			}
			missed = joinErrors(missed, err)
			continue
		}
		_ = p.remote.Close()
		if !lineage.IsZero() && lineage != p.refs.Lineage {
			return object.Hash{}, hint.With(fmt.Errorf("%q: %w: its repository ID is %s, but the other addresses have %s",
				address, ErrOtherLineage, p.refs.Lineage.Short(), lineage.Short()),
				"give only addresses of the same repository")
		}
		lineage = p.refs.Lineage
	}
	if lineage.IsZero() {
		return lineage, noAnswerError(missed)
	}
	return lineage, nil
}
