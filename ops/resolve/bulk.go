package resolve

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/cellmerge"
)

// BulkRequest selects any number of conflicts, and makes one choice for all. Exactly one of Side, Of, Once,
// Both, Rest, RunsAgain and ByRule must be given, but Once and Both may have a Side. They mean what they do
// in a [Request].
type BulkRequest struct {
	Table  string // empty for all tables
	Column string // empty for all columns, and for whole rows
	Author string // selects only the conflicts in which this person wrote a side

	Side       object.Mode
	Of         string
	Both, Rest bool
	Once       bool `json:",omitempty"`
	Always     bool `json:",omitempty"`
	RunsAgain  bool `json:",omitempty"`
	ByRule     bool // choose what the rule of the column says

	Message   string
	DryRun    bool // report the outcome, but change nothing
	SparesOwn bool
	// Seen, if it is not empty, is the Fingerprint of a dry run. The request fails with ErrChanged if it
	// would select other conflicts now.
	Seen string
}

// BulkDecision is the result of DecideAll.
type BulkDecision struct {
	Branch ref.Name
	Block  object.Hash // zero after a dry run
	Height uint64
	DryRun bool
	// Fingerprint identifies the selected conflicts, with their values.
	Fingerprint string

	Resolved []exchange.ConflictCount
	// Left counts the selected conflicts that the choice does not fit, and Why is the reason for the first.
	Left uint64
	Why  string

	Values                        uint64 // values, rows and deletions that were discarded
	Applied, Discarded, TakenBack exchange.Size
	Moved                         uint64    // rows that got a new key
	Moves                         []RowMove // the first of them
	Split                         *exchange.Split

	Open uint64 // transactions that are left to decide
}

// Count returns the number of resolved conflicts.
func (d *BulkDecision) Count() (n uint64) {
	return lists.Sum(d.Resolved, func(c exchange.ConflictCount) uint64 { return c.Count })
}

// HasOneChoice reports whether the request says what to choose, in one way.
func (req *BulkRequest) HasOneChoice() bool {
	isAnswer, hasSide := req.Once || req.Both, req.Side == object.ModeOurs || req.Side == object.ModeTheirs
	ways := []bool{hasSide && !isAnswer, req.Of != "", req.Once, req.Both, req.Rest, req.RunsAgain, req.ByRule}
	return len(slices.DeleteFunc(ways, func(is bool) bool { return !is })) == 1 && (isAnswer || !req.Always)
}

func (req *BulkRequest) check() error {
	if req.HasOneChoice() {
		return nil
	}
	return hint.With(
		fmt.Errorf("resolve: %w: give exactly one of the choices, such as --keep-local, --take-other or --of NAME", ErrSeveral),
		"for example: aergo resolve TABLE --keep-local --dry-run")
}

// DecideAll resolves many conflicts on the checked out branch in one operation. All chosen values are one
// commit. A conflict that the choice does not fit stays as it is, and so does one about a schema, which
// concerns all rows of its table.
//
// It takes time in proportion to the number of conflicts.
func (v Service) DecideAll(ctx context.Context, req BulkRequest) (BulkDecision, error) {
	var out BulkDecision
	if err := req.check(); err != nil {
		return out, err
	}
	err := v.update(ctx, "resolve", req.Message, func(d *decisionBuilder) error {
		d.isDryRun, out = req.DryRun, BulkDecision{Branch: d.branch.Name, DryRun: req.DryRun}
		b := &bulkResolver{req: req, decisionBuilder: d, out: &out}
		return runSteps(ctx, b.selectConflicts, b.decide)
	})
	if err != nil {
		return BulkDecision{}, err
	}
	if req.DryRun {
		return out, nil
	}

	left := exchange.MergeResult{Block: out.Block}
	err = explain.CountOpen(ctx, v.repo, &left)
	out.Open = left.Open
	return out, err
}

// bulkResolver carries out a BulkRequest.
type bulkResolver struct {
	*decisionBuilder
	req  BulkRequest
	rows []*selectedRow
	out  *BulkDecision
	// onlyRows leaves out the conflicts in single cells.
	onlyRows bool
	applied  []exchange.Claim // by the present attempt
}

// selectedRow holds the selected conflicts of one row, or one waiting transaction that no row blocks.
type selectedRow struct {
	cells     []*explain.OpenRecord
	described []exchange.OpenCell
	obstacle  error // why they stay
}

// selectConflicts sets b.rows.
func (b *bulkResolver) selectConflicts(ctx context.Context) error {
	names := b.schemas(ctx)
	var cells []*explain.OpenRecord
	wholeRow := ""
	err := b.groupsAt(ctx, b.head).EachRecordPage(ctx, explain.OpenCellsRequest{Table: b.req.Table}, func(page []*explain.OpenRecord) error {
		for _, o := range page {
			if o.Field == cellmerge.Existence {
				wholeRow = o.Row
			}
			spec, _ := newPut([]byte(o.Row)) // without a row it has no key
			// Writing one cell of a row that is in conflict as a whole would decide about the row.
			if b.onlyRows && o.Field != cellmerge.Existence {
				continue
			}
			if b.req.Column == "" || o.Row != wholeRow && len(spec.Key) > 0 && names.NameOf(spec.Table, o.Field) == b.req.Column {
				cells = append(cells, o)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	described, err := b.describe(ctx, cells)
	if err != nil {
		return err
	}

	sum := sha256.New()
	for len(cells) > 0 {
		n := 1
		for n < len(cells) && cells[n].Row == cells[0].Row && cells[0].Row != "" {
			n++
		}
		if row := b.selectInRow(cells[:n], described[:n]); len(row.cells) > 0 {
			b.rows = append(b.rows, row.separateCells()...)
			for _, o := range row.cells {
				_, _ = fmt.Fprintf(sum, "%q %q %v %v\n", o.Row, o.Field, o.Shown, o.Others) // a hash takes all
			}
		}
		cells, described = cells[n:], described[n:]
	}

	b.out.Fingerprint = fmt.Sprintf("%x", sum.Sum(nil))
	switch {
	case b.req.Seen != "" && b.req.Seen != b.out.Fingerprint:
		return fmt.Errorf("%s: %w", b.describeSelection(), ErrChanged)
	case b.rows == nil && b.lacksColumn(names):
		return hint.With(fmt.Errorf("%s: %w: there is no such column", b.describeSelection(), plumbing.ErrNothing),
			"aergo schema "+hint.Quote(b.req.Table)+" lists the columns")
	case b.rows == nil:
		return hint.With(fmt.Errorf("%s: %w: there is no such conflict", b.describeSelection(), plumbing.ErrNothing),
			"aergo conflicts --summary counts the conflicts by table and column")
	}
	return nil
}

// separateCells returns a selectedRow for each conflict of r if they are independent values, so that one
// which the choice does not fit keeps no other from being resolved. Otherwise it returns r.
func (r *selectedRow) separateCells() (rows []*selectedRow) {
	for i, o := range r.cells {
		if o.Field == cellmerge.Existence || slices.ContainsFunc(o.Others, func(x explain.Option) bool { return x.Waits }) {
			return []*selectedRow{r}
		}
		rows = append(rows, &selectedRow{cells: r.cells[i : i+1], described: r.described[i : i+1]})
	}
	return rows
}

// lacksColumn reports whether the request names a table with fixed columns, and none of these.
func (b *bulkResolver) lacksColumn(names *query.Schemas) bool {
	schema, _ := names.Named(b.req.Table) // a table without one may have any column
	if schema == nil || schema.IsOpen() || b.req.Column == "" {
		return false
	}
	_, has := schema.Column(b.req.Column)
	return !has
}

// selectInRow returns those conflicts of a row that the request's author has a part in. A row that is in
// conflict as a whole is selected whole.
func (b *bulkResolver) selectInRow(cells []*explain.OpenRecord, described []exchange.OpenCell) *selectedRow {
	isByAuthor := func(v *exchange.Version) bool { return v.By != nil && v.By.Author.Name == b.req.Author }
	isSelected := func(i int) bool {
		return b.req.Author == "" || slices.ContainsFunc(described[i].Versions(), isByAuthor)
	}
	row, isWhole := new(selectedRow), cells[0].Field == cellmerge.Existence
	for i := range cells {
		if isWhole && isSelected(0) || !isWhole && isSelected(i) {
			row.cells, row.described = append(row.cells, cells[i]), append(row.described, described[i])
		}
	}
	return row
}

func (b *bulkResolver) describeSelection() string {
	text := cmp.Or(b.req.Table, "all tables")
	if b.req.Column != "" {
		text = "column " + b.req.Column + " of " + text
	}
	if b.req.Author != "" {
		text += ", by " + b.req.Author
	}
	return text
}

// errLeftRows means that an attempt has found more rows that the choice does not fit.
var errLeftRows = errors.New("some rows cannot be decided")

// decide makes the blocks. Whether a rule allows a choice shows only when it is made, and a row's other
// conflicts must then stay too. So it starts over without such rows. That ends, since their number grows.
func (b *bulkResolver) decide(ctx context.Context) error {
	start, blank := *b.decisionBuilder, *b.out
	for {
		err := b.attempt(ctx)
		if errors.Is(err, errLeftRows) {
			*b.decisionBuilder, *b.out, b.applied = start, blank, nil
			continue
		}
		if err != nil {
			return err
		}
		if b.head.ID == start.head.ID {
			return b.nothingFitsError()
		}
		return b.report(ctx, start.head)
	}
}

func (b *bulkResolver) firstObstacle() error {
	for _, row := range b.rows {
		if row.obstacle != nil {
			return row.obstacle
		}
	}
	return nil
}

func (b *bulkResolver) nothingFitsError() error {
	return cmp.Or(b.firstObstacle(),
		hint.With(fmt.Errorf("%s: %w: the choice fits none of the conflicts", b.describeSelection(), plumbing.ErrNothing),
			"aergo conflicts lists them"))
}

// attempt makes the blocks for the rows that have no obstacle yet.
func (b *bulkResolver) attempt(ctx context.Context) error {
	newPlan := func(req Request) *bulkPlan {
		return &bulkPlan{rowResolver: b.newRowResolver(req), rowOf: map[exchange.TxID]*selectedRow{}}
	}
	all, answered := newPlan(Request{Both: b.req.Both}), newPlan(b.answerRequest())
	questions := explain.NewQuestionReader(ctx, b.ledger, b.head)
	all.rules = &ruleReader{b.schemas(ctx), b.newTxReader(), b.view(ctx)}
	b.message = cmp.Or(b.message, "Resolve the conflicts in "+b.describeSelection())
	for _, row := range b.rows {
		if row.obstacle != nil {
			continue
		}
		var err error
		if b.isAnswerFor(row) {
			err = b.planAnswers(ctx, row, answered, questions)
		} else {
			err = b.plan(ctx, row, all)
		}
		if errors.Is(err, errOwnSide) {
			return hint.With(err, "choose by author instead: run the same aergo resolve with --of NAME")
		}
		if isUnfit(err) {
			row.obstacle = err
		} else if err != nil {
			return err
		}
	}

	if err := b.answerAll(ctx, answered); err != nil {
		return err
	}
	switch {
	case all.rows == nil:
		return nil
	case b.req.Rest:
		return b.splitAll(ctx, all)
	case b.req.RunsAgain:
		b.measure(all)
		return all.runAgain(ctx)
	case b.req.Both:
		return b.keepAllRows(ctx, all)
	}
	return b.chooseAll(ctx, all)
}

// report counts the selected conflicts that the blocks since before have resolved.
func (b *bulkResolver) report(ctx context.Context, before branch.Block) (err error) {
	type side struct {
		row, field string
		tx         exchange.TxID
	}
	remains := map[side]bool{}
	err = b.groupsAt(ctx, b.head).EachRecordPage(ctx, explain.OpenCellsRequest{}, func(page []*explain.OpenRecord) error {
		for _, o := range page {
			for _, x := range o.Others {
				remains[side{o.Row, o.Field, x.Tx}] = true
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	counter := explain.NewCounter(ctx, b.ledger, before)
	for _, row := range b.rows {
		for _, o := range row.cells {
			if slices.ContainsFunc(o.Others, func(x explain.Option) bool { return remains[side{o.Row, o.Field, x.Tx}] }) {
				b.out.Left++
			} else if err := counter.Add(ctx, o); err != nil {
				return err
			}
		}
	}
	b.out.Resolved = counter.Counts()
	if obstacle := b.firstObstacle(); obstacle != nil && b.out.Left > 0 {
		b.out.Why = obstacle.Error()
	}
	if !b.req.DryRun {
		b.out.Block, b.out.Height = b.head.ID, b.head.Height
	}
	b.out.TakenBack, err = b.measureDisplaced(ctx, before)
	return err
}
