package explain

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/display"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/hiddenkey"
	"aergo/table/rowname"
	"aergo/table/value"
)

// describer converts the conflict records of a block to open cells for display, with current names and
// writers.
type describer struct {
	ledger  *branch.Ledger
	at      branch.Block
	earlier branch.Block // the block that showed the alternatives for which no transaction is recorded
	names   fieldNamer
	forms   exchange.FormDescriber // may be nil
	read    *OperationReader
	applied map[object.Hash]appliedRows // by batch
	// searches holds the history searches for the authors of values that no conflict record attributes, keyed
	// by the block where each search starts.
	searches map[object.Hash]*writerSearch
	// blockLookups is used to fill in the block of each [Writer] that was built from a conflict record, since
	// these records do not say in which block a value was written. It maps such a Writer to the result of a
	// history search for the same write, from which the block is copied.
	blockLookups map[*Writer]**Writer
	nodes        *state.Cache

	named      *OpenRecord   // the last record whose row nameRow has read
	nameFields []value.Field // the fields that may name that row
	wideRow    string        // the last row with more than maxRelabelledFields
	wideLabel  rowname.Name
	shown      map[string]*display.Table // by ID
}

// describerCacheBytes is the size of the cache for the earlier states in which a describer looks up rows.
const describerCacheBytes = 8 << 20

func newDescriber(ctx context.Context, l *branch.Ledger, at branch.Block) *describer {
	return &describer{
		ledger: l, at: at, names: fieldNamer{query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(at)))},
		read: NewOperationReader(l), searches: map[object.Hash]*writerSearch{},
		applied: map[object.Hash]appliedRows{}, blockLookups: map[*Writer]**Writer{}, nodes: state.NewCache(nil, describerCacheBytes),
		shown: map[string]*display.Table{},
	}
}

// Describe returns cells of a block with their present column names, and the author and time of each value.
func Describe(
	ctx context.Context, l *branch.Ledger, forms exchange.FormDescriber, at branch.Block, cells []*OpenRecord,
) ([]exchange.OpenCell, error) {
	return DescribeSince(ctx, l, forms, at, at, cells)
}

// DescribeSince is like Describe, but uses two blocks. It describes the cells as of the block at, and takes
// their conflicting values from the older block earlier.
func DescribeSince(
	ctx context.Context, l *branch.Ledger, forms exchange.FormDescriber, earlier, at branch.Block, cells []*OpenRecord,
) ([]exchange.OpenCell, error) {
	d := newDescriber(ctx, l, at)
	d.earlier, d.forms = earlier, forms
	out := make([]exchange.OpenCell, len(cells))
	hasOpenField := map[string]bool{}
	for _, o := range cells {
		hasOpenField[o.Row] = hasOpenField[o.Row] || o.Field != cellmerge.Existence && !o.IsHidden
	}
	for i, o := range cells {
		if err := d.describeCell(ctx, o, &out[i]); err != nil {
			return nil, err
		}
		out[i].SharesRow = o.Field == cellmerge.Existence && hasOpenField[o.Row]
		if earlier.ID != at.ID {
			continue
		}
		if err := d.addApplied(ctx, &out[i]); err != nil {
			return nil, err
		}
	}
	if err := d.resolveWriters(ctx); err != nil {
		return nil, err
	}
	if earlier.ID == at.ID {
		if err := d.addCauses(ctx, cells, out); err != nil {
			return nil, err
		}
	}
	return out, d.nameCommits(ctx, out)
}

// nameCommits sets the commit of each writer of the cells, as far as the history is here.
func (d *describer) nameCommits(ctx context.Context, cells []exchange.OpenCell) error {
	var writers []*Writer
	for i := range cells {
		versions := cells[i].Versions()
		for _, c := range cells[i].Others {
			for j := range c.Dependents {
				versions = append(versions, &c.Dependents[j].Version)
			}
		}
		for _, v := range versions {
			if v.By == nil {
				continue
			}
			if _, err := d.findWriter(ctx, v.By.Transaction); err != nil { // loads its batch
				return err
			}
			writers = append(writers, v.By)
		}
	}
	commits, err := query.FindCommits(ctx, d.ledger, d.read.batches, d.at)
	for _, w := range writers {
		w.Commit = commits[w.Transaction.Batch]
	}
	return ignoreMissing(err)
}

func (d *describer) describeCell(ctx context.Context, o *OpenRecord, to *exchange.OpenCell) (err error) {
	to.Table, to.Key = splitStateKey(o.Row)
	to.Table = d.names.tableName(to.Table)
	to.Field = o.Field
	to.Others = make([]exchange.Claim, len(o.Others))
	for i, x := range o.Others {
		if to.Others[i], err = d.describeClaim(ctx, o, x); err != nil {
			return err
		}
		if x.Tx == (exchange.TxID{}) && d.earlier.ID != d.at.ID {
			d.queueWriterSearch(d.earlier, o, &to.Others[i].By)
		}
	}
	if o.Row == "" {
		return nil
	}
	if err := d.setShown(ctx, o, &to.Ours); err != nil {
		return err
	}
	if len(to.Key) == 0 {
		setDefinedName(o, to)
		to.Summary, err = d.summarizeSchemaCell(ctx, o)
		return err
	}
	if err := d.setEdited(ctx, o, to); err != nil {
		return err
	}

	to.Field = d.names.fieldName(to.Table, o.Field)
	if to.Table == query.TrackedFilesTable && d.forms != nil {
		d.forms(to, o.Fields, o.Field, func(enc []byte) ([]byte, error) { return value.Whole(ctx, d.ledger.Objects, enc) })
	}
	tableID, _ := splitStateKey(o.Row)
	schema, _ := d.names.schemas.Shown(tableID) // without it, values are shown as stored
	for _, v := range to.Versions() {
		v.Value = schema.ShowCell(o.Field, v.Value)
		v.Fields = d.names.renameFields(to.Table, v.Fields)
		v.Edited = d.names.renameFields(to.Table, v.Edited)
	}
	to.Name = d.nameRow(o, to)
	to.Row, err = d.labelRow(ctx, o, to)
	return err
}

// maxRelabelledFields is the size up to which a row is labelled anew for each of its cells.
const maxRelabelledFields = 64

// labelRow returns what people call a cell's row, if possible without the value in conflict. A row that the
// branch lacks is called what the other side's author saw.
func (d *describer) labelRow(ctx context.Context, o *OpenRecord, cell *exchange.OpenCell) (rowname.Name, error) {
	if d.wideRow == o.Row {
		return d.wideLabel, nil
	}
	tableID, _ := splitStateKey(o.Row)
	schema, _ := d.names.schemas.Of(tableID) // without it, the key names the row
	if d.shown[tableID] == nil {
		d.shown[tableID] = display.ForNames(ctx, d.ledger, d.at, tableID, schema)
	}
	shown, row := d.shown[tableID], o.Fields
	for i := 0; row == nil && i < len(o.Others) && schema != nil && hiddenkey.Is(schema.Key); i++ {
		var err error
		if row, err = d.readSeenRow(ctx, o.Others[i].Tx, o.Row); ignoreMissing(err) != nil {
			return rowname.Name{}, err
		}
	}
	fields := d.names.renameFields(cell.Table, table.FieldList(row))
	for _, x := range cell.Others {
		for _, op := range x.Operations {
			if len(fields) == 0 && op.Table == cell.Table && slices.Equal(op.Key, cell.Key) && !op.Code.IsDelta() {
				fields = op.Fields
			}
		}
	}
	if len(fields) > maxRelabelledFields {
		d.wideRow, d.wideLabel = o.Row, shown.RowName(cell.Key, fields)
		return d.wideLabel, nil
	}

	name := shown.RowName(cell.Key, slices.DeleteFunc(slices.Clone(fields), func(f value.Field) bool { return f.Name == cell.Field }))
	if name.HidesKey && name.Title == rowname.Empty {
		name = shown.RowName(cell.Key, fields)
	}
	return name, nil
}

// readSeenRow returns a row as the author of tx saw it, or nil.
func (d *describer) readSeenRow(ctx context.Context, tx exchange.TxID, key string) ([]byte, error) {
	batch, isLoaded := d.read.batches[tx.Batch]
	if !isLoaded {
		return nil, nil
	}
	seen, err := d.ledger.Block(ctx, batch.Mark.Block)
	if err != nil {
		return nil, err
	}
	row, _, err := d.ledger.State(seen).Cached(d.nodes).Get(ctx, []byte(key))
	return row, err
}

// nameRow returns the name of a cell's row, which is never taken from that cell. It reads a wide row once,
// and not for each of its cells.
func (d *describer) nameRow(o *OpenRecord, cell *exchange.OpenCell) string {
	if d.named == nil || d.named.Row != o.Row || !bytes.Equal(d.named.Fields, o.Fields) {
		isNoName := func(f value.Field) bool { return rowname.Given([]value.Field{f}, "") == "" }
		d.named, d.nameFields = o, slices.DeleteFunc(d.names.renameFields(cell.Table, table.FieldList(o.Fields)), isNoName)
	}
	return rowname.Given(slices.DeleteFunc(slices.Clone(d.nameFields), func(f value.Field) bool { return f.Name == cell.Field }), "")
}

// splitStateKey splits a state key into the table name and the row's key.
func splitStateKey(row string) (string, []rowkey.Component) {
	x := exchange.ExclusionOf(object.Hash{}, object.Exclusion{Key: []byte(row)})
	return x.Table, x.Key
}

// DescribeTransactions returns a claim with the author and operations of each transaction.
func DescribeTransactions(ctx context.Context, l *branch.Ledger, at branch.Block, txs []exchange.TxID) ([]exchange.Claim, error) {
	if len(txs) == 0 {
		return nil, nil
	}
	d := newDescriber(ctx, l, at)
	var claims []exchange.Claim
	for _, tx := range txs {
		c, err := d.describeClaim(ctx, nil, Option{Tx: tx, Waits: true})
		if err != nil {
			return nil, err
		}
		claims = append(claims, c)
	}
	return claims, d.nameCommits(ctx, []exchange.OpenCell{{Others: claims}})
}

// maxListedDependents limits exchange.Claim.Dependents.
const maxListedDependents = 100

func (d *describer) describeClaim(ctx context.Context, o *OpenRecord, x Option) (c exchange.Claim, err error) {
	if !x.Waits && !x.IsUnknown {
		c.Version = versionOf(o.Field, x.Value)
	}
	if c.By, err = d.findWriter(ctx, x.Tx); err != nil || !x.Waits {
		return c, err
	}
	c.Waits, c.DependentCount = true, uint64(len(x.Dependents))
	for _, tx := range x.Dependents[:min(len(x.Dependents), maxListedDependents)] {
		dependent, err := d.describeClaim(ctx, o, Option{Tx: tx, Waits: true})
		if err != nil {
			return c, err
		}
		c.Dependents = append(c.Dependents, dependent)
	}
	if c.By == nil {
		return c, nil
	}
	ops, described, err := d.read.Read(ctx, x.Tx)
	first := slices.IndexFunc(ops, func(op table.Op) bool { return o != nil && string(op.Key) == o.Row })
	c.Operations, c.SawRow = described, first >= 0 && ops[first].Code == table.Put && ops[first].SawRow
	d.names.renameOperations(c.Operations)
	hideErased(d.ledger, c.Operations)
	if err == nil && x.Dependents != nil {
		c.Parts, err = d.countParts(ctx, x)
	}
	return c, ignoreMissing(err)
}

// countParts returns exchange.Claim.Parts.
func (d *describer) countParts(ctx context.Context, x Option) (n uint64, _ error) {
	batch, group := d.read.batches[x.Tx.Batch], ""
	count := func(index uint64, tx *object.Transaction, _ *object.Chunk) error {
		if index == x.Tx.Index {
			group = tx.Group()
		} else if group != "" && tx.Group() == group {
			n++
		}
		return nil
	}
	err := d.ledger.Chain.Transactions(ctx, batch, x.Tx.Index, min(1+uint64(len(x.Dependents)), batch.Count-x.Tx.Index), count)
	return n, err
}

// setShown stores in *to the value that the branch shows in the cell o. to.By, the writer of that value, may
// be nil until resolveWriters is called.
func (d *describer) setShown(ctx context.Context, o *OpenRecord, to *Version) (err error) {
	*to = versionOf(o.Field, o.Shown.Value)
	if to.By, err = d.findWriter(ctx, o.Shown.Tx); err == nil && o.Shown.Tx == (exchange.TxID{}) {
		d.queueWriterSearch(d.at, o, &to.By)
	}
	return err
}

func versionOf(field string, enc []byte) Version {
	if field == "" {
		return versionIn(enc, field)
	}
	return Version{Known: true, Exists: enc != nil, Value: enc}
}

// findWriter returns the author of tx, or nil if tx is zero or its batch is missing.
func (d *describer) findWriter(ctx context.Context, tx exchange.TxID) (*Writer, error) {
	if tx == (exchange.TxID{}) {
		return nil, nil
	}
	batch, err := d.read.Batch(ctx, tx.Batch)
	if err != nil {
		return nil, ignoreMissing(err)
	}
	return writerOf(batch, tx.Index), nil
}

func (d *describer) queueWriterSearch(from branch.Block, o *OpenRecord, to **Writer) {
	if d.searches[from.ID] == nil {
		d.searches[from.ID] = &writerSearch{ledger: d.ledger, from: from}
	}
	s := d.searches[from.ID]
	s.open = append(s.open, &openCell{[]byte(o.Row), o.Field, to})
}

// resolveWriters searches the history for the writers of the values for which the conflict records name no
// transaction.
func (d *describer) resolveWriters(ctx context.Context) error {
	for _, s := range d.searches {
		if err := ignoreMissing(s.walkBack(ctx)); err != nil {
			return err
		}
	}
	for w, found := range d.blockLookups {
		if *found != nil {
			w.Block = (*found).Block
		}
	}
	return nil
}

// ignoreMissing returns nil if err means that an object was never fetched, and err otherwise.
func ignoreMissing(err error) error {
	if errors.Is(err, store.ErrNotFound) || plumbing.IsLacking(err) {
		return nil
	}
	return err
}

// lazyRecords is a block whose conflict records are read when they are first needed.
type lazyRecords struct {
	block   branch.Block
	records *Records
}

// cellsListing returns the unresolved cells that keep a value of tx as an alternative.
func (r *lazyRecords) cellsListing(ctx context.Context, l *branch.Ledger, tx exchange.TxID) ([]*OpenRecord, error) {
	if r.records == nil {
		r.records = &Records{}
		records, err := readAllRecords(ctx, l, r.block, knownValues)
		if err != nil {
			return nil, plumbing.IgnoreLacking(err)
		}
		r.records = records
	}
	return r.records.Listing(tx), nil
}

// addListedCells fills in the cells of each conflict in the list open. These are the unresolved cells at
// r.block in which the conflict's transaction wrote one of the competing values.
func (r *lazyRecords) addListedCells(ctx context.Context, l *branch.Ledger, open []*conflictBuilder) error {
	d := newDescriber(ctx, l, r.block)
	for _, c := range open {
		if c.IsListed {
			continue
		}
		cells, err := r.cellsListing(ctx, l, c.Transaction)
		if err == nil && len(cells) > 0 {
			err = d.addListedCells(ctx, c, cells)
		}
		if err != nil {
			return err
		}
	}
	return d.resolveWriters(ctx)
}

// addListedCells fills in c.Cells from the conflicting cells in which c's transaction wrote one of the
// candidate values. Fields keep the names under which they are stored.
func (d *describer) addListedCells(ctx context.Context, c *conflictBuilder, cells []*OpenRecord) error {
	c.IsListed, c.Cells = true, make([]Cell, len(cells))
	for i, o := range cells {
		x, _ := o.Of(c.Transaction)
		to := &c.Cells[i]
		to.Table, to.Key = splitStateKey(o.Row)
		to.Op, to.Field, to.Theirs = c.first[o.Row], o.Field, versionOf(o.Field, x.Value)
		to.Theirs.By = writerOf(c.batch, c.Transaction.Index)
		if at := slices.IndexFunc(c.ops, func(op table.Op) bool { return string(op.Key) == o.Row && argOf(&op, o.Field) != nil }); at >= 0 {
			to.Op = at
		}
		to.Reason = o.reason()
		if o.Field != "" && o.Field == c.Field && c.Reason == object.ReasonResolver {
			to.Reason = c.Reason
		}
		if err := d.setShown(ctx, o, &to.Ours); err != nil {
			return err
		}
		if to.Ours.By != nil {
			found := new(*Writer)
			d.queueWriterSearch(d.at, o, found)
			d.blockLookups[to.Ours.By] = found
		}
		if err := ignoreMissing(d.setBase(ctx, o, c.batch, &to.Base)); err != nil {
			return err
		}
	}
	return nil
}

// setBase stores in *to the cell's value at the merge base of two blocks: the block seen by the author of the
// shown value, and the block seen by the author of the competing batch, theirs.
func (d *describer) setBase(ctx context.Context, o *OpenRecord, theirs branch.Batch, to *Version) error {
	common, err := d.ledger.Block(ctx, theirs.Mark.Block)
	if err != nil {
		return err
	}
	ours := d.at
	if batch, known := d.read.batches[o.Shown.Tx.Batch]; known {
		if ours, err = d.ledger.Block(ctx, batch.Mark.Block); err != nil {
			return err
		}
	}
	bases, err := merge.Base(ctx, d.ledger.Chain, ours, common)
	if err != nil || len(bases) == 0 {
		return err
	}
	row, _, err := d.ledger.State(bases[0]).Get(ctx, []byte(o.Row))
	if err != nil {
		return err
	}
	*to = versionIn(row, o.Field)
	if to.Exists {
		d.queueWriterSearch(bases[0], o, &to.By)
	}
	return nil
}
