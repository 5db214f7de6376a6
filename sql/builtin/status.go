package builtin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetext"
	"aergo/ops/query"
	"aergo/ops/resolve"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// tableStatus is a row of aergo_status.
type tableStatus struct {
	rows          map[query.DifferenceKind]int
	schemaChanged bool
	conflicts     int
}

// statusRows yields a row for each table with uncommitted changes or conflicts.
func (cat *Catalog) statusRows(arguments []string, yield Yield) error {
	rev := cat.source.Revision(arguments[0])
	tables := map[string]*tableStatus{}
	of := func(name string) *tableStatus {
		if tables[name] == nil {
			tables[name] = &tableStatus{rows: map[query.DifferenceKind]int{}}
		}
		return tables[name]
	}

	err := cat.source.uncommitted(cat.ctx, rev, func(d query.Difference) error {
		switch {
		case query.IsHidden(d.Table): // bookkeeping
		case d.Schema:
			of(d.Table).schemaChanged = true
		default:
			of(d.Table).rows[d.Kind]++
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = cat.eachConflict(rev, func(c exchange.OpenCell) error {
		of(c.Table).conflicts++
		return nil
	})
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(tables)) {
		t := tables[name]
		err := yield(orNull(name), integer(t.rows[query.Added]), integer(t.rows[query.Changed]), integer(t.rows[query.Removed]),
			truth(t.schemaChanged), integer(t.conflicts))
		if err != nil {
			return err
		}
	}
	return nil
}

// uncommitted lists the uncommitted changes of the branch that rev names, if the caller may see them. Other
// revisions have none.
func (s Source) uncommitted(ctx context.Context, rev string, fn func(query.Difference) error) error {
	if s.Scope == nil && (rev == "" || rev == "HEAD") {
		s.At = ""
		return s.diff(ctx, "", "", "", fn)
	}
	block, err := s.block(ctx, rev)
	if err != nil {
		return err
	}
	r, name := s.Repo, ref.Name(rev)
	if _, err := r.Resolve(ctx, block); err != nil {
		return err
	}
	if s.Scope != nil || s.HidesOtherWork || name.Check() != nil { // a scope has only commits
		return nil //nolint:nilerr // a revision such as master~1 is no branch
	}
	if _, err := r.Refs.Branch(ctx, name); errors.Is(err, ref.ErrNotFound) {
		return nil
	}

	tip, err := edit.ReadTip(ctx, r, name)
	if err != nil {
		return err
	}
	if tip, err = tip.Load(ctx, r); err != nil {
		return err
	}
	ctx = query.WithCurrentState(ctx, func() (query.Snapshot, error) { return tip.State(), nil })
	return query.Diff(ctx, r, tip.Head.ID.String(), "", "", fn)
}

// conflictRows yields the open merge conflicts. Each row pairs the value that the branch currently shows with
// one competing value.
func (cat *Catalog) conflictRows(arguments []string, yield Yield) error {
	return cat.eachConflict(cat.source.Revision(arguments[0]), func(c exchange.OpenCell) error {
		for _, claim := range c.Others {
			var author, tx []byte
			if claim.By != nil {
				author, tx = text(claim.By.Author.Name), printed(claim.By.Transaction)
			}
			summary := orNull(cmp.Or(c.Summary, claim.Cause))
			err := yield(orNull(c.Table), keyText(c.Key), orNull(c.Field), contentOf(c.Ours), offerOf(c, claim), author, tx, summary)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// eachConflict calls fn for the cells in conflict, and then for the conflicts of workbooks. These have one
// claim of which nothing is known.
func (cat *Catalog) eachConflict(rev string, fn func(exchange.OpenCell) error) error {
	block, err := cat.source.block(cat.ctx, rev)
	if err != nil {
		return err
	}
	if err := resolve.OpenCells(cat.ctx, cat.source.Repo, explain.OpenCellsRequest{At: block}, fn); err != nil {
		return err
	}
	state, err := cat.reader.State(cat.ctx, rev)
	if err != nil {
		return err
	}
	books, err := filetext.FindConflicts(cat.ctx, filetext.Ledger{Ledger: state.Ledger, Present: state.Tree}, "", "")
	if err != nil {
		return err
	}
	for _, book := range books {
		for _, c := range filetext.ListCells(book) {
			c.Others = []exchange.Claim{{}}
			if err := fn(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// offerOf returns a competing value. For a waiting transaction, that is the value which it would leave in the
// cell.
func offerOf(c exchange.OpenCell, claim exchange.Claim) []byte {
	if !claim.Waits {
		return contentOf(claim.Version)
	}
	v := c.Ours
	v.Known, v.Words = false, ""
	for _, o := range claim.Operations {
		if o.Table != c.Table || len(c.Key) == 0 || !slices.Equal(o.Key, c.Key) {
			continue
		}
		switch at := slices.IndexFunc(o.Fields, func(f value.Field) bool { return f.Name == c.Field }); {
		case o.Code == table.Del:
			v = exchange.Version{}
		case o.Code == table.Incr && at >= 0 && value.IsNumber(v.Value):
			sum, err := value.Add(v.Value, o.Fields[at].Enc)
			v = exchange.Version{Known: err == nil, Exists: true, Value: sum}
		case o.Code != table.Put && o.Code != table.Insert && o.Code != table.Replace:
		case at >= 0:
			v = exchange.Version{Known: true, Exists: !value.Absent(o.Fields[at].Enc), Value: o.Fields[at].Enc}
		case c.Field == "":
			fields := slices.DeleteFunc(slices.Clone(o.Fields), func(f value.Field) bool { return value.Absent(f.Enc) })
			v = exchange.Version{Known: true, Exists: true, Fields: fields}
		}
	}
	return contentOf(v)
}

// contentOf returns one side of a conflict as a cell: a value, a whole row as a record, or nil.
func contentOf(v exchange.Version) []byte {
	switch {
	case !v.Known || !v.Exists:
		return nil
	case v.Words != "":
		return text(v.Words)
	case v.Value != nil:
		return v.Value
	}
	fields := slices.SortedFunc(slices.Values(v.Fields), func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return value.AppendRecord(nil, fields)
}
