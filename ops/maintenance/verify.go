package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// VerifyRequest selects the history to verify.
type VerifyRequest struct {
	All bool   // verify the history of all branches, tags and remote branches
	Rev string // otherwise verify this revision's history; empty for HEAD
}

// VerifyResult counts the blocks, transactions and signatures that a Verify has found valid.
type VerifyResult struct {
	Blocks       uint64 // blocks that were executed again
	Foreign      uint64 // blocks of other repositories: only hashes, links and signatures checked
	Transactions uint64
	Signatures   uint64 // signatures of blocks, batches, orders and tags
	Excluded     uint64
	Tags         uint64
	Beyond       uint64 // blocks before a shallow clone's boundary: only headers checked
	Erased       uint64 // blocks that were made with erased values
	Proved       uint64 // blocks of a filtered clone: rows checked by proof, not executed
}

// UnexecutedFile exists in a repository's folder while a clone has blocks that it accepted without executing
// them.
const UnexecutedFile = plumbing.UnexecutedFile

// Verify executes every block again, once each and ancestors first, and checks signatures, rights, orders,
// verdicts and roots. Foreign blocks that were merged in are executed by the rules of their own Directory
// where possible. Verify stops at the first fault: the error names the block and wraps branch.ErrInvalid or
// store.ErrCorrupt.
//
// A shallow clone is executed from its boundary, whose states are trusted if they match the headers. In a
// filtered clone nothing is executed: the rows are only checked against the headers.
func (v Service) Verify(ctx context.Context, req VerifyRequest) (VerifyResult, error) {
	r := v.repo
	run := verification{repo: r}
	l, err := r.Ledger(ctx)
	if err != nil {
		return run.out, err
	}
	r.RefreshErasures(ctx)
	r.Store.Forget() // drop caches, so that the data on disk is verified
	heads, err := run.startBlocks(ctx, req)
	if err != nil {
		return run.out, err
	}
	unexecuted, err := r.Unexecuted()
	if err != nil {
		return run.out, err
	}
	if unexecuted != nil { // the first Verify executes all blocks that the clone took on trust
		all, err := walk.Heads(ctx, r)
		if err != nil {
			return run.out, err
		}
		heads = append(heads, all...)
	}
	ids, err := walk.Ancestors(ctx, l.Chain, heads)
	if err != nil {
		return run.out, err
	}
	counting, step := withVerifyProgress(ctx, r, r.WithoutIndexes(l), ids)
	run.validator = walk.NewFullValidator(counting)
	if err := run.setLimits(ctx); err != nil {
		return run.out, err
	}
	err = run.validator.CheckAll(ctx, ids, func(b walk.ClassifiedBlock) error {
		step()
		return run.countBlock(ctx, b)
	})
	if err != nil {
		return run.out, walk.WrapUnexecuted(ctx, unexecuted, err)
	}
	if err := checkProtectedHeads(ctx, r, l); err != nil {
		return run.out, err
	}
	if err := checkErasures(ctx, r, l, ids, heads); err != nil {
		return run.out, err
	}
	return run.out, walk.MarkExecuted(ctx, r, ids)
}

// checkErasures checks the signers of the erasures, and says which of the verified blocks rest on their
// signatures instead of on those of the authors.
func checkErasures(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, verified, heads []object.Hash) error {
	all, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return err
	}
	for _, e := range erasure.Join(all) {
		if err := erase.AuthorizeStored(ctx, r, l, e); err != nil {
			return fmt.Errorf("tag %s: %w", e.Name, err)
		}

		listed, count := erasure.SetOf(e), 0
		for _, id := range verified {
			if listed.Of(id) != nil {
				count++
			}
		}
		replacesHead := slices.ContainsFunc(heads, func(id object.Hash) bool {
			head, err := l.Block(ctx, id)
			return err == nil && listed.Resolve(head.Header.State) != head.Header.State
		})
		if count == 0 && !replacesHead {
			continue
		}
		line := fmt.Sprintf("%s's erasure %s vouches for %d of the commits", e.Tagger.Name, e.Name, count)
		if replacesHead {
			line += ", and has replaced the rows of a head"
		}
		if !erase.IsConfirmed(ctx, r, l, e) {
			line += "; it is " + erase.DescribeUnconfirmed(e)
		}
		r.Opts.Note(line)
	}
	return nil
}

// Progress is counted in transactions if a history has at most fewBlocks blocks and at least manyTransactions
// transactions. Counted in blocks, it would seem stuck.
const (
	fewBlocks        = 1000
	manyTransactions = 1 << 16
)

// withVerifyProgress returns a ledger to execute the blocks with, and a function to call after each block. If
// there are few blocks with many transactions, the ledger reports the progress in transactions. Otherwise the
// function reports it in blocks.
func withVerifyProgress(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, ids []object.Hash) (*branch.Ledger, func()) {
	transactions := uint64(0)
	if len(ids) <= fewBlocks && r.Capabilities().WholeHistory {
		for _, id := range ids {
			transactions += transactionsIn(ctx, l, id)
		}
	}
	if transactions < manyTransactions {
		return l, r.CountProgress("verifying", len(ids))
	}
	return r.WithProgress(l, "replaying", transactions), func() {}
}

// transactionsIn returns the number of transactions in a block, or 0 if the block cannot be read. Reporting
// an unreadable block is left to the validator.
func transactionsIn(ctx context.Context, l *branch.Ledger, id object.Hash) uint64 {
	body, err := l.BodyOf(ctx, id)
	if err != nil {
		return 0
	}
	return body.Transactions()
}

// checkProtectedHeads checks that the head of each protected branch was made under the branch's rules. The
// branches of remotes are checked when they are fetched.
func checkProtectedHeads(ctx context.Context, r *plumbing.Repository, l *branch.Ledger) error {
	for _, rule := range l.Directory.Protections() {
		b, err := r.Refs.Branch(ctx, ref.Name(rule.Branch))
		if errors.Is(err, ref.ErrNotFound) { // a bundle may omit the branch
			continue
		}
		if err == nil {
			err = l.ProtectionChecker().CheckAdvertised(ctx, l.Directory, rule.Branch, b.ID, b.Head)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// verification holds the state of one call of Verify.
type verification struct {
	repo      *plumbing.Repository
	validator *walk.Validator
	out       VerifyResult
	nodes     walk.HashSet // state nodes that have already been read
}

// setLimits tells the validator which blocks a partial clone cannot execute.
func (v *verification) setLimits(ctx context.Context) error {
	v.nodes = walk.HashSet{}
	v.validator.ByProof = v.repo.IsFiltered()
	if v.repo.Boundary() == nil {
		return nil
	}
	complete, err := walk.WholeBlocks(ctx, v.repo)
	v.validator.HeadersOnly = func(id object.Hash) bool { return !complete[id] }
	return err
}

// startBlocks returns the blocks from which to begin, and checks the tags if all refs are to be verified.
func (v *verification) startBlocks(ctx context.Context, req VerifyRequest) ([]object.Hash, error) {
	if !req.All {
		b, err := v.repo.Resolve(ctx, req.Rev)
		return []object.Hash{b.ID}, err
	}
	heads, err := walk.Heads(ctx, v.repo)
	if err != nil {
		return nil, err
	}
	tags, err := v.repo.Refs.Tags(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range tags {
		if err := v.checkTag(ctx, t); err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
	}
	return heads, nil
}

func (v *verification) checkTag(ctx context.Context, t ref.Tag) error {
	if t.Object.IsZero() {
		return nil
	}
	l := v.repo.Loaded()
	data, err := l.Objects.Get(ctx, t.Object)
	if err != nil {
		return err
	}
	// Apply the same checks as to a fetched tag.
	if err := remote.CheckSeal(ctx, l, object.KindTag, t.Object, data); err != nil {
		return err
	}
	record, err := object.DecodeTag(data)
	if err != nil {
		return err
	}
	if record.Name != string(t.Name) || record.Block != t.Block {
		return fmt.Errorf("%w: its signed record is for %q at %s", branch.FaultTag, record.Name, record.Block.Short())
	}
	v.out.Tags++
	v.out.Signatures++
	return nil
}

// countBlock counts a block that has been checked.
func (v *verification) countBlock(ctx context.Context, b walk.ClassifiedBlock) error {
	switch {
	case b.Branch.IsZero():
		v.out.Signatures++
		return nil
	case v.validator.HeadersOnly != nil && v.validator.HeadersOnly(b.ID):
		v.out.Beyond++
		return v.checkHeader(ctx, b)
	case v.validator.ByProof:
		v.out.Proved++
		if err := v.checkHeader(ctx, b); err != nil {
			return err
		}
		v.countBody(b.Body)
		v.out.Signatures-- // countBody has counted the header's signature again
		return v.checkRows(ctx, b)
	case v.repo.Erasures().Of(b.ID) != nil:
		v.out.Erased++
	case b.Own || v.isValidElsewhere(ctx, b):
		v.out.Blocks++
	default:
		v.out.Foreign++
	}
	v.countBody(b.Body)
	return nil
}

// checkHeader checks the signature of a block that is not executed.
func (v *verification) checkHeader(ctx context.Context, b walk.ClassifiedBlock) error {
	l := v.validator.Ledger
	data, err := l.Objects.Get(ctx, b.ID)
	if err != nil {
		return err
	}
	if err := remote.CheckSeal(ctx, l, object.KindHeader, b.ID, data); err != nil {
		return walk.WithBlock(b.Block, err)
	}
	v.out.Signatures++
	return nil
}

// checkRows reads the nodes that a filtered clone has of a block's state and verdict tree, and so verifies
// their hashes up to the roots in the header.
func (v *verification) checkRows(ctx context.Context, b walk.ClassifiedBlock) error {
	objects := v.validator.Ledger.Objects
	c := walk.Walker{From: objects, Rows: v.repo.Partial().Rows(), Known: v.nodes.Has}
	c.Found = func(ctx context.Context, _ object.Kind, h object.Hash) error {
		v.nodes[h] = struct{}{}
		_, err := objects.Get(ctx, h)
		return err
	}
	return walk.WithBlock(b.Block, c.States(ctx, b.Block))
}

// isValidElsewhere reports whether a block that another repository made is valid under that repository's
// Directory. The validity of this repository does not depend on the answer, since the merge that brought the
// block executed its transactions again.
func (v *verification) isValidElsewhere(ctx context.Context, b walk.ClassifiedBlock) bool {
	l := *v.validator.Ledger
	l.Directory = b.Origin
	return l.Validate(ctx, b.Block) == nil
}

func (v *verification) countBody(body *object.Body) {
	batches := map[object.Hash]bool{}
	for i := range body.Entries {
		batches[body.Entries[i].Batch] = true
		v.out.Excluded += uint64(len(body.Entries[i].Excluded))
	}
	v.out.Transactions += body.Transactions()
	v.out.Signatures += uint64(1 + len(batches) + len(body.Orders))
}
