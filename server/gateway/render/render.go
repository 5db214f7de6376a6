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
	"strings"
)

// layout is the template that every page stands in.
const layout = "layout.html"

// Pages are templates, ready, and static files. They are safe for concurrent use.
type Pages struct {
	Static map[string][]byte // by name
	Digest string            // changes when any file does

	templates map[string]*template.Template
}

// New reads the files of trees, in whichever folder they lie. NAME.html is a page, NAME.part.html has
// templates for all pages, and anything else is static. No name may come twice. Templates call own beside the
// package's functions, and asset for the address of a static file, which begins with prefix.
func New(trees []fs.FS, prefix string, own template.FuncMap) (*Pages, error) {
	files, digest, err := readFiles(trees)
	if err != nil {
		return nil, err
	}
	p := &Pages{Static: map[string][]byte{}, Digest: digest, templates: map[string]*template.Template{}}

	asset := func(name string) string { return prefix + digest + "/" + name }
	common := template.New("").Funcs(templateFuncs()).Funcs(own).Funcs(template.FuncMap{"asset": asset})
	pages := map[string]string{}
	for name, data := range files {
		switch {
		case path.Ext(name) != ".html":
			p.Static[name] = data
		case name != layout && !strings.HasSuffix(name, ".part.html"):
			pages[name] = string(data)
		default:
			if _, err := common.New(name).Parse(string(data)); err != nil {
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

// readFiles returns the files of trees by their names, and a digest of all.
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

// Render fills the page NAME.html in, within the layout.
func (p *Pages) Render(name string, data any) ([]byte, error) {
	t, known := p.templates[name]
	if !known {
		return nil, fmt.Errorf("there is no page %s.html", name)
	}

	var out bytes.Buffer
	err := t.ExecuteTemplate(&out, layout, data)
	return out.Bytes(), err
}
