package worktree

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/sql/pgschema"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// Request says how to stage a file.
type Request struct {
	Table string   // the table for an untracked file; empty to use the file's name
	Key   []string // the key columns for a new table; empty to detect them
	// IsKeyGuessed lets Key give way if the file later disproves it, like a detected key.
	IsKeyGuessed bool
	// Types states the types of columns for a new table. The other types are inferred.
	Types map[string]value.Type
	// Reading overrides how the file is read; nil keeps the last settings.
	Reading *ReadSettings
	// Encoding overrides the encoding alone.
	Encoding string
	// AsIs makes the table match the file: the file's values overwrite even newer values in the table, and
	// rows that the file lacks are deleted.
	AsIs bool
	// Answer answers the question about a file that may be outdated.
	Answer copies.Answer
	// IsGenerated says that a job gives the Answer, which therefore does not hold for erased values.
	IsGenerated bool
	// Ask, if set, is called for such a question.
	Ask Asker
	// Base is the revision from which the edits started, if the user knows it.
	Base string
	// Repairs takes the file's edits, and gives it back the values that a spreadsheet has damaged and the
	// columns that it lacks.
	Repairs bool
	// IsFolder is set if the files were found in a folder. Each new one then gets a table of its own.
	IsFolder bool
	// Form selects whether a working file keeps its own form or gets the form stored in the repository. If
	// Form is "", whichever of the two forms has changed is used.
	Form tracking.Side
	// Unasked is set if the user has not named the file. Cells that both the file and the table have changed
	// then cause an error, instead of taking the file's values.
	Unasked bool
	// Unattended is set by sync. Edits in dropped columns are then refused instead of bringing the columns
	// back.
	Unattended bool
	// Drops is set if the transactions made from the file's edits are about to be discarded. Cells that both
	// the file and the table have changed are then left out of the transactions. Otherwise, a user who undid
	// the discard would also resolve the conflicts in these cells.
	Drops bool
	// TakeOver makes this clone the owner of a file that another clone uses.
	TakeOver bool
	// Plain tracks a new file by its lines, even if its name suggests rows.
	Plain bool
	// IsCommitted is set if the files are versions from a history, whose authors cannot be asked.
	IsCommitted bool
	// KeySeed, if set, decides the hidden keys of new rows, so that each clone gives them the same.
	KeySeed string
	// StoresBytes stores each file as a saved version, without trying whether a clone can rebuild it.
	StoresBytes bool

	// MoreSheets become tables along with a further sheet of a tracked workbook. That updates the workbook's
	// form only once.
	MoreSheets []Request
	// forgetsRows goes with Drops. The edits of rows become no transactions, and the next write removes them.
	forgetsRows bool
	// Settle, if set, decides the cells that both the file and the table have changed.
	Settle importer.Settler
	// SettleDetail does the same for a cell or a format outside the tables of a workbook.
	SettleDetail func(conflict string) tracking.Side
	// Looks, if set, decides between the formatting of a workbook and of the versions that others have saved.
	Looks tracking.Side
}

func (req *Request) statedBase() statedBase { return statedBase{req.Answer, req.Base, req.IsGenerated} }

// readingOf returns the request's read settings for a file, with the format that its name implies.
func (req *Request) readingOf(name string) (r ReadSettings) {
	if req.Reading != nil {
		r = *req.Reading
	}
	r.Format, r.Encoding = filename.Format(name), cmp.Or(req.Encoding, r.Encoding)
	return r
}

// stateReading gives a tracked file the read settings that the user has stated.
func (cp *comparer) stateReading(name string, w *record.File, r ReadSettings) error {
	old := w.Reading
	r.Layouts, r.Encoding, r.Below = old.Layouts, old.Encoding, old.Below
	if filename.IsWorkbook(name) {
		r.Sheet = cmp.Or(r.Sheet, old.Sheet)
	}
	data, err := cp.disk.Read(name)
	if err != nil {
		return err
	}
	if err := anchorLastRow(&r, data); err != nil {
		return err
	}
	if r.Below != old.Below { // the copy still ends where it did
		r.Below, r.StatedBelow = old.Below, new(r.Below)
	}
	w.Reading = r
	cp.Drop(name)
	return nil
}

// anchorLastRow replaces r.LastRow by r.Below, the number of lines after the table's last row. That number
// stays correct when rows are added or removed.
func anchorLastRow(r *ReadSettings, data []byte) error {
	if r.LastRow == 0 {
		return nil
	}
	last, err := formats.LastLine(r.Format, r.Sheet, data)
	r.Below, r.LastRow = max(last-r.LastRow, 0), 0
	return err
}

// StageResult describes the outcome of turning a file's edits into uncommitted transactions.
type StageResult struct {
	Path           string                  `json:"file"`
	Table          string                  `json:"table"`
	Made           bool                    `json:"made"` // the table is new
	NewlyTracked   bool                    `json:"tied"` // the file has just become a working file
	Added          uint64                  `json:"added"`
	Changed        uint64                  `json:"changed"`
	Removed        uint64                  `json:"removed"`
	Transactions   uint64                  `json:"transactions"`
	Key            []string                `json:"key,omitempty"`       // the key columns, if the table is new
	KeyFound       bool                    `json:"key_found,omitempty"` // the key was detected, not stated
	MayCount       []string                `json:"may_count,omitempty"` // columns of a new table that seem to be counters
	Notes          []string                `json:"notes,omitempty"`     // notes for the user on how the file was read
	Grown          []shape.WidenedColumn   `json:"grown,omitempty"`
	Renamed        []importer.ColumnRename `json:"renamed,omitempty"`
	DeletedColumns []string                `json:"deleted_columns,omitempty"`
	RenamedFrom    string                  `json:"renamed_from,omitempty"` // the file's previous name
	Form           bool                    `json:"form,omitempty"`         // the file's new form is shared
	Order          bool                    `json:"order,omitempty"`        // the file's new row order is shared
	IsPlain        bool                    `json:"plain,omitempty"`        // the counts are of lines
	FormDropped    bool                    `json:"-"`                      // the file loses a change of its form
	Counters       table.Tallies           `json:"-"`                      // the outcome of the edits of counters
	IsUrgent       bool                    `json:"-"`                      // as in WriteResult
	Question       *copies.Question        `json:"-"`                      // the edits that it concerns are not staged
	Dropped        int                     `json:"-"`                      // the number of disputed edits that the file loses
	Forgotten      int                     `json:"-"`                      // the number of rows whose refused edits the file loses
}

// ReadError reports that a file does not fit its table.
type ReadError struct {
	Path, Table string
	Err         error
	IsNewTable  bool // the table has no key yet, so the request may name one
}

func (e *ReadError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns the underlying error.
func (e *ReadError) Unwrap() error { return e.Err }

// plan describes how the edits in a working file will be recorded as uncommitted transactions.
type plan struct {
	StageResult
	state        *record.File  // nil for a file that is not tracked yet
	edits        *edits        // nil if there are no edits to record
	nextState    record.File   // the file's record after staging
	after        uint64        // the last operation that the edits were merged with
	newTable     string        // the table for a file that is not tracked yet
	oldTable     string        // the table that the file leaves; see planNewTable
	isRekeyed    bool          // the key or its type has just changed; the shared order names rows by their keys
	isBehind     bool          // the table will have changes that the file lacks
	isPatched    bool          // the copy has been patched since the user saved it
	hasLayout    bool          // the file is in the shared layout once it is staged
	extendsProof bool          // the copy was proven, and the layout stays as it is
	lacksLayout  bool          // others have changed the shared layout since the file got it
	sharesBytes  bool          // see hasNewBytes
	renewsForm   bool          // the form is stored again, without a change; see renewForm
	sharesFrame  bool          // the transactions share all of the file's frame
	nextForm     *record.Form  // the form after the transactions; its Shared is empty if they store all of it
	storesBytes  bool          // as in Request
	formSide     tracking.Side // whose form the file gets; empty if the form is unchanged
	transactions [][]table.Spec
	rows         change.List // the changes that the transactions make

	lag     func() (lag, error) // computes the table's lag once, and caches it
	tracked map[string]string   // the table of each working file before the staging
}

// Stage turns the edits in files into pending transactions: for all files, or for none if any is rejected. An
// untracked file becomes a working file, and its table is created if necessary.
//
// If a file may be outdated, the error is a [copies.Question]. All edits that do not depend on the answer
// have then been staged, and the results are valid.
func (t *Tree) Stage(ctx context.Context, names []string, req Request) (out []StageResult, err error) {
	names = withoutRepeats(names)
	t.comparer.isCommitted, t.comparer.keySeed = req.IsCommitted, req.KeySeed
	defer func() { t.comparer.isCommitted, t.comparer.keySeed = false, "" }()
	err = t.update(ctx, func() error {
		return t.atomically(ctx, func() error {
			out, err = t.stageAll(ctx, names, req)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	return t.askAll(ctx, out, req)
}

// StageToDrop is Stage for edits that are about to be discarded, so that an undo can bring them back. Edits
// that a rule refuses cannot become transactions, so their file just loses them.
func (t *Tree) StageToDrop(ctx context.Context, names []string) ([]StageResult, error) {
	req := Request{AsIs: true, Drops: true}
	out, err := t.Stage(ctx, names, req)
	if !errors.Is(err, repo.ErrRefused) {
		return out, err
	}

	out = nil
	for _, name := range names {
		req.forgetsRows = false
		done, err := t.Stage(ctx, []string{name}, req)
		if errors.Is(err, repo.ErrRefused) {
			req.forgetsRows = true
			done, err = t.Stage(ctx, []string{name}, req)
		}
		if err != nil {
			return out, err
		}
		out = append(out, done...)
	}
	return out, nil
}

// stage is Stage for a caller that holds the lock. Each name refers to exactly one table.
func (t *Tree) stage(ctx context.Context, names []string, req Request) (out []StageResult, err error) {
	defer t.newTexts.open()()
	plans, err := t.planAll(ctx, names, req)
	if err == nil {
		err = t.apply(ctx, plans)
	}
	for i := 0; err == nil && i < len(plans); i++ {
		err = t.finish(ctx, &plans[i], req)
	}
	if err == nil {
		err = t.saver.stageSaved(ctx, plans, req.Looks)
	}
	for i := 0; err == nil && i < len(plans); i++ {
		if plans[i].NewlyTracked {
			t.comparer.indexFirstCopy(ctx, plans[i].state)
		}
		out = append(out, plans[i].StageResult)
	}
	return out, err
}

// withoutRepeats returns each name once: the edits of a file that is named twice must not count twice.
func withoutRepeats(names []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		repeated := seen[name]
		seen[name] = true
		return repeated
	})
}

// planAll computes for each file a [plan] of how its edits will become transactions. It changes no table.
func (t *Tree) planAll(ctx context.Context, names []string, req Request) ([]plan, error) {
	tracked, err := t.tracking.Read(ctx)
	plans, newTables := make([]plan, len(names)), t.nameNewTables(names, tracked, req)
	known, saver := t.owner.Identities(), planSaver{tree: t}
	for i := 0; err == nil && i < len(names); i++ {
		p := &plans[i]
		p.Path, p.Table = names[i], tracked[names[i]]
		p.newTable, p.tracked, p.storesBytes = newTables[p.Path], tracked, req.StoresBytes
		if p.Table+req.Table == "" {
			if err := t.finder.checkNoCopy(p.Path); err != nil {
				return nil, fmt.Errorf("%s: %w", p.Path, err)
			}
		}
		before := saver.stateOf(p.Path)
		if err := t.admit(ctx, p, req, known); err != nil {
			return nil, fmt.Errorf("%s: %w", p.Path, err)
		}
		known.Add(p.Path)
		p.NewlyTracked = p.Table == ""
		if !p.NewlyTracked {
			p.NewlyTracked, err = t.api.IsDropped(ctx, p.Table) // the file recreates a dropped table
		}
		if err == nil && !p.NewlyTracked && filename.IsExternal(p.Path) && !req.Unasked && !req.Drops {
			// Check that the table still exists. Undoing a file's first add removes its table, but if the
			// file is outside the repository's folder, the clone's record of the file remains.
			schema, missing := t.api.Schema(ctx, p.Table, "")
			p.NewlyTracked = schema == nil && missing == nil || errors.Is(missing, repo.ErrNoTable)
		}
		if err == nil && !p.NewlyTracked {
			err = t.planNewTable(ctx, p, req)
		}
		switch {
		case err != nil:
		case !p.NewlyTracked:
			err = t.plan(ctx, p, req, func() error { return saver.save(p.Path, before) })
		case len(names) > 1: // check the import before any file is staged
			_, err = t.importFile(ctx, &StageResult{Path: p.Path, Table: p.newTable}, req, true)
		}
	}
	return plans, err
}

// planSaver saves the record while files are planned. The first save gives a failed staging the record to
// which it goes back. Later ones are needed only if a plan has changed its file's state, which few do.
type planSaver struct {
	tree    *Tree
	isSaved bool
}

// stateOf returns all that the record says about a file.
func (s *planSaver) stateOf(name string) string {
	r := s.tree.record
	states := lists.Map(r.WithOtherTables(filename.Path(name)), func(other string) *record.File { return r.Files[other] })
	text, _ := json.Marshal(states) // cannot fail for plain data
	return fmt.Sprint(string(text), r.Claims[filename.Path(name)])
}

// save is called after a file is planned, with the earlier result of stateOf.
func (s *planSaver) save(name, before string) error {
	if s.isSaved && s.stateOf(name) == before {
		return nil
	}
	s.isSaved = true
	return s.tree.owner.SaveRecord()
}

// finish runs after apply. It records the staged edits of a working file, or starts tracking a new file.
func (t *Tree) finish(ctx context.Context, p *plan, req Request) (err error) {
	switch {
	case p.NewlyTracked:
		p.StageResult = StageResult{Path: p.Path, Table: p.newTable, NewlyTracked: true}
		err = t.trackNew(ctx, p, req)
	case p.edits != nil:
		err = t.recordStagedEdits(ctx, p)
	}
	if p.Question != nil { // all else waits for the answer
		return err
	}
	if err == nil {
		err = t.forms.recordStagedForm(ctx, p)
	}
	if err == nil {
		err = t.forms.recordStagedLayout(ctx, p)
	}
	if err == nil {
		err = t.forms.recordFirstResults(ctx, p)
	}
	if err == nil && !p.Made && req.Reading != nil && req.Reading.Order != "" {
		err = errors.Join(t.recordStagedDates(ctx, p, req.Reading.Order), t.owner.SaveRecord())
	}
	return err
}

// transactionsOf returns the transactions of all plans, in an order that their references allow.
func transactionsOf(plans []plan) [][]table.Spec {
	tables := make([]importer.TableEdits, len(plans))
	for i := range plans {
		tables[i].Transactions = plans[i].transactions
		if e := plans[i].edits; e != nil {
			tables[i].Table, tables[i].Changes = e.Table, plans[i].rows
		}
	}
	return importer.OrderByReferences(tables)
}

// listBadRows extends the refusal of the plans' transactions, if any, by the lines that break rules.
func listBadRows(plans []plan, refusal error) error {
	for i := range plans {
		if p := &plans[i]; p.edits != nil {
			refusal = p.edits.ListBadRows(refusal, p.Path+": ")
		}
	}
	return refusal
}

// apply adds the transactions in plans to the branch's uncommitted transactions.
func (t *Tree) apply(ctx context.Context, plans []plan) error {
	transactions, hasIntents := transactionsOf(plans), false
	for i := range plans {
		if p := &plans[i]; p.edits != nil {
			data, err := p.edits.File.Whole()
			if err == nil {
				err = t.record.StoreRowKeys(&p.nextState, p.edits.File)
			}
			if err == nil && len(transactions) > 0 && p.edits.needsIntent(p.rows) {
				hasIntents, err = true, t.record.LogIntent(p.state, p.nextState, data, record.Intent{After: p.after})
			}
			if err != nil {
				return err
			}
		}
	}
	if len(transactions) == 0 {
		return nil
	}
	if hasIntents {
		if err := t.owner.SaveRecord(); err != nil {
			return err
		}
	}
	done, err := t.api.Apply(ctx, record.AddOperation, transactions)
	for i := range plans {
		plans[i].addSummary(done)
	}
	return listBadRows(plans, err)
}

// addSummary records the table's widened columns and the outcome for its counters, from the summary of an
// operation.
func (out *StageResult) addSummary(done repo.PendingSummary) {
	out.Counters = slices.DeleteFunc(slices.Clone(done.Counters), func(c table.Tally) bool { return c.Table != out.Table })
	isOthers := func(g shape.WidenedColumn) bool { return g.Table != out.Table }
	out.Grown = append(out.Grown, slices.DeleteFunc(shape.OfPendingSummary(done).Grown, isOthers)...)
}

// plan fills in p, which describes how the edits of a working file will become transactions. It changes no
// existing file. It calls save once the file's record is worth keeping.
func (t *Tree) plan(ctx context.Context, p *plan, req Request, save func() error) error {
	if req.Table != "" && req.Table != p.Table {
		return hint.With(fmt.Errorf("%s: %w: it already holds table %s", p.Path, filetext.ErrPath, p.Table),
			"to use it for another table, first run aergo add --untrack FILE")
	}
	if len(req.Key) > 0 {
		schema, err := t.api.Schema(ctx, p.Table, "")
		if err := cmp.Or(err, importer.CheckKey(p.Table, schema, req.Key)); err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if t.record.Files[p.Path] == nil && req.AsIs {
		if err := t.adopt(ctx, p.Path, p.Table); err != nil {
			return err
		}
	}
	undoEncoding, err := t.comparer.stateEncoding(p.Path, req)
	if err != nil {
		return err
	}
	if w := t.record.Files[p.Path]; w != nil && req.Reading != nil {
		if err := t.comparer.stateReading(p.Path, w, req.readingOf(p.Path)); err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if _, err := t.disk.Stat(p.Path); err != nil || t.record.Files[p.Path] == nil {
		if _, err := t.newWriter(Cause{}).write(ctx, p.Path, p.Table); err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	p.state = t.record.Files[p.Path]
	if err := t.comparer.followHiddenKeys(ctx, p.Path); err != nil {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	err = t.planTransactions(ctx, p, req)
	if e := t.comparer.cache[p.Path]; err != nil && e != nil && e.keyless != nil && len(req.Key) == 0 {
		if err = t.giveUpKey(ctx, p, req); err == nil {
			err = t.planTransactions(ctx, p, req)
		}
	}
	if err == nil && !req.Drops {
		err = t.planRename(ctx, p)
	}
	if err != nil {
		undoEncoding()
	}
	if saveErr := save(); saveErr != nil { // save even after an error, to remember the reported disputes
		return saveErr
	}
	return err
}

// planTransactions turns a working file's edits into transactions, unless the user must decide something
// first.
func (t *Tree) planTransactions(ctx context.Context, p *plan, req Request) error {
	p.lag = sync.OnceValues(func() (lag, error) { return t.lagOf(ctx, p.state) })
	if req.Reading == nil && req.Form == "" && !req.AsIs && !req.Drops && req.statedBase() == (statedBase{}) {
		e, err := t.editsToMerge(ctx, p)
		if err != nil {
			return err
		}
		before, oldState := *p, *p.state
		if err := t.planEdits(ctx, p, e, req); err == nil || !e.Copy.IsExcerpt() {
			return err
		}
		*p, *p.state = before, oldState
	}

	e, err := t.comparer.editsFor(ctx, p.Path, req)
	if err != nil {
		return err
	}
	return t.planEdits(ctx, p, e, req)
}

// editsFor returns the edits of a whole file, as a request takes them.
func (cp *comparer) editsFor(ctx context.Context, name string, req Request) (*edits, error) {
	if !req.AsIs && req.statedBase() == (statedBase{}) {
		return cp.edits(ctx, name)
	}
	e, err := cp.compare(ctx, name, req.statedBase(), req.AsIs, req.Drops || !req.AsIs)
	if err == nil && e.readErr != nil {
		_, err = cp.edits(ctx, name) // plan finds in the cache whether the file can be read without its key
	}
	return e, err
}

// editsToMerge returns the user's edits of the working file that p describes, as editsNear does. If only
// excerpts of a large file are read, it extends the excerpts to the rows that have changed in the table but
// not yet in the file.
func (t *Tree) editsToMerge(ctx context.Context, p *plan) (*edits, error) {
	e, err := t.comparer.editsNear(ctx, p.Path, nil)
	if err != nil || !e.Copy.IsExcerpt() {
		return e, err
	}
	behind, err := p.lag()
	if err != nil {
		return nil, err
	}
	return t.comparer.editsNear(ctx, p.Path, behind.Changes)
}

// planEdits is like planTransactions, but takes the file's edits in e instead of finding them itself.
func (t *Tree) planEdits(ctx context.Context, p *plan, e *edits, req Request) error {
	w := p.state
	t.comparer.keepQuestions(ctx, p.Path, e)
	switch {
	case e.readErr != nil:
		return &ReadError{Path: p.Path, Table: p.Table, Err: e.readErr}
	case e.question != nil && !req.Drops:
		return t.planAgreed(ctx, p, e, req)
	case e.saved && w.WasCounted: // a save without a difference ends the doubt about it, if the user has answered
	case len(e.Changes)+len(e.Fresh)+len(e.Renamed)+len(e.unseen)+len(e.dropped) == 0 && !e.hasNewForm && !e.hasOldForm &&
		len(e.Lacking)+len(e.gained)+len(e.WasCalled)+len(e.Damage()) == 0 && !e.hasNewLayout(p.Path) && !e.hasNewResults():
		w.ClearDisputes()
		err := errors.Join(t.forms.planForm(ctx, p, e, req), t.forms.planLayout(ctx, p, e, req))
		p.sharesBytes = p.hasNewBytes(e, req)
		return err
	}
	if conflict := e.droppedColumns(p.Path, p.Table); conflict != nil && req.Unattended {
		return fmt.Errorf("%s: %w", p.Path, conflict)
	}
	if err := e.CheckNeedsConfirmation(req.Repairs); err != nil && !req.AsIs {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if req.Repairs {
		e.gained, e.Lacking = append(e.gained, e.Lacking...), nil
	}

	m, at, err := p.merge(ctx, e)
	if err != nil {
		return err
	}
	if e.saved && e.stated.answer != copies.After { // recording the save forgets it
		w.Answer = e.stated.answer
	}
	if err := e.checkDeletedColumns(w, m.ForFile); err != nil && !req.AsIs {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if req.Settle == nil && !req.AsIs {
		m.Disputed = m.Disputed.With(e.findEqualChanges(w, m.ForTable))
	}
	// If the user names a file, the file's values win its conflicts with the table, but only after the user
	// has been shown the table's values.
	unreported := !w.Disputed.Covers(slices.DeleteFunc(slices.Clone(m.Disputed), w.WasReported))
	if err := p.recordDisputes(e, m.Disputed); err != nil {
		return err
	}
	switch {
	case req.forgetsRows:
		p.Forgotten, m.ForTable = len(m.ForTable), nil
	case req.Drops:
		p.Dropped, m.ForTable = len(w.Disputed), m.ForTable.Without(w.Disputed)
	case req.Settle != nil:
		p.Dropped = len(w.Disputed)
		m.ForTable, err = req.Settle(&e.Edits, m.ForTable, w.Disputed)
	case unreported || req.Unasked && len(w.Disputed) > 0:
		err = e.NameRows(w.Disputed).ConflictError(p.Path)
	}
	if err != nil {
		return err
	}

	if err := t.planRows(ctx, p, e, m); err != nil {
		return err
	}
	if !e.isPart {
		if err := t.forms.planForm(ctx, p, e, req); err != nil {
			return err
		}
		if err := t.forms.planLayout(ctx, p, e, req); err != nil {
			return err
		}
	}

	p.IsUrgent = (e.isStale() || len(e.WasCalled) > 0) && req.Form == "" && !req.Drops && req.statedBase() == statedBase{}
	p.nextState, p.after, p.sharesBytes = *w, at.Operation, p.hasNewBytes(e, req)
	p.nextState.Saved.IsDue = p.sharesBytes && filename.HasTrackingRow(p.Path) // for the intent
	p.nextState.Reading, p.nextState.Ahead = e.File.Reading, ""
	p.nextState.Reading.Dates = e.Copy.Reading.Dates       // damaged cells then differ from the table, and are written again
	p.nextState.Reading.Encoding = e.File.Options.Encoding // none, if the user has saved the file as Unicode
	p.nextState.ClearDisputes()
	if !e.saved {
		return nil
	}
	if e.question != nil || req.Drops && e.missed > 0 {
		return p.recordOutdated(t.record, e)
	}
	p.nextState.Gained, p.nextState.Was, p.nextState.Wider, p.nextState.Open = nil, nil, nil, p.isBehind
	return e.recordSave(t.record, &p.nextState)
}

// recordOutdated keeps on record the version that an outdated copy came from. The copy's edits are dropped,
// and the write that removes them cancels this step.
func (p *plan) recordOutdated(rec *record.Record, e *edits) error {
	p.nextState.Answer, p.nextState.IsInQuestion = "", false
	name, err := rec.StoreStep(record.Step{Changes: e.sincePresent, From: e.version(), Local: true}, e.Table.Schema)
	if name != "" {
		p.nextState.Since = slices.Concat([]string{name}, p.state.Since)
	}
	return err
}

// planRows adds the transactions that change the table's columns and rows.
func (t *Tree) planRows(ctx context.Context, p *plan, e *edits, m change.MergeResult) error {
	results, err := t.forms.planResults(ctx, p, e, m.ForTable)
	if err != nil {
		return err
	}
	all, grown, err := e.Transactions(e.SeparateResults(m.ForTable, results.Changes), change.CountersOf(e.Table.Schema))
	if err != nil {
		return err
	}

	p.transactions, p.rows = append(all, results.Record...), m.ForTable
	p.addSummary(repo.PendingSummary{Grown: grown})
	p.isRekeyed = p.isRekeyed || len(grown) > 0
	p.Added, p.Changed, p.Removed = e.count(m.ForTable.Then(results.Changes))
	p.Notes = slices.Concat(p.Notes, e.noteOnVersion(), e.Notes(), results.Notes)
	p.Renamed, p.DeletedColumns, p.Transactions = e.Renamed, e.Lacking, uint64(len(p.transactions))
	p.edits, p.isBehind = e, len(m.ForFile)+len(e.unseen)+len(e.Damage())+p.Dropped+p.Forgotten > 0 || results.IsBehind
	p.isBehind = p.isBehind || p.Added+p.Changed > 0 && pgschema.FillsCells(e.Table.Schema, p.Added > 0)
	return nil
}

// lag holds the changes that a table has received since its file's copy was stored, up to the repository
// state in the field at.
type lag struct {
	importer.TableChanges
	at journal.Position
}

func (t *Tree) lagOf(ctx context.Context, w *record.File) (l lag, err error) {
	if l.at, err = t.api.Now(ctx); err != nil {
		return l, err
	}
	if l.IsAll, err = t.api.IsCurrent(ctx, w.Shows, l.at); err == nil && !l.IsAll {
		l.TableChanges, _ = importer.ChangedSince(ctx, t.api, w.Table, w.Shows.Block) // on error, all rows are compared
	}
	return l, err
}

// merge merges the user's edits of a file with the changes that its table has received since aergo last
// stored a copy of the file.
func (p *plan) merge(ctx context.Context, e *edits) (m change.MergeResult, at journal.Position, err error) {
	behind, err := p.lag()
	if err != nil {
		return m, at, err
	}
	m, err = e.Merge(ctx, behind.TableChanges, change.CountersOf(e.Table.Schema))
	m.Disputed = e.disputed.With(m.Disputed)
	return m, behind.at, err
}

// recordStagedEdits records that a table has the edits of its file.
func (t *Tree) recordStagedEdits(ctx context.Context, p *plan) error {
	w, e := p.state, p.edits
	*w = p.nextState
	schema, err := t.api.Schema(ctx, p.Table, "")
	if err != nil {
		return err
	}
	// Record the columns and column names that the file has. They may differ from the table's until aergo
	// next writes the file.
	w.Columns = w.Columns.Clone()
	maps.DeleteFunc(w.Columns, func(field, name string) bool {
		isDeleted := slices.Contains(e.Lacking, cmp.Or(e.Copy.Names[name], name))
		return e.File.Names[name] != "" || isDeleted || e.misses(change.NamesIn(schema)[field])
	})
	for _, r := range e.Renamed { // File.Names lacks a column without results
		column, _ := schema.Column(r.To)
		w.Columns[column.Field()] = r.To
	}
	maps.Copy(w.Columns, e.dropped)
	for name, before := range e.File.Names {
		column, _ := schema.Column(before)
		if slices.Contains(e.Fresh, name) || slices.Contains(e.Renamed, importer.ColumnRename{From: before, To: name}) {
			column, _ = schema.Column(name)
		}
		if !slices.Contains(e.Lacking, before) {
			w.Columns[column.Field()] = name
		}
	}
	data, err := e.File.Whole()
	if err == nil {
		err = t.recordStaged(ctx, p.Path, w, data, !p.isBehind && maps.Equal(w.Columns, change.NamesIn(schema)))
	}
	if err != nil {
		return err
	}
	if e.isPart {
		w.Sighting = record.Sighting{}
	}
	t.contents.PutIndex(w.Copy, e.File)
	t.record.KeepParsed(w, e.File, e.Table.Schema)
	return nil
}

// recordStaged stores data as aergo's copy of a working file, against which later edits are found. isAll is
// set if the table has no changes that data lacks.
func (t *Tree) recordStaged(ctx context.Context, name string, w *record.File, data []byte, isAll bool) (err error) {
	w.RecordPast()
	w.Shows = (journal.Position{})
	if isAll {
		if w.Shows, err = t.api.Now(ctx); err != nil {
			return err
		}
	}
	return t.record.PutCopy(name, w, data)
}

// recordStagedDates applies the user's order of day and month to a working file whose edits are already
// recorded as uncommitted transactions. It converts the table's dates, and records the order and the file's
// date formats.
func (t *Tree) recordStagedDates(ctx context.Context, p *plan, order string) error {
	w, e := p.state, &edits{}
	if err := t.comparer.readCopy(ctx, w, e); err != nil {
		return err
	}
	done := repo.ImportResult{Columns: e.Copy.Rows.Columns()}
	done.Unchanged = uint64(e.Copy.Rows.Len())
	if err := importer.ConvertDates(ctx, t.api, repo.ImportRequest{Table: p.Table, Dates: order}, &done); err != nil ||
		done.Transactions == 0 {
		return err
	}
	done.Counters = p.Counters
	p.addSummary(done.PendingSummary)
	p.Changed, p.Transactions, p.Notes = max(p.Changed, done.Changed), p.Transactions+done.Transactions, append(p.Notes, done.Notes...)

	shown, err := t.api.Open(ctx, p.Table)
	if err != nil {
		return err
	}
	delete(t.comparer.cache, p.Path)
	w.Reading.Order = order
	return t.record.StoreTableKeys(ctx, w, shown, e.Copy.Data)
}
