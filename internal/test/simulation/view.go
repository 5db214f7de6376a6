package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"aergo/contract/rule"
	"aergo/ops/exchange"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// view is a snapshot of a repository as its user sees it, including pending changes.
type view struct {
	operation uint64 // the newest number in the operation log
	branch    string
	logic     string
	heads     map[string]string // by branch
	tags      map[string]string // the block of each tag
	pending   uint64
	open      uint64                // the number of waiting transactions that aergo status reports
	tables    map[string]*tableView // by original name
	conflicts []conflict
	excluded  []string // the transactions that aergo excluded lists

	shown   map[string]int  // how often each word occurs in rows and schemas
	listed  map[string]bool // the words in open conflicts
	waiting map[int64]bool  // the amounts in open conflicts, without their signs

	waitingPuts     map[cell]bool      // the rows into which waiting transactions put values
	waitingCalls    []string           // the IDs of the calls that wait
	waitingPayments map[string]payment // by transaction
}

// tableView is a table with its cells as text.
type tableView struct {
	name     string
	columns  map[string]string            // current names, by original name
	rows     map[string]map[string]string // by key and original column name
	refersTo string                       // the table that a reference rule names, if any
	// cells lists the cells that are not empty as KEY/COLUMN=TEXT, with current names. Unlike rows, it keeps
	// a renamed column apart from a new column that has taken its original name.
	cells []string
}

// conflict is an open cell, or a transaction that waits.
type conflict struct {
	drop cell   // the column, if its removal is in conflict
	rows []cell // the conflict's own row, if any, and the rows that waiting transactions change

	field        string
	isOfSchema   bool
	isOfValues   bool     // it concerns one cell of a row, and no transaction waits
	transactions []string // the IDs of the transactions that the branch does not show
}

// concerns reports whether resolving c may decide the fate of e.
func (c conflict) concerns(e *edit) bool {
	return e.dependent || slices.ContainsFunc(c.rows, e.overlaps)
}

// originalName returns the name of a table or column before any rename. The simulation renames by appending a
// number.
func originalName(name string) string { return strings.TrimRight(name, "0123456789") }

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

func hasWord(text, word string) bool { return slices.Contains(words(text), word) }

func plain(encoded []byte) string {
	if len(encoded) == 0 {
		return ""
	}
	return string(value.AppendPlain(nil, encoded))
}

func newView() *view {
	return &view{
		heads: map[string]string{}, tags: map[string]string{}, tables: map[string]*tableView{}, shown: map[string]int{},
		listed: map[string]bool{}, waiting: map[int64]bool{}, waitingPuts: map[cell]bool{}, waitingPayments: map[string]payment{},
	}
}

// readView reads all tables and conflicts of the branch that is checked out, with or without the pending
// transactions.
func readView(ctx context.Context, r repo.API, withPending bool) (*view, error) {
	v := newView()
	if err := v.readRefs(ctx, r); err != nil {
		return nil, err
	}

	at := "" // the empty revision includes pending changes
	if v.pending == 0 || !withPending {
		at = v.head() // a hash saves each read from loading the refs and the pool
	}
	if err := v.readTables(ctx, r, at); err != nil {
		return nil, err
	}

	if err := r.Excluded(ctx, "", v.addExclusion); err != nil {
		return nil, fmt.Errorf("excluded: %w", err)
	}
	if err := r.OpenCells(ctx, repo.OpenCellsRequest{}, v.addConflict); err != nil {
		return nil, fmt.Errorf("conflicts: %w", err)
	}
	return v, nil
}

func (v *view) readRefs(ctx context.Context, r repo.API) error {
	for entry, err := range r.Operations(ctx) {
		if err != nil {
			return err
		}
		v.operation = entry.N
		break
	}

	branches, _, err := r.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range branches {
		v.heads[string(b.Name)] = b.Head.String()
	}

	tags, err := r.Tags(ctx)
	if err != nil {
		return err
	}
	for _, t := range tags {
		v.tags[string(t.Name)] = t.Block.String()
	}

	status, err := r.Status(ctx)
	if err != nil {
		return err
	}
	v.branch = string(status.Branch)
	v.pending, v.open = status.Pending, status.Open

	logic, err := r.MergeLogic(ctx, status.Branch)
	if logic != nil {
		v.logic = logic.Name
	}
	return err
}

func (v *view) readTables(ctx context.Context, r repo.API, at string) error {
	tables, err := r.Tables(ctx, at)
	if err != nil {
		return fmt.Errorf("ls: %w", err)
	}
	for _, t := range tables {
		if err := v.readTable(ctx, r, t.Name, at); err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return nil
}

func (v *view) readTable(ctx context.Context, r repo.API, name, at string) error {
	t := &tableView{name: name, columns: map[string]string{}, rows: map[string]map[string]string{}}
	v.tables[originalName(name)] = t
	v.shown[name]++

	schema, err := r.Schema(ctx, name, at)
	if err != nil {
		return err
	}
	if schema == nil {
		schema = &table.Schema{}
	}
	for _, c := range schema.Columns {
		t.columns[originalName(c.Name)] = c.Name
		v.shown[c.Name]++
	}
	for _, field := range schema.Rules {
		parsed, err := rule.Parse(field)
		if err != nil {
			return err
		}
		if parsed.Kind == "references" {
			t.refersTo = originalName(parsed.Table)
		}
	}

	return r.Rows(ctx, name, at, func(row repo.Row) error {
		tuple, err := rowkey.Decode(row.Tuple)
		if err != nil {
			return err
		}
		key := rowOf(name, tuple).row
		if strings.HasPrefix(key, spareLocker) {
			return nil
		}
		cells := map[string]string{}
		t.rows[key] = cells
		v.shown[key]++
		for _, field := range table.FieldList(row.Data) {
			if dependsOnBranch(cell{table: name, column: field.Name}) {
				continue
			}
			cells[originalName(field.Name)] = plain(field.Enc)
			if text := plain(field.Enc); text != "" {
				t.cells = append(t.cells, key+"/"+field.Name+"="+text)
			}
			if name == contracts { // the source of a template may contain any word, such as v1
				continue
			}
			for _, word := range words(plain(field.Enc)) {
				v.shown[word]++
			}
		}
		return nil
	})
}

// dependsOnBranch reports whether calls compute a column from the branch on which they run. Each merge runs a
// call again, so two branches with the same calls may keep different values there. Views leave them out.
func dependsOnBranch(column cell) bool {
	return column == cell{table: rounds, column: "taken"} || column == cell{table: chaincodeTransactions, column: "height"}
}

func (v *view) addConflict(c repo.OpenCell) error {
	open := conflict{field: c.Field, isOfSchema: c.Table != "" && len(c.Key) == 0}
	if c.Table != "" {
		open.rows = append(open.rows, rowOf(c.Table, c.Key))
	}
	part, id, _ := table.SplitPartField(c.Field)
	if part == table.DroppedPart && len(c.Key) == 0 {
		open.drop = cell{table: originalName(c.Table), column: strings.TrimSuffix(originalName(id), "~")}
	}
	// The branch normally shows its own side. But a later rename can hide the name in its definition, and a
	// conflict stays open when its column is dropped.
	t := v.table(originalName(c.Table))
	isDropped := func(column string) bool {
		return len(c.Key) > 0 && len(t.columns) > 0 && t.columns[originalName(column)] == ""
	}
	hidesName := table.IsColumnField(c.Field) || part == table.NamePart && t.columns[originalName(id)] == ""
	if isDropped(c.Field) || hidesName && len(c.Key) == 0 {
		v.addListed(c.Ours.Value)
	}
	for _, field := range c.Ours.Fields {
		if isDropped(field.Name) {
			v.addListed(field.Enc)
		}
	}
	claims := slices.Clone(c.Others)
	for _, claim := range c.Others {
		claims = append(claims, claim.Dependents...)
	}
	for _, claim := range claims {
		v.addListed(claim.Value)
		for _, field := range slices.Concat(claim.Fields, claim.Edited) {
			v.addListed(field.Enc)
		}
		for _, op := range claim.Operations {
			open.rows = append(open.rows, v.addOperation(op))
		}
		if claim.By == nil {
			continue
		}
		id := claim.By.Transaction.String()
		open.transactions = append(open.transactions, id)
		if p, ok := paymentOf(claim.Operations); ok {
			v.waitingPayments[id] = p
		}
		if len(claim.Operations) > 0 && claim.Operations[0].Call != nil {
			v.waitingCalls = append(v.waitingCalls, id)
		}
	}
	open.isOfValues = c.Field != "" && len(c.Key) > 0 && len(open.rows) == 1
	v.conflicts = append(v.conflicts, open)
	return nil
}

func (v *view) addExclusion(x repo.Exclusion) error {
	if !x.Decided {
		v.excluded = append(v.excluded, fmt.Sprintf("%s.%d", x.Transaction.Batch, x.Transaction.Index))
	}
	return nil
}

// calledTables maps each contract to the table that stands for its calls in the model.
var calledTables = map[string]string{"bank": accounts, "gym": rounds, "books": invoices, "club": members, chaincode: chaincodeTransactions}

// addOperation records in v the values used by an operation of a transaction that waits, unapplied, and
// returns the row that the operation affects.
func (v *view) addOperation(op exchange.Operation) cell {
	if op.Call != nil {
		for _, argument := range op.Call.Args {
			v.addListed(argument)
		}
		return cell{table: calledTables[op.Call.Contract]}
	}

	row := rowOf(op.Table, op.Key)
	v.listed[row.row] = true
	if op.Code == table.Put {
		v.waitingPuts[row] = true
	}
	for _, field := range op.Fields {
		v.addListed(field.Enc)
		if op.Code == table.Incr {
			v.addWaiting(field.Enc)
		}
	}
	return row
}

func (v *view) addListed(encoded []byte) {
	for _, word := range words(plain(encoded)) {
		v.listed[word] = true
	}
}

func (v *view) addWaiting(encoded []byte) {
	if amount, err := strconv.ParseInt(plain(encoded), 10, 64); err == nil {
		v.waiting[max(amount, -amount)] = true
	}
}

// rowOf returns the [cell] value that stands for a whole row rather than for one field. Every table of the
// simulation has one key column.
func rowOf(tableName string, key []rowkey.Component) cell {
	row := cell{table: originalName(tableName)}
	if len(key) > 0 {
		text, isText := key[0].Text()
		if !isText {
			text = key[0].String()
		}
		row.row = text
	}
	return row
}

// table returns a table by its original name. For a missing table it returns an empty tableView.
func (v *view) table(name string) *tableView {
	if t := v.tables[name]; t != nil {
		return t
	}
	return &tableView{name: name}
}

func (t *tableView) keys() []string { return slices.Sorted(maps.Keys(t.rows)) }

func (v *view) head() string { return v.heads[v.branch] }

// exists reports whether a row, a column or a table is shown.
func (v *view) exists(c cell) bool {
	switch t := v.table(c.table); {
	case c.row != "":
		return t.rows[c.row] != nil
	case c.column != "":
		return t.columns[c.column] != ""
	}
	return v.tables[c.table] != nil
}

// isOpen reports whether a conflict concerns the row of a cell, or the schema of its table.
func (v *view) isOpen(c cell) bool {
	return slices.ContainsFunc(v.conflicts, func(open conflict) bool { return slices.ContainsFunc(open.rows, c.overlaps) })
}

// isHidden reports whether the existence of the cell's row or column is in conflict. A value that the branch
// does not show for that reason is not lost.
func (v *view) isHidden(c cell) bool {
	row, column := cell{table: c.table, row: c.row}, cell{table: c.table, column: c.column}
	isDisputed := func(open conflict) bool { return open.drop == column }
	return c.row != "" && !v.exists(row) && v.isOpen(row) || slices.ContainsFunc(v.conflicts, isDisputed)
}

// content returns the tables as text, for comparisons.
func (v *view) content() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(v.tables)) {
		fmt.Fprintln(&text, *v.tables[name])
	}
	return text.String()
}

// state returns a description of all state that a failed command must leave unchanged.
func (v *view) state() string {
	return fmt.Sprintf("operation %d, on %s of %v, %d pending\n%s", v.operation, v.branch, v.heads, v.pending, v.content())
}
