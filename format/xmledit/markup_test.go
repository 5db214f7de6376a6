package xmledit

import (
	"errors"
	"strings"
	"testing"
)

const document = `<?xml version="1.0"?>` + "\n" + `<x:a xmlns:r="r" r:id = 'one > two'><!-- <b> --><x:list count="2"><x:b n="1">1 &lt; <![CDATA[<2>]]>&#x21;</x:b> <x:b n="2"/></x:list></x:a>`

func TestEditsPreserveUntouchedXML(t *testing.T) {
	root, err := Parse([]byte(document))
	if err != nil || string(root.Append(nil)) != document {
		t.Fatalf("%s: %v", root.Append(nil), err)
	}
	if a := root.Find("a"); a.Get("id") != "one > two" || a.Get("r") != "" ||
		a.Find("b").Text() != "1 < <2>!" || a.Find("c").Find("d").Int("n") != 0 {
		t.Errorf("read %q and %q", a.Get("id"), a.Find("b").Text())
	}

	root.Remove(func(e *Node, _ bool) bool { return e.Int("n") == 1 })
	root.Find("b").SetText(`"&"`)
	list := root.Find("list")
	list.Add(list.New("c", "v", "<"))
	list.Add(list.New("c"))
	if got := string(list.Append(nil)); got != `<x:list count="3"> <x:b n="2">&#34;&amp;&#34;</x:b><x:c v="&lt;"/><x:c/></x:list>` {
		t.Error(got)
	}
}

func TestTagsHaveToMatch(t *testing.T) {
	for _, text := range []string{
		"<a>", "<a></b>", "</a>", "<>", `<a b="></a>x<c>"<d>`, strings.Repeat("<a>", 300) + strings.Repeat("</a>", 300),
	} {
		if _, err := Parse([]byte(text)); !errors.Is(err, ErrSyntax) {
			t.Errorf("%.20s: %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(document, "a\r\n&")
	f.Fuzz(func(t *testing.T, text, value string) {
		if got := Unescape(Escape(nil, value)); got != value {
			t.Errorf("%q has become %q", value, got)
		}
		root, _ := Parse([]byte(text))
		for e := range root.All() {
			e.Set("n", e.Text())
			e.Raw = Without(e.Raw, "id")
		}
		root.Append(nil)
	})
}
