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

// A portion of rows is written at once. Its bounds are those of the memory that a split takes for copying.
const (
	portionRows  = 20_000
	portionBytes = 16 << 20
)

// copyRows makes the rows of a part pending in its ledger. They come before the table has columns, so that
// nothing writes their values in another way.
func (s *source) copyRows(ctx context.Context, p *Part) error {
	var portion [][]table.Spec
	size := 0
	flush := func() error {
		_, err := p.ledger.API.Apply(ctx, "split", portion)
		portion, size = nil, 0
		return err
	}

	err := s.eachRow(ctx, []*Part{p}, func(_ *Part, row repo.Row) error {
		spec, err := s.insertOf(ctx, row, p.ledger.API)
		if err != nil {
			return err
		}
		for i, f := range spec.Fields {
			if column, ok := s.schema.Column(f.Name); ok {
				spec.Fields[i].Name = column.Field()
			}
			size += len(f.Enc)
		}
		if portion = append(portion, []table.Spec{spec}); len(portion) < portionRows && size < portionBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(portion) == 0 {
		return err
	}
	return flush()
}

// insertOf returns what inserts a row into another ledger, with its long values whole. It stores the row's
// files there.
func (s *source) insertOf(ctx context.Context, row repo.Row, to repo.API) (table.Spec, error) {
	key, err := rowkey.Decode(slices.Clone(row.Tuple))
	spec := table.Spec{Code: table.Insert, Table: row.Table, Key: key, Fields: table.FieldList(slices.Clone(row.Data))}
	if err != nil {
		return spec, err
	}
	return spec, s.carryValues(ctx, spec.Fields, to)
}

// carryValues prepares fields for another ledger: it reads their long values, and stores their files there.
func (s *source) carryValues(ctx context.Context, fields []value.Field, to repo.API) (err error) {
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

// copyContracts makes the contracts pending that come along. Their rows say which upgrade functions have run,
// so that none runs again.
func (s *source) copyContracts(ctx context.Context, to repo.API) error {
	for _, name := range s.contracts {
		row, err := s.api.Get(ctx, vm.ContractTable, name, s.at)
		if err != nil {
			return err
		}
		row.Tuple = rowkey.Append(nil, row.Key...)
		spec, err := s.insertOf(ctx, row, to)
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

// copyPeople adds the old ledger's people to a new one, under the names that rows and contracts know them by.
func copyPeople(ctx context.Context, old, now *repo.DirectoryInfo, to repo.API) error {
	if now.Height > 0 {
		return nil
	}

	var changes []directory.Change
	known := map[string]bool{}
	if !slices.ContainsFunc(old.Identities, func(i directory.Identity) bool { return i.Name == old.Owner.Name }) {
		old.Identities = append(old.Identities, directory.Identity{Name: old.Owner.Name, Kind: directory.Client, Key: old.Owner.Key})
		old.Grants = append(old.Grants, directory.Grant{Subject: old.Owner.Name, Pattern: "*", May: directory.Admin})
	}
	for _, i := range old.Identities {
		known[i.Name] = i.Key != directory.Key{} && i.Key != now.Owner.Key && i.Kind != directory.Server
		if known[i.Name] {
			changes = append(changes, directory.Change{Add: &i})
		}
	}
	// An earlier release may have granted read on some branches, which shows all. A higher grant replaces it.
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
