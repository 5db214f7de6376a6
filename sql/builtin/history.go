package builtin

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/table/keytext"
)

func (cat *Catalog) logRows(arguments []string, yield Yield) error {
	from, to, err := cat.source.blockRange(cat.ctx, cmp.Or(cat.source.Revision(arguments[0]), "HEAD"))
	if err != nil {
		return err
	}
	return query.Of(cat.source.Repo).SearchLog(cat.ctx, query.LogRequest{Without: from, Rev: to}, func(b query.Block) error {
		author, message := b.Producer.Name, ""
		if len(b.Batches) > 0 {
			author, message = b.Batches[0].Author.Name, b.Batches[0].Message
		}
		if len(b.Orders) > 0 && (b.Orders[0].Message != "" || len(b.Batches) != 1 || len(b.Parents) > 1) { // skip an admission-only order
			author, message = b.Orders[0].Signer.Name, b.Orders[0].Message
		}
		return yield(printed(b.ID), integer(b.Height), clock(b.Time), text(author), text(message),
			integer(b.Applied), integer(len(b.Excluded)), text(b.Producer.Name), printed(cmp.Or(b.StandsFor, b.ID)))
	})
}

// findTableArgument returns the table that an argument names at one of the revisions, ignoring case, and
// false if there is none.
func (cat *Catalog) findTableArgument(name string, revisions ...string) (string, bool) {
	for _, rev := range revisions {
		if _, err := cat.reader.Table(cat.ctx, name, rev); !errors.Is(err, query.ErrNoTable) {
			return name, true // any other error will recur when the table is read
		}
		if other, err := cat.FindTable(name, rev); err == nil {
			return other, true
		}
	}
	return name, false
}

func (cat *Catalog) diffRows(arguments []string, yield Yield) error {
	from, to := cat.source.Revision(arguments[1]), cat.source.Revision(arguments[2])
	if start, end, ok := cutRange(from); ok {
		if arguments[2] != "" {
			return dialect.ErrorAt("", 0, "write aergo_diff('TABLE', 'FROM..TO')", "aergo_diff takes a range or two revisions, not both")
		}
		from, to = start, end
	}
	name := arguments[0]
	if name != "" {
		var ok bool
		if name, ok = cat.findTableArgument(name, to, cmp.Or(from, "HEAD")); !ok && (from != "" || to == "") {
			return fmt.Errorf("table %q: %w", name, query.ErrNoTable)
		}
	}
	return cat.source.diff(cat.ctx, from, to, name, func(d query.Difference) error {
		if d.Schema {
			return nil
		}
		for _, f := range d.Fields {
			if err := yield(text(d.Table), text(keytext.Format(d.Key)), text(d.Kind), text(f.Name), f.Old, f.New); err != nil {
				return err
			}
		}
		if len(d.Fields) == 0 { // a row without fields was added or removed
			return yield(text(d.Table), text(keytext.Format(d.Key)), text(d.Kind))
		}
		return nil
	})
}

func (cat *Catalog) historyRows(arguments []string, yield Yield) error {
	name, _ := cat.findTableArgument(arguments[0], arguments[2])
	rev, err := cat.source.block(cat.ctx, cat.source.Revision(arguments[2]))
	if err != nil {
		return err
	}
	return query.History(cat.ctx, cat.source.Repo, name, arguments[1], rev, func(c query.Change) error {
		return yield(printed(c.Block), integer(c.Height), clock(c.Time), text(c.Author.Name), text(c.Note),
			text(c.Field), c.Before, c.Value, printed(c.Commit))
	})
}

func (cat *Catalog) changeRows(arguments []string, yield Yield) error {
	req := query.ChangesRequest{Table: arguments[0], Rev: cat.source.Revision(arguments[1])}
	if req.Table != "" {
		req.Table, _ = cat.findTableArgument(req.Table, endOf(req.Rev))
	}
	return cat.source.changes(cat.ctx, req, func(c query.RowChange) error {
		cells := [][]byte{
			printed(c.Commit), printed(c.Block), integer(c.Height), clock(c.Time), text(c.Author.Name), text(c.Note),
			text(c.Table), text(keytext.Format(c.Key)), text(c.Kind),
		}
		if c.Field != "" {
			cells = append(cells, text(c.Field), c.Before, c.Value)
		}
		return yield(cells...)
	})
}

func (cat *Catalog) blameRows(arguments []string, yield Yield) error {
	name, _ := cat.findTableArgument(arguments[0], arguments[2])
	rev, err := cat.source.block(cat.ctx, cat.source.Revision(arguments[2]))
	if err != nil {
		return err
	}
	fields, err := query.Of(cat.source.Repo).Blame(cat.ctx, name, arguments[1], rev)
	for _, f := range fields {
		cells := [][]byte{text(f.Field), f.Value, printed(f.Block), integer(f.Height), clock(f.Time), text(f.Author.Name), text(f.Note)}
		if !f.IsCutOff {
			cells = append(cells, printed(f.Commit))
		}
		if err := yield(cells...); err != nil {
			return err
		}
	}
	return err
}

func (cat *Catalog) branchRows(_ []string, yield Yield) error {
	all, current, err := cat.source.branches(cat.ctx)
	for _, b := range all {
		commit := cat.source.Repo.CommitID(cat.ctx, b.Head)
		if err := yield(text(b.Name), printed(b.Head), text(b.Parent), truth(b.Name == current), printed(commit)); err != nil {
			return err
		}
	}
	return err
}

func (cat *Catalog) tagRows(_ []string, yield Yield) error {
	all, err := cat.source.tags(cat.ctx)
	for _, t := range all {
		if err := yield(text(t.Name), printed(t.Block), printed(cat.source.Repo.CommitID(cat.ctx, t.Block))); err != nil {
			return err
		}
	}
	return err
}

func (cat *Catalog) excludedRows(arguments []string, yield Yield) error {
	rev, err := cat.source.block(cat.ctx, cat.source.Revision(arguments[0]))
	if err != nil {
		return err
	}
	return explain.Of(cat.source.Repo).Excluded(cat.ctx, rev, func(x exchange.Exclusion) error {
		return yield(printed(x.Transaction), printed(x.Reason), text(x.Table), keyText(x.Key), text(x.Field), text(x.Words),
			truth(x.Partial), truth(x.Decided))
	})
}

// cutRange splits a revision range FROM..TO. An omitted end is HEAD.
func cutRange(revision string) (from, to string, isRange bool) {
	from, to, isRange = strings.Cut(revision, "..")
	return cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD"), isRange
}

// endOf returns the end of a range, or the revision itself if it is none.
func endOf(revision string) string {
	if _, to, isRange := cutRange(revision); isRange {
		return to
	}
	return revision
}
