package fees

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/ops/governance"
	"aergo/repo/object"
	"aergo/table/value"
)

func TestEachLimitHasItsOwnError(t *testing.T) {
	for want, offer := range map[string]object.Offer{
		"":                       {MaxFee: 15, Tip: 5, MaxSteps: 4, MaxStored: 2, MaxSent: 3},
		"the fee is 15, but ada": {MaxFee: 14, Tip: 5},
		"takes 4 steps":          {MaxSteps: 3},
		"stores 2 bytes":         {MaxStored: 1},
		"sends 3 bytes":          {MaxSent: 2},
	} {
		it := Item{Payer: "ada", Usage: Usage{4, 2, 3}, Offer: offer}
		err := it.SetPrice(10)
		if want == "" && err != nil || want != "" && (!errors.Is(err, ErrLimit) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%+v: got %v, want %q", offer, err, want)
		}
	}
}

func TestAmountsDoNotOverflow(t *testing.T) {
	it := Item{Offer: object.Offer{Tip: object.MaxAmount}}
	if err := it.SetPrice(object.MaxAmount); err != nil || it.Fee != object.MaxAmount {
		t.Errorf("the fee is %d: %v", it.Fee, err)
	}
	if bill := MakeBill([]Item{it, it, it}); bill.Held[0].Fee != object.MaxAmount {
		t.Errorf("the bill is %+v", bill)
	}
}

func describe(calls []governance.SystemCall) (lines []string) {
	for _, c := range calls {
		line := c.Function
		for _, arg := range c.Args {
			line += " " + string(value.AppendJSON(nil, arg))
		}
		lines = append(lines, line)
	}
	return lines
}

func TestBillChargesOnlyWhatWasReserved(t *testing.T) {
	items := []Item{
		{Payer: "cy", Fee: 1},
		{Payer: "ben", Fee: 7, Usage: Usage{Steps: 1}, IsInSystemBlock: true},
		{Payer: "ada", Fee: 5, Usage: Usage{Sent: 2}},
		{Payer: "ada", Fee: 3, Usage: Usage{Sent: 1}, Offer: object.Offer{MaxFee: 10}, IsInSystemBlock: true},
		{Payer: "dan", Fee: 2, IsInSystemBlock: true},
		{Payer: "eve"},
	}
	for range 2 {
		bill := MakeBill(items)
		if got, want := describe(bill.Opening()), []string{`reserve "ada" 15`, `reserve "cy" 1`}; !slices.Equal(got, want) {
			t.Errorf("it opens with %q", got)
		}

		bill.ReadOpening([]object.Run{{Count: 1, Verdict: object.VerdictApplied}, {First: 1, Count: 1, Verdict: object.VerdictNoop}})
		bill.ReadClosing([]object.Run{{Count: 2, Verdict: object.VerdictApplied}, {First: 2, Count: 1, Verdict: object.VerdictNoop}})
		want := []string{`charge "ada" 15 [0,0,3] 8`, `reserve "ben" 7`, `reserve "dan" 2`, `charge "ben" 7 [1,0,0] 7`}
		if got := describe(bill.Closing()); !slices.Equal(got, want) {
			t.Errorf("it closes with %q", got)
		}
		slices.Reverse(items)
	}
}
