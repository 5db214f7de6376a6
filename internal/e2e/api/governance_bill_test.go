package api_test

import (
	"errors"
	"fmt"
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
		it := governance.BillItem{Payer: "ada", Usage: governance.Usage{Steps: 4, Stored: 2, Sent: 3}, Offer: offer}
		err := it.SetPrice(10)
		if want == "" && err != nil || want != "" && (!errors.Is(err, governance.ErrFeeLimit) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%+v: got %v, want %q", offer, err, want)
		}
	}
}

func TestAmountsDoNotOverflow(t *testing.T) {
	it := governance.BillItem{Offer: object.Offer{Tip: object.MaxAmount}}
	if err := it.SetPrice(object.MaxAmount); err != nil || it.Fee != object.MaxAmount {
		t.Errorf("the fee is %d: %v", it.Fee, err)
	}
	if bill := governance.MakeBill([]governance.BillItem{it, it, it}); bill.Held[0].Lines[0].Fee != object.MaxAmount {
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
	items := []governance.BillItem{
		{Payer: "cy", Fee: 1},
		{Payer: "ben", Fee: 7, Usage: governance.Usage{Steps: 1}, IsInSystemBlock: true},
		{Payer: "ada", Fee: 5, Usage: governance.Usage{Sent: 2}},
		{Payer: "ada", Fee: 3, Usage: governance.Usage{Sent: 1}, Offer: object.Offer{MaxFee: 10}, IsInSystemBlock: true},
		{Payer: "dan", Fee: 2, IsInSystemBlock: true},
		{Payer: "eve"},
	}
	for range 2 {
		bill := governance.MakeBill(items)
		if got, want := describe(bill.Opening()), []string{`reserve [["ada",15],["cy",1]]`}; !slices.Equal(got, want) {
			t.Errorf("it opens with %q", got)
		}

		want := []string{`charge [["ada",8,15,0,0,3],["cy",1,1,0,0,0]]`, `charge [["ben",7,0,1,0,0],["dan",2,0,0,0,0]]`}
		for _, verdict := range []object.Verdict{object.VerdictApplied, object.VerdictNoop} {
			bill.ReadOpening([]object.Run{{Count: 1, Verdict: verdict}})
			if got := describe(bill.Closing()); !slices.Equal(got, want) {
				t.Errorf("it closes with %q", got)
			}
			want = want[1:]
		}
		slices.Reverse(items)
	}
}

// TestOnlyPayersWithoutFundsAreLeftOut simulates the governor refusing the second of two groups of charges.
// Only the batches that their payer cannot afford may then be refused.
func TestOnlyPayersWithoutFundsAreLeftOut(t *testing.T) {
	items := []governance.BillItem{{Payer: "held", Fee: 1}}
	for i := range governance.GroupLines + 1 {
		items = append(items, governance.BillItem{Payer: fmt.Sprintf("payer %03d", i), Fee: 1, IsInSystemBlock: true})
	}
	for i := range byte(8) {
		items = append(items, governance.BillItem{Payer: "poor", Batch: object.Hash{i}, Fee: 1, IsInSystemBlock: true})
	}
	bill := governance.MakeBill(items)
	if calls := bill.Closing(); len(calls) != 3 || calls[2].Steps != 2*governance.LineSteps {
		t.Fatalf("it closes with %q", describe(calls))
	}

	bill.ReadClosing([]object.Run{{Count: 2, Verdict: object.VerdictApplied}, {First: 2, Count: 1, Verdict: object.VerdictNoop}})
	funds := map[string]uint64{"payer 256": 1, "poor": 3}
	short, err := governance.FindShortfalls(bill.Late, func(payer string) (uint64, error) { return funds[payer], nil })
	if err != nil || len(short) != 1 || !errors.Is(short[0], governance.ErrFunds) ||
		!strings.Contains(short[0].Error(), "poor needs 8, but has 3") {
		t.Fatalf("the shortfalls are %v: %v", short, err)
	}
	if refusals, err := governance.ChooseRefusals(short, items, true); err != nil || len(refusals) != 5 || refusals[object.Hash{2}] != nil {
		t.Errorf("the refusals are %v: %v", refusals, err)
	}
	if _, err := governance.ChooseRefusals(short, items, false); !errors.Is(err, governance.ErrFunds) {
		t.Errorf("a shortfall without submissions: %v", err)
	}
}
