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

// Lines joins lines of operations into a reader, as the API takes them.
func Lines(lines ...string) io.Reader { return strings.NewReader(strings.Join(lines, "\n")) }

// PutLine returns the operation that sets field n of a row of table t.
func PutLine(key string, n int) string {
	return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"n":%d}}`, key, n)
}

// Apply applies the operations in lines as uncommitted changes.
func Apply(t testing.TB, r repo.API, lines ...string) repo.PendingSummary {
	t.Helper()
	p, err := r.ApplyLines(t.Context(), Lines(lines...))
	must.Do(t, err)
	return p
}

// Commit commits the uncommitted changes.
func Commit(t testing.TB, r repo.API, message string) repo.CommitResult {
	t.Helper()
	c, err := r.Commit(t.Context(), repo.CommitRequest{Message: message})
	must.Do(t, err)
	return c
}

// Put sets a field of a row of table t, commits the change, and returns the new block's hash.
func Put(t testing.TB, r repo.API, key, field string, n int) object.Hash {
	t.Helper()
	Apply(t, r, fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{%q:%d}}`, key, field, n))
	return Commit(t, r, fmt.Sprintf("%s.%s = %d", key, field, n)).Block
}

// Field returns a field of a row as JSON, or "" if the row or the field does not exist.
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

// WantField fails the test unless the named field of a row of table t, as JSON, equals want.
func WantField(t testing.TB, r repo.API, key, name, want string) {
	t.Helper()
	if got := Field(t, r, "t", key, name); got != want {
		t.Errorf("%s.%s is %q, want %q", key, name, got, want)
	}
}

// Checkout checks out the named branch.
func Checkout(t testing.TB, r repo.API, name ref.Name) {
	t.Helper()
	_, err := r.Checkout(t.Context(), name)
	must.Do(t, err)
}

// CheckoutNew creates a branch at the current head, and checks it out.
func CheckoutNew(t testing.TB, r repo.API, name ref.Name) {
	t.Helper()
	_, err := r.CheckoutNew(t.Context(), name, "")
	must.Do(t, err)
}

// Head returns the head of the checked-out branch.
func Head(t testing.TB, r repo.API) object.Hash {
	t.Helper()
	s, err := r.Status(t.Context())
	must.Do(t, err)
	return s.Head
}

// Verify re-executes every block in the history of the checked-out branch, and ends the test on a failure.
func Verify(t testing.TB, r repo.API) {
	t.Helper()
	_, err := r.Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)
}

// Sound re-executes the blocks of all branches and runs fsck. It fails the test if either finds a problem.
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
