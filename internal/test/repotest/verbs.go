package repotest

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/value"
)

// Lines returns operations as the API reads them.
func Lines(lines ...string) io.Reader { return strings.NewReader(strings.Join(lines, "\n")) }

// PutLine returns the operation that sets field n of a row of table t.
func PutLine(key string, n int) string {
	return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"n":%d}}`, key, n)
}

// Apply prepares operations.
func Apply(t testing.TB, r repo.API, lines ...string) repo.PendingSummary {
	t.Helper()
	p, err := r.ApplyLines(t.Context(), Lines(lines...))
	must.Do(t, err)
	return p
}

// Commit signs what is prepared.
func Commit(t testing.TB, r repo.API, message string) repo.CommitResult {
	t.Helper()
	c, err := r.Commit(t.Context(), repo.CommitRequest{Message: message})
	must.Do(t, err)
	return c
}

// Put sets a field of a row of table t in a block of its own, which it returns.
func Put(t testing.TB, r repo.API, key, field string, n int) object.Hash {
	t.Helper()
	Apply(t, r, fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{%q:%d}}`, key, field, n))
	return Commit(t, r, fmt.Sprintf("%s.%s = %d", key, field, n)).Block
}

// Field returns a field of a row in JSON, "" if the row or the field is not there.
func Field(t testing.TB, r repo.API, table, key, name string) string {
	t.Helper()
	row, err := r.Get(t.Context(), table, key, "")
	if err != nil {
		return ""
	}
	for _, f := range row.Fields {
		if f.Name == name {
			return string(value.AppendJSON(nil, f.Enc))
		}
	}
	return ""
}

// WantField fails the test unless a field of a row of table t is as wanted, in JSON.
func WantField(t testing.TB, r repo.API, key, name, want string) {
	t.Helper()
	if got := Field(t, r, "t", key, name); got != want {
		t.Errorf("%s.%s is %q, want %q", key, name, got, want)
	}
}

// Checkout goes to a branch.
func Checkout(t testing.TB, r repo.API, name ref.Name) {
	t.Helper()
	_, err := r.Checkout(t.Context(), name)
	must.Do(t, err)
}

// CheckoutNew makes a branch of what is checked out, and goes there.
func CheckoutNew(t testing.TB, r repo.API, name ref.Name) {
	t.Helper()
	_, err := r.CheckoutNew(t.Context(), name, "")
	must.Do(t, err)
}

// Head returns the newest block of what is checked out.
func Head(t testing.TB, r repo.API) object.Hash {
	t.Helper()
	s, err := r.Status(t.Context())
	must.Do(t, err)
	return s.Head
}

// Verify executes every block again to which what is checked out leads.
func Verify(t testing.TB, r repo.API) {
	t.Helper()
	_, err := r.Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)
}

// Sound executes every block again, and fails the test if a check finds a fault.
func Sound(t testing.TB, r repo.API) repo.VerifyResult {
	t.Helper()
	v, err := r.Verify(t.Context(), repo.VerifyRequest{All: true})
	must.Do(t, err)
	f, err := r.Fsck(t.Context())
	must.Do(t, err)
	if len(f.Problems) > 0 {
		t.Errorf("fsck: %+v", f.Problems)
	}
	return v
}
