package contracts

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// ErrPosition says that a position is not one of an event of the branch.
var ErrPosition = problem.New("repo.place", "no event has this position")

// eventPosition is a point among the events of a chain: BLOCK.N is behind the N-th event of a block, and
// BLOCK behind all of them.
type eventPosition struct {
	block   object.Hash
	emitted int
}

// allEmitted is the count of a position behind all events of its block.
const allEmitted = math.MaxInt

// A branch can move to a merge that has absorbed its head, as it does after a push. Its chain is then another
// one, on which the calls whose events were already emitted appear again. Until that merge is passed, a
// position names where the earlier chains were left, too: PLACE-PLACE.
const (
	positionSeparator = "-"
	maxPositions      = 64
)

func (p eventPosition) String() string {
	if p.emitted == allEmitted {
		return p.block.String()
	}
	return fmt.Sprintf("%s.%d", p.block, p.emitted)
}

// formatPositions writes a position with those at which earlier chains were left.
func formatPositions(at eventPosition, left []mergedChain) string {
	parts := []string{at.String()}
	for _, l := range left {
		parts = append(parts, l.String())
	}
	return strings.Join(parts, positionSeparator)
}

// parsePositions reads what formatPositions writes, and nothing of an empty text.
func parsePositions(text string) ([]eventPosition, error) {
	if text == "" {
		return nil, nil
	}

	var all []eventPosition
	for part := range strings.SplitSeq(text, positionSeparator) {
		id, number, isCounted := strings.Cut(part, ".")
		block, err := object.ParseHash(id)
		at := eventPosition{block, allEmitted}
		if err == nil && isCounted {
			at.emitted, err = strconv.Atoi(number)
		}
		if all = append(all, at); err != nil || at.emitted < 0 || len(all) > maxPositions {
			return nil, fmt.Errorf("%.80q: %w", text, ErrPosition)
		}
	}
	return all, nil
}
