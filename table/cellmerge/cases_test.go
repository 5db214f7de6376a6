package cellmerge_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/value"
)

// The table of cases. Each is a story of some branches, which begin with the rows r and s, both
// v=10 n=20 w=30. Its lines are
//
//	ann: r.v=15 s.n+5     a transaction, with an operation for each row that it names
//	ann: -r               deletes the row; +r says that it stays
//	ann: !r.v=15          is exact
//	ann: r.v<"x"          puts an element into a set, > takes it out
//	ann: call -r          a contract's call with this effect
//	ann < bob             ann merges bob
//	ann does              does the oldest transaction that waits, or: ann gives up
//	ann ? r.v 15|24       ann shows 15, and 24 is open beside it
//	ann ? r gone|there    the same of the row
//	ann ? waits 1         so many transactions wait
//
// A merge of two branches leaves the source as it is.
var cases = []struct{ name, story string }{
	{"1: one side has changed a cell", `
		bob: r.v=15; ann: r.w=1; ann < bob; ann ? r.v 15; ann ? r.w 1`},
	{"1: set and set back is no change", `
		bob: r.v=17; bob: r.v=10; ann: r.v=22; ann < bob; ann ? r.v 22`},
	{"1: nor is a row that is made and deleted", `
		bob: t.v=1 t.w=1; bob: t.n+5; bob: -t; ann: t.v=2 t.n=2; cyd < ann; ann < bob; bob < cyd
		ann ? t there; ann ? t.v 2; ann ? t.n 2; ann ? t.w none; bob ? t there; bob ? t.v 2; bob ? t.n 2`},
	{"2: equal values are one", `
		bob: r.v=15; ann: r.v=15; ann < bob; ann ? r.v 15`},
	{"2: a listed value is replaced by its author", `
		bob: r.v=15; ann: r.v=24; ann < bob; bob: r.v=16; ann < bob; ann ? r.v 24|16`},
	{"2: a branch takes a value, and that is changed again", `
		bob: r.v=15; ann: r.v=24; bob < ann; bob: r.v=24; ann: r.v=25; ann < bob; ann ? r.v 25`},
	{"3: each side goes on showing its own", `
		ann: r.v=24; bob: r.v=15; cyd < ann; ann < bob; bob < cyd; ann ? r.v 24|15; bob ? r.v 15|24`},
	{"3: two name a new row otherwise, and a third merges that", `
		ann: t.v="one"; bob: t.v="two"; ann < bob; cyd: r.v=1; cyd < ann; cyd ? t.v "one"|"two"`},
	{"4: what is open travels, and merging decides nothing", `
		ann: r.v=24; bob: r.v=15; hub < ann; hub < bob; cyd: s.v=1; cyd < hub; cyd ? r.v 24|15
		hub < cyd; hub ? r.v 24|15`},
	{"5: a choice holds for all who merge it", `
		ann: r.v=24; bob: r.v=15; ann < bob; cyd < ann; cyd: r.v=24; ann < cyd; bob < ann; ann ? r.v 24; bob ? r.v 24`},
	{"5: the author of a chosen value changes it again", `
		ann: r.v=24; bob: r.v=15; ann < bob; ann: r.v=15; bob: r.v=16; ann < bob; ann ? r.v 16`},
	{"5: two choose otherwise", `
		ann: r.v=24; bob: r.v=15; ann < bob; bob < ann; ann: r.v=15; bob: r.v=24; ann < bob; ann ? r.v 15|24`},
	{"5: three choose three values", `
		ann: r.v=1; bob: r.v=2; cyd: r.v=3; ann < bob; ann < cyd; bob < ann; cyd < ann
		ann: r.v=2; bob: r.v=3; cyd: r.v=1; ann < bob; ann < cyd; ann ? r.v 2|3|1`},
	{"5: a new value beats a choice", `
		ann: r.v=24; bob: r.v=15; ann < bob; bob < ann; ann: r.v=24; bob: r.v=20; ann < bob; ann ? r.v 20`},
	{"5: to choose the old value is a change", `
		ann: r.v=24; bob: r.v=15; ann < bob; bob: r.v=10; ann < bob; ann ? r.v 24|10; ann: r.v=10
		cyd: r.v=30; dan < cyd; cyd < ann; cyd ? r.v 30|10; ann < dan; ann ? r.v 10|30`},
	{"6: additions add up, once", `
		ann: r.n+1; bob: r.n+5; ann < bob; bob < ann; ann < bob; ann ? r.n 26; bob ? r.n 26`},
	{"6: one writes, the other adds", `
		ann: r.n=1; bob: r.n+5; cyd < ann; ann < bob; bob < cyd; ann ? r.n 6; bob ? r.n 6`},
	{"6: both write the same, and one adds", `
		ann: t.n=10; bob: t.n=10; bob: t.n+1; cyd < ann; ann < bob; bob < cyd; ann < bob; ann ? t.n 11; bob ? t.n 11`},
	{"6: a payment counts for both values", `
		ann: r.n=50; bob: r.n=2; bob: r.n+1; ann < bob; ann ? r.n 51|3`},
	{"6: who has seen an addition replaces it", `
		bob: r.n+5; ann < bob; ann: r.n=1; bob: r.w=1; ann < bob; ann ? r.n 1`},
	{"7: a deletion that nobody disputes", `
		bob: -r; ann: s.v=1; ann < bob; ann ? r gone`},
	{"7: a deletion against an edit", `
		ann: -r; bob: r.v=15; cyd < ann; ann < bob; bob < cyd; ann ? r gone|there; bob ? r there|gone
		ann: +r; ann ? r there; ann ? r.v 15; ann ? r.w 30`},
	{"7: payments that cancel each other dispute a deletion", `
		ann: r.n+5; ann: r.n+-5; bob: -r; ann < bob; ann ? r there|gone`},
	{"7: a row that stays has all that anybody gave it", `
		ann: r.n+5; bob: -r; ann < bob; cyd < ann; cyd: r.v=1; ann < cyd; ann ? r there; ann ? r.n 25; ann ? r.v 1`},
	{"7: also what its deleter had taken in", `
		cyd: r.v=15; bob < cyd; bob: -r; ann: r.w=1; ann < bob; ann < cyd; ann ? r there|gone; ann ? r.v 15`},
	{"7: a dispute that has ended with its row does not come back", `
		cyd: r.v=1; ann: r.v=2; ann < cyd; bob: r.w=3; ann: -r; ann < bob; ann: +r; cyd < ann; cyd: r.v=4
		ann < cyd; ann ? r.v 4; ann ? r there`},
	{"8: two move one thing", `
		ann: -r t.v=10; bob: -r u.v=10; ann < bob; ann ? t there; ann ? u gone; ann ? waits 1`},
	{"8: a transfer from an account that is deleted, done after all", `
		ann: -r; bob: r.n+-5 s.n+5; ann < bob; ann ? waits 1; ann ? s.n 20
		ann does; ann ? r.n 15; ann ? s.n 25; bob < ann; bob ? r there; bob ? s.n 25`},
	{"8: the same, given up", `
		ann: -r; bob: r.n+-5 s.n+5; ann < bob; ann gives up; ann ? waits 0; bob < ann; bob ? r gone; bob ? s.n 20`},
	{"8: the same, and the account is opened again", `
		ann: -r; bob: r.n+-5 s.n+5; ann < bob; ann: r.n=100; ann < bob; ann ? waits 0; ann ? r.n 95; ann ? s.n 25`},
	{"8: one does what another gives up", `
		ann: r.v=1; bob: r.v=2 s.v=2; ann < bob; cyd < ann; ann gives up; cyd does; ann < cyd; ann ? s.v 2; ann ? r.v 2`},
	{"8: later work arrives all the same", `
		ann: r.v=1; bob: r.v=2 s.v=2; bob: s.w=3; ann < bob; ann ? waits 1; ann ? s.v 10; ann ? s.w 3`},
	{"8: what breaks a rule waits until it does not", `
		ann: r.n+-15; bob: r.n+-12; ann < bob; ann ? r.n 5; ann ? waits 1
		ann: r.n+10; ann < bob; ann ? r.n 3; ann ? waits 0`},
	{"8: an exact change, and an addition that its author had not seen", `
		ann: r.n+5; bob: !r.n=1; ann < bob; ann ? r.n 25; ann ? waits 1`},
	{"8: a put of several fields does not belong together", `
		ann: r.v=1; bob: r.v=2 r.w=2; ann < bob; ann ? r.v 1|2; ann ? r.w 2; ann ? waits 0`},
	{"9: lists are merged by element", `
		hub: r.v=["red","blue"]; ann < hub; bob < hub; ann: r.v=["blue"]; bob: r.v=["red","blue","green"]
		ann < bob; ann ? r.v ["blue","green"]`},
	{"9: to the same order, whoever merges", `
		hub: r.v=[1]; ann < hub; bob < hub; ann: r.v=[1,3]; bob: r.v=[1,2]; cyd < ann; ann < bob; bob < cyd
		ann ? r.v [1,2,3]; bob ? r.v [1,2,3]`},
	{"9: both replace the same element", `
		hub: r.v=[1,2,3]; ann < hub; bob < hub; ann: r.v=[1,4,3]; bob: r.v=[1,5,3]; ann < bob; ann ? r.v [1,4,3]|[1,5,3]`},
	{"9: an element joins a set that is open", `
		hub: r.v=[1]; ann < hub; bob < hub; cyd < hub; ann: r.v=[2]; bob: r.v=[3]; cyd: r.v<9; ann < bob; ann < cyd
		ann ? r.v [2,9]|[3,9]`},
	{"9: one takes an element out, the other puts one in", `
		hub: r.v=[1,2]; ann < hub; bob < hub; ann: r.v>1; bob: r.v<3; ann < bob; ann ? r.v [2,3]`},
}

func TestMergeCasesGiveExpectedCellsAndConflicts(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(false, false)
			w.violatesRule = func(row cellmerge.Row) bool { // the table's rule: n is never negative
				n, _, _ := value.AsSmall(row.Cell("n").Shown())
				return n < 0
			}
			playStory(t, w, c.story)
		})
	}
}

// A merge attributes a value that calls have produced to the last of them. After a first merge that may be a
// call of the source, which has seen the source's changes but has not touched the value. No rule may conclude
// from this that the value's author has seen those changes.
func TestValueAttributedToLastCall(t *testing.T) {
	for name, story := range map[string]string{
		"a transfer from a deleted row keeps waiting": `
			ann: call -r; bob: r.n+-5 s.n+5; bob: call u.v=1; ann < bob; ann ? waits 1
			ann < bob; ann ? waits 1; ann ? s.n 20; ann < bob; ann ? waits 1; ann ? s.n 20`,
		"an atomic write of another value keeps waiting": `
			ann: call r.v=1; bob: r.v=2 s.v=2; bob: call u.v=1; ann < bob; ann ? waits 1
			ann < bob; ann ? waits 1; ann ? r.v 1; ann ? s.v 10`,
		"an atomic write of the same value keeps waiting": `
			ann: call r.v=0; bob: r.v=0 s.v=2; bob: call u.v=1; ann < bob; ann ? waits 1
			ann < bob; ann ? waits 1; ann ? s.v 10`,
		"an atomic deletion of a changed row keeps waiting": `
			ann: call r.v=1; bob: -r s.v=2; bob: call u.v=1; ann < bob; ann ? waits 1
			ann < bob; ann ? waits 1; ann ? r there; ann ? s.v 10`,
		"an exact write keeps waiting": `
			ann: call r.v=1; bob: !r.v=2; bob: call u.v=1; ann < bob; ann ? waits 1; ann < bob; ann ? waits 1; ann ? r.v 1`,
		"a write that saw only the last call conflicts": `
			ann: call r.v=1; bob: call u.v=1; ann < bob; bob: r.v=2; ann < bob; ann ? r.v 1|2`,
		"an edit that saw only the last call conflicts with a deletion": `
			ann: call -r; bob: call u.v=1; ann < bob; bob: r.v=2; ann < bob; ann ? r gone|there`,
		"an addition that only the last call saw counts once": `
			ann: call r.n=1; bob: r.n=2 s.v=2; bob: r.n+5; bob: call u.v=1; ann < bob; ann ? r.n 6; ann < bob; ann ? r.n 6`,
	} {
		t.Run(name, func(t *testing.T) { playStory(t, newWorld(false, true), story) })
	}
}

func playStory(t *testing.T, w *world, lines string) {
	s := story{t, w, w.Start().Head.(*block), map[string]*block{}}
	for line := range strings.FieldsFuncSeq(lines, func(r rune) bool { return r == ';' || r == '\n' }) {
		s.play(strings.Fields(line))
	}
}

// story holds the branches of a case while its script runs.
type story struct {
	t     *testing.T
	world *world
	first *block
	heads map[string]*block
}

func (s *story) head(name string) *block {
	if s.heads[name] == nil {
		return s.first
	}
	return s.heads[name]
}

func (s *story) play(words []string) {
	name, commits := strings.CutSuffix(words[0], ":")
	switch on := s.head(name); {
	case commits && words[1] == "call":
		s.heads[name] = s.world.call(on, s.operations(words[2:])...)
	case commits:
		s.heads[name] = s.world.commit(on, s.operations(words[1:])...)
	case words[1] == "<":
		s.heads[name] = s.world.merge(on, s.head(words[2]))
	case words[1] != "?":
		s.heads[name] = s.world.decide(on, s.world.view(on).Waiting[0], words[1] == "does")
	case s.answer(on, words[2]) != words[3]:
		s.t.Errorf("%s has %s %s, want %s", name, words[2], s.answer(on, words[2]), words[3])
	}
}

func (s *story) operations(words []string) (ops []op) {
	kinds := map[byte]execution.FieldEffectKind{
		'=': execution.FieldSet, '+': execution.FieldIncr, '<': execution.FieldAdd, '>': execution.FieldRemove,
	}
	for _, word := range words {
		word, exact := strings.CutPrefix(word, "!")
		if len(word) == 2 {
			ops = append(ops, op{row: word[1:], keeps: word[0] == '+'})
			continue
		}
		if len(ops) == 0 || ops[len(ops)-1].row != word[:1] {
			ops = append(ops, op{row: word[:1], exact: exact})
		}
		v, err := value.ParseJSON([]byte(word[4:]))
		must.Do(s.t, err)
		last := &ops[len(ops)-1]
		last.fields = append(last.fields, execution.FieldEffect{Name: word[2:3], Kind: kinds[word[3]], Value: v})
	}
	return ops
}

// answer returns the value at block b of the subject of a "?" command: a cell, a row's existence or "waits".
func (s *story) answer(b *block, question string) string {
	if question == "waits" {
		return strconv.Itoa(len(s.world.view(b).Waiting))
	}
	row, field, _ := strings.Cut(question, ".")
	var values []string
	for _, a := range b.rows[row].Cell(field) {
		v := map[bool]string{false: "gone", true: "there"}[a.Value != nil]
		if field != cellmerge.Existence && a.Value == nil {
			v = "none"
		} else if field != cellmerge.Existence {
			v = string(value.AppendJSON(nil, a.Value))
		}
		if !slices.Contains(values, v) {
			values = append(values, v)
		}
	}
	return strings.Join(values, "|")
}
