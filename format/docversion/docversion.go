// Package docversion reads and writes the custom document properties in which a workbook carries its stamps.
// Spreadsheets keep such properties when they save a file, so a stamp tells which version was opened.
//
// A working file has a version, which only its clone knows. It cannot name a commit, since all clones write
// the same bytes. An export or a download has an [Origin], which every clone understands.
package docversion

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"

	"aergo/format/xmledit"
	"aergo/format/zipedit"
	"aergo/internal/hint"
)

// Property is the name under which a spreadsheet lists the version among a document's properties.
const Property = "aergo-version"

const originProperty = "aergo-origin"

// IsStamp reports whether a document property with this name is aergo's.
func IsStamp(name string) bool { return name == Property || name == originProperty }

const (
	xmlHead = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"

	xlsxPart   = "docProps/custom.xml"
	xlsxSpace  = "http://schemas.openxmlformats.org/officeDocument/2006/"
	xlsxFormat = "{D5CDD505-2E9C-101B-9397-08002B2CF9AE}" // identifies the set of properties that users define

	odsPart     = "meta.xml"
	odsContent  = "content.xml"
	odsManifest = "META-INF/manifest.xml"
	odsSpace    = "urn:oasis:names:tc:opendocument:xmlns:"
)

var errIncomplete = hint.With(errors.New("the workbook's file list or properties are missing"),
	"the workbook is damaged; open it in a spreadsheet program, save it, and try again")

// Read returns the version of an XLSX or ODS file. It returns "" if the file has no version or is not a
// workbook.
func Read(file []byte) string { return readProperty(file, Property) }

func readProperty(file []byte, name string) string {
	a, err := zipedit.OpenBytes(file)
	if err != nil {
		return ""
	}
	for p := range a.Tree(xlsxPart).All("property") {
		if p.Get("name") == name {
			return p.Find("lpwstr").Text()
		}
	}
	for p := range a.Tree(odsPart).All("user-defined") {
		if p.Get("name") == name {
			return p.Text()
		}
	}
	return ""
}

// IsStampFile reports whether Renew may change the named file of a workbook.
func IsStampFile(name string) bool {
	return slices.Contains([]string{xlsxPart, "[Content_Types].xml", odsPart, odsManifest}, name)
}

// isReplacedBy returns a test for the properties that a new one replaces. A new version outdates the origin.
func isReplacedBy(name string) func(*xmledit.Node, bool) bool {
	return func(e *xmledit.Node, _ bool) bool { return e.Get("name") == name || e.Get("name") == originProperty }
}

// Renew returns an XLSX or ODS file with a new version. Its sheets and other properties are unchanged. The
// version is a hash of the file, which includes the previous version, so versions never repeat.
func Renew(file []byte) ([]byte, error) {
	sum := sha256.Sum256(file)
	return setProperty(file, Property, hex.EncodeToString(sum[:8]))
}

func setProperty(file []byte, name, text string) ([]byte, error) {
	a, err := zipedit.OpenBytes(file)
	if err != nil {
		return nil, err
	}
	if a.File(odsContent) != nil {
		err = writeODS(a, name, text)
	} else {
		err = writeXLSX(a, name, text)
	}
	if err != nil {
		return nil, err
	}

	return a.Bytes()
}

func writeXLSX(a *zipedit.Archive, name, text string) error {
	if a.File(xlsxPart) == nil {
		types, links := a.Tree("[Content_Types].xml").Find("Types"), a.Tree("_rels/.rels").Find("Relationships")
		if types == nil || links == nil {
			return errIncomplete
		}
		const contentType = "application/vnd.openxmlformats-officedocument.custom-properties+xml"
		types.Add(types.New("Override", "PartName", "/"+xlsxPart, "ContentType", contentType))
		links.Add(links.New("Relationship", "Id", "rId-custom", "Type", xlsxSpace+"relationships/custom-properties", "Target", xlsxPart))
		a.Put(xlsxPart, []byte(xmlHead+`<Properties xmlns="`+xlsxSpace+`custom-properties"/>`))
	}
	all := a.Tree(xlsxPart).Find("Properties")
	if all == nil {
		return errIncomplete
	}
	all.Remove(isReplacedBy(name))

	id := 2 // the lowest ID that the format allows
	for p := range all.All("property") {
		id = max(id, p.Int("pid")+1)
	}
	content := &xmledit.Node{Name: "lpwstr", Raw: []byte(`<vt:lpwstr xmlns:vt="` + xlsxSpace + `docPropsVTypes"/>`)}
	content.SetText(text)
	p := all.New("property", "fmtid", xlsxFormat, "pid", strconv.Itoa(id), "name", name)
	p.Add(content)
	all.Add(p)
	return nil
}

func writeODS(a *zipedit.Archive, name, text string) error {
	if a.File(odsPart) == nil {
		const entry = `<manifest:file-entry xmlns:manifest="` + odsSpace + `manifest:1.0" manifest:full-path="` + odsPart +
			`" manifest:media-type="text/xml"/>`
		files := a.Tree(odsManifest).Find("manifest")
		if files != nil { // some programs write no manifest
			files.Add(&xmledit.Node{Name: "file-entry", Raw: []byte(entry)})
		}
		a.Put(odsPart, []byte(xmlHead+`<office:document-meta xmlns:office="`+odsSpace+`office:1.0" office:version="1.2"/>`))
	}
	root := a.Tree(odsPart).Find("document-meta")
	if root == nil {
		return errIncomplete
	}
	if root.Find("meta") == nil {
		root.Add(root.New("meta"))
	}
	root.Remove(isReplacedBy(name))

	tag := `<meta:user-defined xmlns:meta="` + odsSpace + `meta:1.0" meta:name="` + name + `"/>`
	p := &xmledit.Node{Name: "user-defined", Raw: []byte(tag)}
	p.SetText(text)
	root.Find("meta").Add(p)
	return nil
}
