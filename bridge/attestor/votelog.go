package attestor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// voteLog holds the votes that a witness has signed about one link, until their statements are decided or
// have expired.
//
// A vote whose submission has failed may still arrive. A witness who then signed the opposite vote, because
// the observed data has changed, would be disqualified as a witness. So a vote is written to disk before it
// is submitted, and later rounds repeat the vote instead of reading the data again.
type voteLog struct {
	folder    billy.Filesystem // nil if votes are not persisted
	name      string
	votes     map[object.Hash]loggedVote // keyed by statement ID
	isChanged bool
}

type loggedVote struct {
	Vote          witness.VoteKind `json:"vote"`
	ExpiresMillis uint64           `json:"expires"`
}

// openVoteLog reads the log of this witness's votes for r.link. The log's file is named after the ledger's
// lineage, so it is still found after the repository is renamed.
func (r *round) openVoteLog(folder billy.Filesystem) (*voteLog, error) {
	log := &voteLog{folder: folder, name: fmt.Sprintf("%s-%s.json", r.lineage, r.link.Name), votes: map[object.Hash]loggedVote{}}
	if folder == nil {
		return log, nil
	}
	data, err := util.ReadFile(folder, log.name)
	if errors.Is(err, fs.ErrNotExist) {
		return log, nil
	}
	if err != nil {
		return nil, err
	}

	if json.Unmarshal(data, &log.votes) != nil || log.votes == nil {
		return nil, hint.With(fmt.Errorf("the witness's votes in %s: %w", folder.Join(folder.Root(), log.name), object.ErrMalformed),
			"remove that file once the link's open statements are decided or have expired")
	}
	return log, nil
}

// add records a vote on a ballot. It is durable after save.
func (l *voteLog) add(b *witness.Ballot, about *link.Link, vote witness.VoteKind) {
	l.votes[b.ID()] = loggedVote{Vote: vote, ExpiresMillis: b.ExpiresMillis(about)}
	l.isChanged = true
}

func (l *voteLog) save() error {
	if l.folder == nil || !l.isChanged {
		return nil
	}
	err := durable.ReplaceJSON(l.folder, l.name, l.votes, 0o600)
	l.isChanged = err != nil
	return err
}

// pruneVotes deletes the logged votes on statements that have a certificate or have expired. A statement's
// absence from the open proposals is not reason enough, because the node that was asked may simply be behind.
func (r *round) pruneVotes(ctx context.Context, isOpen func(object.Hash) bool) error {
	for id, logged := range r.votes.votes {
		if isOpen(id) {
			continue
		}
		certificate, err := r.client.Record(ctx, witness.Certificates, link.Text(r.link.Name), link.Hex(id))
		if err != nil {
			return err
		}
		if certificate != nil || r.client.NowMillis() > logged.ExpiresMillis {
			delete(r.votes.votes, id)
			r.votes.isChanged = true
		}
	}
	return nil
}
