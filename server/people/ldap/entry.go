package ldap

import (
	"cmp"
	"encoding/hex"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	client "github.com/go-ldap/ldap/v3"

	"aergo/server/people"
)

// attributes returns the attributes that this file reads. Most are sent only if they are asked for by name.
func (s Server) attributes() []string {
	return []string{
		s.NameAttribute, "mail", "entryUUID", "objectGUID", "nsUniqueId", "ipaUniqueID", "createTimestamp",
		"userAccountControl", "msDS-User-Account-Control-Computed", "accountExpires", "lockoutTime", // Active Directory
		"nsAccountLock", "krbPrincipalExpiration", // 389 Directory Server and FreeIPA
		"pwdAccountLockedTime", "pwdFailureTime", "pwdEndTime", "shadowExpire", // OpenLDAP
	}
}

// accountOf identifies an entry by its UUID, or else by a stamp and its DN. The stamp tells it from a later
// entry with the same DN.
func (s Server) accountOf(person *client.Entry) people.Account {
	get := person.GetEqualFoldAttributeValue
	a := people.Account{ID: AccountPrefix + person.DN, Name: get(s.NameAttribute), Email: get("mail")}
	uuid := cmp.Or(get("entryUUID"), hex.EncodeToString(person.GetEqualFoldRawAttributeValue("objectGUID")))
	stamp := cmp.Or(get("nsUniqueId"), get("ipaUniqueID"), get("createTimestamp"))
	if uuid != "" {
		a.ID = AccountPrefix + uuid
	} else if stamp != "" {
		a.ID, a.FormerID = AccountPrefix+url.QueryEscape(stamp)+" "+person.DN, a.ID
	}
	return a
}

func numberOf(person *client.Entry, attribute string) int64 {
	n, _ := strconv.ParseInt(person.GetEqualFoldAttributeValue(attribute), 10, 64)
	return n
}

// hasEnded reports whether an account is disabled or has expired.
func hasEnded(person *client.Entry, now time.Time) bool {
	const (
		disabledFlag     = 2
		secondsSince1601 = 11_644_473_600 // until 1970
		lockedForGood    = "000001010000Z"
	)
	get := person.GetEqualFoldAttributeValue
	isPast := func(attribute string) bool {
		end, err := time.Parse("20060102150405Z0700", get(attribute))
		return err == nil && !end.After(now)
	}
	ticks, days := numberOf(person, "accountExpires"), numberOf(person, "shadowExpire")

	return numberOf(person, "userAccountControl")&disabledFlag != 0 || strings.EqualFold(get("nsAccountLock"), "true") ||
		get("pwdAccountLockedTime") == lockedForGood || isPast("krbPrincipalExpiration") || isPast("pwdEndTime") ||
		ticks > 0 && ticks/1e7-secondsSince1601 <= now.Unix() || days > 0 && days <= now.Unix()/(24*60*60)
}

// isLockedOut reports whether an account is locked at the server. The time of a lockout stays in the
// entry until the next sign-in, so Active Directory's computed flag comes first.
//
// OpenLDAP has no such flag, and an entry does not say how long a lockout lasts. So a lock that bears the
// time of a wrong password does not count there, while one that an administrator has set does.
func isLockedOut(person *client.Entry) bool {
	const computed, lockoutFlag = "msDS-User-Account-Control-Computed", 0x10
	if person.GetEqualFoldAttributeValue(computed) != "" {
		return numberOf(person, computed)&lockoutFlag != 0
	}

	locked := strings.TrimSuffix(person.GetEqualFoldAttributeValue("pwdAccountLockedTime"), "Z")
	isCause := func(failure string) bool { return strings.HasPrefix(failure, locked) } // a failure has microseconds too
	return numberOf(person, "lockoutTime") > 0 || numberOf(person, "userAccountControl")&lockoutFlag != 0 ||
		locked != "" && !slices.ContainsFunc(person.GetEqualFoldAttributeValues("pwdFailureTime"), isCause)
}
