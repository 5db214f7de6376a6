package repo_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/test/oracle"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// recordMove records that the oracle has moved the branch to want, and checks that the repository's head
// agrees.
func (tr *oracleRun) recordMove(tw *oracleRepo, name ref.Name, want *oracle.Block) {
	tr.t.Helper()
	b := repotest.Branch(tr.t, tw.r, name)
	if have, known := tr.blocks[b.Head]; known && have != want {
		tr.fail("%s:%s is at %s, a block that was known, not where the oracle goes", tw.path, name, b.Head.Short())
	} else if !known {
		if want.Name != "" {
			tr.fail("%s:%s is at %s, a new block; the oracle stays at %.8s", tw.path, name, b.Head.Short(), want.Name)
		}
		want.Name = b.Head.String()
		tr.blocks[b.Head] = want
		tr.compareBlock(tw, b.Head, want)
	}
	tw.set(name, want)
	tr.compare(tw, name)
}

// compare checks a branch's head, rows and verdicts against the oracle.
func (tr *oracleRun) compare(tw *oracleRepo, name ref.Name) {
	tr.t.Helper()
	b := repotest.Branch(tr.t, tw.r, name)
	want := tw.heads[name]
	if b.Head.String() != want.Name {
		tr.fail("%s:%s is at %s, the oracle at %.8s", tw.path, name, b.Head.Short(), want.Name)
	}
	got := tr.rows(tw, b.Head)
	if !got.Equal(want.State) {
		tr.fail("%s:%s has the rows\n%s\nthe oracle\n%s", tw.path, name, formatState(got), formatState(want.State))
	}
	tr.compareVerdicts(tw, b.Head, want)
}

// rows returns the rows that the repository has at a block.
func (tr *oracleRun) rows(tw *oracleRepo, at object.Hash) oracle.State {
	tr.t.Helper()
	got := oracle.State{}
	err := tw.r.Rows(tr.t.Context(), "t", at.String(), func(r repo.Row) error {
		comps, err := rowkey.Decode(r.Tuple)
		if err != nil {
			return err
		}
		row := oracle.Row{}
		for _, f := range table.FieldList(r.Data) {
			row[f.Name] = oracle.Value(value.AppendJSON(nil, f.Enc))
		}
		got[keyText(comps)] = row
		return nil
	})
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		tr.fail("%v", err)
	}
	return got
}

// rowText returns the first component of the row key in a state key, or "" if the key cannot be decoded.
func rowText(key []byte) string {
	_, _, tuple, err := rowkey.Split(key)
	if err != nil {
		return ""
	}
	comps, err := rowkey.Decode(tuple)
	if err != nil {
		return ""
	}
	return keyText(comps)
}

func keyText(comps []rowkey.Component) string {
	if len(comps) == 0 {
		return ""
	}
	s, _ := comps[0].Text()
	return s
}

func formatState(s oracle.State) string {
	var lines []string
	for key, row := range s {
		lines = append(lines, fmt.Sprintf("  %s %v", key, row))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// compareVerdicts checks the verdict of every transaction in a block's verdict tree against the oracle.
func (tr *oracleRun) compareVerdicts(tw *oracleRepo, at object.Hash, want *oracle.Block) {
	tr.t.Helper()
	l := repotest.Chain(tw.r)
	b, err := l.Block(tr.t.Context(), at)
	tr.must(err)
	account := want.Account()
	nobody := branch.VerdictTree{Tree: state.New(l.Objects, state.EmptyRoot())}
	tr.must(branch.EachMissing(tr.t.Context(), nobody, l.Verdicts(b), func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			for i := run.First; i < run.First+run.Count; i++ {
				id := oracle.ID{Batch: e.Batch.String(), Index: int(i)}
				if x := account[id]; x == nil || string(x.Verdict) != run.Verdict.String() {
					return fmt.Errorf("the account says that %.8s.%d is %s, the oracle %+v", id.Batch, i, run.Verdict, x)
				}
				delete(account, id)
			}
		}
		return nil
	}))
	for id, e := range account {
		tr.fail("the account does not know %.8s.%d, which the oracle finds %s", id.Batch, id.Index, e.Verdict)
	}
}

// compareBlock checks a new block's parents, and its verdict on each transaction, against the oracle.
func (tr *oracleRun) compareBlock(tw *oracleRepo, at object.Hash, want *oracle.Block) {
	tr.t.Helper()
	b, err := repotest.Chain(tw.r).Block(tr.t.Context(), at)
	tr.must(err)
	for _, link := range []struct {
		got  object.Hash
		want *oracle.Block
	}{{b.Parent, want.Parent}, {b.Absorbed, want.Absorbed}} {
		if link.want == nil && link.got.IsZero() {
			continue
		}
		if link.want == nil || link.got.String() != link.want.Name {
			tr.fail("block %s is linked to %s, the oracle's to %+v", at.Short(), link.got.Short(), link.want)
		}
	}
	body, err := repotest.Chain(tw.r).Body(tr.t.Context(), b)
	tr.must(err)
	var got, expected []string
	for i := range body.Entries {
		got = append(got, entryLines(&body.Entries[i])...)
	}
	for _, e := range want.Entries {
		line := fmt.Sprintf("%.8s.%d %s", e.Tx.ID.Batch, e.Tx.ID.Index, e.Verdict)
		switch {
		case e.By != nil:
			line += fmt.Sprintf(" inherited by %.8s", e.By.Name)
		case e.Failure != nil:
			line += failureText(string(e.Failure.Reason), uint64(e.Failure.Op), e.Failure.Key, e.Failure.Field)
		}
		expected = append(expected, line)
		tr.seen[string(e.Verdict)+" "+string(e.Reason())]++
	}
	if !slices.Equal(got, expected) {
		tr.fail("block %s decides\n  %s\nthe oracle\n  %s\non the rows\n%s",
			at.Short(), strings.Join(got, "\n  "), strings.Join(expected, "\n  "), formatState(want.Parent.State))
	}
}

func failureText(reason string, op uint64, key, field string) string {
	return fmt.Sprintf(" %s at operation %d, row %q, field %q", reason, op, key, field)
}

// entryLines formats e as one line per transaction.
func entryLines(e *object.Entry) (lines []string) {
	excluded := e.Excluded
	for _, run := range e.Runs {
		for i := run.First; i < run.First+run.Count; i++ {
			line := fmt.Sprintf("%s.%d %s", e.Batch.Short(), i, run.Verdict)
			if run.Verdict == object.VerdictExcluded {
				x := excluded[0]
				excluded = excluded[1:]
				if x.Reason == object.ReasonInherited {
					line += " inherited by " + x.Block.Short()
				} else {
					line += failureText(x.Reason.String(), x.Op, rowText(x.Key), x.Field)
				}
			}
			lines = append(lines, line)
		}
	}
	return lines
}

// compareResult checks the result of a merge or another order against the oracle's answer.
func (tr *oracleRun) compareResult(got repo.MergeResult, want oracle.Answer) {
	tr.t.Helper()
	const counts = "up to date %v, fast-forward %v, %d applied, %d of them no-ops, %d inherited, %d dropped, %d already, %d forced"
	said := fmt.Sprintf(counts, got.UpToDate, got.FastForward, got.Applied, got.Noop, got.Inherited, got.Dropped, got.Already, got.Forced)
	expected := fmt.Sprintf(counts, want.UpToDate, want.FastForward, want.Applied,
		want.Noop, want.Inherited, want.Dropped, want.Already, want.ForcedDone)
	for _, x := range got.Excluded {
		batch := x.Transaction.Batch.String()
		if tr.batch[batch] == nil {
			batch = "" // this merge creates the batch, so the oracle has no name for it yet
		}
		said += fmt.Sprintf("\n  %.8s.%d", batch, x.Transaction.Index) + failureText(x.Reason.String(), x.Op, keyText(x.Key), x.Field)
	}
	for _, e := range want.Excluded {
		f := e.Failure
		expected += fmt.Sprintf("\n  %.8s.%d", e.Tx.ID.Batch, e.Tx.ID.Index) + failureText(string(f.Reason), uint64(f.Op), f.Key, f.Field)
	}
	for _, x := range got.Overruled {
		said += fmt.Sprintf("\n  overruled %s %s", x.Transaction, x.Reason)
	}
	for _, e := range want.Overruled {
		expected += fmt.Sprintf("\n  overruled %.8s.%d %s", e.Tx.ID.Batch, e.Tx.ID.Index, e.Reason())
	}
	if said != expected {
		tr.fail("the answer is: %s\nthe oracle's: %s", said, expected)
	}
}

// nameForcedBatch gives the oracle the ID of the batch, if any, that a merge in mode theirs added to the
// block at.
func (tr *oracleRun) nameForcedBatch(tw *oracleRepo, at object.Hash, want oracle.Answer) {
	tr.t.Helper()
	if len(want.Forced) == 0 {
		return
	}
	b, err := repotest.Chain(tw.r).Block(tr.t.Context(), at)
	tr.must(err)
	body, err := repotest.Chain(tw.r).Body(tr.t.Context(), b)
	tr.must(err)
	tr.nameBatch(body.Entries[len(body.Entries)-1].Batch, want.Forced)
}
