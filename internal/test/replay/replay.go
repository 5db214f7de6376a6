package replay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
)

// ErrDiffers is wrapped by the errors for a repository whose state differs from the history.
var ErrDiffers = errors.New("state differs from the history's")

// player replays one history.
type player struct {
	reader
	history          *History
	report           *Report
	blocks           []object.Hash      // the block of each replayed commit
	tips             map[int]ref.Name   // by commit, the branch that still has it as its head
	unplayedChildren []int              // by commit
	found            []map[string]Facts // the repository's tables at each replayed commit
	current          ref.Name           // the checked-out branch
	// disputed is set once a merge has excluded a transaction.
	disputed bool
}

// Run replays a history in a new repository that has the keys of its authors (see NewRepository). It stops
// with ErrDiffers at the first commit whose tables differ from the history. Even after an error, the report
// covers the commits replayed so far.
func Run(ctx context.Context, r *repo.Repo, h *History) (*Report, error) {
	p := &player{
		reader: reader{r}, history: h, report: &Report{Name: h.Name}, tips: map[int]ref.Name{},
		unplayedChildren: make([]int, len(h.Commits)), current: repo.DefaultBranch,
	}
	for i := range h.Commits {
		for _, parent := range h.Commits[i].Parents {
			p.unplayedChildren[parent]++
		}
	}
	for i := range h.Commits {
		if err := p.play(ctx, i); err != nil {
			return p.report, fmt.Errorf("commit %d (%.8s): %w", i, h.Commits[i].ID, err)
		}
	}
	return p.report, p.checkFinal(ctx)
}

// play replays commit i and checks the result.
func (p *player) play(ctx context.Context, i int) error {
	c := &p.history.Commits[i]
	before, err := p.checkoutParent(ctx, i)
	if err != nil {
		return err
	}
	var after object.Hash
	if len(c.Parents) == 2 {
		after, err = p.merge(ctx, i, before)
	} else {
		after, err = p.commit(ctx, i, before, false)
	}
	if err != nil {
		return err
	}
	p.blocks = append(p.blocks, after)
	p.tips[i] = p.current
	p.report.Commits++
	p.report.Head = after
	if err := p.check(ctx, i, before); err != nil {
		return err
	}
	return p.deleteFinishedBranches(ctx, c.Parents)
}

// checkoutParent checks out a branch whose head is the first parent of commit i, and returns that head. It
// reuses the parent's branch if no other child has advanced it, and otherwise creates a branch.
func (p *player) checkoutParent(ctx context.Context, i int) (object.Hash, error) {
	c := &p.history.Commits[i]
	if len(c.Parents) == 0 {
		b, err := p.repo.Resolve(ctx, "HEAD")
		return b.ID, err
	}
	parent := c.Parents[0]
	name, free := p.tips[parent]
	if !free {
		name = ref.Name(fmt.Sprintf("c%d", i))
		_, err := p.repo.CheckoutNew(ctx, name, p.blocks[parent].String())
		p.current = name
		p.report.Branches++
		return p.blocks[parent], err
	}
	delete(p.tips, parent)
	if name != p.current {
		if _, err := p.repo.Checkout(ctx, name); err != nil {
			return object.Hash{}, err
		}
		p.current = name
	}
	return p.blocks[parent], nil
}

// commit commits the rows of commit i that differ from head, in the name of its author, and returns the new
// head. byHand means that head is the result of an automatic merge, so the differences are manual changes.
func (p *player) commit(ctx context.Context, i int, head object.Hash, byHand bool) (object.Hash, error) {
	c := &p.history.Commits[i]
	var steps []table.Spec
	var edits []string
	for _, ch := range c.Changes {
		for _, want := range ch.rows() {
			now, err := p.row(ctx, ch.Table, want.Key, head)
			if err != nil {
				return head, err
			}
			if s, differs := ch.Table.step(&now, &want); differs {
				steps, edits = append(steps, s), append(edits, describeEdit(ch.Table, &now, &want))
			}
		}
	}
	if byHand {
		undone, undoings, err := p.undoMergeChanges(ctx, i, head)
		if err != nil {
			return head, err
		}
		steps = append(steps, undone...)
		if len(steps) == 0 {
			return head, nil
		}
		p.report.Merges[len(p.report.Merges)-1].HandEdits = append(edits, undoings...)
	}
	return p.sign(ctx, c, steps)
}

// rows returns the new version of every row that ch puts or deletes.
func (ch *Change) rows() []Row {
	rows := slices.Clip(ch.Put)
	for _, k := range ch.Del {
		rows = append(rows, Row{Key: k})
	}
	return rows
}

// sign commits steps, one transaction each, in the name of the author.
func (p *player) sign(ctx context.Context, c *Commit, steps []table.Spec) (object.Hash, error) {
	if len(steps) > 0 {
		transactions := make([][]table.Spec, len(steps))
		for i := range steps {
			transactions[i] = steps[i : i+1]
		}
		did, err := p.repo.Apply(ctx, "apply", transactions)
		if err != nil {
			return object.Hash{}, err
		}
		if did.Unchanged > 0 {
			return object.Hash{}, fmt.Errorf("%w: %d of %d transactions would change nothing", ErrDiffers, did.Unchanged, len(steps))
		}
		if err := p.removeRestoredFields(ctx, steps); err != nil {
			return object.Hash{}, err
		}
	}
	made, err := p.repo.Commit(ctx, repo.CommitRequest{Message: c.Message, As: c.Author, Date: c.Date, AllowEmpty: true})
	p.report.Transactions += made.Transactions
	return made.Block, err
}

// removeRestoredFields unsets the old fields that reappeared when the operations in steps recreated a row. If
// the deletion of a row is in conflict, the repository retains the row's fields without showing them, and a
// put restores them all.
func (p *player) removeRestoredFields(ctx context.Context, steps []table.Spec) error {
	for _, s := range steps {
		if !p.disputed || s.Code != table.Put {
			continue
		}
		if _, err := p.repo.Get(ctx, s.Table, Key(s.Key).String(), "HEAD"); err == nil {
			continue
		}
		now, err := p.repo.Get(ctx, s.Table, Key(s.Key).String(), "")
		if err != nil {
			return err
		}
		made, back := Row{Fields: s.Fields}, table.Spec{Code: table.Put, Table: s.Table, Key: s.Key}
		for _, f := range now.Fields {
			if made.field(f.Name) == nil {
				back.Unset = append(back.Unset, f.Name)
			}
		}
		if back.Unset == nil {
			continue
		}
		if _, err := p.repo.Apply(ctx, "apply", [][]table.Spec{{back}}); err != nil {
			return err
		}
	}
	return nil
}

// check compares the tables at commit i with the history. It computes their row counts and digests by
// applying the differences that the repository reports to the first parent's counts and digests.
func (p *player) check(ctx context.Context, i int, before object.Hash) error {
	c := &p.history.Commits[i]
	found := map[string]Facts{}
	if len(c.Parents) > 0 {
		found = maps.Clone(p.found[c.Parents[0]])
	}
	var line []byte
	err := p.changed(ctx, p.history, before, p.blocks[i], func(t *Table, before, after Row) error {
		f := found[t.Name]
		if before.Exists {
			f.Rows--
			line = t.appendCanonical(line[:0], &before)
			f.Digest.Remove(line)
		}
		if after.Exists {
			f.Rows++
			line = t.appendCanonical(line[:0], &after)
			f.Digest.Add(line)
		}
		found[t.Name] = f
		return nil
	})
	if err != nil {
		return err
	}
	p.found = append(p.found, found)
	for _, t := range p.history.Tables {
		if found[t.Name] != c.Tables[t.Name] {
			return mismatchError(t.Name, found[t.Name], c.Tables[t.Name])
		}
	}
	return p.checkCounts(ctx, c)
}

func mismatchError(table string, got, want Facts) error {
	return fmt.Errorf("table %s: %w: %d rows of digest %s, want %d of %s", table, ErrDiffers, got.Rows, got.Digest, want.Rows, want.Digest)
}

// checkCounts compares the repository's own row counts with the history.
func (p *player) checkCounts(ctx context.Context, c *Commit) error {
	tables, err := p.repo.Tables(ctx, "HEAD")
	if err != nil {
		return err
	}
	counted := map[string]uint64{}
	for _, t := range tables {
		counted[t.Name] = t.Rows
	}
	for _, t := range p.history.Tables {
		if counted[t.Name] != c.Tables[t.Name].Rows {
			return fmt.Errorf("table %s: %w: %d rows are counted, want %d", t.Name, ErrDiffers, counted[t.Name], c.Tables[t.Name].Rows)
		}
	}
	return nil
}

// deleteFinishedBranches deletes the branches of the parents that have no children left to replay. The
// repository refuses to delete a branch that it does not consider merged.
func (p *player) deleteFinishedBranches(ctx context.Context, parents []int) error {
	for _, parent := range parents {
		p.unplayedChildren[parent]--
		name, free := p.tips[parent]
		if p.unplayedChildren[parent] > 0 || !free || name == p.current {
			continue
		}
		delete(p.tips, parent)
		if _, err := p.repo.DeleteBranch(ctx, name, false); err != nil {
			return err
		}
	}
	return nil
}

// checkFinal compares the tables at the last commit with the history's, row for row.
func (p *player) checkFinal(ctx context.Context) error {
	for i := range p.history.Tables {
		t := &p.history.Tables[i]
		if err := CheckFinal(ctx, p.repo, p.history, t); err != nil {
			return fmt.Errorf("final table %s: %w", t.Name, err)
		}
	}
	return nil
}
