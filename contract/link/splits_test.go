package link_test

import (
	"testing"

	"aergo/contract/link"
	"aergo/internal/test/contracttest"
)

// newSplitFixture returns a fixture that has quoted the keys below 200 at heights 1 and 2. The second quote
// shows that the rows matching condition were split off to the ledger "low".
func newSplitFixture(t *testing.T, condition string) *rangeFixture {
	f := newRangeFixture(t)
	f.quote(1, 0, 200, true, map[int]bool{2: true, 150: true})
	f.kind.Facts.Splits = []link.Split{{Ledger: "low", Condition: condition}}
	f.quote(2, 0, 200, true, map[int]bool{150: true})
	return f
}

func (f *rangeFixture) expectLookUp(id int, want string) {
	f.T.Helper()
	_, err := f.lookUp(id)
	contracttest.Expect(f.T, err, want)
}

func TestRowsThatWereSplitOffAreNotAbsent(t *testing.T) {
	for condition, ofOtherKey := range map[string]string{"id < 100": "", "version = 1": link.HandedOver, "": link.HandedOver} {
		f := newSplitFixture(t, condition)
		f.expectLookUp(2, "acme.orders/2 may have been handed over to low")
		f.expectLookUp(150, "")
		f.expectLookUp(151, ofOtherKey)
		contracttest.Expect(t, f.search(0, 200), link.HandedOver)
	}
}

func TestOnlyAKeeperAcceptsASplitThatAQuoteHasShown(t *testing.T) {
	f := newSplitFixture(t, "id < 100")
	contracttest.Expect(t, f.Run("accept_split", "acme", "orders", "high"), "no quote shows")
	f.IsAdmin = false
	if f.Run("accept_split", "acme", "orders", "low") == nil {
		t.Error("a writer has accepted a split")
	}
	f.IsAdmin = true
	f.Do("accept_split", "acme", "orders", "low")
	f.quote(3, 0, 200, true, map[int]bool{150: true})
	f.expectLookUp(2, "")
	contracttest.Expect(t, f.search(0, 200), "")
}

func TestASplitEndsWithTheBlocksThatHaveShownIt(t *testing.T) {
	for height, want := range map[int]string{1: "", 2: link.HandedOver} {
		f := newSplitFixture(t, "id < 100")
		f.quote(3, 0, 200, true, nil)
		f.Do("resume", "acme", height)
		f.kind.Facts.Splits = nil
		f.quote(4, 0, 200, true, nil)
		f.expectLookUp(2, want)
	}
}
