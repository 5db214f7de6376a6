package witness_test

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

type cells = contracttest.Cells

func keyOf(name string) key.Private { return key.FromSeed(object.Sum([]byte(name))) }

// fixture is a ledger with a link to a database. Its witnesses are ada, ben and cem, and a statement needs
// all three votes to pass.
type fixture struct {
	*contracttest.Ledger
	trust     witness.Trust
	statement witness.Statement // the link's first statement, not yet proposed
	signer    string
	voteKind  witness.VoteKind
	lineage   object.Hash // the ledger for which votes are signed
}

func newFixture(t *testing.T) *fixture {
	kinds := link.Kinds{witness.DatabaseKind: witness.Database{}}
	f := &fixture{signer: "ada", voteKind: witness.Yes, lineage: contracttest.Lineage}
	f.Ledger = contracttest.New(t, builtin.New(link.Contract, "", kinds.Part(), witness.Part()))
	f.Members = map[string]lang.Member{}
	for _, name := range []string{"ada", "ben", "cem"} {
		public := keyOf(name).Public()
		f.Members[name] = lang.Member{Key: contracttest.Value(public[:])}
		f.trust.Witnesses = append(f.trust.Witnesses, witness.Witness{Name: name, Weight: big.NewInt(1)})
	}

	f.Do("add", "erp", witness.DatabaseKind, nil, nil, nil, &f.trust)
	f.statement = witness.Statement{Link: "erp", SinceMillis: uint64(f.Millis), Number: 1, TimeMillis: uint64(f.Millis)}
	f.setBody(newRows(t))
	return f
}

func newRows(*testing.T) *witness.Rows {
	id := lang.OfText("seven")
	return &witness.Rows{
		Table: &lang.Table{Name: "orders", Key: []string{"id"}, Columns: link.Columns("id text", "note text")},
		Rows:  []link.Row{{Key: []lang.Value{id}, Values: link.Record{"id": id}}},
	}
}

// setBody encodes rows as the body of the statement.
func (f *fixture) setBody(rows *witness.Rows) {
	body, err := rows.Encode()
	must.Do(f.T, err)
	f.statement.Body = body
}

func (f *fixture) sign(signer string, word witness.VoteKind) []byte {
	signature := keyOf(signer).Sign(witness.Domain, f.lineage, word.SigningHash(f.statement.ID()))
	return signature[:]
}

func (f *fixture) propose() error {
	return f.Run("propose", f.statement.Encode(), keyOf(f.signer).Public(), f.sign(f.signer, witness.Proposed))
}

func (f *fixture) vote(signer string, word witness.VoteKind) error {
	return f.Run("vote", "erp", f.statement.ID(), keyOf(signer).Public(), string(word), f.sign(signer, word))
}

func (f *fixture) voteYes(signers ...string) {
	for _, signer := range signers {
		must.Do(f.T, f.vote(signer, witness.Yes))
	}
}

func newProposed(t *testing.T) *fixture {
	f := newFixture(t)
	must.Do(t, f.propose())
	return f
}

func TestAddRefusesDatabases(t *testing.T) {
	const badWitness = "a witness has a name of up to"
	check := contracttest.Refusals(t, newFixture, func(f *fixture) error {
		return f.Run("add", "crm", witness.DatabaseKind, nil, nil, nil, &f.trust)
	})
	check("no witnesses", "needs witnesses", func(f *fixture) { f.trust.Witnesses = nil })
	check("unknown witness", "neither in the Directory nor a key", func(f *fixture) { f.trust.Witnesses[1].Name = "eve" })
	check("by name and by key", "named twice", func(f *fixture) { f.trust.Witnesses[1].Name = keyOf("ada").Public().String() })
	check("long name", badWitness, func(f *fixture) { f.trust.Witnesses[1].Name = strings.Repeat("n", 129) })
	check("no weight", badWitness, func(f *fixture) { f.trust.Witnesses[1].Weight = nil })
	check("zero weight", badWitness, func(f *fixture) { f.trust.Witnesses[1].Weight = new(big.Int) })
	check("huge weight", badWitness, func(f *fixture) { f.trust.Witnesses[1].Weight = new(big.Int).Lsh(big.NewInt(1), 256) })
	check("too many", "at most 64 witnesses", func(f *fixture) { f.trust.Witnesses = slices.Repeat(f.trust.Witnesses, 22) })
	check("long trust", "has no witnesses", func(f *fixture) { f.trust.Registry = strings.Repeat("r", 32<<10) })

	f := newFixture(t)
	contracttest.Expect(t, f.Run("add", "crm", witness.DatabaseKind, nil, nil, nil, &f.trust, 1), "no blocks to wait for")
	contracttest.Expect(t, f.Run("add", "crm", witness.DatabaseKind, nil, nil, nil, " "+f.trust.String()), "has no witnesses")
}

func TestAppointRefusesLists(t *testing.T) {
	const malformed = "must be a list like"
	for _, c := range []struct {
		list any
		want string
	}{
		{[]any{[]any{"ada", 2}}, ""},
		{[]any{}, "at least one witness"},
		{7, malformed},
		{[]any{"ada"}, malformed},
		{[]any{[]any{"ada", 2, 3}}, malformed},
		{[]any{[]any{1, 2}}, malformed},
		{[]any{[]any{"ada", "heavy"}}, malformed},
	} {
		contracttest.Expect(t, newFixture(t).Run("appoint", "erp", c.list), c.want)
	}
}

func TestAppointRefusesRegistries(t *testing.T) {
	setUp := func(t *testing.T) *fixture {
		f := newFixture(t)
		f.Answer = contracttest.Value([]any{[]any{"ada", 1}})
		return f
	}
	check := contracttest.Refusals(t, setUp, func(f *fixture) error { return f.Run("appoint", "erp", "registry") })
	check("a stranger", link.OnlyAdministrators, func(f *fixture) { f.SignIn("eve") })
	check("open contract", "is not closed", func(f *fixture) { f.OpenContract = "registry" })
	check("no list", "must be a list like", func(f *fixture) { f.Answer = lang.Value{} })
	check("full trust", "no room for more", func(f *fixture) {
		// Each of these characters takes six bytes in JSON.
		f.Answer = contracttest.Value(slices.Repeat([]any{[]any{strings.Repeat("<", 128), 1}}, witness.MaxWitnesses))
	})
}

func TestProposeRefusesInvalidSignersAndStatements(t *testing.T) {
	const tooFar, notNext = "too far from that of its block", "has come first"
	check := contracttest.Refusals(t, newFixture, (*fixture).propose)
	check("frozen link", link.IsFrozen, func(f *fixture) { f.Do("freeze", "erp", "why") })
	check("a stranger", "is not a witness", func(f *fixture) { f.signer = "eve" })
	check("signed for another ledger", "is not valid", func(f *fixture) { f.lineage = object.Hash{9} })
	check("second time", notNext, func(f *fixture) { must.Do(f.T, f.propose()) })
	check("skipped number", notNext, func(f *fixture) { f.statement.Number++ })
	check("link was resumed", notNext, func(f *fixture) { f.Do("resume", "erp", 0) })
	check("early", tooFar, func(f *fixture) { f.Millis -= 10_001 })
	check("late", tooFar, func(f *fixture) { f.Millis += 3_600_001 })
	check("long body", "not a witness statement", func(f *fixture) { f.statement.Body = make([]byte, witness.MaxBodyBytes+1) })
	for signer, want := range map[string]string{"ada": "limit of 16 open statements", "ben": ""} {
		check("ada has many open statements, and "+signer+" proposes", want, func(f *fixture) {
			for range witness.MaxOpen {
				must.Do(f.T, f.propose())
				f.statement.Number++
			}
			f.signer = signer
		})
	}

	_, err := witness.DecodeStatement(bytes.Replace(new(witness.Statement).Encode(), []byte("v1"), []byte("v2"), 1))
	contracttest.Expect(t, err, "not a witness statement")
}

func TestVoteRefusesInvalidSignersAndBadOrEarlyVotes(t *testing.T) {
	check := contracttest.Refusals(t, newProposed, func(f *fixture) error { return f.vote(f.signer, f.voteKind) })
	check("unknown statement", "has no such statement", func(f *fixture) { f.statement.Number++ })
	check("another word", "must be yes or no", func(f *fixture) { f.voteKind = witness.Proposed })
	check("a stranger", "is not a witness", func(f *fixture) { f.signer = "eve" })
	check("signed for another ledger", "is not valid", func(f *fixture) { f.lineage = object.Hash{9} })
	check("before the delay", "only once the statement is 5 ms old", func(f *fixture) { f.Do("change", "erp", nil, 0, 5) })
	check("has signed both ways", "is not a witness", func(f *fixture) {
		f.voteYes("ada")
		must.Do(f.T, f.vote("ada", witness.No))
	})
	for _, column := range []string{"votes", "witnesses"} {
		check("malformed "+column, "is malformed", func(f *fixture) {
			f.Put(witness.Statements, cells{"link": "erp", "id": f.statement.ID(), column: "["})
		})
	}
}

func TestOnlyAQuorumInTimePassesAStatement(t *testing.T) {
	for _, c := range []struct {
		name, want string
		before     func(*fixture) // runs before the last yes vote
	}{
		{"all agree", witness.Passed, func(f *fixture) { f.voteYes("ben") }},
		{"one votes twice", "no row", func(f *fixture) { f.voteYes("ada") }},
		{"one says no", witness.Rejected, func(f *fixture) { must.Do(t, f.vote("ben", witness.No)) }},
		{"one is struck off", witness.Rejected, func(f *fixture) {
			f.voteYes("ben")
			must.Do(t, f.vote("ben", witness.No))
		}},
		{"time is over", witness.Rejected, func(f *fixture) {
			f.voteYes("ben")
			f.Millis += 24*3_600_000 + 1
		}},
		{"other witnesses", witness.Rejected, func(f *fixture) {
			f.voteYes("ben")
			f.Do("appoint", "erp", []any{[]any{"cem", 1}})
		}},
	} {
		f := newProposed(t)
		f.voteYes("ada")
		c.before(f)
		f.voteYes("cem")
		contracttest.Equal(t, c.name+": the certificate", f.Cell(witness.Certificates, "state", "erp", f.statement.ID()), c.want)
		contracttest.Equal(t, c.name+": certified", f.Do("certified", "erp", f.statement.ID()).IsTrue(), c.want == witness.Passed)
	}
}

func TestQuoteRefusesStatements(t *testing.T) {
	quote := func(f *fixture) error { return f.Run("quote", "erp", f.statement.Encode()) }
	f := newProposed(t)
	contracttest.Expect(t, quote(f), "have not passed")
	f.voteYes("ada", "ben", "cem")
	contracttest.Expect(t, quote(f), "")
	f.Do("resume", "erp", 0)
	contracttest.Expect(t, quote(f), "from before link erp")

	f = newProposed(t)
	must.Do(t, f.vote("ben", witness.No))
	contracttest.Expect(t, quote(f), "have not passed")

	for table, want := range map[string]string{"orders": "", "aergo.inbox": "cannot prove that a message is missing"} {
		absent := newRows(t)
		absent.Table.Name = table
		absent.Rows[0].Values = nil
		f = newFixture(t)
		f.setBody(absent)
		must.Do(t, f.propose())
		f.voteYes("ada", "ben", "cem")
		contracttest.Expect(t, quote(f), want)
	}
}

func TestDecodeRowsRefuses(t *testing.T) {
	const want = "has no rows of a table"
	check := contracttest.Refusals(t, newRows, func(r *witness.Rows) error {
		body, err := r.Encode()
		if err == nil {
			_, err = witness.DecodeRows(body)
		}
		return err
	})
	check("column twice", want, func(r *witness.Rows) { r.Table.Columns[1].Name = "id" })
	check("unknown type", want, func(r *witness.Rows) { r.Table.Columns[1].Type = "file" })
	check("another key", want, func(r *witness.Rows) { r.Rows[0].Values["id"] = lang.OfText("eight") })
	check("missing values", want, func(r *witness.Rows) { r.Rows[0].Key = nil })
	check("too many rows", want, func(r *witness.Rows) { r.Rows = slices.Repeat(r.Rows, witness.MaxRows+1) })
	for _, columns := range [][]string{nil, {"other"}, {"id", "id"}} {
		check(fmt.Sprint("key ", columns), want, func(r *witness.Rows) {
			r.Table.Key = columns
			r.Rows = nil
		})
	}
}
