package provision

import (
	"embed"
	"errors"
	"net/http"
	"strings"

	"aergo/net/transfer"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

//go:embed web
var files embed.FS

// createRequest is the request body of the route that creates a repository. The response echoes it.
type createRequest struct {
	Name string `json:"name"`
}

// form is the data for the "New repository" page.
type form struct{ Name, Problem string }

func (s *Service) part() gateway.Part {
	return gateway.Part{
		Routes: append(s.manageRoutes(), []gateway.Route{
			{Name: "repositories", Host: true, Post: true, Handle: s.post},
			{Name: "new", Host: true, Page: true, Handle: s.showForm},
			{Name: "new", Host: true, Page: true, Post: true, Handle: s.submitForm},
			{Name: "settings", Page: true, Handle: s.showSettings},
			{Name: "repository-rename", Host: true, Page: true, Post: true, Handle: s.renameByForm},
			{Name: "repository-delete", Host: true, Page: true, Post: true, Handle: s.deleteByForm},
		}...),
		Tabs: []gateway.Tab{
			{Title: "New repository", Page: "new", Host: true, Shown: func(v *gateway.Visit) bool { return s.allow(v) == nil }},
			{Title: "Settings", Page: "settings", Shown: func(v *gateway.Visit) bool { return s.people.CheckRepositoryAdmin(v) == nil }},
		},
		Files: files,
	}
}

// allow returns an error unless the caller may make repositories.
func (s *Service) allow(v *gateway.Visit) error {
	if err := v.RequireSignIn(); err != nil {
		return err
	}
	_, err := s.creator(v.Context(), v.Who().Key)
	return err
}

func (s *Service) post(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.allow(v); err != nil {
		return gateway.Answer{}, err
	}
	var req createRequest
	if err := v.Decode(&req); err != nil {
		return gateway.Answer{}, err
	}

	a := gateway.JSON(req)
	a.Status = http.StatusCreated
	return a, s.Create(v.Context(), v.Who().Key, req.Name, nil)
}

func (s *Service) showForm(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.allow(v); err != nil {
		return gateway.Answer{}, err
	}
	return render(v, form{}, http.StatusOK)
}

// submitForm creates the repository, or shows the form again if the name is taken or invalid.
func (s *Service) submitForm(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.allow(v); err != nil {
		return gateway.Answer{}, err
	}

	title := strings.TrimSpace(v.Request().PostForm.Get("name"))
	name := string(ref.FromTitle(title))
	switch err := s.Create(v.Context(), v.Who().Key, name, nil); {
	case errors.Is(err, transfer.ErrTaken):
		return render(v, form{title, err.Error()}, http.StatusConflict)
	case errors.Is(err, ref.ErrBadName):
		return render(v, form{title, err.Error()}, http.StatusBadRequest)
	case err != nil:
		return gateway.Answer{}, err
	}
	return gateway.SeeOther(gateway.Link(name, "")), nil
}

func render(v *gateway.Visit, f form, status int) (gateway.Answer, error) {
	a, err := v.Render(gateway.Page{Template: "new", Title: "New repository", Main: f})
	a.Status = status
	return a, err
}

func (s *Service) showSettings(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.people.CheckRepositoryAdmin(v); err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "settings", Title: "Settings"})
}

func (s *Service) renameByForm(v *gateway.Visit) (gateway.Answer, error) {
	if err := v.RequireSignIn(); err != nil {
		return gateway.Answer{}, err
	}
	sent := v.Request().PostForm
	name := string(ref.FromTitle(strings.TrimSpace(sent.Get("to"))))
	return gateway.SeeOther(gateway.Link(name, "")), s.Rename(v.Context(), v.Who(), sent.Get("name"), name)
}

func (s *Service) deleteByForm(v *gateway.Visit) (gateway.Answer, error) {
	if err := v.RequireSignIn(); err != nil {
		return gateway.Answer{}, err
	}
	sent := v.Request().PostForm
	if strings.TrimSpace(sent.Get("confirmed")) != sent.Get("name") {
		return gateway.Answer{}, gateway.NewError(http.StatusBadRequest, "usage",
			"that is not the repository's name, so nothing was deleted", "go back, and type its name exactly")
	}
	return gateway.SeeOther("/"), s.Delete(v.Context(), v.Who(), sent.Get("name"))
}
