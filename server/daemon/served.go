package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/net/replica"
	"aergo/net/statemachine"
	"aergo/net/transfer"
	"aergo/ops/admin"
	"aergo/ops/exchange"
	"aergo/ops/mempool"
	"aergo/ops/proposal"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// transferHost implements transfer.Host for the daemon's repositories.
type transferHost struct{ d *Daemon }

// Repository implements transfer.Host.
func (h transferHost) Repository(ctx context.Context, from, name string) (transfer.Repository, error) {
	if through, route := h.d.forwardedRoute(name); route != nil {
		return h.d.forwarder().Open(ctx, through, route)
	}
	if _, err := h.d.repositories.folder(name); err != nil {
		return nil, err
	}
	who, err := peer.ID(from).Key()
	return servedRepo{d: h.d, name: name, peer: peer.ID(from), who: who}, err
}

// Allow implements transfer.Host. A repository that does not exist is denied like one that may not be read.
func (h transferHost) Allow(ctx context.Context, from, name string, action transfer.Action, branch ref.Name) error {
	who, err := peer.ID(from).Key()
	if err != nil {
		return err
	}
	if through, route := h.d.forwardedRoute(name); route != nil {
		if action != transfer.Read {
			return fmt.Errorf("%w: a ledger that is reached through a link can only be read", transfer.ErrDenied)
		}
		name = through
	}
	// Nodes of a network may read each other's copies of the repository. They may also send each other stored
	// files, which is requested as a write with an empty branch name.
	if (action == transfer.Read || branch == "") && h.d.networks.lookup(name).isMember(peer.ID(from)) {
		return nil
	}
	req := Request{Who: who, Repository: name, Action: action, Branch: branch}
	err = h.d.allowByName(ctx, req)
	if err == nil {
		h.d.watchRight(ctx, req)
	}
	if errors.Is(err, repo.ErrNoRepository) {
		err = hint.With(fmt.Errorf("%w: there is no such repository", transfer.ErrDenied),
			"check the repository's name in the address, or ask the host's operator to create it")
	}
	if action == transfer.Read || errors.Is(err, transfer.ErrDenied) { // a permitted write is recorded with its outcome
		h.d.recordKeyUse(ctx, who, name, strings.TrimSpace(fmt.Sprintf("%s %.100s", action, branch)), err)
	}
	if errors.Is(err, transfer.ErrDenied) {
		h.d.metrics.denials.WithLabelValues(string(action)).Inc()
		h.d.log.Warn("denied", "peer", from, "key", who.Short(), "repository", name,
			"verb", string(action), "branch", string(branch), "reason", err.Error())
	}
	return err
}

// RightsChanged implements transfer.RightsWatcher. It returns nil unless the daemon is a node of the
// repository's network, because only then does every change of the Directory pass through this process.
func (h transferHost) RightsChanged(name string) <-chan struct{} {
	if m := h.d.networks.lookup(name); m != nil {
		return m.node.DirectoryChanged()
	}
	return nil
}

// servedRepo is a repository as peers see it. Each operation acquires the repository separately.
type servedRepo struct {
	d    *Daemon
	name string

	peer    peer.ID           // the caller; empty unless the request has come from a peer
	who     key.Public        // the peer's key
	warrant *transfer.Warrant // with which the peer's own push can be passed on; may be nil

	sharesConnection bool // the request is passed on together with others
}

// withRepo calls fn with a served repository, which stays open during the call, and returns fn's result.
func withRepo[T any](ctx context.Context, s servedRepo, fn func(*repo.Repo) (T, error)) (out T, err error) {
	err = s.d.repositories.Use(ctx, s.name, func(r *repo.Repo) error {
		out, err = fn(r)
		return err
	})
	return out, err
}

// asPeer is like withRepo, but with the rights of the peer. The operation log names the peer, and records
// args as the command.
func asPeer[T any](ctx context.Context, s servedRepo, args []string, fn func(*repo.Repo) (T, error)) (T, error) {
	return withRepo(ctx, s, func(r *repo.Repo) (out T, err error) {
		opts, err := s.d.optionsByName(s.name, args...)
		if err == nil {
			opts.Who, err = peerName(ctx, r, s.who)
		}
		if err != nil {
			return out, err
		}

		err = actAs(ctx, r.For(s.who), opts, func(as *repo.Repo) error {
			out, err = fn(as)
			return err
		})
		s.d.recordKeyUse(ctx, s.who, s.name, fmt.Sprintf("%.110s", strings.Join(args, " ")), err)
		return out, err
	})
}

// Home implements transfer.Repository.
func (s servedRepo) Home(ctx context.Context) (repo.Home, error) {
	return withRepo(ctx, s, func(r *repo.Repo) (repo.Home, error) { return r.Home(ctx) })
}

// Refs implements transfer.Repository.
func (s servedRepo) Refs(ctx context.Context) (repo.RemoteRefs, error) {
	return withRepo(ctx, s, func(r *repo.Repo) (repo.RemoteRefs, error) { return r.Offer(ctx) })
}

// Objects implements transfer.Repository.
func (s servedRepo) Objects() repo.Source { return objectSource{s} }

// Merge implements transfer.Repository.
func (s servedRepo) Merge(ctx context.Context, from repo.Source, req repo.RemoteMerge) (out repo.RemoteMergeResult, err error) {
	defer s.d.beginMerge(ctx)()
	began := time.Now()
	out, err = asPeer(ctx, s, []string{"push", string(req.Branch)}, func(r *repo.Repo) (repo.RemoteMergeResult, error) {
		out, err := s.receive(ctx, r, from, req)
		if needsOtherDelegate(err) {
			return s.forwardPush(ctx, r, from, req, err)
		}
		return out, err
	})
	if len(out.Tags) > 0 {
		s.d.eraseFromFiles(ctx, s.name)
	}
	elapsed := time.Since(began)
	s.reportPeerRefusal(ctx, req.Branch, err)
	s.d.metrics.merges.WithLabelValues(outcomeLabel(err)).Observe(elapsed.Seconds())
	s.d.log.Log(ctx, outcomeLevel(ctx, err), "merge", "peer", string(s.peer), "repository", s.name, "branch",
		string(req.Branch), "head", req.Head.Short(), "applied", out.Merged.Applied,
		"excluded", len(out.Merged.Excluded), "elapsed", elapsed, "error", errorText(err))
	if errors.Is(err, key.ErrNoKey) { // no permission would help the pusher
		err = fmt.Errorf("the daemon cannot sign for the owner: %w", key.ErrNoKey)
	}
	return out, err
}

// receive merges a peer's push. In a network it does so in this node's turn, and returns when the result is
// final.
func (s servedRepo) receive(ctx context.Context, r *repo.Repo, from repo.Source, req repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	m := s.d.networks.await(ctx, s.name)
	if m != nil {
		if err := (statemachine.Machine{Repo: r}).PrefetchPush(ctx, from, req.Head); err != nil {
			return repo.RemoteMergeResult{}, explainNodeError(err)
		}
	}
	out, err := runInTurn(ctx, m, r, func(r *repo.Repo) (repo.RemoteMergeResult, error) { return r.Receive(ctx, from, req) })
	return out, explainNodeError(err)
}

// explainNodeError wraps an error from a stopping daemon, a network node or the Directory in the transfer
// error that a client understands.
func explainNodeError(err error) error {
	switch {
	case errors.Is(err, replica.ErrStopped), errors.Is(err, repo.ErrDelegated), // the node is not running
		errors.Is(err, errClosed), errors.Is(err, context.Canceled): // a disconnected client never reads this
		return fmt.Errorf("%w: %w", transfer.ErrBusy, err)
	case errors.Is(err, replica.ErrNoSeat):
		return problem.Mark(fmt.Errorf("%w: %w", transfer.ErrDenied, err), transfer.ErrNoSeat)
	case errors.Is(err, admin.ErrLastAdministrator):
		return problem.Mark(err, transfer.ErrDenied)
	}
	return err
}

// peerName returns the name that the Directory has for a peer's key, or the first digits of the key if it has
// none.
func peerName(ctx context.Context, r *repo.Repo, k key.Public) (string, error) {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil {
		return "", err
	}
	if d.Owner.Key == k {
		return d.Owner.Name, nil
	}
	if record, _ := d.Record(k); record.State == directory.Current {
		return record.Identity, nil
	}
	return k.Short(), nil
}

// Submit implements repo.Submitter.
func (s servedRepo) Submit(ctx context.Context, submission repo.Submission) (out repo.SubmitResult, err error) {
	err = s.d.syncDirectory(ctx, s.name)
	if !s.d.people.Registry().IsEmpty() { // syncDirectory has just read it
		err = cmp.Or(s.d.checkTokenKey(submission), err)
	}
	if err != nil {
		return out, explainNodeError(err)
	}
	if submission.Branch == proposal.Branch {
		return s.review(ctx, submission)
	}
	if remote.IsUpgrade(submission) {
		return asPeer(ctx, s, []string{"upgrade"}, func(r *repo.Repo) (repo.SubmitResult, error) {
			return remote.AcceptUpgrade(ctx, r.Inside(), submission)
		})
	}
	began := time.Now()
	s.d.networks.await(ctx, s.name) // wait for the node, which makes blocks of accepted batches
	out, err = withRepo(ctx, s, func(r *repo.Repo) (repo.SubmitResult, error) {
		if s.isObserver(ctx, r) {
			return s.forwardSubmission(ctx, r, func(to *transfer.Client) (repo.SubmitResult, error) { return to.Submit(ctx, submission) })
		}
		out, err := r.Submit(ctx, submission)
		s.observeSubmission(ctx, r, submission, err != nil)
		return out, err
	})
	err = explainNodeError(err)
	if err != nil && !errors.Is(err, mempool.ErrBusy) { // the monitor logs a busy network once
		s.d.log.Log(ctx, outcomeLevel(ctx, err), "submission refused", "peer", string(s.peer),
			"repository", s.name, "branch", string(submission.Branch), "error", err)
	}
	s.reportPeerRefusal(ctx, submission.Branch, err)
	s.d.recordKeyUse(ctx, s.who, s.name, "submit", err)
	s.d.metrics.submissions.WithLabelValues(outcomeLabel(err)).Observe(time.Since(began).Seconds())
	return out, err
}

// TakeFiles implements repo.FileTaker.
func (s servedRepo) TakeFiles(ctx context.Context, from repo.Source, branch ref.Name, files []object.FileRef) error {
	err := s.d.repositories.Use(ctx, s.name, func(r *repo.Repo) error {
		return repo.AsRemote(r).(repo.FileTaker).TakeFiles(ctx, from, branch, files)
	})
	s.d.log.Log(ctx, outcomeLevel(ctx, err), "files", "peer", string(s.peer), "repository", s.name,
		"branch", string(branch), "files", len(files), "error", errorText(err))
	return err
}

// Govern implements repo.Governor.
func (s servedRepo) Govern(ctx context.Context, submission repo.Submission) (out repo.DirectoryChangeResult, err error) {
	if err := s.d.checkTokenKey(submission); err != nil {
		return out, err
	}
	if m := s.d.networks.await(ctx, s.name); m != nil {
		out, err = withRepo(ctx, s, func(*repo.Repo) (repo.DirectoryChangeResult, error) { return m.node.GovernSigned(ctx, submission) })
	} else if err = s.d.syncDirectory(ctx, s.name); err == nil {
		out, err = asPeer(ctx, s, []string{"directory"}, func(r *repo.Repo) (repo.DirectoryChangeResult, error) {
			return r.Govern(ctx, submission)
		})
	}
	err = explainNodeError(err)
	s.d.log.Log(ctx, outcomeLevel(ctx, err), "directory", "peer", string(s.peer), "repository", s.name,
		"block", out.Block.Short(), "error", errorText(err))
	return out, err
}

// Reinstate implements exchange.Reinstater.
func (s servedRepo) Reinstate(ctx context.Context, from repo.Source, req exchange.Reinstatement) error {
	_, err := asPeer(ctx, s, []string{"directory"}, func(r *repo.Repo) (struct{}, error) {
		return struct{}{}, remote.Reinstate(ctx, r.Inside(), from, req)
	})
	s.d.log.Log(ctx, outcomeLevel(ctx, err), "reinstate", "peer", string(s.peer), "repository", s.name,
		"block", req.Directory.Short(), "error", errorText(err))
	return err
}

// Submission implements repo.Submitter.
func (s servedRepo) Submission(ctx context.Context, name ref.Name, batch object.Hash, until repo.Until) (repo.SubmitResult, error) {
	out, err := withRepo(ctx, s, func(r *repo.Repo) (repo.SubmitResult, error) {
		if s.isObserver(ctx, r) {
			return s.forwardFollow(ctx, r, name, batch, until)
		}
		return r.Submission(ctx, name, batch, until)
	})
	return out, explainNodeError(err)
}

// Attest implements repo.Attester. Every clone and pull asks it first, so a node that knows that it is behind
// refuses here, and the clone turns to another one.
func (s servedRepo) Attest(ctx context.Context, known repo.AttestRequest) (repo.Attestation, error) {
	if m := s.d.networks.monitorOf(s.name); m != nil {
		if why := m.WhyBehind(); why != "" {
			return repo.Attestation{}, fmt.Errorf("%w: %s", transfer.ErrBusy, why)
		}
	}
	return withRepo(ctx, s, func(r *repo.Repo) (repo.Attestation, error) { return r.Attest(ctx, known) })
}

// NoteLink implements exchange.Linkable.
func (s servedRepo) NoteLink(ctx context.Context, branch ref.Name) (exchange.Role, error) {
	return withRepo(ctx, s, func(r *repo.Repo) (exchange.Role, error) {
		return repo.AsRemote(r).(exchange.Linkable).NoteLink(ctx, branch)
	})
}

var (
	_ repo.Submitter = servedRepo{}
	_ repo.Governor  = servedRepo{}
	_ repo.Attester  = servedRepo{}
	_ repo.FileTaker = servedRepo{}

	_ transfer.Committer = servedRepo{}
)

// objectSource implements repo.Source for a served repository.
type objectSource struct{ servedRepo }

// Get implements repo.Source.
func (s objectSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	return withRepo(ctx, s.servedRepo, func(r *repo.Repo) ([]byte, error) { return s.objectsForPeer(r).Get(ctx, h) })
}

// Stored implements repo.StoredSource.
func (s objectSource) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	_ = s.d.repositories.Use(ctx, s.name, func(r *repo.Repo) error { // Get reports the error
		if from, ok := repo.AsRemote(r).Objects().(repo.StoredSource); ok {
			packed, sizeBytes = from.Stored(ctx, h)
		}
		return nil
	})
	return packed, sizeBytes
}

// Seal implements repo.Source.
func (s objectSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	return withRepo(ctx, s.servedRepo, func(r *repo.Repo) ([]byte, error) { return repo.AsRemote(r).Objects().Seal(ctx, h) })
}

// spoolDir returns the folder for the temporary files of pushes to a repository, or of new repositories if
// name is empty.
func (h transferHost) spoolDir(name string) (billy.Filesystem, error) {
	folder, err := h.d.repositories.folder(name)
	if name == "" {
		folder, err = h.d.hosting.Folder(unfinishedFolder)
	}
	if err != nil {
		return nil, err
	}
	at := filepath.Join(folder, repo.SpoolFolder)
	if err := os.MkdirAll(at, 0o777); err != nil {
		return nil, err
	}
	keys, err := h.d.hosting.Keys()
	if err != nil {
		return nil, err
	}
	return local.SpoolFiles(at, keys)
}
