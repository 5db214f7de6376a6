// Package attestor implements a witness of a link: it reads a database, or a node of Bitcoin or Ethereum,
// signs what it observes, and submits the signatures.
//
// It keeps only its open votes between rounds, and can be killed at any point. It signs only its own
// observations, and writes to a database or to Ethereum only if asked to carry messages.
package attestor

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// ErrNoWitness says that the votes of an identity do not count for a link.
var ErrNoWitness = problem.New("witness.none", "not a witness")

// Request says what a witness is to look at, besides what others have proposed.
type Request struct {
	// VoteFolder is where the witness keeps its votes until they are counted, so that it never signs both yes
	// and no. It may be nil. Only one round at a time may use it for a link.
	VoteFolder billy.Filesystem

	Link string
	// Table is one of the other ledger, or empty. Keys are as the command line takes them; without any, all
	// rows that differ from their quotes are meant.
	Table string
	Keys  []string
	// IsComplete states all rows of the table, and that it has no others.
	IsComplete bool
	// Messages makes the witness carry messages into a database or to Ethereum, and back.
	Messages bool
	// Note is told what the witness does or cannot do, apart from statements. It may be nil.
	Note func(format string, args ...any)
}

// Report gives the status of a statement after a round.
type Report struct {
	*witness.Ballot
	About      string   // what it says, in a few words
	Yes        *big.Int // the weight that has said so
	RipeMillis uint64   // from when a yes counts, if that is still to come; else 0
}

// subject is the other ledger of a link, as a witness sees it.
type subject interface {
	// verify returns the witness's vote on the body of a statement, or no vote if it cannot be decided yet.
	verify(ctx context.Context, body []byte) (witness.VoteKind, error)
	// newStatements returns the bodies of true statements that the link lacks.
	newStatements(ctx context.Context, req Request) ([][]byte, error)
	// callsFor returns the calls that act on a statement which has passed.
	callsFor(ctx context.Context, s *witness.Statement) ([]links.Call, error)
	// describe summarizes a body in a few words.
	describe(body []byte) string
	// finish does what is left after a round.
	finish(ctx context.Context, req Request) error
	Close() error
}

// round is one run of a witness.
type round struct {
	client  *links.Client
	key     key.Private
	lineage object.Hash // of the ledger that has the link
	link    *link.Link
	trust   *witness.Trust
	subject subject
	votes   *voteLog
	reports []*Report
	note    func(format string, args ...any)
}

// Witness votes on what others have proposed about a link, proposes what the request asks for, and acts on
// the statements that pass. It signs with the identity of the client's options. The reports say what was
// done, also with an error.
func Witness(ctx context.Context, c *links.Client, req Request) (_ []*Report, err error) {
	if c, err = useOrigin(ctx, c, req.Link); err != nil {
		return nil, err
	}
	r := &round{client: c, note: req.Note}
	if r.note == nil {
		r.note = func(string, ...any) {}
	}
	if r.key, err = c.Options.Keys.Load(ctx, c.Options.Identity); err != nil {
		return nil, err
	}
	info, err := c.API.Directory(ctx)
	if err != nil {
		return nil, err
	}
	r.lineage = info.Lineage
	if err := r.load(ctx, req.Link); errors.Is(err, ErrNoWitness) && r.link.Kind == ethereum.Name {
		return nil, r.serveAsFormer(ctx, req, err)
	} else if err != nil {
		return nil, err
	}
	if r.votes, err = r.openVoteLog(req.VoteFolder); err != nil {
		return nil, err
	}

	switch r.link.Kind {
	case bitcoin.Name:
		r.subject, err = openChain(ctx, r, req)
	case ethereum.Name:
		r.subject, err = openEthereum(ctx, r, req)
	default:
		r.subject, err = openDatabase(r)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.subject.Close()) }()

	for _, step := range []func(context.Context, Request) error{r.vote, r.propose, r.subject.finish} {
		if err := step(ctx, req); err != nil {
			return r.reports, err
		}
	}
	return r.reports, nil
}

// load reads a link and its witnesses, and refuses unless the key is one of theirs.
func (r *round) load(ctx context.Context, name string) (err error) {
	if r.link, err = r.client.Link(ctx, name); err != nil {
		return err
	}
	if r.link.Frozen != "" {
		return fmt.Errorf("%s: %w: %s", name, links.ErrFrozen, r.link.Frozen)
	}
	if r.trust, err = witness.TrustOf(r.link); err != nil {
		return hint.With(fmt.Errorf("%s is %w of link %s, which has no witnesses", r.client.Options.Identity, ErrNoWitness, name),
			"create the link with witnesses: aergo link add NAME ADDRESS --witness IDENTITY")
	}

	if r.trust.Registry != "" {
		question := table.Call{Contract: link.Contract, Function: "witnesses", Args: [][]byte{value.AppendText(nil, name)}}
		answer, err := r.client.API.Call(ctx, repo.CallRequest{Call: question, DryRun: true, At: r.client.Revision()})
		if err != nil {
			return err
		}
		listed, _ := value.AsText(answer.Result)
		if r.trust.Witnesses = nil; json.Unmarshal(listed, &r.trust.Witnesses) != nil {
			return fmt.Errorf("the witnesses of %s: %w", name, object.ErrMalformed)
		}
	}
	if !r.trust.IsActive(r.key.Public()) {
		return fmt.Errorf("%s is %w of link %s", r.client.Options.Identity, ErrNoWitness, name)
	}
	return nil
}

// pending returns the statements that take votes, the oldest first.
func (r *round) pending(ctx context.Context) (all []*witness.Ballot, err error) {
	rows, err := r.client.Records(ctx, witness.Statements)
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		b, err := witness.BallotOf(row)
		if err != nil {
			return nil, err
		}
		if b.Link == r.link.Name && !b.IsVoid(r.link, r.trust, r.client.NowMillis()) {
			all = append(all, b)
		}
	}
	slices.SortFunc(all, func(a, b *witness.Ballot) int { return int(a.Number) - int(b.Number) })
	return all, nil
}

// vote judges the statements on which the witness has not voted yet.
func (r *round) vote(ctx context.Context, _ Request) error {
	pending, err := r.pending(ctx)
	if err != nil {
		return err
	}

	isOpen := func(id object.Hash) bool {
		return slices.ContainsFunc(pending, func(b *witness.Ballot) bool { return b.ID() == id })
	}
	if err := r.pruneVotes(ctx, isOpen); err != nil {
		return err
	}

	var calls []links.Call
	for _, b := range pending {
		r.report(b)
		if slices.Contains(append(b.Signers(witness.Yes), b.Signers(witness.No)...), r.key.Public()) {
			continue
		}
		if logged, ok := r.votes.votes[b.ID()]; ok {
			calls = append(calls, r.voteCall(b.Statement, logged.Vote))
			continue
		}
		if b.Votes[0].Key == r.key.Public() && !r.waits() { // the yes that was signed with the proposal may still arrive
			calls = append(calls, r.voteCall(b.Statement, witness.Yes))
			continue
		}

		isRipe := r.client.NowMillis() >= b.EffectiveMillis(r.link) // before the look
		word, err := r.subject.verify(ctx, b.Body)
		if err != nil {
			return err
		}
		if word == witness.No || word == witness.Yes && isRipe {
			r.votes.add(b, r.link, word)
			calls = append(calls, r.voteCall(b.Statement, word))
		}
	}
	return r.submit(ctx, r.reports, calls)
}

// propose makes statements of what is new, and says yes to them unless they have to wait.
func (r *round) propose(ctx context.Context, req Request) error {
	if err := r.load(ctx, req.Link); err != nil {
		return err
	}
	looked := r.client.NowMillis()
	bodies, err := r.subject.newStatements(ctx, req)
	if err != nil {
		return err
	}

	me := []key.Public{r.key.Public()}
	waits := r.waits()
	isEnough := !waits && r.trust.Witnesses.Weight(me).Cmp(r.trust.Witnesses.Quorum()) >= 0
	earlier, limit := len(r.reports), witness.MaxOpen
	for _, report := range r.reports {
		if report.State == witness.Open && report.Votes[0].Key == me[0] {
			limit--
		}
	}

	var calls []links.Call
	for _, body := range bodies {
		isMade := slices.ContainsFunc(r.reports, func(had *Report) bool { return had.State != witness.Rejected && bytes.Equal(had.Body, body) })
		if isMade || !isEnough && len(r.reports)-earlier >= limit {
			continue
		}

		r.trust.Statements++
		s := &witness.Statement{Link: req.Link, SinceMillis: r.trust.SinceMillis, Number: r.trust.Statements, TimeMillis: looked, Body: body}
		r.report(&witness.Ballot{Statement: s})
		calls = append(calls, links.Call{Function: "propose", Args: []lang.Value{
			lang.OfBytes(string(s.Encode())), link.Text(me[0].String()), r.sign(s, witness.Proposed),
		}})
		if !waits {
			calls = append(calls, r.voteCall(s, witness.Yes))
		}
	}
	return r.submit(ctx, r.reports[earlier:], calls)
}

// waits reports whether a yes counts only some time after the proposal.
func (r *round) waits() bool { return (&witness.Ballot{}).EffectiveMillis(r.link) > 0 }

func (r *round) report(b *witness.Ballot) {
	r.reports = append(r.reports, &Report{Ballot: b, About: r.subject.describe(b.Body), Yes: new(big.Int)})
}

func (r *round) sign(s *witness.Statement, word witness.VoteKind) lang.Value {
	signature := r.key.Sign(witness.Domain, r.lineage, word.SigningHash(s.ID()))
	return lang.OfBytes(string(signature[:]))
}

func (r *round) voteCall(s *witness.Statement, word witness.VoteKind) links.Call {
	return links.Call{Function: "vote", Args: []lang.Value{
		link.Text(s.Link), link.Hex(s.ID()), link.Text(r.key.Public().String()), link.Text(string(word)), r.sign(s, word),
	}}
}

// submit submits calls, updates the reports of their statements, and acts on those that have passed. The
// actions are a separate batch: if they were rejected together with the votes, the signatures would be public
// but not counted.
func (r *round) submit(ctx context.Context, reports []*Report, calls []links.Call) error {
	err := r.votes.save()
	if err == nil {
		err = r.client.Submit(ctx, "Witness "+r.link.Name, calls...)
	}
	if err != nil {
		r.reports = r.reports[:len(r.reports)-len(reports)]
		return err
	}

	var failed []error
	for _, report := range reports {
		if err := r.update(ctx, report); err != nil {
			return err
		}
		if report.State != witness.Passed {
			continue
		}

		uses, err := r.subject.callsFor(ctx, report.Statement)
		if err == nil {
			err = r.client.Submit(ctx, fmt.Sprintf("Take %s from %s", report.About, r.link.Name), uses...)
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// update reads how the statement of a report stands.
func (r *round) update(ctx context.Context, report *Report) error {
	for _, name := range []string{witness.Statements, witness.Certificates} {
		row, err := r.client.Record(ctx, name, link.Text(report.Link), link.Hex(report.ID()))
		if err != nil {
			return err
		}
		if row == nil {
			continue
		}

		if report.Ballot, err = witness.BallotOf(row); err != nil {
			return err
		}
		report.Yes = report.Witnesses.Weight(report.Signers(witness.Yes, r.trust.Struck...))
		if ripe := report.Ballot.EffectiveMillis(r.link); report.State == witness.Open && ripe > r.client.NowMillis() && r.link.DelayMillis > 0 {
			report.RipeMillis = ripe
		}
	}
	return nil
}
