package oidc

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/server/people"
)

// claimSet is a JSON object of claims. Its values are of the types that encoding/json gives to any.
type claimSet = map[string]any

// findClaim returns the value of a claim, or nil. Dots in the name lead into objects, as in
// realm_access.roles. A member's own name may have dots too, as a URL has, so the longest name wins.
func findClaim(in claimSet, name string) any {
	if v := in[name]; v != nil {
		return v
	}
	for end := strings.LastIndexByte(name, '.'); end > 0; end = strings.LastIndexByte(name[:end], '.') {
		inner, _ := in[name[:end]].(claimSet)
		if inner == nil {
			continue
		}
		if v := findClaim(inner, name[end+1:]); v != nil {
			return v
		}
	}
	return nil
}

// addClaims adds the claims of more that to lacks, also inside objects.
func addClaims(to, more claimSet) {
	for name, v := range more {
		inner, isObject := to[name].(claimSet)
		moreInner, _ := v.(claimSet)
		if isObject {
			addClaims(inner, moreInner)
		} else if to[name] == nil {
			to[name] = v
		}
	}
}

// readGroups sets an account's groups from the claim with the given name. It guesses at no form that it does
// not know, since groups give rights.
func readGroups(a *people.Account, claims claimSet, name string) {
	isUnderstood := true
	switch groups := findClaim(claims, name).(type) {
	case nil:
		// Providers omit the claim for a user in no group. If it is only too long, they say so.
		elsewhere, _ := claims["_claim_names"].(claimSet)
		outer, _, _ := strings.Cut(name, ".")
		hasGroups := claims["hasgroups"] == any(true) || claims["hasgroups"] == any("true")
		a.GroupsUnknown = elsewhere[name] != nil || elsewhere[outer] != nil || hasGroups && name == "groups"
		if others := findLikelyGroups(claims, "", name); len(others) > 0 && !a.GroupsUnknown {
			a.GroupsProblem = fmt.Sprintf("there is no claim %s, but %.500s may have the groups", name, strings.Join(others, " or "))
		}
	case string:
		a.Groups = []string{groups}
	case []any:
		for _, g := range groups {
			text, ok := g.(string)
			if ok {
				a.Groups = append(a.Groups, text)
			}
			isUnderstood = isUnderstood && ok
		}
	case claimSet:
		a.Groups, isUnderstood = readGroupMap(groups)
	default:
		isUnderstood = false
	}

	if !isUnderstood {
		a.GroupsUnknown = len(a.Groups) == 0
		a.GroupsProblem = "the claim " + name + " is not a name, a list of names, or a map from names to true or to texts"
		if inner, ok := findClaim(claims, name).(claimSet); ok && len(findLikelyGroups(inner, "", name)) > 0 {
			a.GroupsProblem += fmt.Sprintf("; try %.500s", strings.Join(findLikelyGroups(inner, name+".", name), " or "))
		}
	}
}

// readGroupMap reads groups that are the names in a map: {"finance": true}, or with texts about each, as in
// Zitadel's {"finance": {"ORGANISATION": "DOMAIN"}}. Keycloak's {"roles": [...]} is no group called roles.
func readGroupMap(groups claimSet) (names []string, ok bool) {
	isNoText := func(v any) bool { _, ok := v.(string); return !ok }
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		about, isObject := groups[name].(claimSet)
		isMember, isBool := groups[name].(bool)
		if !isBool && (!isObject || slices.ContainsFunc(slices.Collect(maps.Values(about)), isNoText)) {
			return nil, false
		}
		if isMember || isObject {
			names = append(names, name)
		}
	}
	return names, true
}

// findLikelyGroups returns the names, each after prefix, of the claims that look as if they held groups, or
// that lie on the way to the claim wanted but are no objects.
func findLikelyGroups(in claimSet, prefix, wanted string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(in)) {
		lower := strings.ToLower(name)
		inner, isObject := in[name].(claimSet)
		list, isList := in[name].([]any)
		switch {
		case in[name] == nil || isList && len(list) == 0 || isObject && len(inner) == 0 || name == "_claim_names":
		case (isList || isObject) && (strings.HasSuffix(lower, "groups") || strings.HasSuffix(lower, "roles")):
			names = append(names, prefix+name)
		case isObject:
			names = append(names, findLikelyGroups(inner, prefix+name+".", wanted)...)
		case strings.HasPrefix(wanted, prefix+name+"."):
			names = append(names, prefix+name)
		}
	}
	return names
}
