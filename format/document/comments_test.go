package document

import (
	"maps"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
)

func commentsOf(t *testing.T, syntax Syntax, text string) Comments {
	t.Helper()
	opt := format.Options{Key: []string{"id"}}
	rows, err := Read(syntax, []byte(text), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	c, err := FindComments(syntax, []byte(text), rows, opt)
	must.Do(t, err)
	return c
}

func TestCommentsFollowTheirRows(t *testing.T) {
	for _, c := range []struct {
		syntax         Syntax
		from, to, want string
	}{
		{
			YAML, "- id: 1\n  v: |\n    # text\n\n# two\n- id: 2\n  v: 'a # b' # why\n# end\n", "- id: 2\n  v: c\n- id: 1\n  v: d\n",
			"\n# two\n- id: 2\n  v: c # why\n- id: 1\n  v: d\n# end\n",
		},
		{TOML, "# one\n[[r]] # head\nid = 1 # key\n", "[[r]]\nid = 0\n[[r]]\nid = 1", "[[r]]\nid = 0\n# one\n[[r]] # head\nid = 1 # key"},
	} {
		got, err := commentsOf(t, c.syntax, c.to).Replace(commentsOf(t, c.syntax, c.from).Texts())
		if err != nil || string(got) != c.want {
			t.Errorf("got %q, %v; want %q", got, err, c.want)
		}
	}
}

func TestReplaceRefusesCommentsThatAreValues(t *testing.T) {
	c := commentsOf(t, YAML, "- id: 1 # one\n")
	texts := c.Texts()
	maps.DeleteFunc(texts, func(_, text string) bool { return text == "" })
	for name := range texts {
		texts[name] = "0"
	}
	if got, err := c.Replace(texts); err == nil {
		t.Errorf("got %q", got)
	}
}
