package ldap

import (
	"errors"
	"strings"
	"testing"
	"time"

	client "github.com/go-ldap/ldap/v3"

	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/server/people"
)

func entryWith(attributes string) *client.Entry {
	all := map[string][]string{"uid": {"sam"}}
	for _, each := range strings.Fields(attributes) {
		name, value, _ := strings.Cut(each, "=")
		all[name] = []string{value}
	}
	return client.NewEntry("uid=sam,dc=x", all)
}

func TestExpiredAndLockedEntriesAreRecognized(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for want, entries := range map[bool][]string{
		true: {
			"userAccountControl=514", "accountExpires=133000000000000000", "shadowExpire=1", "nsAccountLock=TRUE",
			"krbPrincipalExpiration=20250101000000Z", "pwdEndTime=20250101000000.5+0100", "pwdAccountLockedTime=000001010000Z",
			"pwdAccountLockedTime=20251231000000Z", "lockoutTime=5", "msDS-User-Account-Control-Computed=16",
			"pwdAccountLockedTime=20251231000000Z pwdFailureTime=20251230101500.000123Z",
			"pwdAccountLockedTime=000001010000Z pwdFailureTime=20251230101500.000123Z",
		},
		false: {
			"userAccountControl=512", "accountExpires=0", "accountExpires=9223372036854775807", "shadowExpire=-1", "shadowExpire=99999",
			"pwdEndTime=20270101000000Z", "lockoutTime=0", "lockoutTime=5 msDS-User-Account-Control-Computed=0",
			"pwdAccountLockedTime=20251230101500Z pwdFailureTime=20251230101500.000123Z",
			"pwdAccountLockedTime=20251230101500Z pwdFailureTime=20251230101500Z",
		},
	} {
		for _, text := range entries {
			if e := entryWith(text); (hasEnded(e, now) || isLockedOut(e)) != want {
				t.Errorf("%s: want %v", text, want)
			}
		}
	}
}

func TestAReusedDNIsAnotherAccount(t *testing.T) {
	registry := people.Open(t.TempDir(), people.Options{})
	admit := func(attributes string) error {
		_, err := registry.Admit(t.Context(), Server{NameAttribute: "uid"}.accountOf(entryWith(attributes)))
		return err
	}
	must.Do(t, admit("")) // as earlier releases knew the account
	must.Do(t, admit("nsUniqueId=first"))
	must.Do(t, admit("nsUniqueId=first"))
	if err := admit("nsUniqueId=second"); !errors.Is(err, repo.ErrNotPermitted) {
		t.Errorf("the second sam: %v", err)
	}
}
