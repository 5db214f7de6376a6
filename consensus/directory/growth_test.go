package directory

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// withRows returns a tree with some rows set. A row without fields is deleted.
func withRows(t *testing.T, tree state.Tree, rows ...sampleRow) state.Tree {
	for _, r := range rows {
		parts, data := r.encode(t)
		k, err := rowkey.Row(r.table, parts...)
		must.Do(t, err)
		tree, err = tree.Update(t.Context(), tree.Reader().(*state.Overlay), []state.Edit{{Key: k, Value: data, Delete: r.fields == nil}}, 1)
		must.Do(t, err)
	}
	return tree
}

func emptyTree(t *testing.T) state.Tree {
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	return state.New(nodes, root)
}

// personRows returns the identity, the key and a grant of the person with a number.
func personRows(i int) []sampleRow {
	name := fmt.Sprint("p", i)
	k := object.Sum([]byte(name))
	return []sampleRow{
		{tableIdentities, []any{name}, map[string]any{fieldKind: "client", fieldKey: k[:]}},
		{tableKeys, []any{k[:]}, map[string]any{fieldIdentity: name, fieldState: "current"}},
		{tableGrants, []any{name, "*"}, map[string]any{fieldMay: "read"}},
	}
}

func TestViewAfterAgreesWithReadView(t *testing.T) {
	draw := rand.New(rand.NewPCG(random.Seed(t), 0))
	tree, d, valid := emptyTree(t), &Directory{}, 0
	for round := range 600 {
		rows := personRows(draw.IntN(12))
		identity, public, grant := rows[0], rows[1], rows[2].withKey(rows[2].key[0], []string{"*", "a", "a*", "b"}[draw.IntN(4)])
		rows = [][]sampleRow{
			rows, rows, {grant}, {grant.with(fieldMay, "write")}, {grant.with(fieldMay, "all")}, {{table: tableGrants, key: grant.key}},
			{identity.with(fieldRoles, []string{"staff"})}, {public.with(fieldState, "revoked")}, {{table: tableKeys, key: public.key}},
			{{table: tableKeys, key: public.key}, {table: tableIdentities, key: identity.key}},
			{{tableSettings, []any{CallSteps}, map[string]any{fieldValue: 1 + draw.IntN(3)}}},
			{{table: tableSettings, key: []any{CallSteps}}}, {{"other", []any{"x"}, grant.fields}},
		}[draw.IntN(13)]
		next := withRows(t, tree, rows...)

		want, wantErr := ReadView(t.Context(), next)
		got, err := d.ViewAfter(t.Context(), next)
		if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
			t.Fatalf("round %d, %v: got %+v, %v; want %+v, %v", round, rows, got, err, want, wantErr)
		}
		if before, _ := ReadView(t.Context(), tree); valid > 0 && !reflect.DeepEqual(d.View, before) {
			t.Fatalf("round %d: the earlier view has changed", round)
		}
		if err == nil {
			tree, d, valid = next, &Directory{View: got}, valid+1
		}
	}
	if valid < 200 || valid > 550 {
		t.Errorf("%d of 600 changes are valid", valid)
	}
}

func TestViewAfterRefusesMalformedKeysAmongPeople(t *testing.T) {
	tree := withRows(t, emptyTree(t), personRows(0)...)
	view, err := ReadView(t.Context(), tree)
	must.Do(t, err)
	schema, err := rowkey.Schema(tableKeys)
	must.Do(t, err)
	_, data := personRows(0)[1].encode(t)
	for _, k := range [][]byte{rowkey.TablePrefix(tableKeys), append(rowkey.TablePrefix(tableKeys), 0xfe), schema} {
		next, err := tree.Update(t.Context(), tree.Reader().(*state.Overlay), []state.Edit{{Key: k, Value: data}}, 1)
		must.Do(t, err)
		_, err = (&Directory{View: view}).ViewAfter(t.Context(), next)
		wantRefusal(t, fmt.Sprintf("%q", k), err, ErrInvalid, "")
	}
}

func TestViewAfterDecodesOnlyTheChangedPeople(t *testing.T) {
	countAllocations := func(people int) float64 {
		tree := emptyTree(t)
		for i := range people {
			tree = withRows(t, tree, personRows(i)...)
		}
		view, err := ReadView(t.Context(), tree)
		must.Do(t, err)
		tree = withRows(t, tree, append(personRows(people), sampleRow{table: tableGrants, key: []any{"p1", "*"}})...)
		return testing.AllocsPerRun(3, func() {
			_, err := (&Directory{View: view}).ViewAfter(t.Context(), tree)
			must.Do(t, err)
		})
	}
	if few, many := countAllocations(50), countAllocations(500); many > 2*few {
		t.Errorf("a new person takes %v allocations among 50, and %v among 500", few, many)
	}
}

func TestViewAfterReadsAStateOnce(t *testing.T) {
	tree := withRows(t, emptyTree(t), personRows(0)...)
	view, err := ReadView(t.Context(), tree)
	must.Do(t, err)
	d := &Directory{View: view}
	for i := 1; i <= 2; i++ { // two rival blocks
		next := withRows(t, tree, personRows(i)...)
		allocations := testing.AllocsPerRun(3, func() { view, err = d.ViewAfter(t.Context(), next) })
		must.Do(t, err)
		if allocations > 1 || len(view.identities) != 2 || view.Identity(fmt.Sprint("p", i)) == nil {
			t.Errorf("block %d: a further call takes %v allocations, and has %v", i, allocations, view.Identities())
		}
	}
}
