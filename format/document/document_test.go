package document

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/state/key"
	"aergo/table/value"
)

var samples = []struct {
	syntax Syntax
	text   string
}{
	{YAML, "# people\n- id: a  # first\n  name: 'Ada'\n  tags:\n  - x\n  - y\n\n- id: c\n  name: \"Cy\"\n  note: |\n    one\n    two\n" +
		"  home:\n    town: Oslo\n"},
	{YAML, "---\r\na: &base\r\n  name: Ada\r\n  tags: [x, y]\r\nc:\r\n  <<: *base\r\n  note: >\r\n    folded\r\n    text\r\n" +
		"d: {name: Di, home: {town: Bern}}"},
	{YAML, "version: 1\npeople:\n    -   id: a\n        name:\n    -   id: c\n        tags: !!seq\n            - x\nend: true\n"},
	{TOML, "version = 3\n\n[[people]]\nid = \"a\" # first\nname = 'Ada'\ntags = [\n \"x\", # one\n \"y\",\n]\n\n" +
		"[people.home]\ntown = \"Oslo\"\n\n" +
		"[[people]]\nid = \"c\"\nhome.town = \"Bern\"\nnote = 2024-01-13\n\n[end]\nx = 1\n"},
	{TOML, "[a]\nname = \"Ada\"\n[c]\nname = \"Cy\"\nhome = { town = \"Oslo\" }\n[a.home]\ntown = \"Bern\"\n"},
	{JSON, "{\n  \"a\": {\n    \"name\": \"Ada\",\n    \"tags\": [\"x\",\"y\"]\n  },\n  \"c\": {\n    \"name\": \"Cy\"\n  }\n}\n"},
	{TOML, "people = [\n  # one\n  { id = \"a\", home.town = \"Oslo\" }, # first\n  { id = \"c\", note = 1_000 },\n]\n"},
	{YAML, "%YAML 1.2\n---\nid: a # first\nname: Ada\n...\n---\n# second\nid: c\nhome:\n  town: Oslo\n---\n"},
	{JSON, "{\n  \"$schema\": \"s\",\n  \"a\": {\n    \"name\": \"Ada\"\n  },\n  \"//\": [1],\n  \"c\": {\n    \"name\": \"Cy\"\n  }\n}\n"},
	{YAML, "$schema: s\na:\n  name: Ada\n_note: n\nc:\n  name: Cy\n_end: 1\n"},
	{TOML, "_version = 1\n\n[a]\nname = \"Ada\"\n\n[c]\nname = \"Cy\"\n"},
}

var byID = format.Options{Key: []string{"id"}}

func set(id, name, text string) format.Change {
	c := format.Change{Tuple: key.Append(nil, key.Text(id)), Fields: []format.FieldChange{{Name: name}}}
	if text != "" {
		c.Fields[0].After, _ = value.ParseJSON([]byte(text))
	}
	return c
}

func removal(id string) format.Change {
	return format.Change{Tuple: key.Append(nil, key.Text(id)), Removed: true}
}

func edit(syntax Syntax, text string, opt format.Options, changes ...format.Change) (string, error) {
	rows, err := Read(syntax, []byte(text), opt)
	if err != nil {
		return "", err
	}
	if err := rows.Sort(); err != nil {
		return "", err
	}
	out, err := Edit(syntax, []byte(text), rows, changes, opt)
	return string(out), err
}

func TestAnEditPatchesOnlyItsBytes(t *testing.T) {
	for _, c := range []struct {
		sample   int
		change   format.Change
		old, new string
	}{
		{0, set("a", "name", `"it's"`), "'Ada'", "'it''s'"},
		{0, set("a", "tags", `["x","no","y"]`), "  - y", "  - \"no\"\n  - y"},
		{0, set("c", "note", `"1\n\n2"`), "|\n    one\n    two", "|-\n    1\n\n    2"},
		{0, set("c", "home.town", ""), "  home:\n    town: Oslo\n", ""},
		{0, set("b", "name", `"Bo"`), "- id: c", "- id: b\n  name: 'Bo'\n\n- id: c"},
		{1, set("c", "name", `"Cy"`), "text\r\n", "text\r\n  name: Cy\r\n"},
		{1, set("d", "home.town", `"a, b"`), "Bern", `"a, b"`},
		{2, set("a", "name", `"Ada"`), "name:", "name: Ada"},
		{3, set("a", "tags", `["x","z","y"]`), " \"y\",", " \"z\",\n \"y\","},
		{3, set("c", "note", `"2025-02-01"`), "2024-01-13", "2025-02-01"},
		{3, set("c", "home.zip", `7`), "\"Bern\"\n", "\"Bern\"\nhome.zip = 7\n"},
		{3, set("d", "name", `"Di"`), "[end]", "[[people]]\nid = \"d\"\nname = \"Di\"\n\n[end]"},
		{5, set("b", "tags", `["p","q"]`), "  \"c\"", "  \"b\": {\n    \"tags\": [\"p\",\"q\"]\n  },\n  \"c\""},
		{5, removal("c"), ",\n  \"c\": {\n    \"name\": \"Cy\"\n  }", ""},
		{8, removal("a"), "  \"a\": {\n    \"name\": \"Ada\"\n  },\n", ""},
		{8, set("0", "name", `"Al"`), "  \"a\"", "  \"0\": {\n    \"name\": \"Al\"\n  },\n  \"a\""},
		{9, set("d", "name", `"Di"`), "_end", "d:\n  name: Di\n_end"},
	} {
		s := samples[c.sample]
		got, err := edit(s.syntax, s.text, byID, c.change)
		if want := strings.Replace(s.text, c.old, c.new, 1); err != nil || got != want {
			t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
		}
	}
}

// cells returns the values in a file as JSON, keyed by row ID and column. Each row also has an entry for the
// column id.
func cells(t *testing.T, syntax Syntax, text string, opt format.Options) map[[2]string]string {
	f, err := open(syntax, []byte(text), opt)
	must.Do(t, err)
	all := map[[2]string]string{}
	for _, row := range f.rows.entries {
		id := f.idOf(row.name, row.value)
		fields, err := f.fieldsOf(row)
		must.Do(t, err)
		for _, field := range fields {
			if !format.IsEmpty(field.Enc) {
				all[[2]string{id, field.Name}] = string(value.AppendJSON(nil, field.Enc))
			}
		}
		all[[2]string{id, "id"}] = quote(id)
	}
	return all
}

func TestRandomEditsAgreeWithAModel(t *testing.T) {
	values := []string{
		"", "", `"x"`, `"a: b # c"`, `"two\nlines\n"`, `"007"`, `1.50`, `true`, `[]`, `["x"]`,
		`["y",2,"x"]`, `[{"k":[1]},{"k":2}]`,
	}
	random.Each(t, tier.Rounds(t, 200), func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		s, opt := samples[r.IntN(len(samples))], byID
		at, err := Locate(s.syntax, []byte(s.text), opt)
		must.Do(t, err)
		opt.Sheet, opt.Found = at.Sheet, map[string]value.Type{"name": value.TypeAny}
		text, model := s.text, cells(t, s.syntax, s.text, opt)

		for range 8 {
			var changes []format.Change
			for _, i := range r.Perm(4)[:1+r.IntN(3)] {
				id := string(rune('a' + i))
				if r.IntN(5) == 0 && (id != "a" || !strings.Contains(text, "&base")) {
					changes = append(changes, removal(id))
					for cell := range model {
						if cell[0] == id {
							delete(model, cell)
						}
					}
					continue
				}
				name, v := []string{"name", "tags", "note", "home.town", "home.zip"}[r.IntN(5)], values[r.IntN(len(values))]
				changes = append(changes, set(id, name, v))
				model[[2]string{id, "id"}], model[[2]string{id, name}] = quote(id), v
				if v == "" {
					delete(model, [2]string{id, name})
				}
			}

			next, err := edit(s.syntax, text, opt, changes...)
			if err != nil {
				t.Fatalf("%v\n%s\nwant %v", err, text, model)
			}
			if got := cells(t, s.syntax, next, opt); fmt.Sprint(got) != fmt.Sprint(model) {
				t.Fatalf("%s\nbecomes\n%s\nwith %v\nwant %v", text, next, got, model)
			}
			if strings.Count(next, "$schema") < strings.Count(s.text, "$schema") {
				t.Fatalf("%s\nloses a member beside its rows:\n%s", text, next)
			}
			text = next
		}
	})
}

func TestTemplateHidesValuesAndGivesTheFileBack(t *testing.T) {
	for _, s := range samples {
		text := []byte(s.text)
		template, _, err := Template(s.syntax, text, byID)
		must.Do(t, err)
		if regexp.MustCompile(`Ada|Oslo|Bern|two|folded|1_000`).Match(template) {
			t.Errorf("values stay in\n%s", template)
		}
		edited, err := edit(s.syntax, s.text, byID, set("c", "name", `"Cyd"`))
		must.Do(t, err)
		if !HasSameLayout(s.syntax, text, text, byID, byID) || !HasSameLayout(s.syntax, text, []byte(edited), byID, byID) {
			t.Errorf("the template does not give back\n%s", text)
		}
		if HasSameLayout(s.syntax, text, append(text, "\n\n"...), byID, byID) {
			t.Errorf("a new line is no change of\n%s", text)
		}
	}
}

func TestRowsMoveWithTheirComments(t *testing.T) {
	for _, c := range []struct {
		syntax     Syntax
		text, want string // rows a and b before and after the swap; no want if it is refused
	}{
		{YAML, "# all\n- id: a # A\n\n- id: b\n  n: |-\n    # x", "# all\n- id: b\n  n: |-\n    # x\n\n- id: a # A"},
		{YAML, "# A\r\na: {n: 1}\r\n# B\r\nb:\r\n  n: 2\r\n", "# B\r\nb:\r\n  n: 2\r\n# A\r\na: {n: 1}\r\n"},
		{YAML, "a: {n: &n 1}\nb: {n: *n}\n", ""},
		{TOML, "[a]\nn = 1\n[a.x]\n\n# B\n[b]\nn = 2\n", "# B\n[b]\nn = 2\n\n[a]\nn = 1\n[a.x]\n"},
		{TOML, "r = [\n {id = 'a'}, # A\n {id = 'b'}\n]", "r = [\n {id = 'b'},\n {id = 'a'} # A\n]"},
		{TOML, "[a]\nn = 1\n[b]\nn = 2\n[a.x]\n", ""},
		{JSON, `{"a": {"n": 1}, "b": {"n":2}}`, `{"b": {"n":2}, "a": {"n": 1}}`},
	} {
		rows, err := Read(c.syntax, []byte(c.text), byID)
		must.Do(t, err)
		must.Do(t, rows.Sort())
		got, err := Reorder(c.syntax, []byte(c.text), rows, []int{1, 0}, byID)
		if string(got) != c.want || errors.Is(err, format.ErrRefused) != (c.want == "") {
			t.Errorf("got %q, want %q: %v", got, c.want, err)
		}
		if err == nil && !HasSameLayout(c.syntax, []byte(c.text), got, byID, byID) {
			t.Errorf("%q needs another template", got)
		}
	}
}

func TestReadRefusesMalformedOrOversizedDocuments(t *testing.T) {
	laughs := "- {id: a, v: &x0 [" + strings.Repeat("ha, ", 9) + "]}\n"
	chain := "- {id: a, v: &x0 1}\n"
	for i := range 70 {
		laughs += fmt.Sprintf("- {id: r%d, v: &x%d [%s]}\n", i, i+1, strings.Repeat(fmt.Sprintf("*x%d, ", i), 9))
		chain += fmt.Sprintf("- {id: r%d, v: &x%d [*x%d]}\n", i, i+1, i)
	}
	deep := strings.Repeat("[", 100) + strings.Repeat("]", 100)
	for _, c := range []struct {
		syntax     Syntax
		text, want string
	}{
		{YAML, laughs, "aliases expand the file"},
		{YAML, chain, "nested more than"},
		{YAML, deep, "nested more than"},
		{JSON, deep, "nested more than"},
		{TOML, "a = " + deep, "nested more than"},
		{YAML, "- &a [*a]", "inside its own anchor"},
		{YAML, "- id: 1\n---\n- id: 2\n", "not a row"},
		{YAML, "- id: 1\n  id: 2\n", `line 2: member "id" appears twice`},
		{YAML, "- id: 1\n- 2\n", "line 2: entry is not a row"},
		{YAML, "- id: 1\n  [a]: 2\n", "a member's name"},
		{YAML, "- id: \xfc\n", "not in UTF-8"},
		{YAML, "a:\n- id: 1\nb:\n- id: 2\n", `"a" or in "b"`},
		{YAML, "a: {id: 1}\nb: {id: 2}\n", `such as "key"`},
		{YAML, "server: {port: 1}\nlog: {level: 2}\n", "neither a list of objects"},
		{TOML, "a = 1\na = 2\n", "line 2: not valid TOML"},
		{JSON, "{} {}", "unexpected text after the first"},
		{YAML, "```yaml\n- id: 1\n```\n", "Markdown fence"},
		{YAML, "- id:\u00a01\n  n: 2\n", "line 1: found a no-break space"},
		{TOML, "[[a]]\nid =\u00a01\n", "line 2: found a no-break space"},
	} {
		var at *format.Error
		if _, err := Read(c.syntax, []byte(c.text), byID); !errors.As(err, &at) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40q: %v, want %q", c.text, err, c.want)
		}
	}
	if _, err := Locate(YAML, []byte("\n"), format.Options{}); !errors.Is(err, format.ErrSyntax) {
		t.Errorf("an empty file has rows: %v", err)
	}
	if _, err := edit(YAML, samples[1].text, byID, removal("a")); !errors.Is(err, format.ErrRefused) {
		t.Errorf("an anchor in use is removed: %v", err)
	}
}

func TestHasIDs(t *testing.T) {
	for text, want := range map[string]bool{
		`{"a": {"n": 1}, "b": {"n": 2}}`:                  true,
		`{"a": {"n": 1}, "b": {"n": 2},}`:                 true,
		`{"v": 1, "all": {"a": {"n": 1}, "b": {"n": 2}}}`: true,
		`{"id": {"0": 1}, "n": {"0": 2}}`:                 false,
		`{"meta": {"n": 1}, "data": {"x": [{"id": 1}]}}`:  false,
		`{"id": 1, "a": {"x": {"n": 1}, "y": {"n": 2}}}`:  false,
		`{"a": {"n": 1}, "b": {"n": 2}} {"a": {}}`:        false,
	} {
		if HasIDs([]byte(text), byID) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
	known := format.Options{Key: byID.Key, Found: map[string]value.Type{"type": value.TypeText}}
	if HasIDs([]byte(`{"all": {"towns": {"type": "set", "rows": [{"id": 1, "type": "dot"}]}}}`), known) {
		t.Error("an envelope that shares a name with its rows has ids")
	}
}

// FuzzEdit checks that no file makes reading or editing panic, and that after a successful edit the file
// contains the new value.
func FuzzEdit(f *testing.F) {
	syntaxes := []Syntax{YAML, TOML, JSON}
	for _, s := range samples {
		f.Add(uint8(slices.Index(syntaxes, s.syntax)), s.text, "new text")
	}
	f.Fuzz(func(t *testing.T, which uint8, text, cell string) {
		syntax, opt := syntaxes[int(which)%len(syntaxes)], byID
		at, err := Locate(syntax, []byte(text), opt)
		if err != nil {
			return
		}
		opt.Sheet = at.Sheet
		HasSameLayout(syntax, []byte(text), []byte(text), opt, opt)
		_, _ = Reshape(syntax, []byte(text), format.Shape{Names: map[string]string{"name": "n"}, Drop: []string{"tags"}}, opt)

		if f, err := open(syntax, []byte(text), opt); err == nil && len(f.rows.entries) == 2 {
			_, _ = f.reorder([]int{1, 0})
		}

		cell = string(value.AppendJSON(nil, value.AppendText(nil, "x"+strings.ToValidUTF8(cell, ""))))
		out, err := edit(syntax, text, opt, set("a", "name", cell), set("b", "home.town", cell), removal("c"))
		if err == nil && cells(t, syntax, out, opt)[[2]string{"a", "name"}] != cell {
			t.Errorf("%q lacks %s", out, cell)
		}
	})
}
