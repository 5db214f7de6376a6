package sheets

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"

	"aergo/ops/plumbing"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway"
)

// defaultRows is the number of a sheet's rows that are returned if the request gives no limit.
const defaultRows = 100

type windowJSON struct {
	sheet.Window
	Stamp    string `json:"stamp"`
	ReadOnly string `json:"read_only,omitempty"` // why the caller cannot edit
	Proposes bool   `json:"proposes,omitempty"`  // a commit becomes a proposal
}

// A call is a request to a route of the API, with the caller's session.
type call struct {
	*gateway.Visit
	session  *sheet.Session
	readOnly string // why the caller cannot edit
}

// route returns a handler that answers with the result of fn in JSON. It admits the callers who may
// edit, and with the action gateway.Read also the others.
func (s *server) route(action gateway.Action, fn func(call) (any, error)) func(*gateway.Visit) (gateway.Answer, error) {
	return func(v *gateway.Visit) (gateway.Answer, error) {
		c := call{Visit: v}
		viewer, err := s.viewer(v)
		if action == gateway.Read {
			viewer, c.readOnly, err = readingViewer(v, viewer, err)
		}
		if err == nil {
			c.session, err = s.open(v, viewer)
		}
		if err != nil {
			return gateway.Answer{}, err
		}
		out, err := fn(c)
		return gateway.JSON(out), err
	}
}

func window(v call) (any, error) {
	req, err := parseRequest(v.Visit)
	if err != nil {
		return nil, err
	}
	if sheet.IsReserved(req.Table) {
		v.readOnly = "this table is maintained automatically"
	}

	// Read the stamp, a token that changes with the branch and its drafts, before the rows. A change between
	// the two reads then makes the client fetch the rows again.
	out := windowJSON{ReadOnly: v.readOnly, Proposes: v.readOnly == "" && v.session.Proposes()}
	if out.Stamp, err = v.session.Stamp(v.Context()); err == nil {
		out.Window, err = v.session.Window(v.Context(), req)
	}
	return out, err
}

// readingViewer returns the viewer for a caller whom server.viewer may have refused, and says why they cannot
// edit. They see no draft but their own.
func readingViewer(v *gateway.Visit, viewer sheet.Viewer, refusal error) (_ sheet.Viewer, readOnly string, _ error) {
	switch {
	case viewer.Branch == "":
		viewer, err := revisionViewer(v)
		return viewer, "this is an old version of the table", err
	case v.Who() == object.Identity{}:
		return sheet.Viewer{Branch: viewer.Branch}, "sign in to edit", nil
	case gateway.IsDenial(refusal):
		return sheet.Viewer{Branch: viewer.Branch, Who: v.Who(), SeesOnlyOwn: true}, refusal.Error(), nil
	}
	return viewer, "", refusal
}

// ParseView returns the search, the filters and the order that a request asks for.
func ParseView(v *gateway.Visit) (view sheet.View, _ error) {
	order := v.Param("order")
	view.Sort, view.Descending, view.Search = v.Param("sort"), order == "descending", v.Param("search")
	view.Formatted = v.Param("formatted") == "true"
	if order != "" && order != "ascending" && order != "descending" {
		return view, gateway.NewError(http.StatusBadRequest, "usage", "order must be ascending or descending", "leave it out for ascending")
	}
	if text := v.Param("filter"); text != "" && json.Unmarshal([]byte(text), &view.Filters) != nil {
		return view, gateway.UsageError(`filter must be a list like [{"column":"price","is":">","text":"5"}]`)
	}
	return view, nil
}

func parseRequest(v *gateway.Visit) (req sheet.Request, err error) {
	req.Table, req.Only = v.Param("table"), v.Param("only")
	if req.View, err = ParseView(v); err != nil {
		return req, err
	}
	if text := v.Param("hold"); text != "" && json.Unmarshal([]byte(text), &req.Held) != nil {
		return req, gateway.UsageError(`hold must be a list like [{"row":"...","position":5}]`)
	}

	if !req.Formatted && v.Param("formatted") != "" && v.Param("formatted") != "false" {
		return req, gateway.UsageError("formatted must be true or false")
	}
	req.Count = defaultRows
	return req, parseNumbers(v, map[string]*int{"from": &req.From, "limit": &req.Count})
}

// parseNumbers parses the named query parameters as non-negative numbers. It leaves the variable of an absent
// parameter unchanged.
func parseNumbers(v *gateway.Visit, params map[string]*int) error {
	for name, into := range params {
		text := v.Param(name)
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return gateway.UsageError(name + " must be a number, 0 or more")
		}
		*into = n
	}
	return nil
}

func sum(v call) (any, error) {
	var left, right int
	req, err := parseRequest(v.Visit)
	if err == nil {
		err = parseNumbers(v.Visit, map[string]*int{"left": &left, "right": &right})
	}
	if err != nil {
		return nil, err
	}
	return v.session.Summarize(v.Context(), req, left, right)
}

func history(v call) (any, error) {
	return v.session.History(v.Context(), v.Param("table"), v.Param("row"), v.Param("column"))
}

func choices(v call) (any, error) {
	return v.session.Choices(v.Context(), v.Param("table"), v.Param("column"), v.Param("search"))
}

func stamp(v call) (any, error) {
	stamp, err := v.session.Stamp(v.Context())
	return map[string]string{"stamp": stamp}, err
}

// drafts lists the drafts. A caller who may no longer edit still gets their own, so that they can save it.
func (s *server) drafts(v call) (any, error) {
	drafts, err := v.session.Drafts(v.Context())
	if err == nil && v.readOnly != "" && len(drafts) == 0 {
		_, err = s.viewer(v.Visit)
	}
	message := ""
	for i, f := range drafts {
		s.offerToDiscard(v, &drafts[i])
		if f.Mine {
			message = sheet.SuggestMessage(f.Changes)
		}
	}
	return map[string]any{"items": drafts, "message": message}, err
}

// offerToDiscard says in f whether the caller may discard that draft. The owner of a clone may discard any,
// as with aergo drafts drop. On a host, writers may discard the drafts that their authors can no longer
// reach.
func (s *server) offerToDiscard(v call, f *sheet.Draft) {
	if f.Mine || f.Who == (object.Identity{}) {
		return
	}
	f.HasLeft = !s.Local && v.session.HasLeft(f.Who)
	if s.Local && v.MayEdit() || f.HasLeft && v.Allow(Edit, v.session.Branch) == nil {
		f.Discard = hex.EncodeToString(f.Who.Key[:])
	}
}

func edit(v call) (any, error) {
	var in struct {
		Edits []sheet.Edit `json:"edits"`
	}
	if err := v.Decode(&in); err != nil {
		return nil, err
	}

	// The outcome of an edit reveals the cell's value at the blocks e.At and e.From, so the caller must be
	// allowed to read them.
	readable := map[object.Hash]bool{{}: true}
	for _, e := range in.Edits {
		for _, block := range [...]object.Hash{e.At, e.From} {
			if readable[block] {
				continue
			}
			if _, err := v.Block(block.String()); err != nil {
				return nil, err
			}
			readable[block] = true
		}
	}

	undo, err := v.session.Edit(v.Context(), v.Param("table"), in.Edits)
	return map[string]any{"undo": undo}, err
}

func replace(v call) (any, error) {
	req, err := parseRequest(v.Visit)
	if err != nil {
		return nil, err
	}
	var in sheet.Replacement
	if err := v.Decode(&in); err != nil {
		return nil, err
	}
	return v.session.Replace(v.Context(), req, in)
}

// removeKeys commits the removal of each guessed key that the caller's draft disproves, unless the draft
// would be refused even then.
func (s *server) removeKeys(v *gateway.Visit, viewer sheet.Viewer) error {
	if !viewer.MayRemoveKeys {
		return nil
	}
	d, err := s.open(v, viewer)
	if err != nil {
		return err
	}
	tables, err := d.DisprovedKeys(v.Context())
	if err != nil {
		return err
	}
	if len(tables) == 0 {
		return nil
	}
	b, _ := v.Branch(string(viewer.Branch)) // the viewer is on it
	return s.Keys.RemoveKeys(v, b, tables, func(api repo.API) error { return d.TryWithoutKeys(v.Context(), api, tables) })
}

// drop discards the caller's draft, or the one whose field Discard is the parameter "of".
func (s *server) drop(v call) (any, error) {
	if v.Param("of") == "" {
		return struct{}{}, v.session.Drop(v.Context())
	}
	drafts, err := v.session.StoredDrafts(v.Context())
	if err != nil {
		return nil, err
	}
	for _, f := range drafts {
		s.offerToDiscard(v, &f)
		if f.Discard == v.Param("of") {
			v.session.Who = f.Who
			return struct{}{}, v.session.Drop(v.Context())
		}
	}
	return nil, gateway.NewError(http.StatusForbidden, "not-permitted", "there is no such draft that you may discard",
		"its author can discard it")
}

func (s *server) commit(v *gateway.Visit) (gateway.Answer, error) {
	var in struct {
		Message string `json:"message"`
	}
	viewer, err := s.viewer(v)
	if err == nil {
		err = v.Decode(&in)
	}
	if err == nil && len(in.Message) <= object.MaxMessageBytes { // or else Commit refuses
		err = s.removeKeys(v, viewer)
	}

	var out sheet.CommitResult
	if err == nil {
		err = s.As(v, "commit", func(signing *plumbing.Repository, api repo.API) error {
			d, err := sheet.Open(v.Context(), signing, &s.cache, viewer)
			if err != nil {
				return err
			}
			out, err = d.Commit(v.Context(), api, in.Message)
			return err
		})
	}
	if bad, ok := errors.AsType[*sheet.BadCellsError](err); ok && len(bad.Cells) > 0 {
		p := v.Explain(err)
		a := gateway.JSON(map[string]any{"error": p, "bad": bad.Cells})
		a.Status = p.Status
		return a, nil
	}
	return gateway.JSON(out), err
}
