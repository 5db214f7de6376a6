package sheets

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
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

func (s *server) window(v *gateway.Visit) (gateway.Answer, error) {
	req, err := parseRequest(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	d, readOnly, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if sheet.IsReserved(req.Table) {
		readOnly = "this table is maintained automatically"
	}

	// Read the stamp, a token that changes with the branch and its drafts, before the rows. A change between
	// the two reads then makes the client fetch the rows again.
	out := windowJSON{ReadOnly: readOnly, Proposes: readOnly == "" && d.Proposes()}
	if out.Stamp, err = d.Stamp(v.Context()); err == nil {
		out.Window, err = d.Window(v.Context(), req)
	}
	return gateway.JSON(out), err
}

// openReadableSession also admits callers who cannot edit, and says why. They see no draft but their own.
func (s *server) openReadableSession(v *gateway.Visit) (d *sheet.Session, readOnly string, err error) {
	viewer, err := s.viewer(v)
	switch {
	case viewer.Branch == "":
		if viewer, err = revisionViewer(v); err != nil {
			return nil, "", err
		}
		readOnly = "this is an old version of the table"
	case v.Who() == object.Identity{}:
		viewer, readOnly = sheet.Viewer{Branch: viewer.Branch}, "sign in to edit"
	case gateway.IsDenial(err):
		viewer, readOnly = sheet.Viewer{Branch: viewer.Branch, Who: v.Who(), SeesOnlyOwn: true}, err.Error()
	case err != nil:
		return nil, "", err
	}

	d, err = s.open(v, viewer)
	return d, readOnly, err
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

func (s *server) sum(v *gateway.Visit) (gateway.Answer, error) {
	var left, right int
	req, err := parseRequest(v)
	if err == nil {
		err = parseNumbers(v, map[string]*int{"left": &left, "right": &right})
	}
	if err != nil {
		return gateway.Answer{}, err
	}
	d, _, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	summary, err := d.Summarize(v.Context(), req, left, right)
	return gateway.JSON(summary), err
}

func (s *server) history(v *gateway.Visit) (gateway.Answer, error) {
	d, _, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	h, err := d.History(v.Context(), v.Param("table"), v.Param("row"), v.Param("column"))
	return gateway.JSON(h), err
}

func (s *server) choices(v *gateway.Visit) (gateway.Answer, error) {
	d, _, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	choices, err := d.Choices(v.Context(), v.Param("table"), v.Param("column"), v.Param("search"))
	return gateway.JSON(choices), err
}

func (s *server) stamp(v *gateway.Visit) (gateway.Answer, error) {
	d, _, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	stamp, err := d.Stamp(v.Context())
	return gateway.JSON(map[string]string{"stamp": stamp}), err
}

// drafts lists the drafts. A caller who may no longer edit still gets their own, so that they can save it.
func (s *server) drafts(v *gateway.Visit) (gateway.Answer, error) {
	d, readOnly, err := s.openReadableSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	drafts, err := d.Drafts(v.Context())
	if err == nil && readOnly != "" && len(drafts) == 0 {
		_, err = s.viewer(v)
	}
	for i := range drafts {
		s.offerToDiscard(v, d, &drafts[i])
	}
	message := ""
	if i := slices.IndexFunc(drafts, func(f sheet.Draft) bool { return f.Mine }); i >= 0 {
		message = sheet.SuggestMessage(drafts[i].Changes)
	}
	return gateway.JSON(map[string]any{"items": drafts, "message": message}), err
}

// offerToDiscard says in f whether the caller may discard that draft. The owner of a clone may discard any,
// as with aergo drafts drop. On a host, writers may discard the drafts that their authors can no longer
// reach.
func (s *server) offerToDiscard(v *gateway.Visit, d *sheet.Session, f *sheet.Draft) {
	if f.Mine || f.Who == (object.Identity{}) {
		return
	}
	f.HasLeft = !s.Local && d.HasLeft(f.Who)
	if s.Local && v.MayEdit() || f.HasLeft && v.Allow(Edit, d.Branch) == nil {
		f.Discard = hex.EncodeToString(f.Who.Key[:])
	}
}

func (s *server) edit(v *gateway.Visit) (gateway.Answer, error) {
	d, err := s.openSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	var in struct {
		Edits []sheet.Edit `json:"edits"`
	}
	if err := v.Decode(&in); err != nil {
		return gateway.Answer{}, err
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
				return gateway.Answer{}, err
			}
			readable[block] = true
		}
	}

	undo, err := d.Edit(v.Context(), v.Param("table"), in.Edits)
	return gateway.JSON(map[string]any{"undo": undo}), err
}

func (s *server) replace(v *gateway.Visit) (gateway.Answer, error) {
	req, err := parseRequest(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	d, err := s.openSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	var in sheet.Replacement
	if err := v.Decode(&in); err != nil {
		return gateway.Answer{}, err
	}
	out, err := d.Replace(v.Context(), req, in)
	return gateway.JSON(out), err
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

func (s *server) drop(v *gateway.Visit) (gateway.Answer, error) {
	d, err := s.openSession(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if of := v.Param("of"); of != "" {
		if d.Who, err = s.findDiscardable(v, d, of); err != nil {
			return gateway.Answer{}, err
		}
	}
	return gateway.JSON(struct{}{}), d.Drop(v.Context())
}

// findDiscardable returns the author of the draft whose field Discard is id.
func (s *server) findDiscardable(v *gateway.Visit, d *sheet.Session, id string) (object.Identity, error) {
	drafts, err := d.StoredDrafts(v.Context())
	if err != nil {
		return object.Identity{}, err
	}
	for i := range drafts {
		s.offerToDiscard(v, d, &drafts[i])
		if drafts[i].Discard == id {
			return drafts[i].Who, nil
		}
	}
	return object.Identity{}, gateway.NewError(http.StatusForbidden, "not-permitted", "there is no such draft that you may discard",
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
