package docversion

import (
	"archive/zip"
	"bytes"
	"errors"
	"testing"

	"aergo/format/zipedit"
	"aergo/internal/test/must"
)

// pack returns a ZIP archive. files holds pairs of a name and a content.
func pack(t *testing.T, files ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for i := 0; i < len(files); i += 2 {
		w, err := z.Create(files[i])
		must.Do(t, err)
		_, err = w.Write([]byte(files[i+1]))
		must.Do(t, err)
	}
	must.Do(t, z.Close())
	return out.Bytes()
}

func TestRenewReplacesTheVersionAlone(t *testing.T) {
	for name, c := range map[string]struct {
		file       []byte
		part, kept string
	}{
		"new xlsx": {pack(t, "[Content_Types].xml", "<Types/>", "_rels/.rels", "<Relationships/>"), "_rels/.rels", xlsxPart},
		"xlsx":     {pack(t, xlsxPart, `<Properties><property pid="2" name="own"/></Properties>`), xlsxPart, `name="own"`},
		"new ods":  {pack(t, odsContent, "", odsManifest, "<manifest:manifest/>"), odsManifest, odsPart},
		"ods":      {pack(t, odsContent, "", odsPart, "<o:document-meta><o:meta><own/></o:meta></o:document-meta>"), odsPart, "<own/>"},
	} {
		file := c.file
		for range 2 {
			next, err := Renew(file)
			must.Do(t, err)
			if got := Read(next); got == "" || got == Read(file) {
				t.Errorf("%s: version %q is not new", name, got)
			}
			file = next
		}
		a, err := zipedit.OpenBytes(file)
		must.Do(t, err)
		if bytes.Count(a.Part(c.part), []byte(c.kept)) != 1 {
			t.Errorf("%s: want %s once in %s", name, c.kept, a.Part(c.part))
		}
	}
}

func TestRenewRefusesIncompleteWorkbooks(t *testing.T) {
	for i, file := range [][]byte{pack(t), pack(t, xlsxPart, "<a/>"), pack(t, odsContent, "", odsPart, "<a/>")} {
		if _, err := Renew(file); !errors.Is(err, errIncomplete) {
			t.Errorf("file %d: got %v", i, err)
		}
	}
}
