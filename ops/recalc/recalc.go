// Package recalc tells which stored results of a workbook's formulas are outdated, and computes them anew for
// display. It also finds the workbook's drop-down lists. Nothing that it returns is stored or signed.
//
// The results are those of the workbook that a new clone would get, with the user's uncommitted edits. So new
// rows get the formulas of their column, and ranges grow, as they will in the file. A result that a
// spreadsheet has saved for the present inputs stays (see package derived). Package eval computes the others.
// The workbook stays in memory as a [model], and is built again only if rows are added, deleted or moved.
//
// A wrong number is worse than none. A result stays outdated if its formula or a formula that it reads cannot
// be evaluated, or if the evaluator does not reproduce the saved results of its column.
package recalc

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/cache"
	"aergo/ops/display"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table/value"
)

// State says where the displayed result of a formula comes from.
type State string

// The states of a result.
const (
	Saved    State = "saved"    // a spreadsheet has calculated it from the present inputs
	Computed State = "computed" // this package has
	Outdated State = "outdated" // nobody has
)

// Result is the result of the formula in a cell.
type Result struct {
	State State
	Value []byte // encoded; only for Computed
	Why   string // only for Outdated
}

// List is the drop-down list of a column.
type List struct {
	Values   []string // in plain form
	IsStrict bool     // a spreadsheet refuses other values
}

// Table holds what a workbook adds to one of its tables. It is immutable, and a nil Table adds nothing. Its
// columns have the names that they have in the table.
type Table struct {
	// IsPending is set while the work goes on. All results count as outdated until then.
	IsPending bool

	formulas map[string]string            // the formula of each column that has one in most rows, for people
	results  map[string]map[string]Result // by column and encoded key
	unknown  map[string]Result            // by column: for all rows if results is nil, and otherwise for new rows
	lists    map[string]List
	differs  map[string]bool // by column; nil if unknown
	isPlain  bool            // no row has a formula, nor will a new one
}

// Formula returns the formula of a column in which most rows have one, or "".
func (t *Table) Formula(column string) string {
	if t == nil {
		return ""
	}
	return t.formulas[column]
}

// List returns the drop-down list of a column, which has no values if there is none.
func (t *Table) List(column string) List {
	if t == nil {
		return List{}
	}
	return t.lists[column]
}

// Result returns the result of a cell. Its State is empty if the cell has no formula. A nil tuple stands for
// a row that the workbook lacks.
func (t *Table) Result(tuple []byte, column string) Result {
	switch {
	case t == nil:
		return Result{}
	case t.results == nil || tuple == nil:
		return t.unknown[column]
	}
	return t.results[column][string(tuple)]
}

// Differs reports whether a column may have results that are not Saved.
func (t *Table) Differs(column string) bool {
	return t != nil && (t.differs[column] || t.differs == nil && t.unknown[column].State != "")
}

// IsStale reports whether any column may have results that are not Saved.
func (t *Table) IsStale() bool {
	return t != nil && (t.IsPending || len(t.differs) > 0 || t.differs == nil && len(t.unknown) > 0)
}

// Edit is an uncommitted change of a row.
type Edit struct {
	Table    string
	Tuple    []byte        // nil for a new row
	NewTuple []byte        // nil for a deleted row
	Fields   []value.Field // by column name
}

// Request names a table at a revision.
type Request struct {
	Reader  *query.Reader
	Formats *display.Revision
	Rev     string // the hash of a block
	Table   string
	Edits   []Edit        // of any tables; new rows in the order in which they are shown
	Wait    time.Duration // for the results, after which the answer is pending
	// WantsLists asks for up-to-date lists. Otherwise those of an earlier revision may be returned.
	WantsLists bool
}

// Limits of the work.
const (
	maxCells     = 500_000 // in the tables of a workbook
	maxTime      = 10 * time.Second
	maxRunning   = 2
	abandonTime  = 5 * time.Second // after which a task that nobody has asked for is not started
	cachedTasks  = 16
	cachedCells  = 2 * maxCells // in all models and their books
	cellsPerFile = 1000         // what a memory counts without them
)

const beingComputed = "it is being computed"

// Cache runs the work in the background, and keeps its results. The zero value is ready to use. It is safe
// for concurrent use, also across repositories.
type Cache struct {
	once    sync.Once
	running chan struct{}
	kept    cache.Bounded[object.Hash, *memory] // by source.fileID

	mu    sync.Mutex
	tasks cache.LRU[object.Hash, *task]
}

// memory is what a task leaves for the next task on its workbook, in any state and with any edits.
type memory struct {
	fileID, formID object.Hash          // as in source
	stored         atomic.Pointer[book] // without edits
	latest         sync.Map             // of *Table by ID, without results

	mu    sync.Mutex
	model *model
}

// task is the work on one version of a workbook.
type task struct {
	done   chan struct{}
	tables map[string]*Table // by ID; valid once done is closed
	asked  time.Time         // guarded by Cache.mu; zero once the task is abandoned
}

// Table returns the formulas and lists of a table. It returns nil if no workbook gives it any.
func (c *Cache) Table(ctx context.Context, req Request) (*Table, error) {
	c.once.Do(func() {
		c.running, c.tasks = make(chan struct{}, maxRunning), cache.NewLRU[object.Hash, *task](cachedTasks)
		c.kept = cache.NewBounded[object.Hash, *memory](cachedCells)
	})
	s, err := openSource(ctx, req)
	if s == nil {
		return nil, err
	}
	m, ok := c.kept.Get(s.fileID)
	if !ok || m.formID != s.formID { // so an erasure replaces all that is kept
		m = &memory{fileID: s.fileID, formID: s.formID}
	}
	latest, _ := m.latest.Load(s.tableID)
	known, _ := latest.(*Table)
	if known != nil && known.isPlain && (!req.WantsLists || len(known.lists) == 0) {
		record, err := s.readRecord(ctx, s.tableID)
		if len(record.Fields()) == 0 {
			return known, err
		}
	}

	t, err := c.start(ctx, s, m)
	if err != nil {
		return nil, err
	}
	select {
	case <-t.done:
		if t.tables != nil {
			return t.tables[s.tableID], nil
		}
	case <-time.After(req.Wait):
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	record, err := s.readRecord(ctx, s.tableID)
	pending := outdatedTable(s.schema, record, beingComputed)
	pending.IsPending = true
	if known != nil {
		pending.lists = known.lists
		maps.Copy(pending.formulas, known.formulas)
		for column := range known.formulas { // an imported table has no record of its formulas
			pending.unknown[column] = Result{State: Outdated, Why: beingComputed}
		}
	}
	return pending, err
}

// start returns the task for a source, and starts it if necessary. It reads the repository before it returns,
// since the caller may close that.
func (c *Cache) start(ctx context.Context, s *source, m *memory) (*task, error) {
	if t := c.ask(s.id, nil); t != nil {
		return t, nil
	}
	b := m.stored.Load()
	if b == nil || b.root != s.state.Tree.Root() {
		var err error
		if b, err = s.readBook(ctx); err != nil {
			return nil, err
		}
		m.stored.Store(b)
	}

	fresh := &task{done: make(chan struct{})}
	t := c.ask(s.id, fresh)
	if t == fresh {
		go c.run(context.WithoutCancel(ctx), t, b.with(func(t *bookTable) { t.apply(s.Edits) }), m)
	}
	return t, nil
}

// ask returns the task with an ID, and notes that it is still wanted. If there is none, it adds fresh, which
// may be nil.
func (c *Cache) ask(id object.Hash, fresh *task) *task {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, ok := c.tasks.Get(id)
	if !ok || t.asked.IsZero() {
		if fresh == nil {
			return nil
		}
		t = fresh
		c.tasks.Add(id, t)
	}
	t.asked = time.Now()
	return t
}

func (c *Cache) run(ctx context.Context, t *task, b *book, m *memory) {
	defer close(t.done)
	m.mu.Lock()
	defer m.mu.Unlock()
	c.running <- struct{}{}
	defer func() { <-c.running }()

	c.mu.Lock()
	isAbandoned := time.Since(t.asked) > abandonTime // its user has typed on
	if isAbandoned {
		t.asked = time.Time{}
	}
	c.mu.Unlock()
	if isAbandoned {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()
	t.tables, m.model = b.calculate(ctx, m.model)
	for id, table := range t.tables {
		m.latest.Store(id, &Table{formulas: table.formulas, lists: table.lists, isPlain: table.isPlain})
	}
	size := cellsPerFile
	if m.model != nil {
		size += b.cells + m.model.size
	} else {
		m.stored.Store(nil) // it may be too large to keep
	}
	c.kept.Add(m.fileID, m, size)
}
