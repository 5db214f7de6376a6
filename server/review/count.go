package review

import (
	"crypto/sha256"
	"fmt"

	"aergo/branch"
	"aergo/internal/cache"
	"aergo/ops/proposal"
	"aergo/server/gateway"
)

// maxCounted caps the count of open proposals. At this count the tab shows "99+".
const maxCounted = 100

// openCounter counts open proposals, for the tab that shows their number on each page. Reading a proposal
// involves planning its merge, which is too slow to do for every page, so a count is cached until a branch
// moves.
type openCounter struct {
	counts cache.LRU[[sha256.Size]byte, int] // by a digest of the branches
}

func newOpenCounter() openCounter { return openCounter{cache.NewLRU[[sha256.Size]byte, int](256)} }

func (c openCounter) count(v *gateway.Visit, _ branch.Block) int {
	if v.Allow(gateway.Read, "") != nil {
		return 0
	}
	heads := []byte(v.Name())
	for _, b := range v.Branches() {
		heads = fmt.Appendf(heads, " %q %s", b.Name, b.Head)
	}
	remote := remoteOf(v)
	if remote != "" {
		remotes, _ := v.Repository().Remotes(v.Context()) // remoteOf has just read them successfully
		heads = fmt.Appendf(heads, " %v", remotes)
	}
	key := sha256.Sum256(heads)

	n, isCached := c.counts.Get(key)
	if isCached {
		return n
	}
	open, err := v.Repository().Proposals(v.Context(), proposal.Query{Remote: remote, Limit: maxCounted})
	if err == nil {
		c.counts.Add(key, len(open))
	}
	return len(open)
}
