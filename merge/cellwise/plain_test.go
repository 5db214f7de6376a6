package cellwise_test

import (
	"slices"
	"testing"

	"aergo/branch"
	"aergo/internal/test/historycheck"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
)

func put(n int) historycheck.Act {
	return historycheck.Act{Kind: historycheck.Put, Field: historycheck.Number, Value: n}
}
func add(n int) historycheck.Act {
	return historycheck.Act{Kind: historycheck.Add, Field: historycheck.Number, Value: n}
}

// commit makes a block of each act.
func (p *product) commit(on *historycheck.View, acts ...historycheck.Act) *historycheck.View {
	for _, a := range acts {
		on = p.Do(on, len(p.txs)+1, []historycheck.Act{a})
	}
	return on
}

func (p *product) wantNumber(v *historycheck.View, want ...int) {
	p.t.Helper()
	if got := v.Cell(0, historycheck.Number); !slices.Equal(got, want) || v.Fault != nil {
		p.t.Errorf("the number is %v, want %v (%v)", got, want, v.Fault)
	}
}

// The target shows what the source's author saw, and has had a payment meanwhile that he did not see.
func TestAnAdditionThatIsSetBackCountsForTheOtherValue(t *testing.T) {
	p := newProduct(t)
	start := p.Start()
	ann, bob := p.commit(start, add(1000), put(20)), p.commit(start, put(30))
	p.wantNumber(p.Merge(ann, bob), 20, 1030)
	p.wantNumber(p.Merge(bob, ann), 1030, 20)
}

// The same, where the payment has reached the target by a merge, whose header does not list the row, and lies
// in the region of a shortcut.
func TestAnAdditionIsFoundBehindAMergeAndAShortcut(t *testing.T) {
	p := newProduct(t)
	start := p.Start()
	elsewhere := historycheck.Act{Kind: historycheck.Add, Row: 1, Field: historycheck.Number, Value: 1}
	bob := p.commit(start, put(30))
	ann := p.Merge(p.commit(start, slices.Repeat([]historycheck.Act{elsewhere}, 18)...), p.commit(start, elsewhere))
	ann = p.Merge(ann, p.commit(start, add(1000), put(20)))
	p.wantNumber(p.Merge(p.commit(ann, slices.Repeat([]historycheck.Act{elsewhere}, 18)...), bob), 20, 1030)
}

// The target shows what the source's author saw, since it has chosen that.
func TestAChoiceOfWhatIsShownIsAChange(t *testing.T) {
	p := newProduct(t)
	start := p.Start()
	open := p.Merge(p.commit(start, put(1)), p.commit(start, put(2)))
	p.wantNumber(p.Merge(p.commit(open, put(1)), p.commit(open, put(2))), 1, 2)
}

// The same, where the cell was opened and decided on the target alone. Of the two who had written the chosen
// value the source's author knew one, so a doubt is left.
func TestAChoiceOnTheTargetAloneIsSeen(t *testing.T) {
	p := newProduct(t)
	start := p.Start()
	bob := p.commit(start, put(1))
	both := p.Merge(p.commit(start, put(1)), bob)
	chosen := p.commit(p.Merge(p.commit(start, put(2)), both), put(1))
	p.wantNumber(p.Merge(chosen, p.commit(bob, put(3))), 1, 3)
}

func TestAMergeReadsOnlyBlocksOfTheTargetThatAddOrDelete(t *testing.T) {
	p := newProductOf(t, editions.Edition2)
	start := p.Start()
	bob, elsewhere := p.commit(start, put(30)), historycheck.Act{Kind: historycheck.Put, Row: 1, Value: 7}
	horizon := func(ours *historycheck.View) uint64 {
		b, err := p.ledger.Block(t.Context(), p.Merge(ours, bob).Head.(object.Hash))
		p.must(err)
		millis, err := branch.Horizon(b)
		p.must(err)
		return millis
	}
	written := p.commit(start, elsewhere)
	if got := horizon(written); got != 0 {
		t.Errorf("a merge of writes reads back to %d", got)
	}
	for _, kind := range []historycheck.Kind{historycheck.Add, historycheck.Delete} {
		ours := p.commit(written, historycheck.Act{Kind: kind, Row: 1, Field: historycheck.Number, Value: 1})
		b, err := p.ledger.Block(t.Context(), ours.Head.(object.Hash))
		if p.must(err); horizon(ours) != b.TimeMillis {
			t.Errorf("a merge reads back to %d, want to the block of %d", horizon(ours), b.TimeMillis)
		}
	}
}

// The block that the sides have in common has a move, which waits on the source. There the row was kept.
func TestARowThatIsKeptAgainstAWaitingMoveIsOpen(t *testing.T) {
	p := newProduct(t)
	start := p.Start()
	remove := historycheck.Act{Kind: historycheck.Delete, Field: historycheck.Existence}
	ann := p.commit(start, add(1000))
	bob := p.Merge(p.commit(start, remove), ann)
	ann = p.Do(p.Merge(ann, bob), len(p.txs)+1, []historycheck.Act{remove, {Kind: historycheck.Put, Row: 1, Value: 7}})
	bob = p.Merge(p.commit(bob, historycheck.Act{Kind: historycheck.Keep, Field: historycheck.Existence}), ann)
	if len(bob.Waiting) != 1 {
		t.Fatalf("bob has %v", bob)
	}
	if ann = p.Merge(ann, bob); !slices.Equal(ann.Cell(0, historycheck.Existence), []int{historycheck.Gone, historycheck.There}) {
		t.Errorf("ann has %v", ann)
	}
}

// A deletion finds the row that its author saw in each case, but conflicts with any change that counts.
func TestADeletionOfARowThatLooksUnchanged(t *testing.T) {
	for _, test := range []struct {
		ours []historycheck.Act
		want []int
	}{
		{[]historycheck.Act{put(7), put(20)}, []int{historycheck.Gone}},
		{[]historycheck.Act{add(1000), add(-1000)}, []int{historycheck.There, historycheck.Gone}},
	} {
		p := newProduct(t)
		start := p.Start()
		bob := p.commit(start, historycheck.Act{Kind: historycheck.Delete, Field: historycheck.Existence})
		merged := p.Merge(p.commit(start, test.ours...), bob)
		if got := merged.Cell(0, historycheck.Existence); !slices.Equal(got, test.want) || merged.Fault != nil {
			t.Errorf("after %v the row's existence is %v, want %v (%v)", test.ours, got, test.want, merged.Fault)
		}
	}
}

func TestADeletionWaitsForARowThatRefersToIt(t *testing.T) {
	p := newProduct(t)
	p.commitOn("master", createParent, createChild, "INSERT INTO p VALUES (1, 'x')")
	p.commitOn("theirs", "DELETE FROM p")
	p.commitOn("master", "INSERT INTO c VALUES (1, 1)")
	p.mergeInto("master", "theirs")
	p.wantCell("x", "p", "v", key.Int(1))

	p.commitOn("master", "DELETE FROM c")
	p.mergeInto("master", "theirs")
	p.wantCell("-", "p", "v", key.Int(1))
}

// An addition to a field that the target has set to 0 leads to the row that the deletion expects.
func TestADeletionConflictsWithAnEditThatItsPreconditionMisses(t *testing.T) {
	p := newProduct(t)
	p.commitOn("master", `{"op":"put","table":"t","key":"a","fields":{"v":1}}`)
	p.commitOn("theirs", `{"op":"incr","table":"t","key":"a","fields":{"n":5}}`)
	p.commitOn("theirs", `{"op":"del","table":"t","key":"a"}`)
	p.commitOn("master", `{"op":"put","table":"t","key":"a","fields":{"n":0}}`)
	p.mergeInto("master", "theirs")
	p.wantCell("true|-", "t", "", key.Text("a"))
}
