package stored

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/editions"
)

// NewRules returns the fields of editions.Rules in which an edition differs from the edition before.
func NewRules(edition uint64) (names []string) {
	before, now := reflect.ValueOf(editions.Of(edition-1)), reflect.ValueOf(editions.Of(edition))
	for _, f := range reflect.VisibleFields(now.Type()) {
		if !f.Anonymous && now.FieldByIndex(f.Index).Bool() != before.FieldByIndex(f.Index).Bool() {
			names = append(names, f.Name)
		}
	}
	return names
}

// RequireInvalidWithout checks the repositories of an archive that are named after rules of an edition, as in
// "RivalRows" or "SeatedVoters+SystemCalls". Each must have an invalid block when one of these rules alone is
// switched off. It returns the rules that it has checked.
//
// rules must point to the edition's row in the table of package editions. The change affects the whole
// process, so the test must not run in parallel with others.
func RequireInvalidWithout(t *testing.T, archive string, rules *editions.Rules) []string {
	return forEachRule(t, archive, func(t *testing.T, rule string, folder billy.Filesystem) {
		switchOff(t, rules, rule)
		if err := verify(t, folder); !errors.Is(err, branch.ErrInvalid) {
			t.Errorf("without the rule: %v, want an invalid block", err)
		}
	})
}

// RequireInvalidWith is like RequireInvalidWithout for repositories that were made without their rule. Each
// must have an invalid block, and none when that rule alone is switched off.
func RequireInvalidWith(t *testing.T, archive string, rules *editions.Rules) []string {
	return forEachRule(t, archive, func(t *testing.T, rule string, folder billy.Filesystem) {
		if err := verify(t, folder); !errors.Is(err, branch.ErrInvalid) {
			t.Errorf("with the rule: %v, want an invalid block", err)
		}
		switchOff(t, rules, rule)
		must.Do(t, verify(t, folder))
	})
}

// RequireFaults checks the repositories of an archive that are named after a fault and a case, as in
// "order-hold+twice". Each must have a block with that fault. It returns the number of these repositories.
func RequireFaults(t *testing.T, archive string) (checked int) {
	folders := unpack(t, archive)
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		fault, _, hasCase := strings.Cut(name, "+")
		if !hasCase {
			continue
		}
		if err := verify(t, folders[name]); branch.FaultOf(err) != branch.Fault(fault) {
			t.Errorf("%s: %v, want the fault %s", name, err, fault)
		}
		checked++
	}
	return checked
}

// forEachRule runs check for each rule in the name of a folder, and returns these rules.
func forEachRule(t *testing.T, archive string, check func(t *testing.T, rule string, folder billy.Filesystem)) (checked []string) {
	folders := unpack(t, archive)
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		for rule := range strings.SplitSeq(name, "+") {
			if _, isRule := reflect.TypeFor[editions.Rules]().FieldByName(rule); isRule {
				t.Run(rule, func(t *testing.T) { check(t, rule, folders[name]) })
				checked = append(checked, rule)
			}
		}
	}
	return checked
}

// switchOff removes a rule from an edition until the test ends.
func switchOff(t *testing.T, rules *editions.Rules, rule string) {
	field := reflect.ValueOf(rules).Elem().FieldByName(rule)
	field.SetBool(false)
	t.Cleanup(func() { field.SetBool(true) })
}

// verify opens the repository anew, because an open repository caches results that depend on the rules.
func verify(t *testing.T, folder billy.Filesystem) error {
	r, err := repo.Open(folder, repotest.Options(t))
	must.Do(t, err)
	defer func() { must.Do(t, r.Close()) }()

	_, err = r.Verify(t.Context(), repo.VerifyRequest{All: true})
	return err
}
