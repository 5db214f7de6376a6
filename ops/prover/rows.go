package prover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ProofRequest asks for the proof of a row, of a range of rows or of a call.
type ProofRequest struct {
	Rev   string
	Tx    string // the transaction of a call to prove; Table is then empty
	Table string
	Key   string
	// IsRange asks for all rows from the key First to the key Last, in place of Key. Either may be empty.
	IsRange     bool
	First, Last string
	// WithNeighbours proves the rows by nodes of the state, which hold other rows too. Otherwise the caller
	// signs the rows themselves, and must be able to vouch for the block, as its owner or as a delegate.
	WithNeighbours bool `json:",omitempty"`
	// IsStatement accepts signed rows that still need the signatures of other delegates; see SignProof.
	IsStatement bool
	// Since, if not nil, is the height up to which a linked ledger has verified this ledger's blocks. The
	// proof then includes the headers which show that its block descends from the block at that height.
	Since *uint64
}

// MakeProof returns an encoded lightclient.Proof of rows or their absence at a revision, or of the result and
// events of a call, from its last execution in that revision's history. If a network runs the repository or
// its upstream, the delegates vouch for the block, and the error wraps finality.ErrNoFinality if it is not
// final. Otherwise the block's producer vouches for it.
func (v Proofs) MakeProof(ctx context.Context, req ProofRequest) ([]byte, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	prove := v.proveRows
	if req.Tx != "" {
		prove = v.proveCall
	}
	p, b, err := prove(ctx, l, req)
	if err != nil {
		return nil, err
	}

	if err := vouch(ctx, v.repo, l, b, p); err != nil {
		return nil, err
	}
	if req.Since != nil && *req.Since < b.Height {
		if p.Trail, _, err = link.FindTrail(ctx, l.Objects.Get, b.Header, *req.Since); err != nil {
			return nil, err
		}
	}
	if p.Statement == nil {
		return p.Encode(), nil
	}

	err = v.sign(ctx, l, b, p)
	if errors.Is(err, plumbing.ErrNotPermitted) {
		return nil, hint.With(err, "ask the repository's owner, or in a network a delegate, to run this command"+orNeighbours)
	}
	if err != nil {
		return nil, err
	}
	if quorum := p.Signers().Quorum; len(p.Statement.Signed) < quorum && !req.IsStatement {
		return nil, hint.With(fmt.Errorf("%w: a proof without other rows needs the signatures of %d delegates", plumbing.ErrNotPermitted, quorum),
			"add --statement, and have the others run aergo prove --sign FILE -o FILE"+orNeighbours)
	}
	return p.Encode(), nil
}

const orNeighbours = "; or add --neighbours, if the reader may see other rows"

// proveRows returns the proof of a row or a range, and the block that it is about. The proof does not
// authenticate the block yet; see vouch.
func (v Proofs) proveRows(ctx context.Context, l *branch.Ledger, req ProofRequest) (p *lightclient.Proof, b branch.Block, err error) {
	if err := query.CheckCanRead(ctx, v.repo, req.Table, req.Rev); err != nil {
		return nil, b, err
	}
	if b, err = v.repo.Resolve(ctx, req.Rev); err != nil {
		return nil, b, err
	}
	s, err := query.ViewOf(ctx, v.repo, l, b)
	if err != nil {
		return nil, b, err
	}
	p = &lightclient.Proof{}
	if p.Table, err = s.TableID(ctx, req.Table); err != nil {
		return nil, b, err
	}

	rows, err := v.selectRows(ctx, s, p, req)
	if err != nil {
		return nil, b, err
	}
	tree := s.Tree
	if req.IsStatement || !req.WithNeighbours {
		p.Statement = &lightclient.Statement{KeyRange: rows}
		if tree, err = copyRows(ctx, tree, p.Table, rows); err != nil {
			return nil, b, err
		}
	}

	if req.IsRange {
		p.State, err = link.ProveRange(ctx, tree, p.Table, rows)
		return p, b, err
	}
	schema, err := rowkey.Schema(p.Table)
	if err == nil {
		p.State, err = tree.Prove(ctx, rowkey.RowFromEncoded(p.Table, p.Key), schema)
	}
	return p, b, err
}

// selectRows sets the key or the range of p from req, and returns the selected keys as a range.
func (v Proofs) selectRows(ctx context.Context, s query.Snapshot, p *lightclient.Proof, req ProofRequest) (link.Range, error) {
	if !req.IsRange {
		_, comps, err := query.ParseKeyAt(ctx, s, p.Table, req.Key)
		if err == nil {
			p.Key, err = rowkey.Encode(comps...)
		}
		return lightclient.RangeOfKey(p.Key), err
	}

	types, err := s.Schemas(ctx).KeyTypes(p.Table)
	if err == nil && len(types) == 0 {
		err = query.CheckTable(ctx, s.Tree, p.Table)
	}
	if err != nil {
		return link.Range{}, err
	}
	rows, err := link.ParseRange(req.First, req.Last, types)
	p.Range = &rows
	return rows, err
}

// copyRows returns a tree in memory that has only a table's schema and its rows in a range.
func copyRows(ctx context.Context, from state.Tree, table string, rows link.Range) (state.Tree, error) {
	schemaKey, err := rowkey.Schema(table)
	if err != nil {
		return from, err
	}
	var edits []state.Edit
	size := 0
	add := func(k, data []byte) error {
		edits = append(edits, state.Edit{Key: bytes.Clone(k), Value: append([]byte{}, data...)})
		size += len(k) + len(data)
		if size > state.MaxProofBytes {
			return fmt.Errorf("proof: %w of %d bytes", state.ErrTooLarge, state.MaxProofBytes)
		}
		return nil
	}
	if err := from.Range(ctx, schemaKey, append(slices.Clip(schemaKey), 0), add); err != nil {
		return from, err
	}
	first, end := rows.StateKeys(table)
	if err := from.Range(ctx, first, end, add); err != nil {
		return from, err
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })

	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	if err != nil {
		return from, err
	}
	return state.New(nodes, root).Update(ctx, nodes, edits, 1)
}

// sign adds the caller's signature to p.Statement, in which signers vouch for the rows that p shows at the
// block b.
func (v Proofs) sign(ctx context.Context, l *branch.Ledger, b branch.Block, p *lightclient.Proof) error {
	s, err := v.repo.Signer(ctx, v.repo.Opts.Identity)
	if err != nil {
		return err
	}
	cited, err := v.repo.Directories.At(ctx, l.Objects, b.Directory)
	if err != nil {
		return err
	}

	switch caller := s.Private.Public(); {
	case slices.Contains(p.Signers().Keys, caller):
	case p.Owner != nil && len(p.Statement.Signed) == 0 && caller == cited.Owner.Key:
		// A user with write permission made the block, as happens in a shared folder. Verifiers know only the
		// owner's key, so the owner signs the block too.
		p.Owner.Seal = s.Private.Sign(key.DomainBlock, b.Lineage, b.ID)
	default:
		return hint.With(fmt.Errorf("%w: %s does not vouch for this commit, and so cannot sign its rows", plumbing.ErrNotPermitted, s.Identity.Name),
			"ask the repository's owner, or in a network a delegate, to run this command")
	}
	p.Statement.Sign(p.Subject(), s.Private)
	return nil
}

// SignProof returns an encoded lightclient.Proof with the caller's signature added to its statement. The
// error wraps lightclient.ErrUnproven unless the repository has exactly these rows in that block.
func (v Proofs) SignProof(ctx context.Context, proof []byte) ([]byte, error) {
	p, err := lightclient.DecodeProof(proof)
	if err != nil {
		return nil, err
	}
	if p.Statement == nil {
		return nil, hint.With(fmt.Errorf("%w: the proof has no statement to sign", plumbing.ErrNothing),
			"make one with aergo prove --statement REV TABLE KEY -o FILE")
	}
	if err := v.repo.CheckCanRead(p.Table); err != nil {
		return nil, err
	}
	// A stored block is not necessarily valid. Accept the block that the proof names only if this repository
	// could make a proof for that block itself.
	l, b, err := v.repo.LedgerAndBlock(ctx, object.Sum(p.Headers[len(p.Headers)-1]))
	if err != nil {
		return nil, err
	}
	if err := vouch(ctx, v.repo, l, b, &lightclient.Proof{}); err != nil {
		return nil, err
	}
	own, err := copyRows(ctx, l.State(b), p.Table, p.Statement.KeyRange)
	if err != nil {
		return nil, err
	}
	if own.Root() != p.State.Root() {
		return nil, hint.With(fmt.Errorf("%w: commit %s has other rows in %s", lightclient.ErrUnproven, b.ID.Short(), p.Table),
			"do not sign this statement; ask its sender for a new one")
	}

	if err := v.sign(ctx, l, b, p); err != nil {
		return nil, err
	}
	return p.Encode(), nil
}
