package gateway

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/filetable"
	"aergo/repo"
)

// addPictures adds a repository of stored files. It returns the content of the file "large", which is stored
// in several pieces.
func (w *world) addPictures(name string) []byte {
	s := w.addEmpty(name)
	large := bytes.Repeat([]byte("0123456789abcdef-"), 200_000)
	for i := range large {
		large[i] += byte(i * i >> 12)
	}
	files := map[string]string{
		"pictures/hello.txt": "hello\n", "pictures/a/deep.png": "\x89PNG", "pictures/a/b/deeper.png": "\x89PNG",
		"pictures/page.html": "<script>alert(1)</script>", "pictures/drawing.svg": "<svg onload=alert(1)>",
		"large": string(large), "empty.txt": "", "a[1].txt": "brackets", "pictures/<b>.txt": "<i>",
	}
	var in bytes.Buffer
	p := filetable.NewPacker(&in)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		must.Do(w.t, p.Add(filetable.Header{Path: path, Type: filetable.MediaType(path)}, strings.NewReader(files[path])))
	}
	must.Do(w.t, p.Close())
	_, err := s.r.PutFiles(w.t.Context(), &in, filetable.PutRequest{})
	must.Do(w.t, err)
	_, err = s.r.Commit(w.t.Context(), repo.CommitRequest{Message: "Files", As: "ada"})
	must.Do(w.t, err)
	return large
}

// TestFilesAreServed reads files whole, in ranges, and conditionally by their ETag.
func TestFilesAreServed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	large := w.addPictures("pictures")
	w.addPictures("secret")
	g := w.gateway()
	const base = "/api/v1/repositories/pictures/-/"
	whole := get(t, g, "", base+"file?path=large")
	if !bytes.Equal(whole.Body.Bytes(), large) {
		t.Fatalf("%d bytes came, want %d", whole.Body.Len(), len(large))
	}
	tag := whole.Header().Get("ETag")
	for _, c := range []struct {
		headers []string
		status  int
		want    []byte
	}{
		{[]string{"If-None-Match", tag}, http.StatusNotModified, nil},
		{[]string{"Range", "bytes=3000000-"}, http.StatusPartialContent, large[3000000:]},
		{[]string{"Range", "bytes=100-2000099", "If-Range", tag}, http.StatusPartialContent, large[100:2000100]},
		{[]string{"Range", "bytes=100-199", "If-Range", `"other"`}, http.StatusOK, large},
		{[]string{"Range", "bytes=99999999-"}, http.StatusRequestedRangeNotSatisfiable, nil},
	} {
		out := tryGet(t, g, "", base+"file?path=large", c.headers...)
		if out.Code != c.status || c.want != nil && !bytes.Equal(out.Body.Bytes(), c.want) {
			t.Errorf("%v: %d with %d bytes, want %d with %d", c.headers, out.Code, out.Body.Len(), c.status, len(c.want))
		}
	}
	if out := get(t, g, "", base+"file?path=empty.txt"); out.Body.Len() != 0 {
		t.Errorf("an empty file has %d bytes", out.Body.Len())
	}
	for path, status := range map[string]int{"a%5B1%5D.txt": 200, "nothing": 404, "pictures": 404, "..%2Fx": 400} {
		if out := tryGet(t, g, "", base+"file?path="+path); out.Code != status {
			t.Errorf("%s: %d, want %d: %s", path, out.Code, status, out.Body)
		}
	}
	if out := tryGet(t, g, "", "/api/v1/repositories/secret/-/file?path=large"); out.Code != http.StatusNotFound {
		t.Errorf("a stranger reads a secret: %d", out.Code)
	}
	if out := get(t, g, "", base+"value?table=files&key=large&field=content"); !bytes.Equal(out.Body.Bytes(), large) ||
		out.Header().Get("ETag") != tag {
		t.Errorf("as a field of its row: %d bytes", out.Body.Len())
	}
}

// TestFilesAreSafeToShow checks that the response headers keep a browser from running a stored file.
func TestFilesAreSafeToShow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.addPictures("pictures")
	g := w.gateway()
	for path, want := range map[string]struct {
		kind  string
		saved bool
	}{
		"pictures/hello.txt": {"text/plain; charset=utf-8", false}, "pictures/a/deep.png": {"image/png", false},
		"pictures/page.html": {"application/octet-stream", true}, "pictures/drawing.svg": {"application/octet-stream", true},
		"large": {"application/octet-stream", true},
	} {
		for _, prefix := range []string{"/api/v1/repositories/", "/r/"} {
			h := get(t, g, "", prefix+"pictures/-/file?path="+path).Header()
			if h.Get("Content-Type") != want.kind || strings.HasPrefix(h.Get("Content-Disposition"), "attachment") != want.saved {
				t.Errorf("%s: %v", path, h)
			}
			if h.Get("X-Content-Type-Options") != "nosniff" || !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") {
				t.Errorf("%s: a browser may run it: %v", path, h)
			}
		}
	}
}

// TestPageOfFiles browses folders and checks the previews of images and text.
func TestPageOfFiles(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.addPictures("pictures")
	g := w.gateway()
	for target, want := range map[string][]string{
		"":                                {"pictures/</a>", "large"},
		"?path=pictures":                  {">a/</a>", "hello.txt", "&lt;b&gt;.txt"},
		"?path=pictures/a":                {">b/</a>", `<img src="/r/pictures/-/file?path=pictures%2Fa%2Fdeep.png`},
		"?path=pictures/a/deep.png":       {`<img class="preview"`},
		"?path=pictures/hello.txt":        {`<pre class="preview">hello`},
		"?path=pictures/%3Cb%3E.txt":      {`<pre class="preview">&lt;i&gt;`},
		"?path=pictures/page.html":        {`<pre class="preview">&lt;script&gt;`},
		"?path=pictures/drawing.svg":      {`<pre class="preview">&lt;svg`},
		"?path=pictures&after=pictures/b": {"hello.txt"},
	} {
		out := get(t, g, "", "/r/pictures/-/files"+target).Body.String()
		for _, text := range want {
			if !strings.Contains(out, text) {
				t.Errorf("%s: no %s in\n%s", target, text, out)
			}
		}
		if strings.Contains(out, "deeper") || strings.Contains(out, "<i>") {
			t.Errorf("%s shows what is further below, or runs it:\n%s", target, out)
		}
	}
	if out := tryGet(t, g, "", "/r/pictures/-/files?path=nothing"); out.Code != http.StatusNotFound {
		t.Errorf("a folder that is not there: %d", out.Code)
	}
}

// TestUploadedFileSurvivesGCOnceASubmittedRowRefersToIt sends a file in parts and submits a row that refers
// to it. From then on, garbage collection must keep the file.
func TestUploadedFileSurvivesGCOnceASubmittedRowRefersToIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway(func(o *Options) { o.Submissions = true })
	const base, ada = "/api/v1/repositories/shared/-/", "Bearer token-of-ada"
	first, second := strings.Repeat("first ", 100_000), strings.Repeat("second ", 100_000)
	var parts []string
	for _, part := range []string{first, second} {
		out := post(g, base+"upload?branch=master", ada, part)
		if out.Code != http.StatusOK {
			t.Fatalf("upload: %d %s", out.Code, out.Body)
		}
		parts = append(parts, strings.TrimSpace(out.Body.String()))
	}
	out := post(g, base+"join?branch=master", ada, "["+strings.Join(parts, ",")+"]")
	joined := strings.TrimSpace(out.Body.String())
	if out.Code != http.StatusOK || !strings.Contains(joined, `"size":1300000`) {
		t.Fatalf("join: %d %s", out.Code, joined)
	}
	line := `{"op":"put","table":"scans","key":"1","fields":{"scan":{"$bytes":` + joined + `}}}`
	if out := post(g, submitTo, ada, bodyOf(signBatch(t, w, "ada", line))); out.Code != http.StatusOK {
		t.Fatalf("submit: %d %s", out.Code, out.Body)
	}
	_, err := w.repos["shared"].GC(t.Context()) // no block has the row yet
	must.Do(t, err)
	_, err = w.repos["shared"].SealSubmissions(t.Context(), "master")
	must.Do(t, err)
	if got := get(t, g, "ada", base+"value?table=scans&key=1&field=scan").Body.String(); got != first+second {
		t.Errorf("%d bytes came back, want %d", len(got), len(first+second))
	}
	lost := strings.Replace(line, joined, parts[0], 1)
	if out := post(g, submitTo, ada, bodyOf(signBatch(t, w, "ada", lost))); out.Code != http.StatusNotFound {
		t.Errorf("a row whose file is gone: %d %s", out.Code, out.Body)
	}
	for _, who := range []string{"", "Bearer token-of-bob"} {
		if out := post(g, base+"upload?branch=master", who, "x"); out.Code != http.StatusUnauthorized &&
			out.Code != http.StatusForbidden && out.Code != http.StatusNotFound {
			t.Errorf("%q uploads: %d", who, out.Code)
		}
	}
	if out := post(g, base+"join?branch=master", ada, `{"a":1}`); out.Code != http.StatusBadRequest {
		t.Errorf("no parts: %d", out.Code)
	}
}
