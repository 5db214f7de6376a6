// Package attestor implements a witness of a link: it reads a database, or a Bitcoin or Ethereum node, signs
// its observations, and submits the signatures.
//
// From one run to the next, a witness keeps only its votes that have not been counted yet, and it can be
// killed at any point. It signs only its own observations, and writes to a database or to Ethereum only if
// asked to carry messages.
package attestor

import (
	"bytes"
	"cmp"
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
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/value"
)

// ErrNoWitness is returned when an identity is not an active witness of a link.
var ErrNoWitness = problem.New("witness.none", "not a witness")

// Request selects the data about which a witness should propose statements, in addition to voting on the
// proposals of other witnesses.
type Request struct {
	// VoteFolder is where the witness keeps its votes until they are counted, so that it never signs both yes
	// and no. It may be nil. For a given link, only one run of the witness may use the folder at a time.
	VoteFolder billy.Filesystem

	Link string
	// Table names the other ledger's table whose rows the witness vouches for; it may be empty. Keys selects
	// the rows, in command-line syntax. If Keys is empty, all rows that differ from their quotes are
	// selected.
	Table string
	Keys  []string
	// IsComplete makes the witness state all rows of the table, and that the table has no other rows.
	IsComplete bool
	// Messages makes the witness carry messages into a database or to Ethereum, and back.
	Messages bool
	// Note receives messages about the witness's actions other than statements. It may be nil.
	Note func(format string, args ...any)
}

// Report gives the status of the vote on a statement after one run of the witness.
type Report struct {
	*witness.Ballot
	About      string   // a short summary of the statement
	Yes        *big.Int // total weight of the yes votes
	RipeMillis uint64   // when yes votes start to count; 0 if they already do
}

// subject is the database or blockchain that a witness observes.
type subject interface {
	// verify returns the witness's vote on the body of a statement, or "" if the witness cannot decide yet.
	verify(ctx context.Context, body []byte) (witness.VoteKind, error)
	// newStatements returns the bodies of statements that are true of the observed database or blockchain,
	// and that the link does not have yet.
	newStatements(ctx context.Context, req Request) ([][]byte, error)
	// rowsIn returns the rows in the body of a statement. If it has none, other summarizes it in a few words.
	rowsIn(body []byte) (rows *witness.Rows, other string)
	// finish does any remaining work for the observed database or blockchain, after the witness has voted and
	// proposed.
	finish(ctx context.Context, req Request) error
	Close() error
}

// round holds the state of one pass in which a witness checks and votes on the statements of a link.
type round struct {
	client  *links.Client
	key     key.Private
	lineage object.Hash // lineage of the ledger that has the link
	link    *link.Link
	trust   *witness.Trust
	subject subject
	votes   *voteLog
	reports []*Report
	note    func(format string, args ...any)
}

// Witness runs one round for a link: it votes on the open proposals, proposes the statements that req asks
// for, and applies the statements that pass. It signs as the identity in the client's options. The reports
// describe the work done even if the error is not nil.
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
	if err := r.loadLink(ctx, req.Link); errors.Is(err, ErrNoWitness) && r.link.Kind == ethereum.Name {
		return nil, r.serveAsFormerWitness(ctx, req, err)
	} else if err != nil {
		return nil, err
	}
	if r.votes, err = r.openVoteLog(req.VoteFolder); err != nil {
		return nil, err
	}

	switch r.link.Kind {
	case bitcoin.Name:
		r.subject, err = openBitcoin(ctx, r, req)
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

// loadLink reads a link and its witnesses. It returns an error if the link is frozen, or if the signing key
// r.key does not belong to an active witness.
func (r *round) loadLink(ctx context.Context, name string) (err error) {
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
		answer, err := r.client.Try(ctx, links.Call{Function: "witnesses", Args: []lang.Value{lang.OfText(name)}})
		if err != nil {
			return err
		}
		listed, _ := value.AsText(answer)
		r.trust.Witnesses = nil
		if json.Unmarshal(listed, &r.trust.Witnesses) != nil {
			return fmt.Errorf("the witnesses of %s: %w", name, object.ErrMalformed)
		}
	}
	if !r.trust.IsActive(r.key.Public()) {
		return fmt.Errorf("%s is %w of link %s", r.client.Options.Identity, ErrNoWitness, name)
	}
	return nil
}

// openBallots returns the link's ballots that still accept votes, oldest first.
func (r *round) openBallots(ctx context.Context) (all []*witness.Ballot, err error) {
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
	slices.SortFunc(all, func(a, b *witness.Ballot) int { return cmp.Compare(a.Number, b.Number) })
	return all, nil
}

// vote verifies and votes on the open statements on which the witness has not voted yet.
func (r *round) vote(ctx context.Context, _ Request) error {
	pending, err := r.openBallots(ctx)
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
		r.addReport(b)
		if slices.Contains(append(b.Signers(witness.Yes), b.Signers(witness.No)...), r.key.Public()) {
			continue
		}
		if logged, ok := r.votes.votes[b.ID()]; ok {
			calls = append(calls, r.voteCall(b.Statement, logged.Vote))
			continue
		}
		if b.Votes[0].Key == r.key.Public() && !r.isDelayed() { // the yes vote signed with this witness's own proposal may still arrive
			calls = append(calls, r.voteCall(b.Statement, witness.Yes))
			continue
		}

		isRipe := r.client.NowMillis() >= b.EffectiveMillis(r.link) // read the clock before observing the source
		vote, err := r.subject.verify(ctx, b.Body)
		if err != nil {
			return err
		}
		if vote == witness.No || vote == witness.Yes && isRipe {
			r.votes.add(b, r.link, vote)
			calls = append(calls, r.voteCall(b.Statement, vote))
		}
	}
	return r.submit(ctx, r.reports, calls)
}

// propose proposes statements for new data, and votes for them unless the link delays votes.
func (r *round) propose(ctx context.Context, req Request) error {
	if err := r.loadLink(ctx, req.Link); err != nil {
		return err
	}
	observedAt := r.client.NowMillis()
	bodies, err := r.subject.newStatements(ctx, req)
	if err != nil {
		return err
	}

	me := []key.Public{r.key.Public()}
	isDelayed := r.isDelayed()
	isQuorumAlone := !isDelayed && r.trust.Witnesses.Weight(me).Cmp(r.trust.Witnesses.Quorum()) >= 0
	earlier, limit := len(r.reports), witness.MaxOpen
	for _, report := range r.reports {
		if report.State == witness.Open && report.Votes[0].Key == me[0] {
			limit--
		}
	}

	var calls []links.Call
	for _, body := range bodies {
		isProposed := slices.ContainsFunc(r.reports, func(had *Report) bool {
			return had.State != witness.Rejected && bytes.Equal(had.Body, body)
		})
		if isProposed || !isQuorumAlone && len(r.reports)-earlier >= limit {
			continue
		}

		r.trust.Statements++
		s := &witness.Statement{Link: req.Link, SinceMillis: r.trust.SinceMillis, Number: r.trust.Statements, TimeMillis: observedAt, Body: body}
		r.addReport(&witness.Ballot{Statement: s})
		calls = append(calls, links.Call{Function: "propose", Args: []lang.Value{
			lang.OfBytes(string(s.Encode())), link.Text(me[0].String()), r.sign(s, witness.Proposed),
		}})
		if !isDelayed {
			calls = append(calls, r.voteCall(s, witness.Yes))
		}
	}
	return r.submit(ctx, r.reports[earlier:], calls)
}

// isDelayed reports whether a witness's yes vote counts only after some time has passed since the statement
// was proposed.
func (r *round) isDelayed() bool { return (&witness.Ballot{}).EffectiveMillis(r.link) > 0 }

func (r *round) addReport(b *witness.Ballot) {
	r.reports = append(r.reports, &Report{Ballot: b, About: r.describe(b.Body), Yes: new(big.Int)})
}

func (r *round) sign(s *witness.Statement, kind witness.VoteKind) lang.Value {
	signature := r.key.Sign(witness.Domain, r.lineage, kind.SigningHash(s.ID()))
	return lang.OfBytes(string(signature[:]))
}

func (r *round) voteCall(s *witness.Statement, kind witness.VoteKind) links.Call {
	return links.Call{Function: "vote", Args: []lang.Value{
		link.Text(s.Link), link.Hex(s.ID()), link.Text(r.key.Public().String()), link.Text(string(kind)), r.sign(s, kind),
	}}
}

// submit submits calls, refreshes the reports of their statements, and applies the statements that have
// passed. Each statement is applied in a separate batch: if its calls were rejected together with the votes,
// the signatures would be public but not counted.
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
		if err := r.refreshReport(ctx, report); err != nil {
			return err
		}
		if report.State != witness.Passed {
			continue
		}

		uses, err := r.callsFor(ctx, report.Statement)
		if err == nil {
			err = r.client.Submit(ctx, fmt.Sprintf("Take %s from %s", report.About, r.link.Name), uses...)
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// refreshReport reloads from the ledger the votes on the statement that report describes, and recomputes the
// total weight of the yes votes.
func (r *round) refreshReport(ctx context.Context, report *Report) error {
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
