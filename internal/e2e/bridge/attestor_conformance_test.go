package bridge_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/linktest"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// linkedSource is the ledger or database at the far end of a link of any kind.
type linkedSource struct {
	link, table, key, column string
	// quote adds a row with amount to the source, and quotes the row as a user would. It returns the row's
	// value in the key column.
	quote func(amount byte) string
}

func repositorySource(s *shop, acme *linktest.Ledger) linkedSource {
	acme.SQL("CREATE TABLE orders (id INTEGER PRIMARY KEY)")
	s.Link(acme)
	return linkedSource{"acme", "orders", "id", "id", func(amount byte) string {
		id := lang.OfInt(int64(amount)).Plain()
		acme.SQL("INSERT INTO orders VALUES (" + id + ")")
		s.Quote("acme", "orders", id)
		return id
	}}
}

func bitcoinSource(s *shop, weights ...int64) linkedSource {
	node := s.linkChain(link.Policy{Depth: 1}, weights...)
	return linkedSource{"btc", "outputs", "txid", "satoshis", func(amount byte) string {
		payment := miner.Pay(amount, uint64(amount), []byte{0x51})
		node.Mine(2, payment)
		if len(weights) > 0 {
			s.witness("ada", "btc")
		}
		s.Quote("btc", "outputs", miner.ID(payment))
		return miner.ID(payment)
	}}
}

// TestEveryKindConforms runs the same checks on every kind of link.
func TestEveryKindConforms(t *testing.T) {
	t.Parallel()
	for name, add := range map[string]func(s *shop) linkedSource{
		"owner":             func(s *shop) linkedSource { return repositorySource(s, s.world.Ledger("acme")) },
		"network":           func(s *shop) linkedSource { return repositorySource(s, s.world.Network("acme", 4)) },
		"bitcoin":           func(s *shop) linkedSource { return bitcoinSource(s) },
		"witnessed bitcoin": func(s *shop) linkedSource { return bitcoinSource(s, 1) },
		"database": func(s *shop) linkedSource {
			db := s.linkBank(link.Policy{}, 1)
			return linkedSource{"bank", "accounts", "id", "id", func(amount byte) string {
				id := lang.OfInt(int64(amount)).Plain()
				db.run("INSERT INTO accounts (id) VALUES (" + id + ")")
				s.witness("ada", "bank", "accounts", id)
				return id
			}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			checkConformance(t, s, add(s))
		})
	}
}

// proofRecorder is an API that remembers the proof of the last quote.
type proofRecorder struct {
	repo.API
	proof []byte
}

func (d *proofRecorder) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	if call := req.Transactions[0][0].Call; call.Function == "quote" {
		d.proof, _ = value.AsBytes(call.Args[1])
	}
	return d.API.SubmitLines(ctx, in, req)
}

func checkConformance(t *testing.T, s *shop, o linkedSource) {
	api, quoted := &proofRecorder{API: s.Client.API}, o.link+"."+o.table
	s.Client.API = api
	again := func(proof []byte) error {
		return s.Client.Submit(t.Context(), "Again", links.CallOf("quote", o.link, proof))
	}

	// A quoted row is stored, together with its source block, in a table that contracts can read but nobody
	// can edit.
	seven := o.quote(7)
	first, proof := s.Linked(o.link), api.proof
	keyType := map[string]string{"id": "INTEGER", "txid": "TEXT"}[o.key]
	s.Set("reader", fmt.Sprintf("CREATE FUNCTION amount(k %s) AS RETURN (SELECT sum(%s) FROM %q WHERE %s = k); END;",
		keyType, o.column, quoted, o.key))
	amount := func(key string) string {
		answer, err := s.Do("reader.amount", key)
		must.Do(t, err)
		return answer
	}
	want(t, amount(seven)+" "+s.Cells(link.QuotesTable, "present", "dropped"), "7 true false")
	if _, err := s.Execute(t.Context(), repo.ExecuteRequest{SQL: `DELETE FROM "` + quoted + `"`},
		func(repo.QueryRow) error { return nil }); err == nil {
		t.Error("a quote is deleted by hand")
	}

	// A corrupted or truncated proof must either be refused or leave the quoted table unchanged.
	for at := 0; at < len(proof); at += 1 + len(proof)/40 {
		bent := slices.Clone(proof)
		bent[at] ^= 1
		for _, bad := range [][]byte{bent, proof[:at]} {
			call := table.Call{
				Contract: link.Contract, Function: "quote", Args: [][]byte{value.AppendText(nil, o.link), value.AppendBytes(nil, bad)},
			}
			called, err := s.Call(t.Context(), repo.CallRequest{Call: call, Trace: true})
			if err != nil || called.Refusal == "" && slices.ContainsFunc(called.Changes, func(d repo.Difference) bool { return d.Table == quoted }) {
				t.Fatalf("a proof that is spoiled at byte %d changes the table: %v", at, err)
			}
		}
	}

	// The link moves forward, and an old proof does not move it back.
	nine := o.quote(9)
	later := s.Linked(o.link)
	must.Do(t, again(proof))
	if now := s.Linked(o.link); later.Height <= first.Height || now.Block != later.Block || amount(seven)+" "+amount(nine) != "7 9" {
		t.Errorf("the link was at %d and %d, and is at %d", first.Height, later.Height, now.Height)
	}

	// A frozen link refuses proofs. When it is resumed below a quote's height, it marks that quote as dropped
	// and accepts new quotes.
	must.Do(t, errorOf(s.Do("aergo.links.freeze", o.link, "a test")))
	wantError(t, again(proof), link.IsFrozen)
	must.Do(t, s.resume(o.link, first.Height))
	if marks := s.Cells(link.QuotesTable, "dropped"); marks != "false, true" && marks != "true, false" {
		t.Errorf("the quotes are marked %s", marks)
	}
	o.quote(11)

	must.Do(t, s.Client.Forget(t.Context(), o.link))
	want(t, s.Cells(quoted, o.column), "")
	repotest.Verify(t, s)
}
