package sqledit

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/migration"
)

// A Trail is what a connection has done since it last listed a version. Many tools list a migration's version
// in a transaction of its own, and some run each statement in one:
//
//	UPDATE items SET price = price / 100 WHERE id = 1
//	UPDATE items SET price = price / 100 WHERE id = 2
//	INSERT INTO django_migrations ...
//
// Only the last shows that the others were a migration, so it records them all. The zero Trail is empty.
type Trail struct {
	extent    migration.Extent
	reads     []string
	steps     []Step // without Run
	sizeBytes int
	hasData   bool // one of its records has a data step
	isLost    bool // steps lacks some statements
}

// maxTrailBytes limits what a connection retains. Longer statements would not fit a record anyway.
const maxTrailBytes = 4 * object.MaxExtensionBytes

// extend adds the statements of a transaction.
func (t *Trail) extend(h *history) {
	t.reads = union(t.reads, listData(h.footprint.Reads))
	t.isLost = t.isLost || !h.isDescribed()
	for i := 0; i < len(h.steps) && !t.isLost; i++ {
		if s := *h.steps[i].step; h.steps[i].changes || s.role() == migration.Query {
			s.Run = nil
			t.steps, t.sizeBytes = append(t.steps, s), t.sizeBytes+stepBytes+s.SizeBytes
			t.isLost = t.sizeBytes > maxTrailBytes
		}
	}
	if t.isLost {
		t.steps = nil
	}
}

// recordWith returns the record for a transaction that only lists a version, or nil unless the trail has
// changed rows that no record describes, or has a data step and a further record.
func (t *Trail) recordWith(h *history) *migration.Record {
	if t == nil || t.reads == nil || t.extent.Ops == 0 && (!t.hasData || t.extent.Records < 2) {
		return nil
	}
	all := *t
	all.reads = slices.Clone(t.reads)
	all.extend(h)
	r := &migration.Record{Tables: slices.Sorted(slices.Values(all.reads)), Earlier: t.extent}
	for i := range all.steps {
		r.Statements = append(r.Statements, all.steps[i].describe())
	}
	r.Statements = withoutSecrets(r.Statements)
	return r
}

// leaveTrail adds the ended transaction to its connection's trail.
func (t *Transaction) leaveTrail() {
	trail, all := t.opts.Trail, t.history.footprint
	t.opts.Trail = nil
	isData := func(name string) bool { return !migration.LocksVersions(name) }
	switch {
	case trail == nil:
		return
	case t.isWritten && len(listData(all.Writes)) < len(all.Writes):
		*trail = Trail{}
		return
	case all.Writes != nil && !slices.ContainsFunc(all.Writes, isData):
		return
	case t.written != nil:
		trail.extent.Records++
		trail.hasData = trail.hasData || t.written.HasDataStep()
	case t.isWritten:
		t.draft.Measure(&trail.extent)
	case t.HasChanges(): // it was rolled back, but a program may go on with its answers
		trail.reads = union(trail.reads, listData(all.Reads))
		trail.isLost = trail.isLost || slices.ContainsFunc(t.history.steps, (*historyEntry).isQuery)
		return
	}
	trail.extend(&t.history)
}
