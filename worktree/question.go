package worktree

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/format/docversion"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/worktree/filename"
)

const earlierForm = "earlier contents outside its rows"

// askAboutColumns sets e.question if only the columns of a file, or the text around its rows, are as they
// were before one of aergo's writes.
func (e *edits) askAboutColumns() {
	isStamped := e.version() != "" && e.version() != docversion.Read(e.Copy.Data)
	if e.question != nil || e.isDated || isStamped || e.stated != (statedBase{}) {
		return
	}
	parts := lists.Map(slices.Sorted(maps.Values(e.dropped)), func(name string) string { return "the dropped column " + name })
	headings := lists.Map(slices.Sorted(maps.Values(e.WasCalled)), func(name string) string { return "the former heading " + name })
	parts = slices.Concat(parts, headings, lists.Map(e.frame.unseen, func(field string) string { return "an earlier " + field }))
	if e.hasOldForm && !e.File.Reading.IsText() { // a spreadsheet may save CSV in its own way each time
		parts = append(parts, earlierForm)
	}
	if len(parts) > 0 {
		e.question = askAbout(parts...)
	}
}

func askAbout(parts ...string) *copies.Question {
	return &copies.Question{Changes: 1, Parts: parts, Answers: []copies.Answer{copies.Before, copies.After}}
}

// takeFormAsNew makes an edit of all that has returned to an earlier state outside the file's rows.
func (e *edits) takeFormAsNew() {
	e.frame.unseen = nil
	e.hasNewForm, e.hasOldForm = e.hasNewForm || e.hasOldForm, false
	if b := e.book; b != nil && b.IsOld {
		b.Own, b.IsOld = b.SinceCopy, false
	}
}

// questionAbout returns the question about a file, or nil.
func (e *edits) questionAbout(name string) *copies.Question {
	if e.question == nil {
		return nil
	}
	q := *e.question
	q.File = filename.Path(name)
	return &q
}

// planAgreed plans those edits of a file in question that count whatever the answer is. It takes the file for
// its copy with these edits. So the real file keeps differing from the next copy by the doubted edits, and
// the question comes up again until it is answered.
func (t *Tree) planAgreed(ctx context.Context, p *plan, e *edits, req Request) error {
	q := e.questionAbout(p.Path)
	if req.Answer != "" && !req.IsGenerated {
		err := fmt.Errorf("%s: %w, and that version is no longer kept", q.File, copies.ErrQuestion)
		return hint.With(err, "copy the file, discard its edits with aergo restore FILE; then repeat them")
	}
	p.Question = q
	agreed := e.Copy.Within(e.agreed)
	if _, _, removed := agreed.Count(); removed > 0 || len(e.Damage()) > 0 { // the file may be cut short, or damaged
		if err := e.CheckNeedsConfirmation(req.Repairs); err != nil {
			return fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if len(agreed) == 0 || q.IsEqualCount { // without these edits, the file would seem unsaved
		return nil
	}

	data, _, err := filetext.EditRows(e.Copy, agreed, nil)
	if err != nil {
		return err
	}
	part := &edits{Edits: importer.Edits{Table: e.Table, Copy: e.Copy}, isPart: true}
	if part, err = t.comparer.compareWithCopy(ctx, p.Path, part, data, false, false); err != nil {
		return err
	}
	part.saved = false
	if err := t.planEdits(ctx, p, part, req); err != nil {
		return err
	}

	next := &p.nextState
	next.Aliases = maps.Clone(next.Aliases)
	next.AddAlias(docversion.Read(e.Copy.Data), docversion.Read(data))
	earlier, err := t.record.LoadChanges(next.Agreed, &part.Edits)
	if err != nil {
		return err
	}
	next.Agreed, err = t.record.StoreChanges(earlier.Then(part.Changes), e.Table.Schema)
	return err
}

// An Asker puts questions to the user. Its methods return "" if there is no answer.
type Asker interface {
	Outdated(*copies.Question) copies.Answer
	Share(*ShareQuestion) Share
}

// OutdatedAsker is an Asker that answers only the question about an outdated copy.
type OutdatedAsker func(*copies.Question) copies.Answer

// Outdated implements Asker.
func (a OutdatedAsker) Outdated(q *copies.Question) copies.Answer { return a(q) }

// Share implements Asker.
func (OutdatedAsker) Share(*ShareQuestion) Share { return "" }

// askAll stages the rest of the files in staged that are in question, as far as req.Ask has answers. The
// error is the first question that stays open.
func (t *Tree) askAll(ctx context.Context, staged []StageResult, req Request) (_ []StageResult, open error) {
	if t.Sharing.open != nil {
		return sharer{t}.ask(ctx, req)
	}
	for i := range staged {
		q := staged[i].Question
		if q == nil {
			continue
		}
		answered := Request{Unasked: req.Unasked, Unattended: req.Unattended, Repairs: req.Repairs, Form: req.Form, IsFolder: req.IsFolder}
		if req.Ask != nil {
			t.release()
			answered.Answer = req.Ask.Outdated(q)
		}
		if !q.Offers(answered.Answer) {
			open = cmp.Or(open, error(q))
			continue
		}
		rest, err := t.Stage(ctx, []string{staged[i].Path}, answered)
		if err != nil {
			return staged, err
		}
		staged[i].Question = nil
		staged = append(staged, rest...)
	}
	return staged, open
}
