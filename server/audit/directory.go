package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/state"
	"aergo/repo/words"
	"aergo/server/quota"
)

// collectDirectory emits an event for each change in the blocks of the repository's Directory, with its
// signer.
func (l repoCollector) collectDirectory(ctx context.Context) error {
	chain, err := admin.RefreshedLedger(ctx, l.repo.Inside())
	if err != nil {
		return err
	}

	// The log runs backwards, so a block's events are emitted once its parent has been read.
	var later *Event
	var after state.Tree
	err = l.repo.Log(ctx, chain.Directory.ID.String(), 0, func(b repo.Block) error {
		if l.isTooNew(b.Time) {
			return nil
		}
		block, err := chain.Block(ctx, b.ID)
		if err != nil {
			return err
		}
		before := chain.State(block)
		if later != nil {
			was, now, err := directory.ReadDifference(ctx, before, after)
			if err != nil {
				return err
			}
			l.emitDifferences(*later, &was, &now)
		}
		if l.isTooOld(b.Time) {
			return errReached
		}

		e := Event{Time: b.Time, Who: b.Producer.Name, Kind: Access, Verb: "directory", Repository: l.name, Block: b.ID.String()}
		if b.ID == chain.Directory.Genesis {
			e.Who, e.Verb, e.What = cmp.Or(quota.Creator(l.repo.Inside().FS), e.Who), "create",
				l.name+" was created, with "+e.Who+" as its owner"
			l.add(e)
			return errReached
		}
		for _, batch := range b.Batches {
			e.Who, e.What = batch.Author.Name, words.FirstLine(batch.Message)
		}
		later, after = &e, before
		return nil
	})
	return plumbing.Ignore(err, errReached)
}

// emitDifferences emits the differences between two consecutive states of a Directory. A change that affects
// no rights, such as a network's votes, is described by the block's message.
func (l repoCollector) emitDifferences(block Event, before, after *directory.View) {
	emitted := false
	emit := func(verb, subject, format string, args ...any) {
		e := block
		e.Verb, e.Subject, emitted = verb, formatRole(subject), true
		e.What = e.Subject + " " + fmt.Sprintf(format, args...)
		l.add(e)
	}

	for _, now := range after.Identities() {
		identityDifferences(emit, before.Identity(now.Name), now)
	}
	keyDifferences(emit, before, after)
	grantDifferences(emit, before.Grants(), after.Grants())

	for _, now := range after.Protections() {
		if was := before.ProtectionOf(now.ID); was == nil || approval.DescribeRule(was) != approval.DescribeRule(now) {
			emit("protect", now.Branch, "now requires %s", approval.DescribeRule(now))
		}
	}
	for _, was := range before.Protections() {
		if after.ProtectionOf(was.ID) == nil {
			emit("protect", was.Branch, "is no longer protected")
		}
	}

	if !emitted {
		block.What = cmp.Or(block.What, "the Directory was changed")
		l.add(block)
	}
}

// emitFunc emits an audit event. The sentence that describes the event has subject, followed by the text that
// results from format and args.
type emitFunc func(verb, subject, format string, args ...any)

func identityDifferences(emit emitFunc, was, now *directory.Identity) {
	teams := "no team"
	if len(now.Roles) > 0 {
		teams = "@" + strings.Join(now.Roles, ", @")
	}

	switch {
	case was == nil:
		emit("add", now.Name, "was added with the key %s, in %s", key.Public(now.Key).Short(), teams)
		return
	case now.Key == directory.Key{} && was.Key != now.Key:
		emit("revoke", now.Name, "was revoked")
		return
	case !slices.Equal(was.Roles, now.Roles):
		emit("teams", now.Name, "is now in %s", teams)
	}
	if was.Since != now.Since || was.Until != now.Until {
		emit("validity", now.Name, "has a new validity period")
	}
}

func keyDifferences(emit emitFunc, before, after *directory.View) {
	for _, k := range after.KeyRecords() {
		now := after.Identity(k.Identity)
		switch {
		case now != nil && (before.Identity(k.Identity) == nil || now.Key == directory.Key{}): // the identity's own event covers its keys
		case before.KeyState(k.Key) == k.State:
		case k.State == directory.Current:
			emit("add-key", k.Identity, "was given the key %s", key.Public(k.Key).Short())
		default:
			emit("remove-key", k.Identity, "lost the key %s", key.Public(k.Key).Short())
		}
	}
}

func grantDifferences(emit emitFunc, before, after []directory.Grant) {
	type place struct{ subject, pattern string }
	had := map[place]directory.Permission{}
	for _, g := range before {
		had[place{g.Subject, g.Pattern}] = g.May
	}

	for _, g := range after {
		at := place{g.Subject, g.Pattern}
		if had[at] != g.May {
			emit("grant", g.Subject, "was granted %s on %s", g.May, g.Pattern)
		}
		delete(had, at)
	}
	for _, g := range before {
		if _, lost := had[place{g.Subject, g.Pattern}]; lost {
			emit("grant", g.Subject, "lost the permission %s on %s", g.May, g.Pattern)
		}
	}
}

// formatRole formats a role as a team, @NAME, and returns any other subject unchanged.
func formatRole(subject string) string {
	return strings.Replace(subject, directory.RolePrefix, "@", 1) // no name contains the prefix
}
