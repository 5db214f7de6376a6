package repo

import (
	"testing"

	"aergo/branch"
)

// WrapRuntime replaces the runtime of r with the result of wrap, so that a test can inject bugs into
// execution.
func WrapRuntime(t testing.TB, r *Repo, wrap func(branch.Runtime) branch.Runtime) {
	t.Helper()
	l, err := r.in.Ledger(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l.Runtime = wrap(l.Runtime)
}
