package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/ops/access"
	"aergo/ops/explain"
	"aergo/ops/merging"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// run performs the scheduled mirroring or merge j once, and returns the state of its target branches. It may
// return branches together with an error.
func (s *Service) run(ctx context.Context, j job) (branches []Branch, err error) {
	err = s.host.Use(ctx, j.repository, func(*repo.Repo) error { return nil })
	if j.isMirror() && errors.Is(err, repo.ErrNoRepository) {
		err = s.clone(ctx, j)
	}
	if err != nil {
		return nil, err
	}

	err = s.use(ctx, j, func(r *repo.Repo) error {
		fetched, err := fetchSources(ctx, r, j)
		if err != nil {
			return err
		}

		// A branch that cannot be merged does not stop the others.
		for _, from := range fetched.Branches {
			if j.isMirror() && from.Name == proposal.Branch {
				continue
			}
			into := cmp.Or(j.into, from.Name)
			b, failed := mergeBranch(ctx, r, j, from, into)
			if failed != nil && j.isMirror() {
				failed = fmt.Errorf("branch %s: %w", into, failed)
			}
			err = cmp.Or(err, failed)
			if !b.Block.IsZero() {
				branches = append(branches, b)
			}
		}
		if err == nil && j.isMirror() && len(fetched.Conflicts) > 0 {
			name := string(fetched.Conflicts[0].Name)
			return problem.WithHint("to accept the source's tag, delete the local one with aergo tag -d "+name,
				fmt.Errorf("tag %s points to a different commit in the source", name))
		}
		return err
	})
	return branches, err
}

// scheduleAuthor is the name under which a schedule appears in the operation log and the audit log, unless it
// runs as a person.
const scheduleAuthor = "schedule:host"

// use runs fn with the repository of the scheduled mirroring or merge j. The repository acts as the person
// that j names, or as the daemon if j names none. A daemon whose own identity has no key uses the key of the
// repository's owner.
func (s *Service) use(ctx context.Context, j job, fn func(*repo.Repo) error) error {
	if j.person != "" {
		return s.useAsPerson(ctx, j, fn)
	}

	asSchedule := func(r *repo.Repo) error {
		opts := r.Inside().Opts
		opts.Who = scheduleAuthor
		return fn(repo.Over(r.Inside().WithOptions(opts, r.Inside().Config())))
	}
	own, err := s.host.Owner(ctx)
	if err != nil {
		return s.host.Use(ctx, j.repository, asSchedule)
	}
	return s.host.UseAs(ctx, own, j.repository, "schedule", asSchedule)
}

// useAsPerson runs fn with a repository that signs as the person named in the job. That person needs write
// access to every branch, because signing a merge order requires it. The rights are checked on each run, so
// the schedule stops working when they are revoked.
func (s *Service) useAsPerson(ctx context.Context, j job, fn func(*repo.Repo) error) error {
	p, err := service.Find[*signin.Service](s.host.Services()).Registry().ByName(j.person)
	if err != nil {
		return err
	}
	if p == nil {
		return people.UnknownError(j.person)
	}
	refusal := problem.WithHint("run aergo directory grant "+p.Name+" write, or let the schedule run as somebody else",
		fmt.Errorf("%s: %w: a schedule needs write access to all branches", p.Name, repo.ErrNotPermitted))
	if !p.IsActive() {
		return refusal
	}

	return s.host.UseAs(ctx, p.Identity(), j.repository, "schedule", func(r *repo.Repo) error {
		err := r.Inside().Authorize(ctx, access.Write, access.AllBranches)
		if errors.Is(err, access.ErrNotPermitted) {
			return refusal
		}
		if err != nil {
			return err
		}
		return fn(r)
	})
}

// clone creates a mirror's repository by cloning its source.
func (s *Service) clone(ctx context.Context, j job) error {
	return s.host.Create(ctx, j.repository, func(folder billy.Filesystem, opts repo.Options) error {
		opts.Args = []string{"mirror", j.remote}
		r, _, err := repo.Clone(ctx, folder, opts, repo.CloneRequest{From: j.remote})
		if err != nil {
			return err
		}
		return r.Close()
	})
}

// fetchSources returns the source branches of a job, and fetches them first if they are remote.
func fetchSources(ctx context.Context, r *repo.Repo, j job) (repo.FetchResult, error) {
	if j.remote == "" {
		head, err := r.Resolve(ctx, string(j.source))
		return repo.FetchResult{Branches: []repo.FetchedBranch{{Name: j.source, Head: head.ID}}}, err
	}
	return r.Fetch(ctx, j.remote, j.source)
}

// mergeBranch merges one branch into another, and returns the target's state afterwards, even if the merge
// fails. For a mirror it creates a missing target branch.
func mergeBranch(ctx context.Context, r *repo.Repo, j job, from repo.FetchedBranch, into ref.Name) (Branch, error) {
	in := r.Inside()
	target, err := in.Refs.Branch(ctx, into)
	if j.isMirror() && errors.Is(err, ref.ErrNotFound) {
		target, err = r.CreateBranch(ctx, into, from.Head.String())
	}
	if err != nil {
		return Branch{}, err
	}

	result := repo.MergeResult{Block: target.Head}
	if target.Head != from.Head {
		var head object.Hash
		if head, err = merge(ctx, in, j, from, into); err == nil {
			result.Block = head
		}
	}
	err = cmp.Or(err, explain.CountOpen(ctx, in, &result))
	return Branch{Name: into, Block: result.Block, Open: result.Open}, err
}

// merge merges from into the branch named into, as a pull does, and returns that branch's new head.
func merge(ctx context.Context, r *plumbing.Repository, j job, from repo.FetchedBranch, into ref.Name) (head object.Hash, err error) {
	err = r.Update(ctx, "merge", func(c *plumbing.Change) error {
		c.Repeatable = true
		_, _, source, err := c.BeginOn(ctx, from.Head)
		if err != nil {
			return err
		}
		target, err := r.Refs.Branch(ctx, into) // read again, since the branch may have moved before the lock was taken
		if err != nil {
			return err
		}

		// Everyone who may read the branch can see the commit message, so the message must not contain the
		// address of the source repository.
		req := merging.Request{Message: fmt.Sprintf("Merge %s into %s, as scheduled", from.Name, into)}
		route := merging.FromRemote
		if j.remote == "" {
			route = merging.FromBranch
		} else if from.Name == into {
			route = merging.FromOrigin
		}
		if j.person != "" {
			signer, err := r.Signer(ctx, r.Opts.Identity)
			if err != nil {
				return err
			}
			req.Orderer = &signer
		}
		merged, err := merging.MergeBlock(ctx, c, target, merging.Source{Block: source, From: route}, req)
		head = merged.Block
		return err
	})
	return head, err
}
