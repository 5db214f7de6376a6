package approval_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/branch/approval"
	"aergo/consensus/directory"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

func keyOf(name string) key.Private { return key.FromSeed(object.Sum([]byte(name))) }

// sampleDirectory returns a Directory that ada owns. Anyone may read, ben and cleo may write, fay and gus
// have the role finance, and eve's validity ends at 1000.
func sampleDirectory(t *testing.T) *directory.Directory {
	t.Helper()
	ada := object.Identity{Name: "ada", Key: keyOf("ada").Public()}
	d := &directory.Directory{Founder: ada, Owner: ada}

	var changes []directory.Change
	finance := []string{"finance"}
	for _, who := range []directory.Identity{
		{Name: "ben"}, {Name: "cleo"}, {Name: "dan"}, {Name: "eve", Until: 1000}, {Name: "fay", Roles: finance}, {Name: "gus", Roles: finance},
		{Name: "job", Roles: []string{"finance", directory.HolderPrefix + "ben"}},
	} {
		who.Kind, who.Key = directory.Client, keyOf(who.Name).Public()
		changes = append(changes, directory.Change{Add: &who})
	}
	for who, may := range map[string]directory.Permission{
		directory.Anyone: directory.Read, "ben": directory.Write, "cleo": directory.Write, "eve": directory.Write,
	} {
		changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: who, Pattern: "*", May: may}})
	}
	specs, err := d.Specs(changes...)
	must.Do(t, err)

	d.View, err = directory.ReadView(t.Context(), stateOf(t, slices.Concat(specs...)))
	must.Do(t, err)
	return d
}

// stateOf returns a state with the rows that specs put.
func stateOf(t *testing.T, specs []table.Spec) state.Tree {
	t.Helper()
	var edits []state.Edit
	for _, s := range specs {
		k, err := rowkey.Row(s.Table, s.Key...)
		must.Do(t, err)
		slices.SortFunc(s.Fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
		row, err := table.AppendRow(nil, s.Fields)
		must.Do(t, err)
		edits = append(edits, state.Edit{Key: k, Value: row})
	}
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })

	w, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	empty, err := state.WriteEmpty(w)
	must.Do(t, err)
	tree, err := state.New(w, empty).Update(t.Context(), w, edits, 1)
	must.Do(t, err)
	return tree
}

func TestTallyCountsOnlyEligibleApprovers(t *testing.T) {
	d, finance := sampleDirectory(t), []string{directory.RolePrefix + "finance"}
	for _, c := range []struct {
		name, author, approvers string
		needed                  uint64
		from                    []string
		want                    string
		isMet                   bool
	}{
		{"a writer and the owner", "ben", "cleo ada", 2, nil, "2 of 2 approvals", true},
		{"each person once", "ben", "cleo cleo", 2, nil, "1 of 2 approvals", false},
		{"not who can sign as the author", "job", "ben", 1, nil, "0 of 1 approval", false},
		{"not the author's program", "ben", "job", 1, finance, "0 of 1 approval, waiting for @finance", false},
		{"a person and their program once", "cleo", "ben job", 2, finance, "1 of 2 approvals", false},
		{"not the author", "ben", "ben", 1, nil, "0 of 1 approval", false},
		{"not a reader, a stranger or who has left", "ben", "dan mallory eve", 1, nil, "0 of 1 approval", false},
		{"a reader whom the rule asks for", "ben", "fay", 1, finance, "1 of 1 approval", true},
		{"nobody in their place", "ben", "cleo ada", 1, finance, "2 of 1 approval, waiting for @finance", false},
		{"an unknown author could be the approver", "mallory", "cleo", 1, nil, "1 of 2 approvals", false},
		{"or the one of the role", "mallory", "cleo fay", 1, finance, "2 of 2 approvals, waiting for @finance", false},
		{"but not both of them", "mallory", "fay gus", 1, finance, "2 of 2 approvals", true},
	} {
		rule := directory.Protection{Branch: "master", Approvals: c.needed, From: c.from}
		tally := approval.NewTally(d, rule, 2000, []directory.Key{keyOf(c.author).Public()})
		for name := range strings.FieldsSeq(c.approvers) {
			tally.Add(keyOf(name).Public())
		}
		if tally.String() != c.want || tally.Met() != c.isMet {
			t.Errorf("%s: %s, met: %v; want %s, %v", c.name, tally, tally.Met(), c.want, c.isMet)
		}
	}
}

func TestAnApprovalIsOfOneHeadForOneBranch(t *testing.T) {
	one, two, three, other := object.Hash{1}, object.Hash{2}, object.Hash{3}, object.Hash{4}
	subject, keys := approval.Subject{Lineage: one, Branch: two, Head: three}, key.NewCache(1)
	signed := []approval.Approval{subject.Sign(keyOf("ben"))}

	carried, err := approval.Of(&object.Order{Extensions: approval.Extensions(signed)})
	if err != nil || !slices.Equal(carried, signed) {
		t.Fatalf("an order carries %v, %v", carried, err)
	}
	must.Do(t, subject.Verify(keys, carried[0]))

	for _, s := range []approval.Subject{
		{Lineage: other, Branch: two, Head: three},
		{Lineage: one, Branch: other, Head: three},
		{Lineage: one, Branch: two, Head: other},
	} {
		if err := s.Verify(keys, carried[0]); !errors.Is(err, key.ErrBadSignature) {
			t.Errorf("for %v: %v", s, err)
		}
	}
}

func TestAnOrderCarriesAtMost64Approvals(t *testing.T) {
	for n, want := range map[int]error{0: nil, 64: nil, 65: object.ErrMalformed} {
		order := &object.Order{Extensions: approval.Extensions(make([]approval.Approval, n))}
		if _, err := approval.Of(order); !errors.Is(err, want) {
			t.Errorf("%d approvals: %v, want %v", n, err, want)
		}
	}
}
