package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/ops/explain"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
)

// Proofs are the verbs that make proofs for others, on one repository.
type Proofs struct{ in *plumbing.Repository }

// ProofsOf returns the verbs on a repository.
func ProofsOf(r *plumbing.Repository) Proofs { return Proofs{r} }

// Prove returns a lightclient.Proof, encoded, of what a row was at a revision, or that there was none.
// Where a network runs the repository, or the one that this is a clone of, its delegates vouch for
// the block: the error wraps ErrNoFinality if they have not agreed on it. Otherwise the block's producer
// does.
func (v Proofs) Prove(ctx context.Context, rev, tableName, key string) ([]byte, error) {
	r := v.in
	if err := r.MayRead(tableName); err != nil {
		return nil, err
	}
	b, err := r.Resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	s, err := query.ViewOf(ctx, r, l, b)
	if err != nil {
		return nil, err
	}
	k, comps, err := query.ParseKeyAt(ctx, r, s, tableName, key)
	if err != nil {
		return nil, err
	}
	p := &lightclient.Proof{Table: tableName}
	if p.Key, err = rowkey.Encode(comps...); err != nil {
		return nil, err
	}
	schema, err := rowkey.Schema(tableName)
	if err != nil {
		return nil, err
	}
	if p.State, err = s.Tree.Prove(ctx, k, schema); err != nil {
		return nil, err
	}
	return vouched(ctx, r, l, b, p)
}

// ProveCall returns a lightclient.Proof, encoded, of what a call of a contract has answered and emitted when
// it was run last on the way to a revision. It is vouched for as a row is.
func (v Proofs) ProveCall(ctx context.Context, rev, tx string) ([]byte, error) {
	r := v.in
	if err := r.MayExecute(); err != nil {
		return nil, err
	}
	head, err := r.Resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	id, at, err := explain.DecidedBy(ctx, r, l, head, tx)
	if err != nil {
		return nil, err
	}
	p := &lightclient.Proof{}
	if !at.IsZero() {
		b, err := l.Block(ctx, at)
		if err != nil {
			return nil, err
		}
		err = l.Trace(ctx, b, func(t branch.Traced) error {
			if t.Batch.ID == id.Batch && t.Index == id.Index && t.Told != nil {
				p.Told = &lightclient.ToldProof{Batch: id.Batch, Index: id.Index, Told: t.Told.Encode()}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if p.Told != nil {
			if p.Told.Receipts, err = object.Join(ctx, l.Objects, b.Receipts, object.MaxLargeBytes); err != nil {
				return nil, err
			}
			if p.Told.Body, err = object.Join(ctx, l.Objects, b.Entries, object.MaxLargeBytes); err != nil {
				return nil, err
			}
			return vouched(ctx, r, l, b, p)
		}
	}
	return nil, fmt.Errorf("transaction %s: %w: no call that has answered or emitted anything up to block %s", id, plumbing.ErrNothing, head.ID.Short())
}

// vouched adds to a proof why others should believe the block, and encodes it.
func vouched(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, b branch.Block, p *lightclient.Proof) ([]byte, error) {
	vouchers, isOurs, err := vouchers(ctx, r)
	if err != nil {
		return nil, err
	}
	cited, err := r.Directories.At(ctx, l.Objects, b.Directory)
	if err != nil {
		return nil, err
	}
	err = vouchDelegates(ctx, l.Chain, vouchers, b, p)
	// Where there are none, the owner answers for the blocks, and in a clone for those that were added there.
	alone := cited.Network() == nil && (len(vouchers) == 0 || !isOurs && cited.Genesis == l.Directory.Genesis)
	if errors.Is(err, finality.ErrNoFinality) && alone {
		err = vouchOwner(ctx, r, l, cited, b, p)
	}
	if err != nil {
		return nil, err
	}
	return p.Encode(), nil
}

// vouchers returns the newest record of the network that runs this repository, or those of its
// remotes' networks; none if there are none.
func vouchers(ctx context.Context, r *plumbing.Repository) (all []*lightclient.Finality, isOurs bool, err error) {
	own, err := finality.Newest(ctx, r)
	if err != nil {
		return nil, false, err
	}
	if own != nil {
		return []*lightclient.Finality{own}, true, nil
	}
	c, err := plumbing.ReadConfig(r.FS)
	if err != nil {
		return nil, false, err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Remotes)) {
		f, err := finality.Read(r.FS, AttestedFile(name))
		if err != nil {
			return nil, false, err
		}
		if f != nil {
			all = append(all, f)
		}
	}
	return all, false, nil
}

// vouchDelegates looks for the way from a tree that delegates have agreed on to a block.
func vouchDelegates(ctx context.Context, chain branch.Chain, vouchers []*lightclient.Finality, to branch.Block, p *lightclient.Proof) error {
	for _, f := range vouchers {
		heads := map[ref.Name]object.Hash{}
		for t := range f.Tree.Tags() {
			heads[t.Name] = t.Block
		}
		for b := range f.Tree.Branches() {
			heads[b.Name] = b.Head
		}
		names := slices.Sorted(maps.Keys(heads))
		for _, name := range append([]ref.Name{f.Tree.Default}, names...) {
			headers, err := wayBack(ctx, chain, heads[name], to)
			if err != nil {
				return err
			}
			if headers != nil {
				p.Finality, p.Name, p.Headers = f.WithoutTree(), name, headers
				p.Place, _ = f.Tree.Place(name)
				return nil
			}
		}
	}
	return fmt.Errorf("block %s at height %d: %w, as far as is known here", to.ID.Short(), to.Height, finality.ErrNoFinality)
}

// wayBack returns the headers from a head down to a block, nil if none leads there. A clone may
// lack the head.
func wayBack(ctx context.Context, chain branch.Chain, head object.Hash, to branch.Block) ([][]byte, error) {
	var headers [][]byte
	for id := head; len(headers) < lightclient.MaxHeaders; {
		raw, err := chain.Objects.Get(ctx, id)
		if errors.Is(err, store.ErrNotFound) && id == head {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		headers = append(headers, raw)
		if id == to.ID {
			return headers, nil
		}
		h, err := object.DecodeHeader(raw)
		if err != nil {
			return nil, err
		}
		if h.Height <= to.Height {
			return nil, nil
		}
		id = h.Parent
	}
	return nil, nil
}

// vouchOwner adds the word of the owner in whose repository a block was made.
func vouchOwner(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, d *directory.Directory, b branch.Block, p *lightclient.Proof) (err error) {
	o := &lightclient.Ownership{}
	if o.Genesis, err = l.Objects.Get(ctx, d.Genesis); err != nil {
		return err
	}
	if o.GenesisSeal, err = l.Chain.Seal(ctx, d.Genesis); err != nil {
		return err
	}
	if o.Seal, err = l.Chain.Seal(ctx, b.ID); err != nil {
		return err
	}
	raw, err := l.Objects.Get(ctx, b.ID)
	if err != nil {
		return err
	}
	p.Owner, p.Headers = o, [][]byte{raw}
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	for _, at := range branches {
		for _, root := range [...]object.Hash{at.Root, {}} { // none for a branch that began with a block of its own
			if at.ID == b.Branch && at.ID == object.BranchID(d.Genesis, root, string(at.Name), at.Nonce) {
				p.Name, o.Root, o.Nonce = at.Name, root, at.Nonce
			}
		}
	}
	return nil
}

// Checkpoint returns the log of final blocks as a note that the caller's identity signs (see
// lightclient.SignCheckpoint): of the network that runs this repository, or its first remote that has
// one. With the size of an earlier one, which may be 0, it is a lightclient.Request. The error wraps
// ErrNoFinality if there is no network.
func (v Proofs) Checkpoint(ctx context.Context, since uint64) ([]byte, error) {
	r := v.in
	vouchers, _, err := vouchers(ctx, r)
	if err != nil {
		return nil, err
	}
	if len(vouchers) == 0 {
		return nil, fmt.Errorf("checkpoint: %w", finality.ErrNoFinality)
	}
	s, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return nil, err
	}
	f := vouchers[0]
	q := &lightclient.Request{Size: since}
	if q.Checkpoint, err = lightclient.SignCheckpoint(f, s.Private); err != nil || since == 0 {
		return q.Encode(), err
	}
	if since > f.Height() {
		return nil, fmt.Errorf("checkpoint of %d blocks: %w: %d are final here", since, finality.ErrNoFinality, f.Height())
	}
	c, err := finality.ProveConsistency(ctx, r, since, f.Height())
	q.Path = c.Path
	return q.Encode(), err
}
