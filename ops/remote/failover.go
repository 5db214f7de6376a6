package remote

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// All nodes of a network have the same final blocks, so a clone need not depend on the one that it was cloned
// from. It knows the other delegates from their Directory, whose addresses name each daemon's key.

var errBehind = errors.New("the remote's node is behind")

// openNode opens a remote. If that is a node of a network, and is down or behind, it tries the other
// delegates. If none does better, the result is that of the remote's own address.
func openNode(ctx context.Context, r *plumbing.Repository, name ref.Name, url string) (exchange.Remote, error) {
	var known *lightclient.Finality
	var others []delegateAddress
	if name != "" && strings.Contains(url, "://") {
		known, _ = finality.Read(r.FS, AttestedFile(name)) // a fetch reports the damage
		others = slices.DeleteFunc(otherDelegates(ctx, r, name, known), func(at delegateAddress) bool { return sameDaemon(at.address, url) })
	}
	first, firstErr := openRemote(ctx, r.Opts, url)
	if len(others) == 0 {
		return first, firstErr
	}

	why := firstErr
	if why == nil {
		why = checkCurrent(ctx, first, known)
		if why == nil {
			return first, nil
		}
		_ = first.Close() // connections share the folder for downloads
	}
	for _, at := range others {
		other, err := openRemote(ctx, r.Opts, at.address)
		if err != nil {
			continue
		}
		if checkCurrent(ctx, other, known) == nil {
			r.Opts.Note(why.Error() + "; using the node of " + at.name)
			return other, nil
		}
		_ = other.Close()
	}
	if firstErr != nil {
		return nil, firstErr
	}
	return openRemote(ctx, r.Opts, url)
}

// delegateAddress is one address of a delegate's node.
type delegateAddress struct{ name, address string }

// otherDelegates returns the addresses of the candidates in the network that runs a remote, the delegates
// first. known is the last proof that the remote has presented, and may be nil.
func otherDelegates(ctx context.Context, r *plumbing.Repository, name ref.Name, known *lightclient.Finality) (all []delegateAddress) {
	l, err := r.Ledger(ctx)
	if err != nil || name != DefaultName && known == nil {
		return nil
	}
	var d *directory.Directory
	if name == DefaultName {
		d = l.Directory.Source()
	}
	var sitting []string
	if known != nil && known.Tree != nil {
		if certified, err := l.DirectoryAt(ctx, known.Tree.Service); err == nil { // garbage collection may have removed it
			d = certified
		}
	}
	if d == nil || d.Network() == nil {
		return nil
	}
	if known != nil {
		sitting = d.NamesOf(known.Last.Keys)
	}

	for _, wantsSitting := range []bool{true, false} {
		for _, c := range d.Candidates() {
			who := d.Identity(c.Name)
			if c.Resigned || who.Key == (directory.Key{}) || slices.Contains(sitting, c.Name) != wantsSitting {
				continue
			}
			for _, address := range who.Addresses {
				if strings.HasPrefix(address, "aergo://") {
					all = append(all, delegateAddress{c.Name, address})
				}
			}
		}
	}
	return all
}

// sameDaemon reports whether an address from the Directory ends with the host and repository of a URL.
func sameDaemon(address, url string) bool {
	return address == url || strings.HasSuffix(address, "@"+strings.TrimPrefix(url, "aergo://"))
}

// checkCurrent fails if a node says that it is behind, or proves less than the clone has seen.
func checkCurrent(ctx context.Context, node exchange.Remote, known *lightclient.Finality) error {
	got, err := requestAttestation(ctx, node, finality.AttestRequest{Changes: math.MaxInt64})
	if err != nil || known == nil {
		return err
	}
	if got.Finality == nil || got.Finality.Height() < known.Height() && !isRefounded(known, got.Finality) {
		return errBehind
	}
	return nil
}
