package merging

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/equal"
	"aergo/table/execution"
	"aergo/table/hiddenkey"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/twins"
)

// Each new line of a file without a key gets a key of its own, so the ledger keeps all of them. But two equal
// lines may be one row, and two lines may be rewrites of the same old one. Unless the answer is known, the
// incoming row then waits under the target's, with a question of package equal.

// twinPlan holds what a merge does about such rows.
type twinPlan struct {
	effects []execution.Effect // for the pairs whose answer is known
	decided []hold.Fault       // those pairs, in case the merge cannot write
	asked   []hold.Fault
}

// settleTwins writes the known answers, and blames the rows that need a question.
func (m *job) settleTwins(ctx context.Context, d *merge.Draft) error {
	var plan twinPlan
	var done []string
	for _, file := range m.files {
		if len(m.plan.Bases) == 0 || slices.Contains(done, file.Table) {
			continue
		}
		done = append(done, file.Table)
		t := &twinTable{job: m, draft: d, id: file.Table, twinPlan: &plan}
		if err := t.examine(ctx); err != nil && !plumbing.IsLacking(err) {
			return err
		}
	}

	if m.takesOneBlock() {
		plan.asked, plan.effects = append(plan.asked, plan.decided...), nil
	}
	if plan.asked == nil && plan.effects != nil {
		refused, err := d.Write(ctx, merge.OneByOne(plan.effects), "Keep once the rows that both sides have added")
		if err != nil {
			return err
		}
		if refused != nil {
			plan.asked = plan.decided
		}
	}
	if plan.asked == nil {
		return nil
	}
	return hold.Blame(fmt.Errorf("merge: %w: both sides have added the same rows", edit.ErrConflict), plan.asked...)
}

// twinTable adds to a twinPlan for one table.
type twinTable struct {
	*job
	*twinPlan
	draft *merge.Draft
	id    string

	ours, theirs []twins.Row     // the merged rows that the other side lacks
	isPaired     map[string]bool // by key
	lines        map[string][2]lineage.Line
}

func (t *twinTable) stateAt(b cellmerge.Block) state.Tree { return t.draft.Sides.State(b) }

func (t *twinTable) examine(ctx context.Context) error {
	sides, merged := t.draft.Sides, t.draft.State()
	old, err := readSchema(ctx, t.stateAt(t.plan.Bases[0].ID), t.id)
	if err != nil {
		return err
	}
	if old == nil || !hiddenkey.Is(old.Key) {
		return nil
	}
	if t.ours, err = findOwnRows(ctx, merged, t.stateAt(sides.Source()), migration.RowSpan(t.id)); err != nil {
		return err
	}
	if t.ours == nil {
		return nil
	}
	if t.theirs, err = findOwnRows(ctx, merged, t.stateAt(sides.Target()), migration.RowSpan(t.id)); err != nil {
		return err
	}
	if t.theirs == nil {
		return nil
	}

	t.isPaired = map[string]bool{}
	if err := t.keepQuestions(ctx); err != nil {
		return err
	}
	if err := t.planEqualRows(ctx, old); err != nil {
		return err
	}
	return t.planRewrites(ctx)
}

// keepQuestions notes the target's rows under which a row of the source waits. An earlier merge's question
// stays until it is answered, although the merge base no longer shows its cause.
func (t *twinTable) keepQuestions(ctx context.Context) error {
	sides, isOurs := t.draft.Sides, map[string]bool{}
	for _, row := range t.ours {
		isOurs[row.Key] = true
	}
	for _, tree := range [...]state.Tree{t.stateAt(sides.Target()), t.draft.State()} {
		statuses, err := conflicts.Statuses(ctx, tree)
		if err != nil {
			return err
		}
		for _, tx := range slices.SortedFunc(maps.Keys(statuses), cellmerge.Tx.Compare) {
			s := statuses[tx]
			if !s.Waits() || !isOurs[s.Row] || !sides.History().Has(sides.Source(), tx) {
				continue
			}
			if sides.Status(tx).IsAbsent {
				t.isPaired[s.Row] = true
			} else if !t.choosesSide() && t.from != FromOrigin {
				t.isPaired[s.Row] = true
				t.asked = append(t.asked, hold.Fault{Txs: []cellmerge.Tx{tx}, Rows: []string{s.Row}, Words: equal.Rewrite.Words()})
			}
		}
	}
	return sides.Err()
}

func (t *twinTable) unpaired(rows []twins.Row) []twins.Row {
	return slices.DeleteFunc(slices.Clone(rows), func(row twins.Row) bool { return t.isPaired[row.Key] })
}

// planEqualRows concerns the rows that both sides have added. old is the schema of the merge base.
func (t *twinTable) planEqualRows(ctx context.Context, old *table.Schema) error {
	isNew := func(field string) bool {
		_, has := old.For(field)
		return !has
	}
	pairs := twins.Equal(t.unpaired(t.ours), t.theirs, isNew)
	for _, p := range pairs {
		t.isPaired[p.Ours.Key], t.isPaired[p.Theirs.Key] = true, true
	}
	schema, err := readSchema(ctx, t.draft.State(), t.id)
	if err != nil {
		return err
	}
	answer := equal.AnswerOf(schema, "")
	if answer == equal.Both {
		return nil
	}
	if pairs, err = t.withoutSeparateLines(ctx, t.onlySaved(ctx, pairs)); err != nil {
		return err
	}

	for _, p := range pairs {
		isFromGit, err := t.isFromGit(ctx, p)
		if err != nil {
			return err
		}
		if answer != equal.Once && !isFromGit && !t.choosesSide() && !t.followsGit() {
			t.asked = append(t.asked, t.ask(p, equal.Row))
			continue
		}
		kept, spare, missing := p.Join()
		fill := execution.Effect{Key: []byte(kept)}
		for _, f := range missing {
			roweffect.AddField(&fill, f.Name, f.Enc)
		}
		if len(missing) > 0 {
			t.effects = append(t.effects, fill)
		}
		t.remove(spare, t.ask(p, equal.Row))
	}
	return nil
}

// planRewrites concerns the rows that take the place of one which both sides have deleted.
func (t *twinTable) planRewrites(ctx context.Context) error {
	if t.followsGit() {
		return nil
	}
	pairs, err := t.findSourceQuestions(ctx)
	if err != nil {
		return err
	}
	stretches, err := t.findStretches(ctx)
	if err != nil {
		return err
	}
	for _, s := range stretches {
		ours := t.unpaired(s.ours)
		old := s.gone[min(len(s.ours)-len(ours), len(s.gone)):]
		pairs = append(pairs, twins.Rewrites(old, ours, t.unpaired(s.theirs))...)
	}

	for _, p := range t.onlySaved(ctx, pairs) {
		switch question := t.ask(p, equal.Rewrite); t.Mode {
		case object.ModeOurs:
			t.remove(p.Theirs.Key, question)
		case object.ModeTheirs:
			t.remove(p.Ours.Key, question)
		default:
			t.asked = append(t.asked, question)
		}
	}
	return t.draft.Sides.Err()
}

// findSourceQuestions pairs the source's rows with those of the target that wait under them there. Each side
// shows its own row, so a merge in this direction would apply both, and nobody would have answered.
func (t *twinTable) findSourceQuestions(ctx context.Context) (pairs []twins.Pair, _ error) {
	sides := t.draft.Sides
	statuses, err := conflicts.Statuses(ctx, t.stateAt(sides.Source()))
	if err != nil {
		return nil, err
	}
	ours, theirs := t.unpairedByKey(t.ours), t.unpairedByKey(t.theirs)
	for _, tx := range slices.SortedFunc(maps.Keys(statuses), cellmerge.Tx.Compare) {
		above, isTheirs := theirs[statuses[tx].Row]
		if !isTheirs || !statuses[tx].Waits() || t.isPaired[above.Key] {
			continue
		}
		c := sides.Read(tx)
		if c == nil || len(c.Ops) != 1 || !c.Ops[0].MakesRow() {
			continue
		}
		if own, isOurs := ours[string(c.Ops[0].Key)]; isOurs {
			pairs = append(pairs, twins.Pair{Ours: own, Theirs: above})
			t.isPaired[own.Key], t.isPaired[above.Key] = true, true
		}
	}
	return pairs, sides.Err()
}

func (t *twinTable) unpairedByKey(rows []twins.Row) map[string]twins.Row {
	byKey := map[string]twins.Row{}
	for _, row := range t.unpaired(rows) {
		byKey[row.Key] = row
	}
	return byKey
}

func (t *twinTable) remove(row string, otherwise hold.Fault) {
	t.effects = append(t.effects, replaceRow(row, nil))
	t.decided = append(t.decided, otherwise)
}

// ask returns the fault by which the source's row of a pair waits. The pair must have passed onlySaved.
func (t *twinTable) ask(p twins.Pair, q equal.Question) hold.Fault {
	return hold.Fault{Txs: []cellmerge.Tx{t.lines[p.Theirs.Key][1][0].Tx}, Rows: []string{p.Ours.Key}, Words: q.Words()}
}

func (t *twinTable) stepsOf(p twins.Pair) lineage.Line {
	return slices.Concat(t.lines[p.Ours.Key][0], t.lines[p.Theirs.Key][1])
}

// onlySaved returns the pairs that came from saving the file. Whoever inserts a row by a command means a new
// one.
func (t *twinTable) onlySaved(ctx context.Context, pairs []twins.Pair) []twins.Pair {
	if len(pairs) > 0 && t.lines == nil {
		t.lines = lineage.NewTracer(ctx, t.draft.Sides).TraceSides(func(op *operation.Op) bool { return op.Table == t.id })
	}
	isByCommand := func(s lineage.Step) bool { return s.AddsRow() && !s.Body.IsSaved() && !s.ByMerge }
	return slices.DeleteFunc(pairs, func(p twins.Pair) bool {
		return t.lines[p.Theirs.Key][1] == nil || t.Imported == (object.Imported{}) && slices.ContainsFunc(t.stepsOf(p), isByCommand)
	})
}

// isFromGit reports whether a row of a pair was imported from git, by which one change can arrive twice.
func (t *twinTable) isFromGit(ctx context.Context, p twins.Pair) (bool, error) {
	for _, s := range t.stepsOf(p) {
		batch, err := t.ledger.Batch(ctx, s.Batch)
		if err != nil {
			return false, err
		}
		if s.AddsRow() && object.ImportedIn(batch.Extensions).Commit != "" {
			return true, nil
		}
	}
	return false, nil
}

// withoutSeparateLines leaves out the pairs for which git keeps both lines, since their authors have put them
// in different places.
func (t *twinTable) withoutSeparateLines(ctx context.Context, pairs []twins.Pair) ([]twins.Pair, error) {
	for _, file := range t.selectTextFiles(t.files, func(id string) bool { return id == t.id && len(pairs) > 0 }) {
		f := &fileMerge{job: t.job, file: file, sides: t.draft.Sides}
		if err := f.mergeTexts(ctx); err != nil {
			return nil, err
		}
		if !f.texts[0].IsByLine {
			continue
		}
		both, err := f.findDifferences(ctx, t.draft.State())
		if err != nil {
			return pairs, filetext.IgnoreNoText(err)
		}
		pairs = slices.DeleteFunc(pairs, func(p twins.Pair) bool { return both[0][p.Ours.Key].Key == nil && both[0][p.Theirs.Key].Key == nil })
	}
	return pairs, t.draft.Sides.Err()
}

// A stretch holds the rows between two old rows that both sides have kept.
type stretch struct {
	gone         []twins.Row // both sides have deleted them
	ours, theirs []twins.Row
}

// findStretches returns the table's stretches, or nil if the sides have not deleted the same row.
func (t *twinTable) findStretches(ctx context.Context) (all []*stretch, _ error) {
	base := t.stateAt(t.plan.Bases[0].ID)
	var gone []twins.Row
	stretchOf := map[string]*stretch{} // by the key of each row that came or went
	for _, side := range [...]cellmerge.Block{t.draft.Sides.Target(), t.draft.Sides.Source()} {
		deleted, err := findOwnRows(ctx, base, t.stateAt(side), migration.RowSpan(t.id))
		if err != nil {
			return nil, err
		}
		for _, row := range deleted {
			if _, isShared := stretchOf[row.Key]; isShared {
				gone = append(gone, row)
			}
			stretchOf[row.Key] = nil
		}
	}
	if gone == nil {
		return nil, nil
	}
	for _, row := range slices.Concat(t.ours, t.theirs) {
		stretchOf[row.Key] = nil
	}

	last := ""
	for _, row := range slices.Sorted(maps.Keys(stretchOf)) {
		between, err := base.CountRange(ctx, []byte(last+"\x00"), []byte(row))
		if err != nil {
			return nil, err
		}
		if all == nil || between > 0 {
			all = append(all, new(stretch))
		}
		stretchOf[row], last = all[len(all)-1], row
	}
	for _, row := range gone {
		stretchOf[row.Key].gone = append(stretchOf[row.Key].gone, row)
	}
	for _, row := range t.ours {
		stretchOf[row.Key].ours = append(stretchOf[row.Key].ours, row)
	}
	for _, row := range t.theirs {
		stretchOf[row.Key].theirs = append(stretchOf[row.Key].theirs, row)
	}
	return all, nil
}

// findOwnRows returns the rows of a state that another lacks.
func findOwnRows(ctx context.Context, own, other state.Tree, span state.Span) (rows []twins.Row, _ error) {
	err := state.DiffWithin(ctx, other, own, span, func(k, was, is []byte) error {
		if was == nil {
			rows = append(rows, twins.Row{Key: string(k), Fields: bytes.Clone(is)})
		}
		return nil
	})
	return rows, err
}
