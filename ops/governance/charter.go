package governance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/epoch"
	"aergo/consensus/term"
	"aergo/internal/cache"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxAsked is the maximum number of identities that the governor is asked about, such as the top candidates
// of the ranking.
const maxAsked = 256

// Charter holds the decisions of a network's governance that apply to the delegates' next block, such as who
// may make it and which amendment it must enact. It is immutable.
type Charter struct {
	Directory *directory.Directory
	// Due is the amendment that the next block has to enact; nil for none.
	Due *directory.Amendment
	// Unknown is an error that wraps directory.ErrUnknownSetting if the amendment in the field Due has a
	// setting that this version of aergo does not support. Otherwise it is nil.
	Unknown error
	// Denied lists the candidates that the governor bars from election.
	Denied []key.Public
	// Excluded lists the servers that the governor bars from receiving blocks.
	Excluded []key.Public
	// Notices are warnings for operators, such as that the governor does not answer or that an adopted
	// amendment is delayed.
	Notices []string
	// Producers names the delegates that may make the next block of the default branch. It is nil if every
	// elected delegate may.
	Producers []string
	// Election has the candidates and the Directory's votes, without the governor's ranking: see AskElection.
	// It is nil if the network has never had a governor or an amendment.
	Election *term.Election

	governor *governor             // nil if there is no governor
	seated   []*directory.Identity // delegates elected now or at the next election; set only with a governor
	inputs   []input               // inputs of the governor and of the proposed governors
	used     dependencies
}

// CharterAt returns the [Charter], the rules that govern a network, as of two blocks: the argument service is
// a block of the Directory, and the argument head is a block of the default branch.
func CharterAt(ctx context.Context, r *plumbing.Repository, service, head object.Hash) (*Charter, error) {
	at := charterKey{service, head, r.ContentVersion()}
	c, err := remember(plumbing.Shared(r, newCaches).charters, at, func() (*Charter, error) { return readCharter(ctx, r, service, head) })
	if err != nil {
		return nil, fmt.Errorf("charter: %w", err)
	}
	return c, nil
}

func readCharter(ctx context.Context, r *plumbing.Repository, service, head object.Hash) (*Charter, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	d, err := r.Directories.At(ctx, l.Objects, service)
	if err != nil {
		return nil, err
	}
	if d.Network() == nil {
		return nil, directory.ErrNoNetwork
	}
	c := &Charter{Directory: d}
	if !d.MayBeGoverned() {
		return c, nil
	}

	top, err := l.Block(ctx, head)
	if err != nil {
		return nil, err
	}
	if name := d.Network().Governor; name != "" {
		if c.governor, err = governorAt(ctx, r, d, top, name); c.recordNoAnswer(err) != nil {
			return nil, err
		}
	}
	if c.governor != nil {
		if err := c.askGovernor(ctx, top.Height+1); err != nil {
			return nil, err
		}
	}
	c.Election = c.newElection(top.TimeMillis)
	if err := c.readInputs(ctx, r.NewLedger(r.Store, d), top); err != nil {
		return nil, err
	}
	return c, c.findDue(ctx, top)
}

// recordNoAnswer handles an error that wraps [ErrNoAnswer]: it adds a message about the error to c.Notices,
// and returns nil. It returns any other error unchanged.
func (c *Charter) recordNoAnswer(err error) error {
	if !errors.Is(err, ErrNoAnswer) {
		return err
	}
	notice := c.describeNoAnswer(err)
	if !slices.Contains(c.Notices, notice) {
		c.Notices = append(c.Notices, notice)
	}
	return nil
}

func (c *Charter) describeNoAnswer(err error) string {
	return fmt.Sprintf("the governing contract %s failed, so the network continues without it: %v", c.Directory.Network().Governor, err)
}

// askGovernor calls the governor contract to learn which keys may be elected, produce the next block and
// receive blocks. It also calls the governor's priority function, only to record a notice if that call fails.
func (c *Charter) askGovernor(ctx context.Context, height uint64) error {
	ranking := c.Directory.Ranking()
	ranking = ranking[:min(len(ranking), maxAsked)]
	allowed, err := c.governor.filterAllowed(ctx, maySit, ranking)
	if c.recordNoAnswer(err) != nil {
		return err
	}
	for _, who := range ranking {
		if !slices.Contains(allowed, who) {
			c.Denied = append(c.Denied, who.Key)
		}
	}
	c.seated = allowed[:min(len(allowed), c.Directory.Network().Seats)]

	producers, err := c.producers(ctx, height)
	if c.recordNoAnswer(err) != nil {
		return err
	}
	if len(producers) < len(c.seated) {
		c.Producers = lists.Map(producers, nameOf)
	}

	if err := c.findExcluded(ctx); err != nil {
		return err
	}

	_, err = c.governor.priority(ctx, c.Directory.Owner.Name)
	return c.recordNoAnswer(err)
}

// findDue sets c.Due to the first adopted amendment that has reached its height and can take effect.
func (c *Charter) findDue(ctx context.Context, top branch.Block) error {
	edition, err := branch.EditionOf(top)
	if err != nil {
		return err
	}

	all := c.Directory.Amendments()
	for i := range all {
		a := &all[i]
		if a.Stage(0) != directory.Adopted {
			continue
		}
		delay, err := c.delayReason(ctx, a)
		if err != nil {
			return err
		}

		if _, err = c.Directory.Network().With(a.Settings...); err == nil {
			err = c.Directory.Allows(edition, directory.Change{Propose: a})
		}
		unknown := errors.Is(err, directory.ErrUnknownSetting)
		switch {
		case delay != "":
			c.Notices = append(c.Notices, fmt.Sprintf("change %d is adopted, but cannot take effect yet: %s", a.Number, delay))
			continue
		case unknown:
			err = fmt.Errorf("the delegates have adopted change %d: %w", a.Number, err)
			c.Notices = append(c.Notices, err.Error()+", and cannot follow the network once the change takes effect")
		case err != nil:
			c.Notices = append(c.Notices, fmt.Sprintf("change %d is adopted, but cannot take effect yet: %v", a.Number, err))
			continue
		}
		if c.Due == nil && a.At <= top.Height {
			c.Due, c.Unknown = a, err
		}
	}
	return nil
}

// delayReason returns why an adopted amendment must wait, or "" if it need not. The governor cannot veto a
// change of governor, so the delegates can always remove it.
func (c *Charter) delayReason(ctx context.Context, a *directory.Amendment) (string, error) {
	if len(c.Directory.Ranking()) == 0 && !c.NeedsTerms() {
		return "no candidate could be elected", nil
	}
	if c.governor == nil {
		return "", nil
	}

	for _, s := range a.Settings {
		if s.Name == directory.SettingGovernor || s.Name == directory.SettingAllow {
			continue
		}
		may, err := c.governor.callBool(ctx, mayChange, encodeText(s.Name), encodeText(s.Value))
		if c.recordNoAnswer(err) != nil {
			return "", err
		}
		if !may {
			return fmt.Sprintf("the contract %s does not allow %s", c.governor.name, s), nil
		}
	}
	return "", nil
}

// Electorate returns the candidates and votes. Candidates that the governor denies are marked as resigned,
// unless no candidate could then be elected.
func (c *Charter) Electorate() consensus.Electorate {
	return epoch.ExcludeCandidates(c.Directory.Electorate(), c.Denied)
}

// MayProduce returns nil if the holder of a key may make the block of the default branch at a height.
// Otherwise it returns an error that wraps ErrDenied, or a read error.
func (c *Charter) MayProduce(ctx context.Context, k directory.Key, height uint64) error {
	if c.governor == nil {
		return nil
	}
	allowed, err := c.producers(ctx, height)
	if err != nil {
		return plumbing.Ignore(err, ErrNoAnswer)
	}

	// A delegate that is about to lose its seat, or has resigned, may still have a turn.
	who, _ := c.Directory.Record(k)
	if may, err := c.governor.callBool(ctx, mayProduce, encodeText(who.Identity), encodeUint(height)); may {
		return plumbing.Ignore(err, ErrNoAnswer)
	}
	return problem.Mark(fmt.Errorf("the contract %s assigns the block at height %d to %s, not to %s",
		c.governor.name, height, strings.Join(lists.Map(allowed, nameOf), " or "), who.Identity), ErrDenied)
}

func nameOf(i *directory.Identity) string { return i.Name }

// producers returns the seated delegates that may make the block at a height.
func (c *Charter) producers(ctx context.Context, height uint64) ([]*directory.Identity, error) {
	if n := c.Directory.Network(); n.HasLeader() && c.governor.hasFunction(mayProduce) {
		return nil, noAnswerError(
			fmt.Sprintf("with the engine %s only the leader makes blocks, so %s is used and %s is ignored", n.Engine, maySit, mayProduce))
	}
	if c.followsTerms() && c.governor.hasFunction(mayProduce) {
		return nil, noAnswerError(fmt.Sprintf("every delegate must be able to end a term, so %s is ignored", mayProduce))
	}
	return c.governor.filterAllowed(ctx, mayProduce, c.seated, encodeUint(height))
}

// Priorities returns the priority of each author. Submissions with a higher priority come first. It returns
// nil, which means equal priorities, if the governor sets none or fails to answer for any author.
func (c *Charter) Priorities(ctx context.Context, authors []directory.Key) (map[directory.Key]int64, error) {
	if c.governor == nil || !c.governor.hasFunction(priority) {
		return nil, nil
	}

	priorities := map[directory.Key]int64{}
	for _, k := range authors {
		who, known := c.Directory.Record(k)
		if _, asked := priorities[k]; asked || !known || len(priorities) == maxAsked {
			continue
		}
		var err error
		if priorities[k], err = c.governor.priority(ctx, who.Identity); err != nil {
			return nil, plumbing.Ignore(err, ErrNoAnswer)
		}
	}
	return priorities, nil
}

// charterKey is the key under which a [Charter], the rules for the delegates' next block, is cached.
type charterKey struct {
	service, head object.Hash
	contents      object.Hash // the repository's ContentVersion
}

// charterCacheSize is the number of [Charter] values that are cached. It is enough for the blocks that are
// not final yet.
const charterCacheSize = 128

// caches are shared by all handles of a repository.
type caches struct {
	charters cache.LRU[charterKey, *Charter]
	tariffs  cache.LRU[tariffKey, *Tariff]
}

func newCaches(*plumbing.Repository) *caches {
	return &caches{cache.NewLRU[charterKey, *Charter](charterCacheSize), cache.NewLRU[tariffKey, *Tariff](tariffCacheSize)}
}
