package api_test

import (
	"slices"
	"testing"

	"aergo/branch/erasure"
	"aergo/internal/test/repotest"
	"aergo/ops/erase"
	"aergo/repo/object"
)

func TestFindIndependent(t *testing.T) {
	tag := func(signer string, fields ...string) erasure.SignedRecord {
		e := erasure.SignedRecord{Tag: &object.Tag{Tagger: repotest.Identity(signer)}, Record: &erasure.Record{}}
		for _, field := range fields {
			e.Record.Values = append(e.Record.Values, erasure.Value{Table: "t", Field: field, Empty: signer == "bob"})
		}
		return e
	}
	tags := func(all ...erasure.SignedRecord) []erasure.SignedRecord { return all }

	for name, test := range map[string]struct {
		known, fresh []erasure.SignedRecord
		want         []string // the signers of the independent tags
	}{
		"the first":                  {nil, tags(tag("bob", "a")), []string{"bob"}},
		"the first, of no value":     {nil, tags(tag("bob")), []string{"bob"}},
		"of an erased value":         {tags(tag("ada", "a", "b")), tags(tag("bob", "a")), nil},
		"of a further value":         {tags(tag("ada", "a")), tags(tag("bob", "a", "b"), tag("carol", "a")), []string{"bob"}},
		"of another's further value": {tags(tag("ada", "a")), tags(tag("bob", "b"), tag("carol", "b")), []string{"bob", "carol"}},
		"in parts, one with a value": {tags(tag("ada", "a")), tags(tag("bob", "b"), tag("bob")), []string{"bob", "bob"}},
	} {
		var got []string
		for _, e := range erase.FindIndependent(test.known, test.fresh) {
			got = append(got, e.Tagger.Name)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got the tags of %v, want those of %v", name, got, test.want)
		}
	}
}
