package split

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/templates"
	"aergo/contract/vm"
	"aergo/repo"
	"aergo/table"
)

// Parent is the name of the link from a ledger that a split has created back to the ledger that was split.
const Parent = "parent"

// prepare does all the work that can precede the handover of p, the rows that a split moves to one
// destination ledger. Afterwards the rows are in the destination, uncommitted or already committed, and the
// destination and the original ledger link to each other.
func (j *job) prepare(ctx context.Context, p *Part) (err error) {
	p.ledger, err = j.Open(ctx, p.Address, p.Before == "")
	if errors.Is(err, repo.ErrNoRepository) && p.Before != "" {
		return refuse("if that repository is lost, run aergo export "+j.Table+" --at "+p.from.at[:8]+" to recover the rows",
			"its rows were already handed over, but there is no repository at %s", p.Address)
	}
	if err != nil {
		return err
	}
	if err := j.linkToParent(ctx, p); err != nil {
		return err
	}

	h, err := handoverOf(ctx, p.ledger, j.Table, p.parent)
	if err != nil {
		return err
	}
	if h.State != "" && h.Digest != p.digest {
		return refuse("move the rows to a new ledger instead", "it has already received other rows of %s", j.Table)
	}
	if h.State == "" {
		if err := j.checkTargetEmpty(ctx, p); err != nil {
			return err
		}
	}
	if err := j.linkToPart(ctx, p); err != nil || h.State != "" {
		return err
	}
	return j.copyPart(ctx, p)
}

// sealSubmitted seals into a block the batches that an interrupted run has submitted. It does nothing for a
// repository served by a daemon, which seals them itself.
func sealSubmitted(ctx context.Context, api repo.API) error {
	r, isHere := api.(*repo.Repo)
	if !isHere {
		return nil
	}
	status, err := r.Status(ctx)
	if err == nil && status.Branch != "" {
		_, err = r.SealSubmissions(ctx, status.Branch)
	}
	return err
}

// linkToParent links the ledger that receives the part p of a table's rows to the ledger that is being split,
// unless that link exists already.
func (j *job) linkToParent(ctx context.Context, p *Part) error {
	if err := sealSubmitted(ctx, p.ledger.API); err != nil {
		return err
	}
	old, err := j.old.API.Directory(ctx)
	if err != nil {
		return err
	}
	all, err := p.ledger.Links(ctx)
	if at := slices.IndexFunc(all, func(l *link.Link) bool { return l.Lineage == old.Lineage }); at >= 0 || err != nil {
		if err == nil {
			p.parent = all[at].Name
		}
		return err
	}

	now, err := p.ledger.API.Directory(ctx)
	if err != nil {
		return err
	}
	status, err := p.ledger.API.Status(ctx)
	if err != nil {
		return err
	}
	if status.Height+status.Pending > 0 || !now.Upstream.IsZero() || p.Before != "" {
		return refuse("choose a folder without a repository", "%s already has a repository that this split did not create", p.Address)
	}

	if err := copyPeople(ctx, &old, &now, p.ledger.API); err != nil {
		return err
	}
	p.parent = Parent
	_, err = p.ledger.Add(ctx, &link.Link{Name: Parent, Address: j.Address, Lineage: old.Lineage})
	return err
}

// linkToPart links the ledger that is being split to the ledger that receives the part p of its rows, unless
// that link exists already.
func (j *job) linkToPart(ctx context.Context, p *Part) error {
	discovered := &link.Link{Name: p.Name, Address: p.Address}
	if err := j.old.Discover(ctx, discovered, link.Trust{}); err != nil {
		return err
	}
	l, err := j.old.Link(ctx, p.Name)
	switch {
	case errors.Is(err, links.ErrNoLink) && j.Index != "":
		if err = j.addToIndex(ctx, discovered); err == nil {
			l, err = j.old.Link(ctx, p.Name)
		}
	case errors.Is(err, links.ErrNoLink):
		l, err = j.old.Add(ctx, discovered)
	}

	switch {
	case err != nil:
		return err
	case l.Lineage != discovered.Lineage:
		return refuse("run aergo link to see where it points", "a link with that name already points to another ledger")
	case l.Frozen != "":
		return refuse("resume the link, then run this command again", "its link %s: %s", link.IsFrozen, l.Frozen)
	case j.Index != "" && l.By != "contract:"+j.Index:
		j.Notes = append(j.Notes, fmt.Sprintf("%s was already linked, so %s does not list it", p.Name, j.Index))
	}
	return nil
}

// addToIndex asks the contract that keeps an index of ledgers to list the link l, and votes to admit the
// link. If that contract is missing, addToIndex installs it from its template.
func (j *job) addToIndex(ctx context.Context, l *link.Link) error {
	_, err := j.old.API.Contract(ctx, j.Index, "")
	if errors.Is(err, repo.ErrNoContract) {
		source, _ := templates.Source("index", j.Index)
		_, err = j.old.API.SetContract(ctx, j.Index, []byte(source))
	}
	if err == nil {
		_, err = j.old.API.Commit(ctx, repo.CommitRequest{Message: "Keep an index of ledgers"})
	}
	if err != nil && !errors.Is(err, repo.ErrNothing) {
		return err
	}

	allow := links.Call{Function: "allow", Args: []lang.Value{link.Text("contract:" + j.Index), lang.OfBool(true)}}
	vote := links.Call{Contract: j.Index, Function: "vote", Args: []lang.Value{link.Text("admit"), link.Text(l.Name)}}
	return j.old.Submit(ctx, "List "+l.Name, allow, links.ApplyCall(j.Index, l), vote)
}

// checkTargetEmpty rejects a ledger that already has the table, or has unrelated uncommitted changes. It
// discards the uncommitted changes of an earlier run, which it recognizes by the table that they change.
func (j *job) checkTargetEmpty(ctx context.Context, p *Part) error {
	api := p.ledger.API
	tables, err := api.Tables(ctx, "HEAD")
	if err != nil {
		return err
	}
	if slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == j.Table }) {
		return refuse("run aergo log there to see which commit created it", "it already has a table %s", j.Table)
	}

	status, err := api.Status(ctx)
	if err != nil || status.Pending == 0 {
		return err
	}
	isSplit := func(table string) bool { return table == j.Table }
	err = checkPending(ctx, api, isSplit, vm.ContractTable, link.Table, link.HeadsTable, handover.Table)
	if err == nil {
		_, err = api.Restore(ctx, repo.RestoreRequest{})
	}
	return err
}

// checkPending returns an error unless the uncommitted changes look like the remains of a split: they change
// a table for which isWritten is true, and otherwise only tables in related.
func checkPending(ctx context.Context, api repo.API, isWritten func(table string) bool, related ...string) error {
	isBegun, isOther := false, false
	err := api.Diff(ctx, "", "", "", func(d repo.Difference) error {
		isBegun = isBegun || isWritten(d.Table)
		isOther = isOther || !isWritten(d.Table) && !slices.Contains(related, d.Table)
		return nil
	})
	if err == nil && (!isBegun || isOther) {
		err = refuse("run aergo commit to keep them, or aergo stash to set them aside", "there are uncommitted changes")
	}
	return err
}

// copyPart copies the rows that p selects to the ledger that receives them, with their schema and contracts,
// as uncommitted changes. It checks that the copies match the originals.
func (j *job) copyPart(ctx context.Context, p *Part) error {
	api := p.ledger.API
	schema, err := p.from.schemaOf(p, j.Parts)
	if err != nil {
		return err
	}
	if err := p.from.copyRows(ctx, p); err != nil {
		return err
	}
	if _, err := api.Apply(ctx, "split", [][]table.Spec{{{Code: table.Define, Table: j.Table, Fields: schema}}}); err != nil {
		return err
	}
	if err := p.from.copyContracts(ctx, api); err != nil {
		return err
	}

	var d handover.Digest
	err = api.Rows(ctx, j.Table, "", func(row repo.Row) error {
		d.Add(row.Tuple, row.Data)
		return nil
	})
	if err == nil && d.Sum() != p.digest {
		err = refuse("use aergo put to rewrite long lists that were appended to; no rows were moved", "the copied rows would differ from the originals")
	}
	return err
}
