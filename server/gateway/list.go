package gateway

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"aergo/internal/lists"
)

// defaultPageItems is the default number of items on a page of a list.
const defaultPageItems = 100

// cursor marks where a list continues. It names the blocks at which the list began, so that all pages show
// the same state even if the branch moves.
type cursor struct {
	Blocks []string `json:"b,omitempty"`
	Place  string   `json:"p"` // position of the last item returned
}

func (c cursor) String() string {
	data, _ := json.Marshal(c) // cannot fail on strings
	return base64.RawURLEncoding.EncodeToString(data)
}

var errBadCursor = UsageError("the cursor does not belong to this list; start again without it")

// readCursor returns the request's pagination [cursor]. The parameter blocks is the number of block IDs that
// the cursor must contain. ok is false if the request has no cursor.
func (v *Visit) readCursor(blocks int) (c cursor, ok bool, err error) {
	text := v.query["cursor"]
	if text == "" {
		return c, false, nil
	}
	if c, err = decodeCursor(text); err != nil || len(c.Blocks) != blocks {
		return cursor{}, false, errBadCursor
	}
	return c, true, nil
}

// resume returns the position in the request's cursor, or "" if there is no cursor. The cursor's blocks
// replace the revisions in params, so they are checked like any revision: the caller must still be allowed to
// read them.
func (v *Visit) resume(params ...string) (place string, err error) {
	c, _, err := v.readCursor(len(params))
	for i, block := range c.Blocks {
		v.query[params[i]] = block
	}
	return c.Place, err
}

// resumeCounted is like resume for a list whose positions are offsets. It returns the number of items to
// skip.
func (v *Visit) resumeCounted(params ...string) (skip int, err error) {
	place, err := v.resume(params...)
	if err != nil {
		return 0, err
	}
	return parseOffset(place)
}

// skipItems returns a callback that ignores the first skip items, and passes each later item to fn with its
// position.
func skipItems[T any](skip int, fn func(item T, place string) error) func(T) error {
	n := 0
	return func(item T) error {
		n++
		if n <= skip {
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

// newListPage returns an empty page whose size is set by the parameter limit.
func (v *Visit) newListPage() (*listPage, error) {
	most := v.g.opts.limits
	n, err := v.numberParam("limit", min(defaultPageItems, most.items), most.items)
	return &listPage{limit: n, maxBytes: most.listBytes}, err
}

// errFull ends an iteration when its page is full.
var errFull = errors.New("full")

// listPage collects the items of one page of a list.
type listPage struct {
	limit    int // maximum number of items; 0 if the list is not paginated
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

// List is the JSON of a page of a list.
type List[T any] struct {
	Items []T     `json:"items"`
	Next  *string `json:"next"` // null at the end
}

// answerList responds with the items in l, as a JSON page or as JSON lines. err is the result of the
// iteration that filled l; errFull is not an error.
func (v *Visit) answerList(a Answer, l *listPage, err error) (Answer, error) {
	if err != nil && !errors.Is(err, errFull) {
		return Answer{}, err
	}
	out := List[json.RawMessage]{Items: append([]json.RawMessage{}, l.items...)}
	if l.full {
		out.Next = new(l.next.String())
	}
	if !v.wantsLines() {
		a.Type, a.Body = jsonType, encode(out)
		return a, nil
	}
	a.Type = linesType
	if out.Next != nil {
		a.Header = append(a.Header, [2]string{"Aergo-Next", *out.Next})
	}
	for _, item := range out.Items {
		a.Body = append(append(a.Body, item...), '\n')
	}
	return a, nil
}

// answerAll responds with a list that is not paginated.
func answerAll[T, S any](v *Visit, a Answer, items []T, err error, shaped func(T) S) (Answer, error) {
	l := &listPage{items: lists.Map(items, func(item T) json.RawMessage { return encodeLine(shaped(item)) })}
	return v.answerList(a, l, err)
}

// answerAt responds with the result of read at the revision in the parameter param. read gets the block's
// hash, and is not called if the client's cached copy is current.
func answerAt[S any](v *Visit, param string, read func(at string) (S, error)) (Answer, error) {
	a, at, err := v.beginAtRevision(param)
	if err != nil {
		return a, err
	}
	found, err := read(at)
	a.Body = encode(found)
	return a, err
}

// wantsLines reports whether the client asks for JSON lines instead of a JSON page.
func (v *Visit) wantsLines() bool {
	return strings.HasPrefix(strings.TrimSpace(v.req.Header.Get("Accept")), "application/x-ndjson")
}

// beginAnswer starts a JSON response whose ETag is derived from version. immutable should be set if the
// request names its blocks by hash. It returns errNotModified if the client's cached copy is current.
func (v *Visit) beginAnswer(immutable bool, version string) (Answer, error) {
	if v.wantsLines() {
		version += "-lines"
	}
	a := Answer{Status: http.StatusOK, Type: jsonType, etag: `"` + version + `"`, immutable: immutable}
	return a, v.checkETag(a.etag)
}

// beginAtRevision is like beginAnswer for a response about the revision in param. It also returns the block's
// hash.
func (v *Visit) beginAtRevision(param string) (a Answer, at string, err error) {
	id, at, err := v.resolveAt(param)
	if err != nil {
		return a, "", err
	}
	a, err = v.beginAnswer(isHash(v.query[param]), id.String())
	return a, at, err
}

// beginAtRefs is like beginAnswer for a response that changes whenever a branch or tag does.
func (v *Visit) beginAtRefs() (Answer, error) { return v.beginAnswer(false, "refs-"+v.refsDigest) }

// beginList is like beginAtRevision for a list. It uses the block that the cursor names, if there is a
// cursor.
func (v *Visit) beginList(param string) (a Answer, l *listPage, at, place string, err error) {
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

// isHash reports whether s is a full hash in lower-case hex.
func isHash(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }

// parseOffset parses a cursor position that is an offset. The empty position is 0.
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
