// Package recalc tells which stored results of a workbook's formulas are outdated, and computes them anew for
// display. It also finds the workbook's drop-down lists. Nothing that it returns is stored or signed.
//
// It builds the workbook in memory as a new clone would get it, but with the user's uncommitted edits. So new
// rows get the formulas of their column, and ranges grow, as they will in the file. A result that a
// spreadsheet has saved for the present inputs stays (see package derived). Package eval computes the others.
//
// A wrong number is worse than none. A result stays outdated if its formula or a formula that it reads cannot
// be evaluated, or if the evaluator does not reproduce the saved results of its column.
package recalc

import (
	"context"
	"maps"
	"sync"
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
	maxCells    = 500_000 // in the tables of a workbook
	maxTime     = 10 * time.Second
	maxRunning  = 2
	abandonTime = 5 * time.Second // after which a task that nobody has asked for is not started
	cachedTasks = 16
	cachedFiles = 256
)

const beingComputed = "it is being computed"

// Cache runs the work in the background, and keeps its results. The zero value is ready to use. It is safe
// for concurrent use, also across repositories.
type Cache struct {
	once    sync.Once
	running chan struct{}
	latest  cache.LRU[object.Hash, map[string]*Table] // by the hash of a form, and by table ID; without results

	mu    sync.Mutex
	tasks cache.LRU[object.Hash, *task]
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
		c.running = make(chan struct{}, maxRunning)
		c.tasks, c.latest = cache.NewLRU[object.Hash, *task](cachedTasks), cache.NewLRU[object.Hash, map[string]*Table](cachedFiles)
	})
	s, err := openSource(ctx, req)
	if s == nil {
		return nil, err
	}
	latest, _ := c.latest.Get(s.formID)
	known := latest[s.tableID]
	if known != nil && known.isPlain && len(s.pending.unknown) == 0 && (!req.WantsLists || len(known.lists) == 0) {
		return known, nil
	}

	t, err := c.start(ctx, s)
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
	s.pending.IsPending = true
	if known != nil {
		s.pending.lists = known.lists
		maps.Copy(s.pending.formulas, known.formulas)
		for column := range known.formulas { // an imported table has no record of its formulas
			s.pending.unknown[column] = Result{State: Outdated, Why: beingComputed}
		}
	}
	return s.pending, nil
}

// start returns the task for a source, and starts it if necessary. It reads the repository before it returns,
// since the caller may close that.
func (c *Cache) start(ctx context.Context, s *source) (*task, error) {
	if t := c.ask(s.id, nil); t != nil {
		return t, nil
	}
	b, err := s.readBook(ctx)
	if err != nil {
		return nil, err
	}

	fresh := &task{done: make(chan struct{})}
	t := c.ask(s.id, fresh)
	if t == fresh {
		go c.run(context.WithoutCancel(ctx), t, b, s.formID)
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

func (c *Cache) run(ctx context.Context, t *task, b *book, formID object.Hash) {
	defer close(t.done)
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
	t.tables = b.calculate(ctx)
	latest := map[string]*Table{}
	for id, table := range t.tables {
		latest[id] = &Table{formulas: table.formulas, lists: table.lists, isPlain: table.isPlain}
	}
	c.latest.Add(formID, latest)
}
