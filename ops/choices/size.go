package choices

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/ops/exchange"
	"aergo/repo/words"
)

// IsLarge reports whether a choice would do more than the conflict's sides show.
func (c *Conflict) IsLarge() bool {
	return !c.KeepingTakesBack.IsZero() || slices.ContainsFunc(c.Others, func(x exchange.Claim) bool {
		size := exchange.SizeOf(x)
		return x.Question != nil || size.Rows > 1 || size.Later > 0 || x.TakesBack.Rows > 1 || x.TakesBack.Changes > 1
	})
}

func count[N int | uint64](n N, singular string) string { return words.Count(int64(n), singular, "") }

// describeSides measures some sides, as in "1 value and 20 rows". It returns "" if there are none.
func (c *Conflict) describeSides(isCounted func(*Side) bool) string {
	var waiting []exchange.Claim
	var nouns []string
	counts := map[string]int{}
	for i := range c.Sides {
		side := &c.Sides[i]
		switch {
		case !isCounted(side):
			continue
		case side.Waits:
			waiting = append(waiting, side.Claim)
			continue
		}
		noun := cmp.Or(map[Content]string{Deletion: "deletion", WholeRow: "row", EditedRow: "edited row"}[side.Content], "value")
		if counts[noun] == 0 {
			nouns = append(nouns, noun)
		}
		counts[noun]++
	}

	for i, noun := range nouns {
		nouns[i] = count(counts[noun], noun)
	}
	if waiting != nil {
		nouns = append(nouns, exchange.SizeOf(waiting...).String())
	}
	return strings.Join(nouns, " and ")
}

// sentence joins the pairs of a verb and its object, and omits those without an object.
func sentence(pairs ...[2]string) string {
	var clauses []string
	for _, pair := range pairs {
		if pair[1] != "" {
			clauses = append(clauses, pair[0]+" "+pair[1])
		}
	}
	return strings.Join(clauses, "; ")
}

func (c *Conflict) isListed(side *Side) bool { return side != &c.Sides[0] }

func isWaiting(side *Side) bool { return side.Waits }

func (c *Conflict) sizeOfKeeping() string {
	return sentence([2]string{"discards", c.describeSides(c.isListed)}, [2]string{"takes back", c.KeepingTakesBack.String()})
}

func (c *Conflict) sizeOfTaking(taken *Side) string {
	// A transaction that only a rule has refused replaces nothing.
	replacesShown := c.Kind != InChange && !taken.HasMoved && taken.TakesBack.IsZero() &&
		(!taken.Waits || taken.Reason.Conflict() || taken.Question != nil)
	isLost := func(side *Side) bool {
		if !c.isListed(side) {
			return replacesShown
		}
		return side != taken && (side.Waits || !isSame(&side.Claim, &taken.Claim))
	}
	applied := c.describeSides(func(side *Side) bool { return side == taken && side.Waits })
	text := sentence([2]string{"applies", applied}, [2]string{"discards", c.describeSides(isLost)},
		[2]string{"takes back", taken.TakesBack.String()})
	if taken.Waits && taken.Reason.Conflict() && !taken.IsTried {
		text += "; may take back the changes that conflict with it"
	}
	return text
}

func (c *Conflict) sizeOfBoth() string {
	return sentence([2]string{"applies", c.describeSides(isWaiting)}, [2]string{"discards", "nothing"})
}

func (c *Conflict) sizeOfValue() string {
	applied := c.describeSides(isWaiting)
	if applied != "" {
		applied += " with your value, in your name"
	}
	return sentence([2]string{"applies", applied}, [2]string{"replaces", c.describeSides(func(side *Side) bool { return !side.Waits })})
}

func sizeOfRest(side *Side) string {
	if side.Rest != nil {
		return DescribeSplit(side.By.Author.Name+"'s", side.Rest)
	}
	most := exchange.SizeOf(side.Claim)
	most.Rows--
	return fmt.Sprintf("splits %s's change; applies up to %s in your name; leaves the rows in conflict as they are",
		side.By.Author.Name, most)
}

// DescribeSplit says what applying the rest of somebody's transactions does.
func DescribeSplit(whose string, s *exchange.Split) string {
	optional := func(n uint64, singular, plural string) string {
		if n == 0 {
			return ""
		}
		return words.Count(int64(n), singular, plural)
	}
	split := whose + " change"
	if s.Transactions > 1 {
		split = count(s.Transactions, "change")
	}
	applied := count(s.Applied.Rows, "row")
	if s.Applied.Later > 0 {
		applied += " and " + count(s.Applied.Later, "later change")
	}
	return sentence(
		[2]string{"splits", split},
		[2]string{"applies", applied + " in your name"},
		[2]string{"leaves", optional(s.LeftCount, "row as it is", "rows as they are")},
		[2]string{"discards", optional(s.Discarded, "later change", "")},
		[2]string{"lets", optional(s.Waiting, "later change wait", "later changes wait")},
		[2]string{"changes the total of", strings.Join(s.Totals, " and of ")},
	)
}
