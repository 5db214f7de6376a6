package datamerge

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"aergo/format/linemerge"
	"aergo/internal/test/must"
)

func lines(s string) []byte { return []byte(strings.ReplaceAll(s, "|", "\n")) }

func versions(b, o, t string) linemerge.Versions {
	return linemerge.Versions{Base: lines(b), Ours: lines(o), Theirs: lines(t)}
}

// options parses a format, followed by words such as key=id.
func options(text string) (name string, opts Options) {
	for word := range strings.FieldsSeq(text) {
		switch option, value, _ := strings.Cut(word, "="); option {
		case "key":
			opts.Key = strings.Split(value, ",")
		case "encoding":
			opts.Encoding = value
		case "counter":
			opts.Counters = []string{value}
		default:
			name, opts.IsSet = "f."+word, word == "set"
		}
	}
	return name, opts
}

const (
	conflict = "(conflict)"
	unsure   = "(unsure)"
	fees     = "No,name,town,paid|1,Ann,Ulm,no|2,Bob,Rome,no|3,Cy,Oslo,no|"
	bobPaid  = "No,name,town,paid|1,Ann,Ulm,no|2,Bob,Rome,yes|3,Cy,Oslo,no|"
	noAnn    = "No,name,town,paid|1,Bob,Rome,no|2,Cy,Oslo,no|"
	stock    = "id,p,n|a,1,10|b,2,5|"
)

// examples are a title, options, base, ours, theirs and the result.
func examples() [][6]string {
	return [][6]string{
		{"new value in a removed column", "csv", "id,name,town|1,Ann Lind,Ulm|", "id,first,last,town|1,Ann,Lind,Ulm|",
			"id,name,town|1,Ann Lind,Ulm|2,Di Roth,Nice|", unsure},
		{"exchanged headings", "csv", "id,first,last|1,Lind,Ann|2,Berg,Bob|", "id,last,first|1,Lind,Ann|2,Berg,Bob|",
			"id,first,last|0,Roth,Di|1,Lind,Ann|2,Berg,Rob|", "id,last,first|0,Roth,Di|1,Lind,Ann|2,Berg,Rob|"},
		{"exchanged columns", "csv", "id,first,last|1,Ann,Lind|2,Bob,Berg|", "id,last,first|1,Lind,Ann|2,Berg,Bob|",
			"id,first,last|0,Di,Roth|1,Ann,Lind|2,Bob,Berg|", "id,last,first|0,Roth,Di|1,Lind,Ann|2,Berg,Bob|"},
		{"an item split in two ways", "yaml", "- a|- red inkblue pens|- z|", "- a|- red ink|- blue pens|- z|", "- a|- red ink|- blue pen|- z|",
			conflict},
		{"renumbered", "csv", fees, noAnn, bobPaid, "No,name,town,paid|1,Bob,Rome,yes|2,Cy,Oslo,no|"},
		{"stated number", "csv key=no", fees, noAnn, bobPaid, "No,name,town,paid|1,Bob,Rome,no|2,Cy,Oslo,yes|"},
		{"renumbered and edited", "csv", fees, "No,name,town,paid|1,Bob,Pisa,no|2,Cy,Bern,no|", bobPaid, conflict},
		{"number given again", "csv", fees, strings.Replace(fees, "Bob,Rome", "Di,Bern", 1), bobPaid, conflict},
		{"number given twice", "csv", fees, strings.Replace(fees, "3,", "4,", 1), fees + "4,Di,Bern,no|", conflict},
		{"corrected name", "csv", fees, strings.Replace(fees, "Bob", "Rob", 1), bobPaid, strings.Replace(bobPaid, "Bob", "Rob", 1)},
		{"one row, two numbers", "csv", fees, fees + "4,Di,Bern,no|", fees + "5,Di,Bern,no|", conflict},
		{"swapped values", "csv", "id,s,n|1,open,0|2,done,0|", "id,s,n|1,done,0|2,open,0|", "id,s,n|1,open,7|2,done,0|", conflict},
		{"shifted prices", "csv", stock, "id,p,n|a,2,10|b,3,5|", "id,p,n|a,1,9|b,2,5|", "id,p,n|a,2,9|b,3,5|"},
		{"replaced row", "csv", stock, "id,p,n|z,1,10|b,2,5|", "id,p,n|a,1,9|b,2,5|", conflict},
		{"deleted and edited", "csv", stock, "id,p,n|b,2,5|", "id,p,n|a,1,9|b,2,5|", conflict},
		{"all deleted", "csv", stock, "id,p,n|b,2,5|", "id,p,n|a,1,10|", "id,p,n|"},
		{"sorted", "csv", stock, stock + "d,1,1", stock + "c,7,7|", stock + "c,7,7|d,1,1"},
		{"moved", "csv", stock, "id,p,n|b,2,5|a,1,10|", "id,p,n|a,1,9|b,2,5|c,1,1|", "id,p,n|b,2,5|a,1,9|c,1,1|"},
		{"moved twice", "yaml", "[a, b, c, d]", "[b, a, c, d]", "[a, c, b, d]", conflict},
		{"two moves", "yaml", "[a, b, c, d]", "[b, a, c, d]", "[a, b, d, c]", "[b, a, d, c]"},
		{"column and twins", "csv", "a,b|x,y|x,y|", "a,b,c|x,y,1|x,y,1|u,v,1|", "a,b|x,y|x,y|u,v|s,t|", "a,b,c|x,y,1|x,y,1|u,v,1|s,t,|"},
		{"common rows", "csv", "id,p|a,x|", "id,p|b,x|c,x|d,x|", "id,p|a,x|b,x|c,x|d,x|e,y|", "id,p|b,x|c,x|d,x|e,y|"},
		{"same deletion among others", "csv", stock + "c,3,3|", "id,p,n|c,3,3|", "id,p,n|b,2,5|c,3,3|d,1,10|e,1,10|",
			"id,p,n|c,3,3|d,1,10|e,1,10|"},
		{"edited and added", "csv", "a,b,n|x,y,1|x,z,1|u,z,1|", "a,b,n|x,y,2|x,z,1|u,z,1|", "a,b,n|x,y,1|x,z,1|u,z,1|x,y,2|", unsure},
		{"new letters", "csv", "code,who|A,Ann|B,Bob|C,Cy|", "code,who|A,Bob|B,Cy|", "code,who|A,Ann|B,Bob|", conflict},
		{"zeros of a price", "csv", "id,price|a,4.50|", "id,price|a,4.5|", "id,price|a,4.80|", "id,price|a,4.80|"},
		{"zeros of a version", "csv", "id,v|a,1.1|", "id,v|a,1.10|", "id,v|a,1.2|", conflict},
		{"two columns", "csv", "id|a|", "id,p|a,1|", "id,n|a,2|", "id,p,n|a,1,2|"},
		{"removed column", "csv", stock, "id,n|a,10|b,5|", stock + "c,,8|", "id,n|a,10|b,5|c,8|"},
		{"removed and edited", "csv", stock, "id,n|a,10|b,5|", "id,p,n|a,2,10|b,2,5|", unsure},
		{"renamed twice", "csv", stock, "id,q,n|a,1,10|b,2,5|", "id,r,n|a,1,10|b,2,5|", unsure},
		{"no header", "csv", "a,x,1|b,x,2|", "z,x,1|a,x,1|b,x,2|", "a,x,5|b,x,2|", "z,x,1|a,x,5|b,x,2|"},
		{"shifted cells", "csv", stock + "c,3|", stock + "c,,3|", stock + "c,4|", conflict},
		{"short row", "csv", stock + "c,3|", stock + "c,3,1|", stock + "c,4|", stock + "c,4,1|"},
		{"filled row", "csv", stock + "c,3|", stock + "c,,3|", stock + "c,3,|", stock + "c,,3|"},
		{"lines in a cell", "csv", "id,p\r|a,\"x|y\"", "id,p\r|a,\"x|y\"\r|b,z\r|", "id,p|a,\"x|w\"|", "id,p|a,\"x|w\"|b,z|"},
		{"title", "csv", "May||" + stock, "June||" + stock, "May||" + stock + "c,1,1|", "June||" + stock + "c,1,1|"},
		{"other dialect", "csv", "id,p|a,1|", "\ufeffid;p\r|\"a\";\"1\"\r|", "id,p|a,x;y|", "\ufeffid;p\r|\"a\";\"x;y\"\r|"},
		{"no encoding", "csv", "a|", "a|b|", "a|\xfc|", `line 2: the text is not valid UTF-8; in windows-1252 it reads "ü"`},
		{"two encodings", "csv encoding=cp1252", "id,p|a,1|b,2|", "id,p|a,Ł|b,2|", "id,p|a,1|b,\xfc|", "id,p|a,Ł|b,ü|"},
		{"UTF-16", "csv encoding=utf-16le", "a\x00|\x00", "a\x00|\x00b\x00", "a\x00|\x00c\x00", "a\x00|\x00b\x00|\x00c\x00"},
		{"counter", "csv counter=n", "id;n|a;1.200,50 €|", "id;n|a;1.100,50 €|", "id;n|a;1.200,25 €|", "id;n|a;1.100,25 €|"},
		{"unclear counter", "csv counter=n", "id;n|a;1.200|", "id;n|a;900|", "id;n|a;1.100|", conflict},
		{"counter by id", "yaml counter=n", "a: {n: 9}|b: {n: 1}|", "a: {n: 8}|b: {n: 1}|", "a: {n: 8}|b: {n: 2}|", "a: {n: 7}|b: {n: 2}|"},
		{"members", "json", `[{"id":"a"}]`, `[{"id":"a"},{"id":"b","i":1e3}]`, `[{"id":"a"}, { "id":"c" }]`,
			`[{"id":"a"},{"id":"b","i":1e3}, { "id":"c" }]`},
		{"first items", "json", `{"a": []}`, `{"a": [| "x"|]}`, `{"a": [| "y"|]}`, `{"a": [| "x",| "y"|]}`},
		{"other type", "json", `{"a":1}`, `{"a":"1"}`, `{"a":2}`, conflict},
		{"coordinates", "json", `[0,5]`, `[1,5]`, `[0,1]`, conflict},
		{"lines of JSON", "jsonl", `{"id":1,"a":1,"b":1}|`, `{"id":1,"a":2,"b":1}|`, `{"id":1,"a":1,"b":2}|`, `{"id":1,"a":2,"b":2}|`},
		{"renumbered members", "yaml", "1: {a: x, p: 0}|2: {a: y, p: 0}|", "1: {a: y, p: 0}|", "1: {a: x, p: 1}|2: {a: y, p: 0}|", conflict},
		{"tags and aliases", "yaml", "d: &d|  p: 5|", "d: &d|  p: 9|e: no|", "d: &d|  p: 5|f:|  <<: *d|  r: !Ref x|",
			"d: &d|  p: 9|e: no|f:|  <<: *d|  r: !Ref x|"},
		{"moved to an anchor", "yaml", "f:|  a: x|  b: y|", "e: &e|  a: x|  b: y|f:|  <<: *e|", "f:|  a: z|  b: y|",
			"e: &e|  a: z|  b: y|f:|  <<: *e|"},
		{"replaced by an alias", "yaml", "f:|  a: x|", "e: &e|  a: x|f: *e|", "f:|  a: z|", "e: &e|  a: z|f: *e|"},
		{"two blocks folded", "yaml", "f:|  a: x|g:|  a: x|", "e: &e|  a: x|f: *e|g: *e|", "f:|  a: z|g:|  a: x|", conflict},
		{"folded into an old block", "yaml", "f:|  a: x|g:|  a: x|", "f: &f|  a: x|g: *f|", "f:|  a: x|g:|  a: z|", conflict},
		{"moved and edited", "yaml", "f:|  a: x|", "e: &e|  a: w|f: *e|", "f:|  a: z|", conflict},
		{"symbols", "yaml", "o: [ :d, :m ]|t: ', :x'|", "o: [ :d, :m, :y ]|t: ', :x'|", "o: [ :d, :m ]|t: ', :z'|",
			"o: [ :d, :m, :y ]|t: ', :z'|"},
		{"lost anchor", "yaml", "a: &x 1|b: 2|", "b: 2|", "a: &x 1|b: *x|", unsure},
		{"indentation", "yaml", "a:|  - x|", "a:|- x|", "a:|  - x|  - y|", unsure},
		{"lost comment", "yaml", "a: 1|---|b: 1|", "b: 1|", "a: 1|# why|---|b: 1|", unsure},
		{"comments", "yaml", "a: 1|# s|b: 1|", "a: 2|# s|x: 1|b: 1|", "a: 1 # why|# s|y: 1|b: 1|", "a: 2 # why|# s|x: 1|y: 1|b: 1|"},
		{"two images", "yaml", "- image: w1|  tty: true|", "- image: w2|  tty: true|", "- image: w3|  tty: true|", conflict},
		{"two versions", "yaml", "- w1|- x|", "- w2|- x|", "- w3|- x|", conflict},
		{"two names", "yaml", "a: 1|z: 2|", "b: 1|z: 2|", "c: 1|z: 2|", conflict},
		{"arguments", "yaml", "[run]", "[run, -a, x]", "[run, -b, x]", conflict},
		{"documents", "yaml", "kind: A|n: 1|", "kind: A|n: 2|---|kind: B|", "kind: C|---|kind: A|n: 1|", "kind: C|---|kind: A|n: 2|---|kind: B|"},
		{"sections", "toml", "v = 1|[[p]]|id = 'a'|", "v = 2|[[p]]|id = 'a'||[[p]]|id = 'b'|[p.q]|r = [1]|",
			"v = 1|w = 1|[[p]]|id = 'a'|n = 1_0|",
			"v = 2|w = 1|[[p]]|id = 'a'|n = 1_0||[[p]]|id = 'b'|[p.q]|r = [1]|"},
		{"to a section, and deleted", "yaml", "a:|  x: 1|  y: 2|b:|  z: 3|", "a:|  y: 2|b:|  z: 3|  x: 1|", "a:|  y: 2|b:|  z: 3|", conflict},
		{"moved to a new section and deleted", "json", `{"x":1,"y":2}`, `{"y":2,"b":{"x":1}}`, `{"y":2}`, conflict},
		{"moved to two sections", "yaml", "x: 1|a: {y: 2}|b: {z: 3}|", "a: {y: 2, x: 1}|b: {z: 3}|", "a: {y: 2}|b: {z: 3, x: 1}|", conflict},
		{"moved alike", "yaml", "x: 1|a: {y: 2}|", "a: {y: 3, x: 1}|", "a: {y: 2, x: 1}|", "a: {y: 3, x: 1}|"},
		{"usual member deleted and added", "yaml", "a: {x: 1, y: 2}|b: {x: 1}|", "a: {y: 2}|b: {x: 1}|c: {x: 1}|", "a: {y: 2}|b: {x: 1}|",
			"a: {y: 2}|b: {x: 1}|c: {x: 1}|"},
		{"set", "set", "a|b|", "a|c|", "a|d|", "a|c|d|"},
	}
}

func TestMergeKeepsTheAuthorsBytes(t *testing.T) {
	for _, example := range examples() {
		title, c := example[0], example[1:]
		name, opts := options(c[0])
		outcome := func(v linemerge.Versions) string {
			switch r, err := Merge(name, v, opts); {
			case errors.Is(err, ErrUnsure):
				return unsure
			case err != nil:
				return err.Error()
			case r.Text.Conflicts() > 0:
				return conflict
			default:
				return strings.ReplaceAll(string(r.Text.Ours()), "\n", "|")
			}
		}
		got, reverse := outcome(versions(c[1], c[2], c[3])), outcome(versions(c[1], c[3], c[2]))
		if got != c[4] || len(reverse) != len(got) {
			t.Errorf("%s: got %q, and in reverse %q", title, got, reverse)
		}
	}
}

func TestTwoLeadingColumnsIdentifyARow(t *testing.T) {
	var rows strings.Builder
	for i := range 30 {
		fmt.Fprintf(&rows, "t%d,f%d,text,no,|", i/5, i%5)
	}
	text := func(last string) string {
		return "table,field,type,needed,note|" + rows.String() + "t9,f0,text," + last
	}
	r, err := Merge("f.csv", versions(text("no,old|"), text("no,new|"), text("yes,old|")), Options{})
	must.Do(t, err)
	if string(r.Text.Ours()) != string(lines(text("yes,new|"))) {
		t.Error(r.Places)
	}
}

func TestOrdersConflictOnlyIfBothAreByHand(t *testing.T) {
	// A letter stands for a row, and a capital for that row with a name that sorts last.
	table := func(order string) string {
		text := "id,name,town|"
		for _, c := range order {
			row, name := unicode.ToLower(c), "n"
			if row != c {
				name = "z"
			}
			text += fmt.Sprintf("k%d,%s%c,t%d|", (row-'a')*5%12+10, name, row, (row-'a')*7%12+10)
		}
		return text
	}
	const byName, byTown, byID = "abcdefghijkl", "ahcjelgbidkf", "afkdibglejch"
	for title, c := range map[string][4]string{
		"sorted beside a move":         {byName, byTown, "bcdefgahijkl", byTown},
		"sorted beside an edit":        {byName, byTown, "abdefghijklC", "ahCjelgbidkf"},
		"two edits in a sorted table":  {byName, "acdefghijklB", "abcdefgijklH", "acdefgijklBH"},
		"moved beside an edit":         {byName, "abdcefghijkl", "abcefghijklD", "abDcefghijkl"},
		"two moves":                    {byName, "abdcefghijkl", "abcedfghijkl", ""},
		"two rankings":                 {byName, "lkabjcdihefg", "gaflbekcdjhi", ""},
		"two sorts, of which ours won": {byName, byTown, byID, byTown},
	} {
		r, err := Merge("f.csv", versions(table(c[0]), table(c[1]), table(c[2])), Options{Key: []string{"id"}})
		must.Do(t, err)
		if isClean := len(r.Places) == 0; isClean != (c[3] != "") || isClean && string(r.Text.Ours()) != string(lines(table(c[3]))) {
			t.Errorf("%s: %v\n%s", title, r.Places, r.Text.Ours())
		}
	}
}

func TestSimilarNewRowsConflictOnlyIfTheListHasNoSuchRows(t *testing.T) {
	var translated, people strings.Builder
	for i := range 30 {
		fmt.Fprintf(&translated, "%d,%d,word%c|", i/3, i%3, 'a'+i/3+i%3/2*10)
		fmt.Fprintf(&people, "%d,%d,word%d|", i/3, i%3, i%28)
	}
	for rows, isClean := range map[string]bool{translated.String(): true, people.String(): false} {
		old := "item,language,name|" + rows
		r, err := Merge("f.csv", versions(old, old+"20,1,Luna|", old+"20,2,Luna|"), Options{})
		must.Do(t, err)
		if len(r.Places) == 0 != isClean || isClean && string(r.Text.Ours()) != string(lines(old+"20,1,Luna|20,2,Luna|")) {
			t.Errorf("%v\n%s", r.Places, r.Text.Ours())
		}
	}
}

func TestLongListsMergeLikeShortOnes(t *testing.T) {
	for name, f := range map[string][3]string{"f.jsonl": {"", "|", ""}, "f.json": {"[|", ",|", "{}]"}} {
		var rows strings.Builder
		for i := range 2 * sampleSize {
			fmt.Fprintf(&rows, `{"id":%d,"a":0,"b":[0]}%s`, i, f[1])
		}
		text := func(row string) string {
			return f[0] + strings.Replace(rows.String(), `1500,"a":0,"b":[0]`, "1500,"+row, 1) + f[2]
		}
		r, err := Merge(name, versions(text(`"a":0,"b":[0]`), text(`"a":1,"b":[0]`), text(`"a":0,"b":[2]`)), Options{})
		must.Do(t, err)
		if string(r.Text.Ours()) != string(lines(text(`"a":1,"b":[2]`))) {
			t.Error(name, r.Places)
		}
	}
}

func TestReviewObjectsOnlyWithAReason(t *testing.T) {
	for _, c := range []struct {
		options, start, row, end, ours, theirs string
		want                                   Verdict
	}{
		{"csv", "id,n|", "r%d,1|", "", "x,1|", "x,2|", Sound},
		{"csv key=id", "id,n|", "r%d,1|", "", "x,1|", "x,2|", Refuted},
		{"csv key=id", "id,n|", "r%d,1|", "", "x,1|", "x,1|", Refuted},
		{"csv key=id counter=n", "id,n|", "r%d,1|", "", "x,1|", "y,1|", Sound},
		{"yaml", "top:|", "  r%d: 1|", "", "  x: 1|", "  y: 1|", Sound},
		{"yaml", "top:|", "  r%d: 1|", "", "  x: 1|", "  x: 2|", Broken},
		{"yaml", "{{ if }}|", "r%d: 1|", "", "x: 1|", "x: 2|", Sound},
		{"json", "{|", `"r%d": 1,|`, `"z": 1}`, `"x": 1,|`, `"x": 1,|`, Repeats},
		{"json", "{|", `"r%d": 1,|`, `"z": 1}`, `"x": 1,|`, `"x": 2,|`, Broken},
	} {
		for _, rows := range []int{2, 4000} {
			var parts [3]strings.Builder
			for i := range 3 * rows {
				fmt.Fprintf(&parts[i/rows], c.row, i)
			}
			text := func(a, b string) string {
				return c.start + parts[0].String() + a + parts[1].String() + b + parts[2].String() + c.end
			}
			name, opts := options(c.options)
			got, err := Review(name, versions(text("", ""), text(c.ours, ""), text("", c.theirs)), lines(text(c.ours, c.theirs)), opts)
			must.Do(t, err)
			if got != c.want {
				t.Errorf("%v, %d rows: got %d", c, rows, got)
			}
		}
	}
}

func TestAMoveByLineBringsNoDeletedItemBack(t *testing.T) {
	for _, c := range []struct{ format, start, row, end, item, moved, want string }{
		{"csv", "id,n|", "r%d,1|", "", "x,7|", "x,7|", "deleted"},
		{"yaml", "", "r%d: 1|", "", "x: 7|", "x: 7|", "deleted"},
		{"yaml", "", "- r%d|", "", "- x|", "- x|", "deleted"},
		{"yaml", "", "r%d: 1|", "", "x: 7|", "x: 8|", conflict},
		{"yaml", "", "r%d: 1|", "", "x: 7|", "s:|  x: 7|", conflict},
		{"yaml", "", "r%d: 1|", "", "x: 7|", "y: 8|", "added"},
		{"json", "{|", `"r%d": 1,|`, `"z": 1}`, `"x": 7,|`, `"x": 7,|`, "deleted"},
		{"jsonl", "", `{"id":"r%d"}|`, "", `{"id":"x"}|`, `{"id":"x"}|`, "deleted"},
	} {
		for _, rows := range []int{3, 4000} {
			var parts [3]strings.Builder
			for i := range 3 * rows {
				fmt.Fprintf(&parts[i/rows], c.row, i)
			}
			text := func(a, b string) string {
				return c.start + parts[0].String() + a + parts[1].String() + b + parts[2].String() + c.end
			}
			want := map[string]string{"deleted": text("", ""), "added": text("", c.moved)}[c.want]
			got, _, err := MergeLinesFirst("f."+c.format, versions(text(c.item, ""), text("", c.moved), text("", "")), Options{})
			must.Do(t, err)
			if isClean := got.Conflicts() == 0; isClean != (want != "") || isClean && string(got.Ours()) != string(lines(want)) {
				t.Errorf("%v, %d rows: %d conflicts in\n%.200s", c, rows, got.Conflicts(), got.Ours())
			}
		}
	}
}

func FuzzConflictsHavePlaces(f *testing.F) {
	for _, c := range examples() {
		f.Add(c[1], c[2], c[3], c[4])
	}
	f.Fuzz(func(t *testing.T, option, b, o, th string) {
		name, opts := options(option)
		Review(name, versions(b, o, th), lines(o), opts)
		r, err := Merge(name, versions(b, o, th), opts)
		if err == nil && (len(r.Places) > 0) != (r.Text.Conflicts() > 0) {
			t.Errorf("%q: %s", r.Places, r.Text.Marked(linemerge.Markers{}))
		}
	})
}
