package sqledit

import (
	"context"

	"aergo/ops/edit"
	"aergo/table"
)

// Check is a test that a transaction has to pass before it is committed.
type Check interface {
	Run(ctx context.Context, w *Workspace) error
}

// Deferred returns the [Check] that the transaction must pass before it is committed. If the transaction has
// none yet, Deferred calls create to make it.
func (w *Workspace) Deferred(create func() Check) Check {
	if w.tx.deferred == nil {
		w.tx.deferred = create()
	}
	return w.tx.deferred
}

// DependOnReads makes the commit check the transaction again if other writers have changed anything since it
// began. A constraint that spans rows needs this, unless a rule of its table enforces it.
func (w *Workspace) DependOnReads() { w.tx.checksReads = true }

// DependOnRules makes the commit replay the transaction, rather than fail, if a rule refuses its changes
// after those of other writers. ON CONFLICT needs this.
func (w *Workspace) DependOnRules() { w.tx.checksRules = true }

// DeferReferences makes the transaction accept writes that violate foreign keys; see
// [edit.Draft.DeferReferences]. From then on, the caller must check foreign keys itself.
func (w *Workspace) DeferReferences() { w.tx.draft.DeferReferences() }

// DefersReferences reports whether the transaction accepts writes that violate foreign keys.
func (w *Workspace) DefersReferences() bool {
	return w.tx.draft != nil && w.tx.draft.DefersReferences()
}

// AddConverted adds the put for one row to c. It fails if the transaction grows too large.
func (w *Workspace) AddConverted(c *edit.Conversion, put table.Spec) error {
	if err := w.tx.countWrite([]table.Spec{put}); err != nil {
		return err
	}
	return c.Add(put)
}

// Convert is like ChangeSchema for [edit.Script.Convert].
func (w *Workspace) Convert(tableName string, puts *edit.Conversion) error {
	if puts.IsEmpty() {
		return nil
	}
	w.tx.draft.Savepoint()
	return w.Script.Convert(tableName, puts)
}

// ChangeSchema changes the schema of a table, even if the current statement has already changed rows.
func (w *Workspace) ChangeSchema(req edit.SchemaChange) error {
	w.tx.changesAll = true
	w.tx.draft.Savepoint()
	_, err := w.Script.ChangeSchema(req)
	return err
}

// Try calls fn, and rolls its writes back if it fails.
func (w *Workspace) Try(fn func() error) error {
	savepoint := w.tx.draft.Savepoint()
	err := fn()
	w.tx.point = point{}
	if err != nil {
		w.tx.draft.RollbackTo(savepoint)
	}
	return err
}
