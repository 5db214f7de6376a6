package sheets

import (
	"encoding/json"
	"net/http"
	"strconv"

	"aergo/ops/plumbing"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway"
)

// usualRows are in a window if nobody says how many.
const usualRows = 100

type windowJSON struct {
	sheet.Window
	Stamp    string `json:"stamp"`
	ReadOnly string `json:"read_only,omitempty"` // why the caller cannot edit
	Proposes bool   `json:"proposes,omitempty"`  // a commit becomes a proposal
}

func (s *server) window(v gateway.Visit) (gateway.Answer, error) {
	req, err := parseRequest(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	d, readOnly, err := s.anyDesk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if sheet.IsReserved(req.Table) {
		readOnly = "this table is maintained automatically"
	}

	// The stamp comes first, so that what changes in between is asked for again.
	out := windowJSON{ReadOnly: readOnly, Proposes: readOnly == "" && d.Proposes()}
	if out.Stamp, err = d.Stamp(v.Context()); err == nil {
		out.Window, err = d.Window(v.Context(), req)
	}
	return gateway.JSON(out), err
}

// anyDesk is desk for readers, too, who see what is committed. It says why they cannot edit.
func (s *server) anyDesk(v gateway.Visit) (d *sheet.Session, readOnly string, err error) {
	seat, err := s.seat(v)
	switch {
	case seat.Branch == "":
		if seat, err = revisionViewer(v); err != nil {
			return nil, "", err
		}
		readOnly = "this is an old version of the table"
	case v.Who() == object.Identity{}:
		seat, readOnly = sheet.Viewer{Branch: seat.Branch}, "sign in to edit"
	case gateway.IsDenial(err):
		seat, readOnly = sheet.Viewer{Branch: seat.Branch}, err.Error()
	case err != nil:
		return nil, "", err
	}

	d, err = sheet.Open(v.Context(), v.Repository().Inside(), &s.cache, seat)
	return d, readOnly, err
}

func parseRequest(v gateway.Visit) (req sheet.Request, err error) {
	if req.Table, err = v.RequireParam("table"); err != nil {
		return req, err
	}

	order := v.Param("order")
	req.Sort, req.Descending, req.Search, req.Only = v.Param("sort"), order == "descending", v.Param("search"), v.Param("only")
	if order != "" && order != "ascending" && order != "descending" {
		return req, usageError("order must be ascending or descending")
	}
	if text := v.Param("filter"); text != "" && json.Unmarshal([]byte(text), &req.Filters) != nil {
		return req, usageError(`filter must be a list like [{"column":"price","is":">","text":"5"}]`)
	}

	req.Formatted = v.Param("formatted") == "true"
	if !req.Formatted && v.Param("formatted") != "" && v.Param("formatted") != "false" {
		return req, usageError("formatted must be true or false")
	}
	req.Count = usualRows
	return req, parseNumbers(v, map[string]*int{"from": &req.From, "limit": &req.Count})
}

// parseNumbers reads the parameters that are given, and leaves the others as they are.
func parseNumbers(v gateway.Visit, params map[string]*int) error {
	for name, into := range params {
		text := v.Param(name)
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return usageError(name + " must be a number, 0 or more")
		}
		*into = n
	}
	return nil
}

func usageError(message string) error {
	return gateway.NewError(http.StatusBadRequest, "usage", message, "")
}

func (s *server) sum(v gateway.Visit) (gateway.Answer, error) {
	var left, right int
	req, err := parseRequest(v)
	if err == nil {
		err = parseNumbers(v, map[string]*int{"left": &left, "right": &right})
	}
	if err != nil {
		return gateway.Answer{}, err
	}
	d, _, err := s.anyDesk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	summary, err := d.Summarize(v.Context(), req, left, right)
	return gateway.JSON(summary), err
}

func (s *server) history(v gateway.Visit) (gateway.Answer, error) {
	table, err := v.RequireParam("table")
	if err != nil {
		return gateway.Answer{}, err
	}
	d, _, err := s.anyDesk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	h, err := d.History(v.Context(), table, v.Param("row"), v.Param("column"))
	return gateway.JSON(h), err
}

func (s *server) stamp(v gateway.Visit) (gateway.Answer, error) {
	d, _, err := s.anyDesk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	stamp, err := d.Stamp(v.Context())
	return gateway.JSON(map[string]string{"stamp": stamp}), err
}

func (s *server) drafts(v gateway.Visit) (gateway.Answer, error) {
	d, err := s.desk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	drafts, err := d.Drafts(v.Context())
	return gateway.JSON(map[string]any{"items": drafts}), err
}

func (s *server) edit(v gateway.Visit) (gateway.Answer, error) {
	table, err := v.RequireParam("table")
	if err != nil {
		return gateway.Answer{}, err
	}
	d, err := s.desk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	var in struct {
		Edits []sheet.Edit `json:"edits"`
	}
	if err := v.Decode(&in); err != nil {
		return gateway.Answer{}, err
	}

	// What an edit says of a cell reveals what it held then, so its block has to be one that may be read.
	readable := map[object.Hash]bool{{}: true}
	for _, e := range in.Edits {
		if !readable[e.At] {
			if _, err := v.Block(e.At.String()); err != nil {
				return gateway.Answer{}, err
			}
		}
		readable[e.At] = true
	}

	undo, err := d.Edit(v.Context(), table, in.Edits)
	return gateway.JSON(map[string]any{"undo": undo}), err
}

func (s *server) drop(v gateway.Visit) (gateway.Answer, error) {
	d, err := s.desk(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(struct{}{}), d.Drop(v.Context())
}

// withSigner calls fn with a desk that signs for the caller.
func (s *server) withSigner(v gateway.Visit, seat sheet.Viewer, operation string, fn func(*sheet.Session, repo.API) error) error {
	return s.As(v, operation, func(signs *plumbing.Repository, api repo.API) error {
		d, err := sheet.Open(v.Context(), signs, &s.cache, seat)
		if err != nil {
			return err
		}
		return fn(d, api)
	})
}

func (s *server) commit(v gateway.Visit) (gateway.Answer, error) {
	var in struct {
		Message string `json:"message"`
	}
	seat, err := s.seat(v)
	if err == nil {
		err = v.Decode(&in)
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	var out sheet.CommitResult
	err = s.withSigner(v, seat, "commit", func(d *sheet.Session, api repo.API) (err error) {
		out, err = d.Commit(v.Context(), api, in.Message)
		return err
	})
	return gateway.JSON(out), err
}
