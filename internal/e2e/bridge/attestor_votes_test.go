package bridge_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/object"
)

// ballot decodes the first row of a table of statements or certificates.
func (s *shop) ballot(table string) *witness.Ballot {
	s.t.Helper()
	rows, err := s.Client.Records(s.t.Context(), table)
	must.Do(s.t, err)
	b, err := witness.BallotOf(rows[0])
	must.Do(s.t, err)
	return b
}

func (s *shop) lineage() object.Hash {
	info, err := s.Directory(s.t.Context())
	must.Do(s.t, err)
	return info.Lineage
}

// sign returns the public key of the identity who, and its signature of a vote on the statement about.
func (s *shop) sign(who string, word witness.VoteKind, about *witness.Statement) (key, signature lang.Value) {
	signed := repotest.Key(who).Sign(witness.Domain, s.lineage(), word.SigningHash(about.ID()))
	return link.Text(repotest.Key(who).Public().String()), lang.OfBytes(string(signed[:]))
}

// submitVote signs and submits a vote or a proposal, without checking the statement against the source.
func (s *shop) submitVote(who string, word witness.VoteKind, about *witness.Statement) error {
	key, signature := s.sign(who, word, about)
	call := links.Call{
		Function: "vote", Args: []lang.Value{link.Text(about.Link), link.Hex(about.ID()), key, link.Text(string(word)), signature},
	}
	if word == witness.Proposed {
		call = links.Call{Function: "propose", Args: []lang.Value{lang.OfBytes(string(about.Encode())), key, signature}}
	}
	return s.Client.Submit(s.t.Context(), "Say", call)
}

func TestTwoThirdsAreNotEnough(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.linkBank(link.Policy{}, 3, 1, 2)
	want(t, s.witness("ada", "bank", "accounts", "1"), "1 open")
	want(t, s.witness("bob", "bank"), "1 open")

	b := s.ballot(witness.Statements)
	must.Do(t, s.submitVote("ada", witness.Yes, b.Statement))
	wantError(t, s.submitVote("mallory", witness.Yes, b.Statement), "not a witness")
	wantError(t, s.Client.Submit(t.Context(), "Early", links.CallOf("quote", "bank", b.Encode())), "have not passed")
	carol, _ := s.sign("carol", witness.Yes, b.Statement)
	for who, word := range map[string]witness.VoteKind{"ada": witness.Yes, "carol": witness.No} {
		_, signature := s.sign(who, word, b.Statement)
		args := []lang.Value{link.Text("bank"), link.Hex(b.ID()), carol, link.Text("yes"), signature}
		wantError(t, s.Client.Submit(t.Context(), "Forged", links.Call{Function: "vote", Args: args}), "is not valid")
	}
	want(t, s.Cells(witness.Statements, "state")+s.Cells("bank.accounts", "id"), "open")

	want(t, s.witness("carol", "bank"), "1 passed")
	want(t, s.Cells("bank.accounts", "id", "owner", "balance"), "1 ada 10.5")
	want(t, s.witness("ada", "bank", "accounts", "2")+", "+s.witness("carol", "bank"), "2 open, 2 passed")
}

func TestACertificateHoldsWhenItsWitnessesHaveGone(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.linkBank(link.Policy{}, 1)
	s.witness("ada", "bank", "accounts", "1")
	must.Do(t, errorOf(s.Do("aergo.links.appoint", "bank", `[["bob",1],["carol",1]]`)))
	wantError(t, errorOf(s.tryWitness("ada", attestor.Request{Link: "bank"})), "ada is not a witness")

	b := s.ballot(witness.Certificates)
	answer, err := s.Do("aergo.links.certified", "bank", b.ID().String())
	must.Do(t, err)
	want(t, fmt.Sprint(answer, " ", b.Certifies(s.lineage()), b.Certifies(object.Hash{1})), "true true false")
	b.Body[len(b.Body)-1]++
	want(t, fmt.Sprint(b.Certifies(s.lineage())), "false")

	// A statement that was open when the witnesses changed is void.
	want(t, s.witness("bob", "bank", "accounts", "2"), "2 open")
	must.Do(t, errorOf(s.Do("aergo.links.appoint", "bank", `[["bob",1],["carol",9]]`)))
	must.Do(t, s.submitVote("carol", witness.Yes, s.ballot(witness.Statements).Statement))
	want(t, s.Cells(witness.Statements, "id")+s.Cells("bank.accounts", "id"), "1")
}

func TestRowChangedWithinDelayIsNotQuoted(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{DelayMillis: 60_000}, 1)
	want(t, s.witness("ada", "bank", "accounts", "1"), "1 open")
	wantError(t, s.submitVote("ada", witness.Yes, s.ballot(witness.Statements).Statement), "60000 ms old")

	s.pass(50 * time.Second)
	db.run("UPDATE accounts SET balance = 11 WHERE id = 1")
	want(t, s.witness("ada", "bank", "accounts", "1"), "1 rejected, 2 open")
	s.pass(59 * time.Second)
	want(t, s.witness("ada", "bank", "accounts", "1")+s.Cells("bank.accounts", "id"), "2 open")
	s.pass(time.Second)
	want(t, s.witness("ada", "bank"), "2 passed")
	want(t, s.Cells("bank.accounts", "id", "balance"), "1 11")
}

func TestWitnessesRejectFalseStatement(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.linkBank(link.Policy{}, 1, 1, 1)
	liars := newBank(t)
	liars.run("UPDATE accounts SET balance = 1000")
	s.Client.From = map[string]string{"bank": liars.address}
	s.witness("carol", "bank", "accounts", "1")
	liars.run("UPDATE accounts SET balance = 10.5") // needed if both banks share a Postgres server

	s.Client.From = nil
	want(t, s.witness("ada", "bank")+s.Cells("bank.accounts", "id"), "1 rejected")
	wantError(t, s.Client.Submit(t.Context(), "Lie", links.CallOf("quote", "bank", s.ballot(witness.Certificates).Encode())),
		"have not passed")

	nonsense := *s.ballot(witness.Certificates).Statement
	nonsense.Number, nonsense.Body = 2, []byte("nonsense")
	must.Do(t, s.submitVote("carol", witness.Proposed, &nonsense))
	want(t, s.witness("ada", "bank"), "2 rejected")
}

func TestWitnessWhoSignsYesAndNoLosesVote(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.linkBank(link.Policy{}, 2, 1, 1)
	s.witness("bob", "bank", "accounts", "1")
	about := s.ballot(witness.Statements).Statement
	must.Do(t, s.submitVote("bob", witness.No, about))
	want(t, s.Cells(witness.Evidence, "witness", "statement"), fmt.Sprint(repotest.Key("bob").Public(), " ", about.ID()))
	wantError(t, errorOf(s.tryWitness("bob", attestor.Request{Link: "bank"})), "bob is not a witness")
	wantError(t, s.submitVote("bob", witness.Yes, about), "not a witness")

	// Bob's earlier yes is discounted, but the threshold for the other witnesses stays the same.
	want(t, s.witness("ada", "bank"), "1 open")
	want(t, s.witness("carol", "bank"), "1 passed")
}

func TestProposalsAreBounded(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.linkBank(link.Policy{}, 1, 1)
	s.witness("ada", "bank", "accounts", "0")
	next := *s.ballot(witness.Statements).Statement
	wantError(t, s.submitVote("bob", witness.Proposed, &next), "has come first")
	for next.Number = 2; next.Number <= witness.MaxOpen; next.Number++ {
		must.Do(t, s.submitVote("ada", witness.Proposed, &next))
	}
	wantError(t, s.submitVote("ada", witness.Proposed, &next), "open statements is reached")
	must.Do(t, s.submitVote("bob", witness.Proposed, &next))

	s.pass(25 * time.Hour)
	next.Number++
	wantError(t, s.submitVote("ada", witness.Proposed, &next), "too far")
	want(t, s.witness("ada", "bank", "accounts", "1"), strconv.Itoa(witness.MaxOpen+2)+" open")
	if left, err := s.Client.Records(t.Context(), witness.Statements); err != nil || len(left) != 2 {
		t.Errorf("%d statements are open: %v", len(left), err)
	}
}

func TestBadWitnessesAreRefused(t *testing.T) {
	t.Parallel()
	s, address := newShop(t), newBank(t).address
	twice, stranger := panel(1, 1), panel(1)
	twice.Witnesses[1].Name, stranger.Witnesses[0].Name = repotest.Key("ada").Public().String(), "zed"
	for words, trust := range map[string]*witness.Trust{
		"needs witnesses": panel(), "above zero": panel(1, 0), "twice": twice,
		"neither in the Directory": stranger, "nowhere": {Registry: "nowhere"},
	} {
		wantError(t, s.tryLink("bank", address, link.Policy{}, trust), words)
	}
	wantError(t, s.tryLink("bank", address, link.Policy{Depth: 1}, panel(1)), "no blocks")
}

func TestARegistryNamesTheWitnesses(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for name, template := range map[string]string{"coin": "token", "bridges": "bridges"} {
		source, _ := templates.Source(template, name)
		s.Set(name, source)
	}
	do := func(calls ...[]string) {
		for _, c := range calls {
			must.Do(t, errorOf(s.Do(c[0], c[1:]...)))
		}
	}
	do([]string{"coin.mint", "ada", "9"}, []string{"coin.approve", "contract:bridges", "9"},
		[]string{"bridges.found", "bank", "coin", "5", "3", "1"})
	must.Do(t, s.tryLink("bank", newBank(t).address, link.Policy{}, &witness.Trust{Registry: "bridges"}))
	request := attestor.Request{Link: "bank", Table: "accounts"}

	do([]string{"bridges.pledge", "bank", "coin", "4"}, []string{"bridges.elect", "bank"})
	wantError(t, errorOf(s.tryWitness("ada", request)), "not a witness")
	do([]string{"bridges.pledge", "bank", "coin", "1"}, []string{"bridges.elect", "bank"})
	want(t, s.witness("ada", "bank", "accounts"), "1 passed")

	do([]string{"bridges.leave", "bank"}, []string{"bridges.elect", "bank"})
	next := *s.ballot(witness.Certificates).Statement
	next.Number++
	wantError(t, s.submitVote("ada", witness.Proposed, &next), "not a witness")
}

// TestAProposerNeverVotesNo submits a proposal without the yes vote that its proposer signed with it, and
// then changes the row. The proposer must not vote no, since the two votes would be evidence of double
// signing.
func TestAProposerNeverVotesNo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	db := s.linkBank(link.Policy{}, 1, 1)
	s.witness("ada", "bank", "accounts", "1")
	next := *s.ballot(witness.Statements).Statement
	s.witness("bob", "bank")
	next.Number++
	must.Do(t, s.submitVote("ada", witness.Proposed, &next))

	db.run("UPDATE accounts SET balance = 0")
	want(t, s.witness("ada", "bank"), "2 open")
	must.Do(t, s.submitVote("bob", witness.Yes, &next))
	want(t, s.Cells(witness.Evidence, "witness"), "")
}
