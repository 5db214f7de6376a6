package contracts

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// ErrPosition is returned for a position that does not belong to an event of the branch.
var ErrPosition = problem.New("repo.place", "no event has this position")

// eventPosition is a position in the events of a chain. BLOCK.N is just after the N-th event of a block, and
// BLOCK is after all of its events.
type eventPosition struct {
	block   object.Hash
	emitted int
}

// allEmitted is used as the count of emitted events in a position that lies after all events of its block.
const allEmitted = math.MaxInt

// A branch can move to a merge block whose second parent is the branch's former head, as it does after a
// push. The branch then has a different first-parent chain, on which calls whose events were already
// delivered appear again. Until reading has passed that merge, a position therefore also lists how far the
// earlier chains were read, in the form POSITION-POSITION.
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

// formatPositions formats a position in a branch's stream of events, followed by the position reached on each
// [mergedChain].
func formatPositions(at eventPosition, merged []mergedChain) string {
	parts := []string{at.String()}
	for _, l := range merged {
		parts = append(parts, l.String())
	}
	return strings.Join(parts, positionSeparator)
}

// parsePositions parses the output of formatPositions. It returns nil for an empty text.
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
		all = append(all, at)
		if err != nil || at.emitted < 0 || len(all) > maxPositions {
			return nil, fmt.Errorf("%.80q: %w", text, ErrPosition)
		}
	}
	return all, nil
}
