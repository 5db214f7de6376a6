// Package linktest creates in-memory ledgers that link to each other, for tests.
package linktest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"aergo/bridge/fetchers"
	"aergo/bridge/links"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// World is a set of ledgers that share a clock, which advances by a second on every read. Ada owns all the
// ledgers.
type World struct {
	*repotest.World
	ledgers map[string]*Ledger // by address
}

// New returns a world without ledgers.
func New(t testing.TB) *World {
	w := &World{World: repotest.NewWorld(t), ledgers: map[string]*Ledger{}}
	w.Dial = func(_ context.Context, _, address string) (repo.Remote, error) {
		l := w.ledgers[address]
		if l == nil {
			return nil, fmt.Errorf("%s: %w", address, repo.ErrNoRemote)
		}
		return ledgerRemote{repo.AsRemote(l.Repo), l}, nil
	}
	return w
}

// Ledger is a repository with a client for its links.
type Ledger struct {
	*repo.Repo
	Client        *links.Client
	Name, Address string
	// Chain is the chain of the ledger's delegates, or nil if its owner signs for it.
	Chain *chains.Chain

	t     testing.TB
	final *lightclient.Finality
}

// Ledger creates and serves a ledger whose blocks its owner makes, without a network of delegates.
func (w *World) Ledger(name string) *Ledger { return w.Serve(name, "ada", w.Init(name, "ada")) }

// Serve gives the open repository r an address, and a link client that acts as the identity who.
func (w *World) Serve(name, who string, r *repo.Repo) *Ledger {
	l := &Ledger{Repo: r, Client: fetchers.Client(r, w.Options(who)), Name: name, Address: "aergo://world/" + name, t: w.T}
	w.ledgers[l.Address] = l
	return l
}

// Network creates a ledger whose delegates certify its branches whenever another ledger asks. No delegate
// actually runs.
func (w *World) Network(name string, delegates int) *Ledger {
	l := w.Ledger(name)
	l.Found(Delegates(name, delegates)...)
	return l
}

// Found founds a network for the ledger: it replaces l.Chain with a new consensus chain that has the given
// delegates.
func (l *Ledger) Found(delegates ...key.Private) {
	home, err := l.Home(l.t.Context())
	must.Do(l.t, err)
	l.Chain, l.final = chains.New(home.Lineage, delegates...), nil
}

// Delegates returns n keys that are derived deterministically from name.
func Delegates(name string, n int) (all []key.Private) {
	for i := range n {
		all = append(all, repotest.Key(fmt.Sprint(name, i)))
	}
	return all
}

// Certify lets the delegates certify the current branch heads. If next is not empty, they hand over to those
// delegates.
func (l *Ledger) Certify(next ...key.Private) *lightclient.Finality {
	l.final = l.Chain.Add(l.tree(), next...)
	return l.final
}

func (l *Ledger) tree() *directorytree.Tree {
	refs, err := l.Offer(l.t.Context())
	must.Do(l.t, err)
	return directorytree.NewTree(refs.Directory, "master", refs.Branches, nil)
}

// ledgerRemote is a Ledger as a remote of other ledgers.
type ledgerRemote struct {
	repo.Remote
	l *Ledger
}

func (ledgerRemote) Close() error { return nil }

// NoteLink implements exchange.Linkable.
func (s ledgerRemote) NoteLink(ctx context.Context, branch ref.Name) (exchange.Role, error) {
	return s.Remote.(exchange.Linkable).NoteLink(ctx, branch)
}

// Attest implements repo.Attester.
func (s ledgerRemote) Attest(_ context.Context, known repo.AttestRequest) (a repo.Attestation, err error) {
	l := s.l
	if l.Chain == nil {
		return a, nil
	}
	if l.final == nil || l.final.Tree.Hash() != l.tree().Hash() {
		l.Certify()
	}

	a.Finality = l.final.Since(known.Changes)
	if size := l.final.Height(); known.Size > 0 && known.Size <= size {
		a.Then, err = lightclient.ProveConsistency(l.Chain.Blocks[:size], known.Size)
	}
	return a, err
}

// Link adds a link to another ledger, named after that ledger, and advances the link to that ledger's current
// block.
func (l *Ledger) Link(to *Ledger, policy ...link.Policy) *link.Link {
	l.t.Helper()
	added, err := l.Client.Add(l.t.Context(), &link.Link{Name: to.Name, Address: to.Address, Policy: append(policy, link.Policy{})[0]})
	must.Do(l.t, err)
	return added
}

// Linked returns the current state of the named link.
func (l *Ledger) Linked(name string) *link.Link {
	l.t.Helper()
	found, err := l.Client.Link(l.t.Context(), name)
	must.Do(l.t, err)
	return found
}

// Follow advances a link to a newer block of the other ledger.
func (l *Ledger) Follow(name string) (*link.Link, error) {
	return l.Client.Follow(l.t.Context(), l.Linked(name))
}

// Quote copies rows of a linked ledger's table into this ledger, with proofs: the rows that have the given
// keys, or all rows if no keys are given.
func (l *Ledger) Quote(name, table string, keys ...string) {
	l.t.Helper()
	must.Do(l.t, l.TryQuote(name, table, keys...))
}

// TryQuote is like Quote, but returns the error.
func (l *Ledger) TryQuote(name, table string, keys ...string) error {
	ctx := l.t.Context()
	_, err := l.Client.QuoteChosen(ctx, name, l.Client.ChooseNamed(ctx, name, table, keys...))
	return err
}

// SQL runs statements that change rows or tables, and commits them.
func (l *Ledger) SQL(statements ...string) {
	l.t.Helper()
	for _, s := range statements {
		_, err := l.Execute(l.t.Context(), repo.ExecuteRequest{SQL: s}, func(repo.QueryRow) error { return nil })
		must.Do(l.t, err)
	}
	repotest.Commit(l.t, l.Repo, statements[0])
}

// Set sets a contract, and commits it.
func (l *Ledger) Set(name, source string) {
	l.t.Helper()
	_, err := l.SetContract(l.t.Context(), name, []byte(source))
	must.Do(l.t, err)
	repotest.Commit(l.t, l.Repo, "Set "+name)
}

// Do calls CONTRACT.FUNCTION with arguments as a user would type them, commits the call, and returns its
// result as text.
func (l *Ledger) Do(function string, words ...string) (string, error) {
	l.t.Helper()
	dot := strings.LastIndex(function, ".")
	called, err := l.Call(l.t.Context(),
		repo.CallRequest{Call: table.Call{Contract: function[:dot], Function: function[dot+1:]}, Words: words})
	if err != nil {
		return "", err
	}
	if !called.IsAnswer {
		repotest.Commit(l.t, l.Repo, function)
	}
	return string(value.AppendPlain(nil, called.Result)), nil
}

// Cells returns some columns of all rows of a table: spaces between values, and commas between rows.
func (l *Ledger) Cells(table string, columns ...string) string {
	l.t.Helper()
	rows, err := l.Client.Records(l.t.Context(), table)
	must.Do(l.t, err)

	var lines []string
	for _, r := range rows {
		var words []string
		for _, v := range r.Values(columns) {
			words = append(words, v.Plain())
		}
		lines = append(lines, strings.Join(words, " "))
	}
	return strings.Join(lines, ", ")
}
