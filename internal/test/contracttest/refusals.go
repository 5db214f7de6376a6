package contracttest

import (
	"errors"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
)

// Refusals checks that act succeeds on a fixture from setUp, and returns a function that tests variations.
// Each call of that function makes a new fixture, changes one thing in it, and runs act. It expects a refusal
// that contains want, or success if want is empty.
func Refusals[F any](t *testing.T, setUp func(*testing.T) F, act func(F) error) func(name, want string, change func(F)) {
	check := func(name, want string, change func(F)) {
		t.Helper()
		t.Run(name, func(t *testing.T) {
			t.Helper()
			f := setUp(t)
			change(f)
			Expect(t, act(f), want)
		})
	}
	check("valid", "", func(F) {})
	return check
}

// Expect fails the test unless err is a refusal that contains want. If want is empty, err must be nil.
func Expect(t *testing.T, err error, want string) {
	t.Helper()
	refusal, isRefusal := errors.AsType[*lang.Refusal](err)
	switch {
	case want == "" && err != nil:
		t.Errorf("got %v, want success", err)
	case want != "" && (!isRefusal || !strings.Contains(refusal.Words, want)):
		t.Errorf("got %v, want a refusal with %q", err, want)
	}
}

// Equal fails the test unless got equals want.
func Equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %v, want %v", what, got, want)
	}
}

// Kind is a link.Kind for which every proof shows the same facts.
type Kind struct {
	Facts   link.Facts
	Failure error // if set, CheckTrust and Check return this error
}

// CheckTrust implements link.Kind.
func (k *Kind) CheckTrust(*builtin.Call, *link.Link) error { return k.Failure }

// Table implements link.Kind.
func (k *Kind) Table([]byte) *lang.Table { return k.Facts.Table }

// Check implements link.Kind.
func (k *Kind) Check(*builtin.Call, *link.Link, []byte) (*link.Facts, error) {
	facts := k.Facts
	return &facts, k.Failure
}

// Show sets k.Facts, the data that a proof shows of the other ledger, to a single row of a built-in table. If
// row is nil, the facts say that there is no row with this key.
func (k *Kind) Show(table string, row link.Record, key ...any) {
	k.Facts.IsBuiltIn = true
	k.Facts.Table = &lang.Table{Name: table, Key: []string{"id"}, Columns: link.Columns("id text")}
	k.Facts.Rows = []link.Row{{Key: values(key), Values: row}}
}
