package receipts

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/evm/wire"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/store/derived"
)

// MaxLogs is the maximum number of logs in one response.
const MaxLogs = 10_000

// ErrTooMany is returned when more than MaxLogs logs match.
var ErrTooMany = errors.New("query returned more than 10000 results")

// Filter selects Ethereum logs by address and topics. An empty list of addresses or topics matches any value;
// otherwise the log's value must be in the list.
type Filter struct {
	Addresses []wire.Address
	Topics    [][]wire.Hash // choices for each position; a log needs at least this many topics
}

// Matches reports whether l matches the filter.
func (f Filter) Matches(l *Log) bool {
	if len(f.Topics) > len(l.Topics) || len(f.Addresses) > 0 && !slices.Contains(f.Addresses, l.Address) {
		return false
	}
	for i, wanted := range f.Topics {
		if len(wanted) > 0 && !slices.Contains(wanted, l.Topics[i]) {
			return false
		}
	}
	return true
}

// Ethereum logs are indexed by search terms. A term is one byte that gives its kind, followed by a value such
// as an address or a topic. The byte is one of these constants or, for a topic, the topic's position in the
// log.
const (
	termAny     = '*'
	termAddress = 'a'
)

func termsOf(l *Log) [][]byte {
	all := [][]byte{{termAny}, keyOf(termAddress, l.Address[:])}
	for i, topic := range l.Topics {
		all = append(all, keyOf(byte(i), topic[:]))
	}
	return all
}

// conditions converts f to lists of search terms for the index of logs. A log that matches f has at least one
// term from each list.
func (f Filter) conditions() (all [][][]byte) {
	addresses := lists.Map(f.Addresses, func(a wire.Address) []byte { return keyOf(termAddress, a[:]) })
	all = append(all, addresses)

	for i, wanted := range f.Topics {
		topics := lists.Map(wanted, func(topic wire.Hash) []byte { return keyOf(byte(i), topic[:]) })
		all = append(all, topics)
	}

	all = slices.DeleteFunc(all, func(terms [][]byte) bool { return len(terms) == 0 })
	if len(all) == 0 {
		return [][][]byte{{{termAny}}}
	}
	return all
}

// candidate is a transaction that may have emitted a log that matches a filter. It may be in a block of any
// branch.
type candidate struct {
	block blockRef
	index uint64
}

// Logs returns the matching logs in the blocks with heights from first to last, in order. Its cost is
// proportional to the number of transactions that meet the filter's rarest condition.
func (c *Chain) Logs(f Filter, first, last uint64) ([]Log, error) {
	if err := c.checkHeights(first, last); err != nil {
		return nil, err
	}
	all, err := c.rarest(f.conditions(), first, last)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.block.Height, a.block.Height), slices.Compare(a.block.ID[:], b.block.ID[:]), cmp.Compare(b.index, a.index))
	})

	// Check that each candidate's block is an ancestor of the head. Going from the highest candidate to the
	// lowest means that each search covers only the blocks between two candidates.
	logs, at := []Log{}, blockRef{c.head.ID, c.head.Height}
	for _, each := range slices.Compact(all) {
		if at, err = c.ancestorAt(at, each.block.Height); err != nil {
			return nil, err
		}
		if at != each.block {
			continue
		}

		r, err := c.Receipt(at.ID, each.index)
		if r == nil {
			return nil, cmp.Or(err, derived.ErrLost)
		}
		for _, l := range slices.Backward(r.Logs) {
			if f.Matches(&l) {
				logs = append(logs, l)
			}
		}
		if len(logs) > MaxLogs {
			return nil, fmt.Errorf("%w: ask for fewer blocks", ErrTooMany)
		}
	}
	slices.Reverse(logs)
	return logs, nil
}

var (
	errBeyond            = errors.New("beyond the last height")
	errTooManyCandidates = errors.New("more candidates than were asked for")
)

// rarest finds the filter condition that matches roughly the fewest transactions, and returns these
// transactions. It reads the matches of each condition up to a limit, and raises the limit until some
// condition has no more matches than the limit.
func (c *Chain) rarest(conditions [][][]byte, first, last uint64) ([]candidate, error) {
	for limit := 64; ; limit *= 4 {
		for _, terms := range conditions {
			if all, err := c.candidates(terms, first, last, limit); !errors.Is(err, errTooManyCandidates) {
				return all, err
			}
		}
	}
}

func (c *Chain) candidates(terms [][]byte, first, last uint64, limit int) (all []candidate, err error) {
	for _, term := range terms {
		prefix := keyOf(keyTerm, c.head.Lineage[:], term)
		err := c.db.Range(c.ctx, prefix, slices.Concat(prefix, encodeNumber(first)), func(key, _ []byte) error {
			height := binary.BigEndian.Uint64(key[len(prefix):])
			switch {
			case height > last:
				return errBeyond
			case len(all) == limit:
				return errTooManyCandidates
			}

			block, index := parseLocation(key[len(prefix)+8:])
			all = append(all, candidate{blockRef{block, height}, index})
			return nil
		})
		if err != nil && !errors.Is(err, errBeyond) {
			return nil, err
		}
	}
	return all, nil
}

// Since compares the chain with the chain of an earlier head. It returns the matching logs of the blocks that
// were dropped, marked as removed, and the height of the first new block.
func (c *Chain) Since(f Filter, earlier object.Hash) (removed []Log, firstNew uint64, err error) {
	for id := earlier; !id.IsZero(); {
		l, err := c.readLink(id)
		if err != nil {
			return nil, 0, err
		}
		if found, err := c.At(l.Height); found == id || err != nil {
			return removed, l.Height + 1, err
		}

		gone, err := c.Receipts(id)
		if err != nil {
			return nil, 0, err
		}
		for _, r := range slices.Backward(gone) {
			for _, log := range slices.Backward(r.Logs) {
				log.Removed = true
				if f.Matches(&log) {
					removed = append(removed, log)
				}
			}
		}
		id = l.Parent
	}
	return removed, 0, nil
}
