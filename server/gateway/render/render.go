// Package render renders pages from templates, and holds the static files. It knows nothing of requests.
package render

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// layout is the template that wraps every page.
const layout = "layout.html"

// FormField is the hidden field that New adds to each form which posts. Its value is new in each rendering.
const FormField = "form"

// Pages holds parsed templates and static files. It is safe for concurrent use.
type Pages struct {
	Static map[string][]byte // by name
	Digest string            // changes when any file does

	templates map[string]*template.Template
}

// New loads all files in trees. Files are known by their base names, which must be unique. NAME.html is a
// page, NAME.part.html has templates for all pages, and any other file is static.
//
// Templates can call the package's functions, the functions in funcs, and "asset", which returns the URL of a
// static file below prefix.
func New(trees []fs.FS, prefix string, funcs template.FuncMap) (*Pages, error) {
	files, digest, err := readFiles(trees)
	if err != nil {
		return nil, err
	}
	p := &Pages{Static: map[string][]byte{}, Digest: digest, templates: map[string]*template.Template{}}

	asset := func(name string) string { return prefix + digest + "/" + name }
	common := template.New("").Funcs(templateFuncs()).Funcs(funcs).Funcs(template.FuncMap{"asset": asset})
	pages := map[string]string{}
	postingForm := regexp.MustCompile(`(?i)<form\b[^>]*\bmethod="?post\b[^>]*>`)
	withIDs := func(text []byte) string {
		return postingForm.ReplaceAllString(string(text), `$0<input type="hidden" name="`+FormField+`" value="{{formID}}">`)
	}
	for name, data := range files {
		switch {
		case path.Ext(name) != ".html":
			p.Static[name] = data
		case name != layout && !strings.HasSuffix(name, ".part.html"):
			pages[name] = withIDs(data)
		default:
			if _, err := common.New(name).Parse(withIDs(data)); err != nil {
				return nil, err
			}
		}
	}

	for name, text := range pages {
		t, err := common.Clone()
		if err != nil {
			return nil, err
		}
		if _, err := t.New(name).Parse(text); err != nil {
			return nil, err
		}
		p.templates[strings.TrimSuffix(name, ".html")] = t
	}
	return p, nil
}

// readFiles returns the contents of the files in trees by base name, and a digest of all the files.
func readFiles(trees []fs.FS) (files map[string][]byte, digest string, err error) {
	files = map[string][]byte{}
	sum := sha256.New()
	for _, tree := range trees {
		err := fs.WalkDir(tree, ".", func(at string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			if _, taken := files[d.Name()]; taken {
				return fmt.Errorf("two page templates are called %s", d.Name())
			}

			data, err := fs.ReadFile(tree, at)
			files[d.Name()] = data
			fmt.Fprintf(sum, "%s %d\n%s", at, len(data), data)
			return err
		})
		if err != nil {
			return nil, "", err
		}
	}
	return files, hex.EncodeToString(sum.Sum(nil)[:6]), nil
}

// Render executes the page NAME.html inside the layout.
func (p *Pages) Render(name string, data any) ([]byte, error) {
	t, known := p.templates[name]
	if !known {
		return nil, fmt.Errorf("there is no page %s.html", name)
	}

	var out bytes.Buffer
	err := t.ExecuteTemplate(&out, layout, data)
	return out.Bytes(), err
}
