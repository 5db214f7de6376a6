package split

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Limits on the rows that are written in one call, which bound the memory that a split uses for copying.
const (
	portionRows  = 20_000
	portionBytes = 16 << 20
)

// copyRows writes the rows that p selects to the ledger that receives them, as uncommitted changes. The rows
// are written before the table has columns, so that no column type changes the encoding of their values.
func (s *source) copyRows(ctx context.Context, p *Part) error {
	var portion [][]table.Spec
	size := 0
	flush := func() error {
		_, err := p.ledger.API.Apply(ctx, "split", portion)
		portion, size = nil, 0
		return err
	}

	err := s.eachRow(ctx, []*Part{p}, func(_ *Part, row repo.Row) error {
		spec, err := s.insertSpec(ctx, row, p.ledger.API)
		if err != nil {
			return err
		}
		for i, f := range spec.Fields {
			if column, ok := s.schema.Column(f.Name); ok {
				spec.Fields[i].Name = column.Field()
			}
			size += len(f.Enc)
		}
		portion = append(portion, []table.Spec{spec})
		if len(portion) < portionRows && size < portionBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(portion) == 0 {
		return err
	}
	return flush()
}

// insertSpec returns the operation that inserts a row into another ledger, with its long values inline. It
// also copies the row's stored files to that ledger.
func (s *source) insertSpec(ctx context.Context, row repo.Row, to repo.API) (table.Spec, error) {
	key, err := rowkey.Decode(slices.Clone(row.Tuple))
	spec := table.Spec{Code: table.Insert, Table: row.Table, Key: key, Fields: table.FieldList(slices.Clone(row.Data))}
	if err != nil {
		return spec, err
	}
	return spec, s.copyValues(ctx, spec.Fields, to)
}

// copyValues prepares fields for another ledger: it replaces references to long values by their contents, and
// copies stored files to that ledger.
func (s *source) copyValues(ctx context.Context, fields []value.Field, to repo.API) (err error) {
	for i, f := range fields {
		if file, isFile := value.AsFile(f.Enc); isFile {
			err = s.copyFile(ctx, file, to)
		} else if value.IsLong(f.Enc) {
			fields[i].Enc, err = s.api.ReadValue(ctx, f.Enc)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *source) copyFile(ctx context.Context, file object.FileRef, to repo.API) error {
	in, out := io.Pipe()
	read := make(chan error)
	go func() {
		req := filetable.ReadRequest{SizeBytes: file.SizeBytes, Hash: file.Hash, Count: file.SizeBytes, PublicOnly: true}
		err := s.api.ReadFile(ctx, req, func(part []byte) error {
			_, err := out.Write(part)
			return err
		})
		out.CloseWithError(err)
		read <- err
	}()

	_, err := to.StoreFile(ctx, in)
	in.CloseWithError(err)
	if failed := <-read; err == nil {
		return failed
	}
	return err
}

// copyContracts writes the contracts that move with the rows to the new ledger, as uncommitted changes. Their
// rows record which upgrade functions have run, so none runs again.
func (s *source) copyContracts(ctx context.Context, to repo.API) error {
	for _, name := range s.contracts {
		row, err := s.api.Get(ctx, vm.ContractTable, name, s.at)
		if err != nil {
			return err
		}
		row.Tuple = rowkey.Append(nil, row.Key...)
		spec, err := s.insertSpec(ctx, row, to)
		if err == nil {
			_, err = to.Apply(ctx, "split", [][]table.Spec{{spec}})
		}
		if errors.Is(err, table.ErrRowExists) {
			return refuse("move the rows to a new ledger instead", "it already has a contract %s", name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyPeople adds the old ledger's identities and grants to a new ledger. The names are preserved, because
// rows and contracts refer to them.
func copyPeople(ctx context.Context, old, target *repo.DirectoryInfo, to repo.API) error {
	if target.Height > 0 {
		return nil
	}

	var changes []directory.Change
	known := map[string]bool{}
	if !slices.ContainsFunc(old.Identities, func(i directory.Identity) bool { return i.Name == old.Owner.Name }) {
		old.Identities = append(old.Identities, directory.Identity{Name: old.Owner.Name, Kind: directory.Client, Key: old.Owner.Key})
		old.Grants = append(old.Grants, directory.Grant{Subject: old.Owner.Name, Pattern: "*", May: directory.Admin})
	}
	for _, i := range old.Identities {
		known[i.Name] = i.Key != directory.Key{} && i.Key != target.Owner.Key && i.Kind != directory.Server
		if known[i.Name] {
			changes = append(changes, directory.Change{Add: &i})
		}
	}
	// An earlier release may have granted read access to only some branches. In effect that reveals all
	// branches, so such a grant is widened to all. Add the grants of lower permissions first, so that a grant
	// of a higher permission replaces them.
	slices.SortStableFunc(old.Grants, func(a, b directory.Grant) int { return cmp.Compare(a.May, b.May) })
	for _, g := range old.Grants {
		if g.May == directory.Read {
			g.Pattern = "*"
		}
		if is, isPerson := known[g.Subject]; is || !isPerson {
			changes = append(changes, directory.Change{Grant: &g})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := to.ChangeDirectory(ctx, repo.DirectoryChange{Changes: changes, Message: "As in the ledger that was split"})
	return err
}
