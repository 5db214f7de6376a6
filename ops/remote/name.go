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
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

var (
	// ErrNoName says that a network knows no repository by a name. UnknownNameError says which it
	// knows.
	ErrNoName = problem.New("repo.no-name", "the network knows no repository by this name")
	// ErrNoAnswer says that no address of a named repository answers.
	ErrNoAnswer = problem.New("repo.no-answer", "none of its addresses answers")
	// ErrOtherLineage says that another repository answers at the address of a named one.
	ErrOtherLineage = problem.New("repo.other-lineage", "another repository answers at this address")
)

// UnknownNameError is ErrNoName with the names that the network knows.
type UnknownNameError struct {
	Name  string   // as it was asked for
	Known []string // as IDENTITY/NAME, ascending
}

// Error implements error.
func (e *UnknownNameError) Error() string { return fmt.Sprintf("%q: %v", e.Name, ErrNoName) }

// Is makes errors.Is(err, ErrNoName) true.
func (e *UnknownNameError) Is(target error) bool { return target == ErrNoName }

// Resolved is the repository to which a network resolves a name.
type Resolved struct {
	directory.Name
	// Certified says that the network's delegates vouch for it. Otherwise it is newer than their last
	// certificate, and only the node that was asked says so.
	Certified bool
}

// ResolveName asks a network, by the path or the address of its repository, to look up IDENTITY/NAME. Only
// the network's Directory is transferred, into scratch: see OpenDirectory.
//
// The error wraps ErrNoName, directory.ErrNoNetwork if no network runs the repository, or
// lightclient.ErrSplit if its Directory does not descend from the certified one.
func ResolveName(ctx context.Context, scratch billy.Filesystem, opts plumbing.Options, network, name string) (_ Resolved, err error) {
	d, err := OpenDirectory(ctx, scratch, opts, network)
	if err != nil {
		return Resolved{}, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if d.Newest.Network() == nil {
		return Resolved{}, fmt.Errorf("%q: %w", network, directory.ErrNoNetwork)
	}
	identity, short, _ := strings.Cut(name, "/")
	found, known := d.Newest.Name(identity, short)
	if !known {
		unknown := &UnknownNameError{Name: name}
		for _, n := range d.Newest.Names() {
			unknown.Known = append(unknown.Known, nameOf(&n))
		}
		return Resolved{}, unknown
	}
	out := Resolved{Name: found}
	if d.Certified != nil {
		then, known := d.Certified.Name(identity, short)
		out.Certified = known && found.Equal(then)
	}
	return out, nil
}

func nameOf(n *directory.Name) string { return n.Identity + "/" + n.Name }

// peer is an open remote with its Finality and its refs.
type peer struct {
	address string
	from    exchange.Remote // closed by the caller of connect
	shown   finality.Attestation
	refs    exchange.RemoteRefs
}

// connect opens the repository at a path or an address, and asks for its refs.
func connect(ctx context.Context, opts plumbing.Options, address string) (*peer, error) {
	other, err := openRemote(ctx, opts, address)
	if err != nil {
		return nil, err
	}
	m := &peer{address: address, from: other}
	if err := m.ask(ctx); err != nil {
		_ = other.Close()
		return nil, err
	}
	return m, nil
}

// ask gets the current Finality and refs.
func (m *peer) ask(ctx context.Context) (err error) {
	if m.shown, err = askAttestation(ctx, m.from, finality.AttestRequest{}); err != nil { // before the refs: see attest
		return err
	}
	if m.refs, err = m.from.Refs(ctx); err != nil {
		return fmt.Errorf("remote: %w", err)
	}
	return nil
}

// certified returns the newest Directory that the network's delegates have certified, nil for none.
// The newest one that is shown has to descend from it. The ledger has all of it.
func (m *peer) certified(ctx context.Context, l *branch.Ledger, newest *directory.Directory) (*directory.Directory, error) {
	if m.shown.Finality == nil {
		return nil, nil
	}
	trust, err := founders(ctx, l, newest)
	if err != nil {
		return nil, err
	}
	shown, err := verifyAttested("", m.shown.Finality, trust)
	if err != nil {
		return nil, err
	}
	split := fmt.Errorf("remote: %w: the delegates have certified block %s of the Directory, and the remote shows block %s, which does not descend from it",
		lightclient.ErrSplit, shown.final.Tree.Service.Short(), newest.ID.Short())
	final, err := l.Block(ctx, shown.final.Tree.Service)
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

// connectNamed opens a named repository at the first of its addresses where one of its
// lineage answers. The error wraps ErrOtherLineage, or ErrNoAnswer if nobody answers.
func connectNamed(ctx context.Context, opts plumbing.Options, n *directory.Name) (*peer, error) {
	var missed, other error
	for _, address := range n.Addresses {
		m, err := connect(ctx, opts, address)
		switch {
		case err == nil && (n.Lineage.IsZero() || m.refs.Lineage == n.Lineage):
			return m, nil
		case err == nil:
			_ = m.from.Close()
			other = joinErrors(other, fmt.Errorf("%q: %w: its lineage is %s, not %s", address, ErrOtherLineage, m.refs.Lineage.Short(), n.Lineage.Short()))
		case ctx.Err() != nil:
			return nil, err
		default:
			missed = joinErrors(missed, err)
		}
	}
	if other != nil {
		return nil, fmt.Errorf("%s: %w", nameOf(n), other)
	}
	return nil, fmt.Errorf("%s: %w", nameOf(n), unanswered(missed))
}

// unanswered is ErrNoAnswer with what each address has said instead, nil if there is none.
func unanswered(missed error) error {
	if missed == nil {
		return ErrNoAnswer
	}
	return fmt.Errorf("%w: %w", ErrNoAnswer, missed)
}

// joinErrors joins errors on one line.
func joinErrors(err, next error) error {
	if err == nil {
		return next
	}
	return fmt.Errorf("%w; %w", err, next)
}

// LineageAt asks the repositories at some addresses for their lineage, so that they can be given a
// name. The error wraps ErrOtherLineage if they are not one repository, and ErrNoAnswer if none
// answers; that some do not is no error.
func LineageAt(ctx context.Context, opts plumbing.Options, addresses ...string) (object.Hash, error) {
	var lineage object.Hash
	var missed error
	for _, address := range addresses {
		m, err := connect(ctx, opts, address)
		if err != nil {
			if ctx.Err() != nil {
				return object.Hash{}, err
			}
			missed = joinErrors(missed, err)
			continue
		}
		_ = m.from.Close()
		if !lineage.IsZero() && lineage != m.refs.Lineage {
			return object.Hash{}, fmt.Errorf("%q: %w: its lineage is %s, that of the others %s", address, ErrOtherLineage, m.refs.Lineage.Short(), lineage.Short())
		}
		lineage = m.refs.Lineage
	}
	if lineage.IsZero() {
		return lineage, unanswered(missed)
	}
	return lineage, nil
}
