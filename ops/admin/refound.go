package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/ref"
)

// RefoundRequest says how the survivors of a network go on.
type RefoundRequest struct {
	Gone      []string // the people who are gone for good
	PastTerms uint64   // see directory.Network
	Force     bool     // go on although their daemons answer
}

// Refound replaces the network of a node that is not running by a new one, which has the same branches, tags,
// people, rights and settings, and only the surviving delegates. This node's delegate owns it. Refound
// returns the survivors, and refuses if they still have a quorum, or if one of the others answers.
func Refound(ctx context.Context, r *plumbing.Repository, req RefoundRequest) (survivors []string, _ error) {
	err := r.Update(ctx, "network", func(c *plumbing.Change) error {
		l, _, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		old := l.Directory
		if old.Network() == nil {
			return directory.ErrNoNetwork
		}
		owner, err := r.Delegate(ctx, l)
		if err != nil {
			return err
		}
		owner.Identity.Name = old.PersonOf(owner.Identity.Key)
		if survivors, err = findSurvivors(ctx, r, old, owner.Identity.Name, req.Gone); err != nil {
			return err
		}
		if err := checkGone(ctx, r, old, req); err != nil {
			return err
		}
		changes, err := succession(ctx, r, l, survivors, req)
		if err != nil {
			return err
		}

		first := DirectoryChange{Changes: changes, Message: "Found the network anew without " + strings.Join(req.Gone, ", ")}
		if err := Fork(ctx, c, owner, old, first); err != nil {
			return err
		}
		c.Delegated = true
		return forgetNetwork(ctx, c)
	})
	return survivors, err
}

// findSurvivors returns the names of the delegates who are not gone, beginning with self.
func findSurvivors(ctx context.Context, r *plumbing.Repository, d *directory.Directory, self string, gone []string) ([]string, error) {
	for _, name := range gone {
		switch {
		case d.Identity(name) == nil:
			return nil, hint.With(fmt.Errorf("%q: %w", name, directory.ErrUnknown), "aergo directory show lists the people")
		case name == self:
			return nil, hint.With(fmt.Errorf("%w: this is the node of %s", directory.ErrBadChange, self), "run the command at a survivor's node")
		}
	}

	delegates := d.Voters()
	proof, err := finality.Newest(ctx, r)
	if err != nil {
		return nil, err
	}
	if proof != nil && d.Network().Governor != "" {
		delegates = d.NamesOf(proof.Last.Keys)
	}
	survivors := slices.DeleteFunc(slices.Clone(delegates), func(name string) bool {
		return slices.Contains(gone, name) || d.Identity(name).Key == directory.Key{}
	})

	needed := consensus.Quorum(len(delegates))
	if d.Network().Engine == directory.Raft {
		needed = consensus.Majority(len(delegates))
	}
	isCertifier := func(name string) bool { return proof != nil && slices.Contains(d.NamesOf(proof.Last.Keys), name) }
	isChanging := proof != nil && !slices.Equal(d.NamesOf(proof.Last.Keys), delegates) && slices.ContainsFunc(gone, isCertifier)
	if len(survivors) >= needed && !isChanging && d.Network().Engine != directory.Solo {
		return nil, hint.With(fmt.Errorf("%w: %s can still make blocks final", directory.ErrBadChange, strings.Join(survivors, ", ")),
			"start their nodes, and run aergo directory revoke for each delegate that is gone; "+
				"if they are restored and wait, name one more, who joins again later")
	}
	return append([]string{self}, slices.DeleteFunc(survivors, func(name string) bool { return name == self })...), nil
}

// probeWait limits the wait for a daemon that is said to be gone.
const probeWait = 10 * time.Second

// checkGone fails if the daemon of a delegate who is said to be gone answers. The others may then be making
// blocks final, and only this node be cut off.
func checkGone(ctx context.Context, r *plumbing.Repository, d *directory.Directory, req RefoundRequest) error {
	if req.Force || r.Opts.Dial == nil {
		return nil
	}
	probing, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()

	var probes sync.WaitGroup
	answers := make([]atomic.Bool, len(req.Gone))
	for i, name := range req.Gone {
		for _, address := range d.Identity(name).Addresses {
			probes.Go(func() { answers[i].CompareAndSwap(false, isAnswering(probing, r, address)) })
		}
	}
	probes.Wait()

	var running []string
	for i, name := range req.Gone {
		if answers[i].Load() {
			running = append(running, name)
		}
	}
	if running == nil {
		return ctx.Err()
	}
	return hint.With(fmt.Errorf("%w: it would split the network, since these daemons still answer: %s", directory.ErrBadChange, strings.Join(running, ", ")),
		"nothing was changed; start your daemon, and see what aergo network status advises; or have theirs stopped first")
}

// isAnswering reports whether the daemon at an address runs. A refusal is an answer too.
func isAnswering(ctx context.Context, r *plumbing.Repository, address string) bool {
	if !strings.HasPrefix(address, "aergo://") {
		return false
	}
	other, err := r.Opts.Dial(ctx, address)
	if err != nil {
		return errors.As(err, new(interface{ IsRemote() }))
	}
	_ = other.Close() // nothing was sent
	return true
}

// succession returns the first changes of the Directory that succeeds that of l.
func succession(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, survivors []string, req RefoundRequest,
) ([]directory.Change, error) {
	settings := *l.Directory.Network()
	settings.Amended, settings.PastTerms = 0, req.PastTerms
	if settings.Governor != "" && !editions.Of(l.Edition).FoundingFiles {
		r.Opts.Note("before edition 3 a new network has no governor; run aergo network change --governor " + settings.Governor)
		settings.Governor = ""
	}

	changes := l.Directory.Succession(survivors, req.Gone, settings, l.Edition)
	for _, p := range l.Directory.Protections() {
		b, err := r.Refs.Branch(ctx, ref.Name(p.Branch))
		if err != nil {
			return nil, err
		}
		rule := *p
		rule.Head = b.Head
		changes = append(changes, directory.Change{Protect: &rule})
	}
	return changes, nil
}

// forgetNetwork removes the node's files, apart from evidence, and has c remove the accepted heads. If c then
// fails, the node waits for the old network, and Refound can be repeated.
func forgetNetwork(ctx context.Context, c *plumbing.Change) error {
	r := c.Repo
	accepted, err := r.Refs.RemoteBranches(ctx, plumbing.NetworkRemote)
	if err != nil {
		return err
	}
	for _, b := range accepted {
		c.SetRemote(b, ref.RemoteBranch{})
	}

	folder, err := Of(r).NetworkFolder()
	if err != nil {
		return err
	}
	files, err := folder.ReadDir(".")
	for _, f := range files {
		if !f.IsDir() {
			err = errors.Join(err, util.RemoveAll(folder, f.Name()))
		}
	}
	return err
}
