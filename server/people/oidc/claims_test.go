package oidc

import (
	"encoding/json"
	"strings"
	"testing"

	"aergo/server/people"
)

func TestGroupsAreReadOrReported(t *testing.T) {
	const zitadel = "urn:zitadel:iam:org:project:roles"
	for _, test := range []struct {
		name, claims, userInfo string
		groups, problem        string
		isUnknown              bool
	}{
		{name: "groups", claims: `{"groups":["a","b"]}`, groups: "a b"},
		{name: "hd", claims: `{"hd":"example.org"}`, groups: "example.org"},
		{name: "groups", claims: `{"name":"ben","amr":["pwd"],"roles":[]}`},
		{name: zitadel, claims: `{"` + zitadel + `":{"b":{"1":"x.example.org"},"a":{}}}`, groups: "a b"},
		{name: "groups", claims: `{"groups":{"a":true,"b":false}}`, groups: "a"},
		{name: "groups", claims: `{"groups":{}}`},
		{name: "realm_access.roles", claims: `{"realm_access":{"roles":["a"]}}`, groups: "a"},
		{name: "realm_access.roles", claims: `{"realm_access":{}}`},
		{name: "a.b", claims: `{"a.b":["flat"],"a":{"b":["nested"]}}`, groups: "flat"},
		{name: "https://example.org/groups", claims: `{"https://example.org/groups":["a"]}`, groups: "a"},
		{name: "https://example.org/app.roles", claims: `{"https://example.org/app":{"roles":["a"]}}`, groups: "a"},
		{
			name: "resource_access.tables.example.org.roles", claims: `{"resource_access":{"account":{"roles":["x"]}}}`,
			userInfo: `{"resource_access":{"tables.example.org":{"roles":["a"]}}}`, groups: "a",
		},
		{name: "groups", claims: `{"realm_access":{"roles":["a"]}}`, problem: "realm_access.roles may have"},
		{name: "groups", claims: `{"` + zitadel + `":{"a":{}}}`, problem: zitadel + " may have"},
		{name: "access.teams", claims: `{"access":["a"]}`, problem: "but access may have"},
		{name: "realm_access", claims: `{"realm_access":{"roles":["a"]}}`, problem: "try realm_access.roles", isUnknown: true},
		{name: "clients", claims: `{"clients":{"aergo":{"roles":["a"]}}}`, problem: "try clients.aergo.roles", isUnknown: true},
		{name: "groups", claims: `{"groups":{"7":"a"}}`, problem: "is not a name", isUnknown: true},
		{name: "groups", claims: `{"groups":[{"name":"a"}]}`, problem: "is not a name", isUnknown: true},
		{name: "groups", claims: `{"groups":["a",7]}`, groups: "a", problem: "is not a name"},
		{name: "groups", claims: `{"groups":7}`, problem: "is not a name", isUnknown: true},
		{name: "access.roles", claims: `{"_claim_names":{"access":"src1"}}`, isUnknown: true},
	} {
		var claims, more claimSet
		if err := json.Unmarshal([]byte(test.claims), &claims); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(test.userInfo), &more); err != nil && test.userInfo != "" {
			t.Fatal(err)
		}
		addClaims(claims, more)

		var a people.Account
		readGroups(&a, claims, test.name)
		isReported := strings.Contains(a.GroupsProblem, test.problem) && (test.problem == "") == (a.GroupsProblem == "")
		if strings.Join(a.Groups, " ") != test.groups || a.GroupsUnknown != test.isUnknown || !isReported {
			t.Errorf("%s of %s gives %+v", test.name, test.claims, a)
		}
	}
}
