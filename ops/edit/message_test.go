package edit_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// Every operation must refuse a message that is too long or is not valid UTF-8. A signed record with such a
// message could not be decoded, so its block would be permanently invalid.
func TestOperationsRefuseInvalidMessages(t *testing.T) {
	ctx, r := t.Context(), repotest.New(t)
	repotest.Put(t, r, "a", "n", 1)
	repotest.CheckoutNew(t, r, "side")
	repotest.Put(t, r, "b", "n", 1)
	repotest.Checkout(t, r, "master")
	head := repotest.Put(t, r, "c", "n", 1)

	for message, want := range map[string]error{
		strings.Repeat("x", object.MaxMessageBytes+1): repo.ErrTooLarge,
		"caf\xe9": value.ErrSyntax,
	} {
		check := func(_ any, err error) {
			t.Helper()
			if !errors.Is(err, want) || repotest.Head(t, r) != head {
				t.Fatalf("a message of %d bytes: %v, want %v and no block", len(message), err, want)
			}
		}
		check(r.Commit(ctx, repo.CommitRequest{Message: message, AllowEmpty: true}))
		check(r.Merge(ctx, repo.MergeRequest{Source: "side", Message: message}))
		check(r.CherryPick(ctx, "side", message))
		check(r.Revert(ctx, "HEAD", message))
		check(r.CreateTag(ctx, "v1", "HEAD", message))
	}

	_, err := r.Merge(ctx, repo.MergeRequest{Source: "side", Message: strings.Repeat("é", object.MaxMessageBytes/2)})
	must.Do(t, err)
	repotest.Verify(t, r)
}
