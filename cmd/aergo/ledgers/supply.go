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

// Supply makes the quotes that a call reads current: it fetches the missing ones, and renews those whose rows
// have changed. A new quote can lead the call to other rows, so it repeats a dry run until that reads nothing
// new. The quotes are pending.
func (a Commands) Supply(ctx context.Context, r repo.API, call repo.CallRequest) error {
	call.DryRun, call.Trace = true, true
	return a.withClientOf(r, func(c *links.Client) error {
		c.Pending = true
		s := supplier{Commands: a, client: c, isDone: map[string]bool{}}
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

// supplier quotes for one call.
type supplier struct {
	Commands
	client *links.Client
	isDone map[string]bool // the reads and refusals that it has seen to
}

// isNew reports whether the supplier meets a read or a refusal for the first time.
func (s *supplier) isNew(need any) bool {
	id := fmt.Sprintf("%#v", need)
	wasDone := s.isDone[id]
	s.isDone[id] = true
	return !wasDone
}

// supply quotes what one dry run has needed, and reports whether there was anything.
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
		case errors.Is(err, links.ErrNoLink): // the table has a dot in its name for another reason
		case !isNeeded && (errors.Is(err, links.ErrNoAddress) || errors.Is(err, errors.ErrUnsupported)):
			s.UI.Note("the quotes from %s are used as they are: %v", name, err)
		case err != nil:
			return false, err
		}
		hasQuoted = hasQuoted || len(all) > 0
		s.noteSupplied(ctx, all)
	}

	// No read shows a missing table, or a reference that an inner call has made.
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
