package directorytree

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/ref"
)

func wantRefusal(t *testing.T, name string, err, sentinel error, words string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: got %v, want %q with %q", name, err, sentinel, words)
	}
}

func TestRecordSizeLimits(t *testing.T) {
	large := make([]byte, MaxTreeBytes+1) // never read, so it takes no memory

	_, err := DecodeTree(large)
	wantRefusal(t, "tree", err, object.ErrMalformed, "tree of")
	_, err = DecodeContent(large[:MaxContentBytes+1])
	wantRefusal(t, "content", err, object.ErrMalformed, "content of")
	_, err = DecodeInclusionProof(large[:MaxProofBytes+1])
	wantRefusal(t, "inclusion proof", err, object.ErrMalformed, "place of")
}

func TestATagCannotTakeTheNameOfABranch(t *testing.T) {
	tree := NewTree(object.Hash{1}, "master", []ref.Branch{{Name: "master"}}, nil)
	_, err := tree.Apply(Change{Tags: []ref.Tag{{Name: "v1"}}})
	must.Do(t, err)
	_, err = tree.Apply(Change{Tags: []ref.Tag{{Name: "master"}}})
	wantRefusal(t, "master", err, ErrInvalid, "is both a branch and a tag")
}

func TestDecodeContentRejectsMalformedChanges(t *testing.T) {
	decode := func(c Change) error {
		_, err := DecodeContent((&Content{Change: c}).Encode())
		return err
	}
	must.Do(t, decode(Change{Branches: []ref.Branch{{Name: "a"}, {Name: "b"}}, Tags: []ref.Tag{{Name: "c"}}, Removed: []ref.Name{"d"}}))

	for _, c := range []struct {
		name   string
		change Change
		words  string
	}{
		{"a branch twice", Change{Branches: []ref.Branch{{Name: "a"}, {Name: "a"}}}, `branch "a" is out of order`},
		{"descending branches", Change{Branches: []ref.Branch{{Name: "b"}, {Name: "a"}}}, `branch "a" is out of order`},
		{"a tag twice", Change{Tags: []ref.Tag{{Name: "a"}, {Name: "a"}}}, `tag "a" is out of order`},
		{"a name removed twice", Change{Removed: []ref.Name{"a", "a"}}, `"a" is out of order`},
		{"empty name", Change{Tags: []ref.Tag{{}}}, ref.Name("").Check().Error()},
		{"invalid name", Change{Default: "a b"}, ref.Name("a b").Check().Error()},
	} {
		wantRefusal(t, c.name, decode(c.change), object.ErrMalformed, c.words)
	}
}

func TestAnInclusionProofNeedsABranchOrTag(t *testing.T) {
	_, _, err := InclusionProof{record: object.AppendArray(nil, 0)}.Head()
	wantRefusal(t, "empty record", err, object.ErrMalformed, "neither a branch nor a tag")
}
