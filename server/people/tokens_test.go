package people

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/key"
)

func isValid(t *testing.T, b *Registry, made Result) bool {
	t.Helper()
	p, err := b.ByToken(made.Secret)
	must.Do(t, err)
	return p != nil
}

func TestDerivedCredentialsEndWithTheirToken(t *testing.T) {
	t.Parallel()
	b := Open(t.TempDir(), Options{})
	do(t, b, Request{Verb: Add, Person: "ben", Teams: []string{Admins}})
	do(t, b, Request{Verb: Add, Person: "job"})
	first := do(t, b, Request{Verb: AddToken, Person: "ben", Days: 1})
	child := do(t, b, Request{Verb: AddToken, Person: "ben", Days: 9, WithToken: first.Secret})
	jobs := do(t, b, Request{Verb: AddToken, Person: "job", WithToken: child.Secret})
	do(t, b, Request{Verb: AddKey, Person: "ben", Key: NewKeyProof("ben", machineKey(1)), WithToken: child.Secret})
	if !jobs.Until.Equal(first.Until) || !isValid(t, b, jobs) {
		t.Errorf("a token until %v has made one until %v", first.Until, jobs.Until)
	}
	if _, err := b.Do(t.Context(), "ben", Request{Verb: AddToken, Person: "ben", WithToken: "other"}); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("error is %v", err)
	}

	do(t, b, Request{Verb: Leave, Person: "ben", Teams: []string{Admins}})
	if isValid(t, b, jobs) || !isValid(t, b, child) {
		t.Error("a token outranks its parent")
	}
	do(t, b, Request{Verb: RemoveToken, Person: "ben", Token: first.Token})
	if isValid(t, b, child) || mustFind(t, b, "ben").Has(machineKey(1).Public()) {
		t.Error("a token or a key outlives its parent")
	}
}

func TestTokensHaveAMaximumAge(t *testing.T) {
	t.Parallel()
	root, now := t.TempDir(), time.Now()
	opts := Options{Clock: func() time.Time { return now }}
	b := Open(root, opts)
	must.Do(t, b.LimitTokens(0))
	do(t, b, Request{Verb: Add, Person: "ben"})
	old := do(t, b, Request{Verb: AddToken, Person: "ben"})

	now = now.AddDate(5, 0, 0)
	must.Do(t, b.LimitTokens(30))
	young := do(t, Open(root, opts), Request{Verb: AddToken, Person: "ben", Days: 90})
	if !isValid(t, b, old) || young.Until.After(now.AddDate(0, 0, 31)) {
		t.Errorf("a new limit ends an old token at once, or a new one lasts until %v", young.Until)
	}
	now = now.AddDate(0, 0, 31)
	if isValid(t, b, old) || isValid(t, b, young) {
		t.Error("a token is older than the limit")
	}
}

func TestOnlyRevocationsUseTheReserve(t *testing.T) {
	t.Parallel()
	b := Open(t.TempDir(), Options{})
	do(t, b, Request{Verb: Add, Person: "ben"})
	b.allocate = func(*os.File, int64, int64) error { return syscall.ENOSPC }

	if _, err := b.Do(t.Context(), "ada", Request{Verb: AddToken, Person: "ben"}); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("error is %v", err)
	}
	do(t, b, Request{Verb: Revoke, Person: "ben"})
}

func TestTheKeyOfATokenEndsWithIt(t *testing.T) {
	t.Parallel()
	root, now := t.TempDir(), time.Now()
	b := Open(root, Options{Clock: func() time.Time { return now }})
	do(t, b, Request{Verb: Add, Person: "job"})
	enroll := func(days int) (Result, key.Public) {
		made := do(t, b, Request{Verb: AddToken, Person: "job", Days: days})
		k, err := b.EnrollToken(t.Context(), mustFind(t, b, "job"), made.Secret)
		must.Do(t, err)
		return made, k
	}
	_, expiring := enroll(1)
	removed, removedKey := enroll(9)
	detached, detachedKey := enroll(9)
	_, lasting := enroll(9)
	for n := range MaxMachines { // the keys of tokens leave room for all
		do(t, b, Request{Verb: AddKey, Person: "job", Key: NewKeyProof("job", machineKey(n))})
	}

	do(t, b, Request{Verb: RemoveToken, Person: "job", Token: removed.Token})
	do(t, b, Request{Verb: RemoveKey, Person: "job", Key: detachedKey.String()})
	_, err := b.EnrollToken(t.Context(), mustFind(t, b, "job"), detached.Secret)
	must.Do(t, err)
	now = now.AddDate(0, 0, 1)
	must.Do(t, b.RemoveOrphans(t.Context()))

	p := mustFind(t, b, "job")
	if p.Has(expiring) || p.Has(removedKey) || p.Has(detachedKey) || !p.Has(lasting) {
		t.Errorf("the keys are %v", p.Machines)
	}
	if !slices.Equal(p.LastKeys, []key.Public{removedKey, expiring}) {
		t.Errorf("the keys that wait for their proposals are %v", p.LastKeys)
	}
	if got := b.TokenOfKey(removedKey); got != (Parent{"job", removed.Token}) {
		t.Errorf("the audit would take the key for that of %v", got)
	}
}

func TestATokenNeverStandsForAnotherPersonsKey(t *testing.T) {
	t.Parallel()
	b := Open(t.TempDir(), Options{})
	do(t, b, Request{Verb: Add, Person: "ben"})
	do(t, b, Request{Verb: Add, Person: "job"})
	made := do(t, b, Request{Verb: AddToken, Person: "job"})
	private, err := key.OfToken(made.Secret)
	must.Do(t, err)
	do(t, b, Request{Verb: AddKey, Person: "ben", Key: NewKeyProof("ben", private)})

	if _, err := b.EnrollToken(t.Context(), mustFind(t, b, "job"), made.Secret); !errors.Is(err, directory.ErrKeyTaken) {
		t.Errorf("error is %v", err)
	}
}
