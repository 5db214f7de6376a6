package gateway

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
)

// limitUsual is how many items a page of a list has if nobody says.
const limitUsual = 100

// cursor says where a list goes on. It names the blocks that the list began with, so that a
// list stays of one state however the branch moves.
type cursor struct {
	Blocks []string `json:"b,omitempty"`
	Place  string   `json:"p"` // of the last item that was given
}

func (c cursor) String() string {
	data, err := json.Marshal(c)
	if err != nil {
		return "" // a cursor is made of texts
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

var errBadCursor = usageError("the cursor does not belong to this list; start again without it")

// readCursor returns the cursor of a request with so many blocks; ok is false if there is none.
func (v *visit) readCursor(blocks int) (c cursor, ok bool, err error) {
	text := v.query["cursor"]
	if text == "" {
		return c, false, nil
	}
	if c, err = decodeCursor(text); err != nil || len(c.Blocks) != blocks {
		return cursor{}, false, errBadCursor
	}
	return c, true, nil
}

// resume returns the place of the request's cursor, empty if there is none. The cursor's blocks replace the
// revisions in some parameters, so they are checked like any revision: the caller must still be allowed to
// read them.
func (v *visit) resume(params ...string) (place string, err error) {
	c, _, err := v.readCursor(len(params))
	for i, block := range c.Blocks {
		v.query[params[i]] = block
	}
	return c.Place, err
}

// resumeCounted is resume for a list whose places are numbers. It returns how many items to skip.
func (v *visit) resumeCounted(params ...string) (skip int, err error) {
	place, err := v.resume(params...)
	if err != nil {
		return 0, err
	}
	return parseOffset(place)
}

// skipItems returns a callback that ignores the first items, and passes each later one to fn with its place.
func skipItems[T any](skip int, fn func(item T, place string) error) func(T) error {
	n := 0
	return func(item T) error {
		if n++; n <= skip {
			return nil
		}
		return fn(item, strconv.Itoa(n))
	}
}

func decodeCursor(text string) (c cursor, err error) {
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return cursor{}, err
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&c); err != nil {
		return cursor{}, err
	}
	for _, b := range c.Blocks {
		if !isHash(b) {
			return cursor{}, errBadCursor
		}
	}
	return c, nil
}

// newListPage returns a page of a list with as many items as are asked for.
func (v *visit) newListPage() (*listPage, error) {
	most := v.g.opts.limits
	n, err := v.numberParam("limit", min(limitUsual, most.items), most.items)
	return &listPage{limit: n, maxBytes: most.listBytes}, err
}

// errFull ends a walk whose page is full.
var errFull = errors.New("full")

// listPage collects the items of one page of a list.
type listPage struct {
	limit    int // of items; 0 if the list is never cut
	maxBytes int
	next     cursor
	items    []json.RawMessage
	size     int
	full     bool
}

// add appends an item with its position. It fails with errFull at the first item beyond the page.
func (l *listPage) add(item json.RawMessage, place string) error {
	if l.limit > 0 && (len(l.items) == l.limit || l.size > 0 && l.size+len(item) > l.maxBytes) {
		l.full = true
		return errFull
	}
	l.items = append(l.items, item)
	l.size += len(item)
	l.next.Place = place
	return nil
}

// listJSON is a page of a list.
type listJSON struct {
	Items []json.RawMessage `json:"items"`
	Next  *string           `json:"next"` // null at the end
}

// answerList is the answer with what walk adds. The walk begins behind the cursor's place.
func (v *visit) answerList(a answer, l *listPage, err error) (answer, error) {
	if err != nil && !errors.Is(err, errFull) {
		return answer{}, err
	}
	out := listJSON{Items: append([]json.RawMessage{}, l.items...)}
	if l.full {
		out.Next = new(l.next.String())
	}
	if !v.wantsLines() {
		a.contentType, a.body = jsonType, encode(out)
		return a, nil
	}
	a.contentType = linesType
	if out.Next != nil {
		a.header = append(a.header, [2]string{"Aergo-Next", *out.Next})
	}
	for _, item := range out.Items {
		a.body = append(append(a.body, item...), '\n')
	}
	return a, nil
}

// answerAll answers with a list that is never cut into pages.
func answerAll[T, S any](v *visit, a answer, items []T, err error, shaped func(T) S) (answer, error) {
	l := &listPage{}
	for _, item := range items {
		l.items = append(l.items, encodeLine(shaped(item)))
	}
	return v.answerList(a, l, err)
}

// answerAt answers with what read finds at the block of the revision in a parameter. read gets the block's
// hash, and is not called if the caller's copy is current.
func answerAt[S any](v *visit, param string, read func(at string) (S, error)) (answer, error) {
	a, at, err := v.beginAtRevision(param)
	if err != nil {
		return a, err
	}
	found, err := read(at)
	a.body = encode(found)
	return a, err
}

// wantsLines reports whether JSON lines are asked for, rather than a page.
func (v *visit) wantsLines() bool {
	return strings.HasPrefix(strings.TrimSpace(v.req.Header.Get("Accept")), "application/x-ndjson")
}

// beginAnswer starts an answer about blocks, which never changes if they are named by their hashes. It
// returns errNotModified if the caller's copy is current.
func (v *visit) beginAnswer(forGood bool, version string) (answer, error) {
	if v.wantsLines() {
		version += "-lines"
	}
	a := answer{status: http.StatusOK, contentType: jsonType, etag: `"` + version + `"`, immutable: forGood}
	return a, v.checkETag(a.etag)
}

// beginAtRevision is beginAnswer for an answer about the block of a revision, and returns the block's hash.
func (v *visit) beginAtRevision(param string) (a answer, at string, err error) {
	id, at, err := v.resolveAt(param)
	if err != nil {
		return a, "", err
	}
	a, err = v.beginAnswer(isHash(v.query[param]), id.String())
	return a, at, err
}

// beginAtRefs is beginAnswer for an answer that changes when a branch or tag does.
func (v *visit) beginAtRefs() (answer, error) { return v.beginAnswer(false, "refs-"+v.refs) }

// beginList is beginAtRevision for a list: it uses the block that the cursor names, if there is one.
func (v *visit) beginList(param string) (a answer, l *listPage, at, place string, err error) {
	if l, err = v.newListPage(); err != nil {
		return a, nil, "", "", err
	}
	if place, err = v.resume(param); err != nil {
		return a, nil, "", "", err
	}
	if a, at, err = v.beginAtRevision(param); err != nil {
		return a, nil, "", "", err
	}
	l.next.Blocks = []string{at}
	return a, l, at, place, nil
}

// isHash reports whether a text is a whole hash.
func isHash(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }

// parseOffset returns how many items precede the place of a list whose places are numbers.
func parseOffset(place string) (skip int, err error) {
	if place == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(place)
	if err != nil || n < 0 {
		return 0, errBadCursor
	}
	return n, nil
}
