package erase

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/ops/display"
	"aergo/ops/draft"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/saved"
	"aergo/table/value"
)

// A finder searches all that a repository stores for some texts: every block that garbage collection keeps,
// with its state, transactions and messages, and the files beside the history.
type finder struct {
	*matcher
	repo      *plumbing.Repository
	ledger    *branch.Ledger
	schemas   *query.Schemas       // of HEAD, for the names of tables and columns
	heads     []head               // the branches whose values are current, the checked-out one first
	proposals map[object.Hash]bool // the IDs of the branches that store proposals

	block  branch.Block         // the one that is being searched; zero outside the history
	isRead map[object.Hash]bool // batches
	isLong map[string]bool      // the result for each long value and file
	listed map[Place]bool       // without their commits

	places []Place
	// The remaining fields say what an erasure could remove.
	rows       map[string]PlaceKind // by state key
	cells      map[foundCell]bool
	statements map[string]bool // see statementMark
	versions   map[string]bool // the state keys of saved files
}

type head struct {
	name ref.Name
	tree state.Tree
}

// A foundCell is an earlier value of a field.
type foundCell struct {
	key, field string
	value      object.Hash
}

// find searches r for the texts of m.
func find(ctx context.Context, r *plumbing.Repository, m *matcher) (*finder, error) {
	f := &finder{
		matcher: m, repo: r, proposals: map[object.Hash]bool{}, isRead: map[object.Hash]bool{}, isLong: map[string]bool{},
		listed: map[Place]bool{}, cells: map[foundCell]bool{}, statements: map[string]bool{}, versions: map[string]bool{},
		rows: map[string]PlaceKind{},
	}
	if len(m.texts) == 0 {
		return f, nil
	}
	for _, part := range [...]func(context.Context) error{f.searchRefs, f.searchHistory, f.searchTags, f.searchEdits, f.searchLog} {
		f.block = branch.Block{}
		if err := part(ctx); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// add lists a place. Messages, statements and calls are listed for each commit, and all else once.
func (f *finder) add(p Place) {
	if p.Kind == InMessage || p.Kind == InStatement || p.Kind == InCall {
		p.Commit = f.block.ID
	}
	if !f.listed[p] {
		f.listed[p], p.Commit = true, f.block.ID
		f.places = append(f.places, p)
	}
}

func (f *finder) addIfIn(p Place, texts ...string) {
	if slices.ContainsFunc(texts, f.inString) {
		f.add(p)
	}
}

// searchRefs searches the names of the branches, and notes their heads. A remote's branch is current only if
// there is no local one, which may have the correction.
func (f *finder) searchRefs(ctx context.Context) error {
	now, err := query.StateAt(ctx, f.repo, "HEAD")
	if err != nil {
		return err
	}
	f.ledger, f.schemas = now.Ledger, now.Schemas(ctx)
	at, err := f.repo.Head(ctx)
	if err != nil {
		return err
	}
	f.heads = []head{{cmp.Or(at.Branch, at.Tag), now.Tree}}
	branches, err := f.repo.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	tracked, err := f.repo.Refs.AllRemoteBranches(ctx)
	if err != nil {
		return err
	}
	for _, b := range tracked {
		branches = append(branches, ref.Branch{Name: b.Name, ID: b.ID, Head: b.Head})
	}

	for _, b := range branches {
		f.addIfIn(Place{Kind: InName, Name: string(b.Name)}, string(b.Name))
		block, err := f.ledger.Block(ctx, b.Head)
		if err != nil {
			return err
		}
		if b.Name == plumbing.ProposalsBranch {
			f.proposals[b.ID], f.proposals[block.Branch] = true, true
		} else if !slices.ContainsFunc(f.heads, func(h head) bool { return h.name == b.Name }) {
			f.heads = append(f.heads, head{b.Name, f.ledger.State(block)})
		}
	}
	return nil
}

func (f *finder) searchHistory(ctx context.Context) error {
	roots, err := walk.RootsOf(ctx, f.repo)
	if err != nil {
		return err
	}
	blocks, err := readHistory(ctx, f.repo, f.ledger.Chain, roots.Blocks...)
	if err != nil {
		return err
	}
	step := f.repo.CountProgress("searching", len(blocks))
	for _, f.block = range blocks {
		for _, part := range [...]func(context.Context) error{f.searchState, f.searchBody} {
			if err := part(ctx); plumbing.IgnoreLacking(err) != nil {
				return fmt.Errorf("block %s: %w", f.block.ID.Short(), err)
			}
		}
		step()
	}
	return nil
}

// searchState searches the rows that differ from the parent's, or all rows at the start of a history.
func (f *finder) searchState(ctx context.Context) error {
	spans := f.repo.Partial().Rows()
	if spans == nil {
		spans = []state.Span{{}}
	}
	visit := func(k, row []byte) error { return f.searchRow(ctx, k, table.FieldList(row)) }
	tree := f.ledger.State(f.block)
	for _, span := range spans {
		var err error = plumbing.ErrBeyond
		if parent, absent := f.ledger.Block(ctx, f.block.Parent); absent == nil {
			err = state.DiffWithin(ctx, f.ledger.State(parent), tree, span, func(k, _, row []byte) error { return visit(k, row) })
		}
		if plumbing.IsLacking(err) {
			err = tree.Range(ctx, span.From, span.To, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *finder) searchBody(ctx context.Context) error {
	batches, body, err := f.ledger.Batches(ctx, f.block)
	if err != nil {
		return err
	}
	for _, id := range body.Orders {
		order, err := f.ledger.Order(ctx, id)
		if err != nil {
			return err
		}
		f.searchSigned(order.Signer, order.Message, "")
	}
	for i, batch := range batches {
		for _, x := range body.Entries[i].Excluded {
			if x.Reason.HasWords() {
				f.addIfIn(Place{Kind: InMessage}, string(x.Found))
			}
		}
		if f.isRead[batch.ID] {
			continue
		}
		f.isRead[batch.ID] = true
		f.searchSigned(batch.Author, batch.Message, "")
		if err := f.searchChunks(ctx, batch.Chunks); err != nil {
			return err
		}
	}
	return nil
}

func (f *finder) searchSigned(by object.Identity, message, tag string) {
	f.addIfIn(Place{Kind: InName, Name: by.Name}, by.Name)
	f.addIfIn(Place{Kind: InMessage, Name: tag}, message)
}

func (f *finder) searchChunks(ctx context.Context, chunks []object.ChunkRef) error {
	for _, c := range chunks {
		data, err := f.ledger.Objects.Get(ctx, c.Hash)
		if err == nil {
			err = f.searchChunk(ctx, c.Hash, data)
		}
		if plumbing.IgnoreLacking(err) != nil {
			return err
		}
	}
	return nil
}

// searchChunk searches transactions. They may have values that no state has, if they were excluded, or
// overwritten in their own commit.
func (f *finder) searchChunk(ctx context.Context, h object.Hash, data []byte) error {
	c, err := object.DecodeChunk(data)
	if err != nil {
		return err
	}
	dict := table.NewDict(c.Names)
	decoder := table.NewDecoder(dict)
	for i := range c.Transactions {
		tx := &c.Transactions[i]
		if slices.ContainsFunc(query.StatementsOf(tx), func(s query.RecordedStatement) bool { return f.inString(s.String()) }) {
			f.statements[string(statementMark(h, i))] = true
			f.add(Place{Kind: f.unlessUncommitted(InStatement)})
		}
		if call, ok := readCall(h, uint64(i), tx, dict); ok {
			if err := f.addIfInValues(ctx, Place{Kind: f.unlessUncommitted(InCall)}, call.args...); err != nil {
				return err
			}
			continue
		}
		ops, _ := decoder.Decode(tx.Payload) // an undecodable transaction has no rows
		for _, op := range ops {
			if err := f.searchRow(ctx, op.Key, op.Values()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *finder) unlessUncommitted(kind PlaceKind) PlaceKind {
	if f.block.ID.IsZero() {
		return InUncommitted
	}
	return kind
}

// isOfTables reports whether people have named the tables and columns that are being searched.
func (f *finder) isOfTables() bool {
	return f.block.ID.IsZero() || !f.block.Branch.IsZero() && !f.proposals[f.block.Branch]
}

func (f *finder) addIfInValues(ctx context.Context, p Place, values ...[]byte) error {
	for _, enc := range values {
		found, err := f.inValue(ctx, f.repo, enc)
		if err != nil {
			return err
		}
		if found {
			f.add(p)
		}
	}
	return nil
}

// searchRow searches the state key k, and some fields that are stored under it. It passes over the records of
// conflicts, whose values are in transactions too.
func (f *finder) searchRow(ctx context.Context, k []byte, fields []value.Field) error {
	if kind := rowkey.Kind(k[0]); kind != rowkey.KindRow && kind != rowkey.KindSchema {
		return nil
	}
	kind, id, tuple, err := rowkey.Split(k)
	if err != nil {
		return err
	}
	parts, _ := rowkey.Decode(tuple) // a schema has none
	if !display.IsInternal(id) && f.inString(id) && f.isOfTables() {
		f.add(Place{Kind: f.unlessUncommitted(InDefinition), Table: id})
	}
	if slices.ContainsFunc(parts, func(c rowkey.Component) bool { return f.inString(c.String()) }) && !query.IsHidden(id) {
		f.add(Place{Kind: f.unlessUncommitted(InKey), Table: f.schemas.TableName(id), Row: keytext.Format(parts)})
	}

	for _, field := range fields {
		if kind == rowkey.KindRow && !display.IsInternal(id) && f.inString(field.Name) && f.isOfTables() {
			f.add(Place{Kind: f.unlessUncommitted(InDefinition), Table: f.schemas.TableName(id)})
		}
		found, isKnown := f.isLong[string(field.Enc)]
		if !isKnown {
			if found, err = f.inField(ctx, f.repo, id, field.Name, field.Enc); err != nil {
				return err
			}
		}
		if value.IsLong(field.Enc) || value.KindOf(field.Enc) == value.KindFile {
			f.isLong[string(field.Enc)] = found
		}
		if !found {
			continue
		}
		p := Place{Table: f.schemas.TableName(id), Row: keytext.Format(parts), Field: f.schemas.NameOf(id, field.Name)}
		if err := f.addCell(ctx, p, k, field); err != nil {
			return err
		}
	}
	return nil
}

// addCell lists a field that has a text, under the kind of place that it is.
func (f *finder) addCell(ctx context.Context, p Place, k []byte, field value.Field) error {
	kind, id, tuple, _ := rowkey.Split(k) // searchRow has split it
	parts, _ := rowkey.Decode(tuple)
	first := keytext.Format(parts[:min(len(parts), 1)]) // a person, a proposal's number, or a file
	switch {
	case f.block.ID.IsZero():
		p.Kind = InUncommitted
	case f.block.Branch.IsZero():
		p = Place{Kind: InName, Name: first}
	case f.proposals[f.block.Branch] && !slices.Contains([]string{"title", "text", "row"}, field.Name):
		p = Place{Kind: InName, Name: string(value.AppendPlain(nil, field.Enc))}
	case f.proposals[f.block.Branch]:
		p = Place{Kind: InProposal, Row: first, Field: field.Name}
	case kind == rowkey.KindRow && saved.IsTable(id) && saved.IsContent(field.Name):
		p, f.versions[string(k)] = Place{Kind: InSavedFile, Name: first}, true
	case kind == rowkey.KindSchema, display.IsInternal(id) && id != query.TrackedFilesTable:
		p = Place{Kind: InDefinition, Table: p.Table}
	default:
		p.Kind = InEarlierCell
		for _, h := range slices.Backward(f.heads) {
			row, _, err := h.tree.Get(ctx, k)
			if plumbing.IgnoreLacking(err) != nil {
				return err
			}
			if now, _ := table.Lookup(row, field.Name); value.Same(now, field.Enc) {
				p.Kind, p.Name = InCell, string(h.name)
			}
		}
	}
	if p.Kind == InEarlierCell || p.Kind == InProposal {
		f.cells[foundCell{string(k), field.Name, object.Sum(field.Enc)}] = true
		f.rows[string(k)] = p.Kind
	}
	f.add(p)
	return nil
}

// searchTags searches the tags, also those that were deleted and are still stored.
func (f *finder) searchTags(ctx context.Context) error {
	tags, err := f.repo.Refs.Tags(ctx)
	if err != nil {
		return err
	}
	for _, t := range tags {
		f.addIfIn(Place{Kind: InName, Name: string(t.Name)}, string(t.Name))
	}
	var stored []object.Hash
	err = f.repo.Store.Each(ctx, func(o store.Info) error {
		if o.Kind == object.KindTag {
			stored = append(stored, o.Hash)
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.SortFunc(stored, object.Hash.Compare)
	for _, id := range stored {
		t, err := plumbing.ReadErasure(ctx, f.repo.Store, id)
		if err != nil {
			return err
		}
		f.searchSigned(t.Tagger, t.Message, t.Name)
	}
	return nil
}

// searchEdits searches the uncommitted changes, stashes and drafts.
func (f *finder) searchEdits(ctx context.Context) error {
	pools, err := readPools(f.repo)
	if err != nil {
		return err
	}
	for _, pool := range pools {
		p := plumbing.PendingIn(pool.From)
		if p == nil {
			continue
		}
		if err := f.searchChunks(ctx, p.Closed); err != nil {
			return err
		}
		if p.Open.Count() == 0 {
			continue
		}
		if err := f.searchChunk(ctx, object.Hash{}, p.Open.Encode()); err != nil {
			return err
		}
	}

	drafts := draft.Of(f.repo)
	names, err := drafts.Names(object.Hash{})
	if err != nil {
		return err
	}
	for _, name := range names {
		d, err := drafts.Read(name)
		if err != nil {
			return err
		}
		for _, row := range d.Rows {
			for _, c := range row.Cells {
				p := Place{Kind: InDraft, Table: f.schemas.TableName(row.Table), Field: c.Field, Name: d.Who.Name}
				if err := f.addIfInValues(ctx, p, c.Value); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (f *finder) searchLog(ctx context.Context) error {
	for entry, err := range f.repo.Log.List(ctx) {
		if err != nil {
			return err
		}
		f.addIfIn(Place{Kind: InOperation}, entry.Args...)
		for _, change := range entry.Refs { // of branches that are gone
			if _, name, _ := strings.Cut(change.Name, "/"); f.inString(name) {
				f.add(Place{Kind: InName, Name: name})
			}
		}
	}
	return nil
}
