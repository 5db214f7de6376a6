package directory

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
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

// contentOf returns what a view holds, regardless of how it was made.
func contentOf(v View) []any {
	rows := []any{v.Identities(), v.KeyRecords(), list[*KeyRecord](v.keysByName, ""), v.Grants()}
	v.people, v.base, v.changed = people{}, object.Hash{}, nil
	return append(rows, v)
}

// passes returns which checks allow a block to change d to after.
func passes(d *Directory, after *View) [3]bool {
	return [3]bool{Check(Key{}, &d.View, after, 0) == nil, d.CheckEdition(1, after) == nil, d.CheckEdition(editions.Latest, after) == nil}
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
			{{table: tableIdentities, key: identity.key}}, {public.with(fieldIdentity, "p0")}, {public.with(fieldKept, true)},
			{public.with(fieldState, "revoked"), identity.with(fieldKey, []byte{})},
		}[draw.IntN(17)]
		next := withRows(t, tree, rows...)

		want, wantErr := ReadView(t.Context(), next)
		got, err := d.ViewAfter(t.Context(), next)
		if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(contentOf(got), contentOf(want)) {
			t.Fatalf("round %d, %v: got %+v, %v; want %+v, %v", round, rows, got, err, want, wantErr)
		}
		if before, _ := ReadView(t.Context(), tree); valid > 0 && !reflect.DeepEqual(contentOf(d.View), contentOf(before)) {
			t.Fatalf("round %d: the earlier view has changed", round)
		}
		if err == nil && passes(d, &got) != passes(d, &want) {
			t.Fatalf("round %d, %v: the verdicts are %v, want %v", round, rows, passes(d, &got), passes(d, &want))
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
		if allocations > 1 || view.identities.len() != 2 || view.Identity(fmt.Sprint("p", i)) == nil {
			t.Errorf("block %d: a further call takes %v allocations, and has %v", i, allocations, view.Identities())
		}
	}
}

// storeChain stores a Directory whose blocks each add a person, and returns the blocks. If absorbed has an
// entry for a height, that block merges it.
func storeChain(t *testing.T, objects store.Writer, upstream *Directory, blocks int, absorbed map[int]object.Hash) (ids []object.Hash) {
	empty, err := state.WriteEmpty(objects)
	must.Do(t, err)
	owner, tree := key.FromSeed([key.SeedSize]byte{1}), state.New(objects, empty)
	h := Genesis(object.Identity{Key: owner.Public(), Name: "ada"}, [NonceSize]byte{}, 1, upstream, Roots{State: empty})
	for i := range blocks {
		id := object.Sum(h.Encode())
		seal := owner.Sign(key.DomainBlock, cmp.Or(h.Lineage, id), id)
		must.Do(t, objects.PutSealed(object.KindHeader, id, h.Encode(), seal[:]))
		for _, r := range personRows(i) {
			parts, data := r.encode(t)
			k, err := rowkey.Row(r.table, parts...)
			must.Do(t, err)
			tree, err = tree.Update(t.Context(), objects, []state.Edit{{Key: k, Value: data}}, 1)
			must.Do(t, err)
		}
		h.Lineage, h.Parent, h.Height, h.State, h.Absorbed = cmp.Or(h.Lineage, id), id, h.Height+1, tree.Root(), absorbed[i+1]
		ids = append(ids, id)
	}
	return ids
}

func TestWalkDownLoadsTheSameDirectories(t *testing.T) {
	objects, err := memstore.New().Begin(t.Context())
	must.Do(t, err)
	origin := storeChain(t, objects, nil, 4, nil)
	upstream, err := Load(t.Context(), objects, origin[1])
	must.Do(t, err)
	clone := storeChain(t, objects, upstream, 9, map[int]object.Hash{3: origin[2], 6: origin[3]})

	for step := 1; step <= 3; step++ {
		set := NewSet()
		for i := len(clone) - 1; i >= 0; i -= step {
			got, err := set.At(t.Context(), objects, clone[i])
			must.Do(t, err)
			want, err := Load(t.Context(), objects, clone[i])
			must.Do(t, err)
			if got.Source().ID != want.Source().ID || got.Owner != want.Owner || !reflect.DeepEqual(contentOf(got.View), contentOf(want.View)) {
				t.Errorf("in steps of %d, block %d is %+v, want %+v", step, i, got, want)
			}
		}
	}
}

func TestBlockCostsTheSameAmongManyPeople(t *testing.T) {
	const walked = 20
	countBytes := func(people int, isDown bool) uint64 {
		objects, err := memstore.New().Begin(t.Context())
		must.Do(t, err)
		ids, set := storeChain(t, objects, nil, people, nil)[people-walked:], NewSet()
		if isDown {
			slices.Reverse(ids)
		}
		d, err := set.At(t.Context(), objects, ids[0])
		must.Do(t, err)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for _, id := range ids[1:] {
			next, err := set.At(t.Context(), objects, id)
			must.Do(t, err)
			if !isDown && (Check(Key{}, &d.View, &next.View, 0) != nil || d.CheckEdition(editions.Latest, &next.View) != nil) {
				t.Fatalf("block %d is refused", next.Height)
			}
			d = next
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	for _, isDown := range []bool{false, true} {
		if few, many := countBytes(300, isDown), countBytes(3000, isDown); many > 3*few {
			t.Errorf("walking down is %t: %d blocks take %d bytes among 300 people, and %d among 3000", isDown, walked, few, many)
		}
	}
}
