package directory

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// sampleRow is a row of a Directory. Its key and fields hold Go values: see encodeField.
type sampleRow struct {
	table  string
	key    []any
	fields map[string]any
}

func (r sampleRow) withKey(parts ...any) sampleRow {
	r.key = parts
	return r
}

func (r sampleRow) with(field string, v any) sampleRow {
	r.fields = maps.Clone(r.fields)
	r.fields[field] = v
	return r
}

func encodeField(v any) []byte {
	switch v := v.(type) {
	case string:
		return value.AppendText(nil, v)
	case []string:
		return encodeTexts(v)
	case []byte:
		return value.AppendBytes(nil, v)
	case bool:
		return value.AppendBool(nil, v)
	case int:
		return value.AppendUint(nil, uint64(v))
	}
	return value.AppendUint(nil, v.(uint64))
}

func (r sampleRow) addTo(t *testing.T, v *View) error {
	t.Helper()
	parts, data := r.encode(t)
	return v.readRow(r.table, parts, row{data})
}

func (r sampleRow) encode(t *testing.T) (parts []rowkey.Component, data []byte) {
	t.Helper()
	for _, part := range r.key {
		switch part := part.(type) {
		case string:
			parts = append(parts, rowkey.Text(part))
		case []byte:
			parts = append(parts, rowkey.Bytes(part))
		case int:
			parts = append(parts, rowkey.Int(int64(part)))
		}
	}

	var fields []value.Field
	for _, name := range slices.Sorted(maps.Keys(r.fields)) {
		fields = append(fields, value.Field{Name: name, Enc: encodeField(r.fields[name])})
	}
	data, err := table.AppendRow(nil, fields)
	must.Do(t, err)
	return parts, data
}

func TestViewRefusesMalformedRows(t *testing.T) {
	hash := slices.Repeat([]byte{1}, object.HashSize)
	identity := sampleRow{tableIdentities, []any{"ben"}, map[string]any{fieldKind: "client", fieldKey: hash}}
	public := sampleRow{tableKeys, []any{hash}, map[string]any{fieldIdentity: "ben", fieldState: "current"}}
	grant := sampleRow{tableGrants, []any{"ben", "*"}, map[string]any{fieldMay: "read"}}
	limit := sampleRow{tableSettings, []any{CallSteps}, map[string]any{fieldValue: 1}}
	engine := sampleRow{tableSettings, []any{SettingEngine}, map[string]any{fieldValue: Solo}}
	candidate := sampleRow{tableCandidates, []any{"ben"}, map[string]any{fieldAnchor: hash}}
	name := sampleRow{tableNames, []any{"ben", "stock"}, map[string]any{fieldAddresses: []string{"host:1"}}}
	protection := sampleRow{TableProtections, []any{"master"}, map[string]any{fieldID: hash, fieldHead: hash, fieldApprovals: 1}}
	amendment := sampleRow{TableAmendments, []any{"ben", 1}, map[string]any{fieldSettings: []string{"seats=2"}}}
	enactment := sampleRow{tableEnactments, []any{1}, map[string]any{fieldHeight: 5}}
	var many []string
	for i := range maxRoles + 1 {
		many = append(many, fmt.Sprint("name", i))
	}

	for _, c := range []struct {
		row   sampleRow
		words string
	}{
		{sampleRow{table: "other"}, "no such table"},
		{identity.withKey(1), "key is not text"},
		{identity.withKey("ben", "ben"), "key has 2 parts"},
		{identity.withKey(Anyone), "not a valid identity name"},
		{identity.with(fieldKey, hash[1:]), "key has 31 bytes"},
		{identity.with(fieldKind, "robot"), "unknown kind"},
		{identity.with(fieldRoles, many), "too many roles"},
		{identity.with(fieldAddresses, many[:maxAddresses+1]), "too many roles or addresses"},
		{identity.with(fieldRoles, []string{Anyone}), "not a valid role name"},
		{identity.with(fieldAddresses, []string{"host\n"}), "is not a valid address"},
		{identity.with(fieldSince, "today"), "field since has the wrong type"},
		{identity.with("age", 1), `unknown field "age"`},
		{public.withKey(hash, hash), "key has 2 parts"},
		{public.withKey("ben"), "not a public key"},
		{public.withKey(hash[1:]), "not a public key"},
		{public.with(fieldState, "lost"), "unknown state"},
		{public.with(fieldKept, false), "field kept has the wrong type"},
		{public.with(fieldReplaces, hash[1:]), "field replaces has the wrong type"},
		{grant.with(fieldMay, "none"), "unknown permission"},
		{grant.withKey("ben", "["), "not a valid branch pattern"},
		{limit.with(fieldValue, 0), "not between 1 and"},
		{limit.with(fieldValue, uint64(maxSteps+1)), "not between 1 and"},
		{limit.withKey("rows"), `unknown setting "rows"`},
		{engine.with(fieldValue, ""), "engine has no name"},
		{candidate.with(fieldAnchor, []byte{}), "no anchor"},
		{name.with(fieldAddresses, []string{}), "0 addresses"},
		{name.with(fieldAddresses, []string{""}), "is not a valid address"},
		{name.withKey("ben", ""), "not a valid repository name"},
		{protection.with(fieldApprovals, 0), "approvals must be 1 to 16"},
		{protection.withKey("other"), "another branch has the same ID"},
		{amendment.withKey("cleo", 1), "two amendments have the number 1"},
		{amendment.withKey("ben", 0), "is not an amendment number"},
		{enactment.with(fieldHeight, 0), "enacted without a height"},
	} {
		v := newView()
		for _, valid := range []sampleRow{identity, public, grant, limit, engine, candidate, name, protection, amendment, enactment} {
			must.Do(t, valid.addTo(t, &v))
		}
		if err := c.row.addTo(t, &v); err == nil || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%v: got %v, want %q", c.row, err, c.words)
		}
	}
}

// TestTablesAreBounded fills each table to one row below its limit, and then adds two rows. The second must
// be refused.
func TestTablesAreBounded(t *testing.T) {
	v := newView()
	for x, limit := range map[*index]int{&v.grants: MaxGrants, &v.identities: MaxIdentities, &v.keys: maxKeys} {
		for i := range limit - 1 {
			x.set(strconv.Itoa(i), nil)
		}
	}

	for i, name := range []string{"ben", "cleo"} {
		for _, r := range []sampleRow{
			{tableIdentities, []any{name}, map[string]any{fieldKind: "client"}},
			{tableKeys, []any{slices.Repeat([]byte{byte(i + 1)}, object.PublicSize)}, map[string]any{fieldState: "current"}},
			{tableGrants, []any{name, "*"}, map[string]any{fieldMay: "read"}},
		} {
			if err := r.addTo(t, &v); i == 0 {
				must.Do(t, err)
			} else if err == nil || !strings.Contains(err.Error(), "more than") {
				t.Errorf("%s: %v", r.table, err)
			}
		}
	}
}
