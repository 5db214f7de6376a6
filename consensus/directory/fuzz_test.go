package directory

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Reading any row of the Directory gives either a valid entry or an error.
func FuzzRow(f *testing.F) {
	d := networkDirectory()
	must.Do(f, d.check())
	for _, c := range []Change{
		{Allot: &Allotment{"ben", 9}}, {Candidate: &Candidate{Name: "hal", Anchor: object.Hash{4}, Resigned: true}},
		{Vote: &Vote{"ben", 3, "ada"}}, {Name: &Name{"ben", "x", object.Hash{5}, []string{"host:1", "host:2"}}},
		{Add: &Identity{Name: "ida", Kind: Server, Key: keyOf(50), Roles: []string{"staff"}, Addresses: []string{"host:1"}, Since: 1, Until: 2}},
		{Grant: &Grant{Subject: RolePrefix + "staff", Pattern: "a*", May: Write}}, {Revoke: "ben"},
		{Rotate: &Rotation{Name: "cleo", Key: keyOf(51), Until: 9}},
	} {
		transactions, err := d.Specs(c)
		must.Do(f, err)
		if c.Allot != nil {
			founding, err := sampleDirectory().Specs(Change{Found: &NetworkSpec{Network: *d.network, Anchor: object.Hash{1}, Tokens: 5}})
			must.Do(f, err)
			transactions[0] = append(transactions[0], founding[0]...)
		}
		for _, s := range transactions[0] {
			row, err := table.AppendRow(nil, sorted(s.Fields))
			must.Do(f, err)
			f.Add(s.Table, rowkey.Append(nil, s.Key...), row)
		}
	}
	f.Fuzz(func(t *testing.T, name string, tuple, data []byte) {
		comps, err := rowkey.Decode(tuple)
		if err != nil || table.CheckRow(data) != nil {
			return
		}
		v := newView()
		if v.readRow(name, comps, row{data}) != nil {
			return
		}
		for _, i := range v.Identities() {
			if CheckIdentity(i.Name) != nil || i.Kind != Client && i.Kind != Server {
				t.Errorf("an identity is %+v", i)
			}
		}
		for _, g := range v.Grants() {
			if CheckGrant(g) != nil {
				t.Errorf("a grant is %+v", g)
			}
		}
		for _, n := range v.names {
			if n.brokenRule() != "" {
				t.Errorf("a name is %+v", n)
			}
		}
		for _, c := range v.candidates {
			if c.Anchor.IsZero() {
				t.Errorf("a candidate is %+v", c)
			}
		}
		if v.identities.len()+v.keys.len()+v.grants.len()+len(v.settings)+len(v.tokens)+len(v.candidates)+len(v.votes)+len(v.names) != 1 {
			t.Errorf("one row is %+v", v)
		}
	})
}

func sorted(fields []value.Field) []value.Field {
	out := append([]value.Field(nil), fields...)
	for i := range out {
		for j := i; j > 0 && out[j].Name < out[j-1].Name; j-- {
			out[j], out[j-1] = out[j-1], out[j]
		}
	}
	return out
}
