package ledgers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/vm"
	"aergo/repo"
)

// maxDryRuns bounds how often a call is tried to learn which quotes it needs.
const maxDryRuns = 1000

// Supply updates the quotes (copies of linked ledgers' rows) that a contract call reads: it fetches missing
// quotes, and renews quotes whose rows have changed. A new quote can make the call read other rows, so Supply
// repeats a dry run until the call reads nothing new. The new quotes are left uncommitted.
func (a Commands) Supply(ctx context.Context, r repo.API, call repo.CallRequest, showsNeighbours bool) error {
	call.DryRun, call.Trace = true, true
	return a.withClientOf(r, func(c *links.Client) error {
		c.Pending, c.RefusesNeighbours = true, !showsNeighbours
		s := supplier{Commands: a, client: c, seen: map[string]bool{}}
		for range maxDryRuns {
			done, err := r.Call(ctx, call)
			if err != nil {
				return err
			}
			if hasQuoted, err := s.supply(ctx, done); err != nil || !hasQuoted {
				return err
			}
		}
		return nil
	})
}

// supplier quotes the rows of other ledgers that one contract call needs.
type supplier struct {
	Commands
	client *links.Client
	seen   map[string]bool // the reads and refusals that were already handled
}

// isNew marks a read or refusal as seen, and reports whether this is its first occurrence.
func (s *supplier) isNew(need any) bool {
	id := fmt.Sprintf("%#v", need)
	wasDone := s.seen[id]
	s.seen[id] = true
	return !wasDone
}

// supply quotes the rows of other ledgers that one dry run of a call needed, and reports whether it quoted
// any.
func (s *supplier) supply(ctx context.Context, done repo.CallResult) (hasQuoted bool, err error) {
	reads, isExplained := map[string][]vm.GuardedRead{}, false
	for _, read := range done.Reads {
		isExplained = isExplained || read.IsRefused
		if name, _, _ := strings.Cut(read.Table, "."); s.isNew(read) {
			reads[name] = append(reads[name], read)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(reads)) {
		all, err := s.client.QuoteChosen(ctx, name, s.client.ChooseForCall(ctx, name, reads[name]))
		isNeeded := slices.ContainsFunc(reads[name], func(r vm.GuardedRead) bool { return r.IsRefused })
		switch {
		case errors.Is(err, links.ErrNoLink): // the dot in the table's name does not denote a link
		case !isNeeded && (errors.Is(err, links.ErrNoAddress) || errors.Is(err, errors.ErrUnsupported)):
			s.UI.Note("the quotes from %s are used as they are: %v", name, err)
		case err != nil:
			return false, err
		}
		hasQuoted = hasQuoted || len(all) > 0
		s.noteSupplied(ctx, all)
	}

	// The dry run's list of reads omits a missing table, and a row that a nested call referred to. Such a
	// table or row is named only in the text of the refusal.
	need, isNeeded := link.NeedOf(done.Refusal)
	if hasQuoted || isExplained || !isNeeded || !s.isNew(need) {
		return hasQuoted, nil
	}
	noRows := need.Keys == nil && !need.IsSearch
	all, err := s.quote(ctx, s.client, quoteOptions{link: need.Link, table: need.Table, keys: need.Keys, noRows: noRows})
	if errors.Is(err, links.ErrNoLink) {
		return false, nil
	}
	if err == nil && !noRows {
		s.noteSupplied(ctx, all)
	}
	return true, err
}

func (s *supplier) noteSupplied(ctx context.Context, all []links.QuoteResult) {
	for _, q := range all {
		if shown, err := quotedShape(ctx, s.client, q); err == nil {
			s.UI.Note("quoted %s", formatQuoted(shown))
			s.noteQuoted(shown)
		}
	}
}
