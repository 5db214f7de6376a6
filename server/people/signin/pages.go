package signin

import (
	"net/url"
	"slices"
	"strings"

	"aergo/server/gateway"
	"aergo/server/people"
)

// listView is the data for the page that lists people.
type listView struct {
	listJSON
	Team string // list only this team's members; empty for everyone
}

func (s *Service) listPage(v gateway.Visit) (gateway.Answer, error) {
	all, err := s.listPeople(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	view := listView{all, v.Param("team")}
	if view.Team != "" {
		view.People = slices.DeleteFunc(view.People, func(p people.PersonJSON) bool { return !slices.Contains(p.Teams, view.Team) })
	}
	return v.Render(gateway.Page{Template: "people", Title: "People", Main: view})
}

// accountView is the data for the account page of one person.
type accountView struct {
	*people.Person
	IsOwn, IsAdmin bool // the viewer is this person; the viewer is an administrator
	MayAdd         bool // the viewer may add tokens and keys
	Secret         string
}

func (s *Service) accountPage(v gateway.Visit) (gateway.Answer, error) {
	return s.renderAccount(v, v.Param("name"), "")
}

// renderAccount renders a person's account page. secret is a newly created token to show, or empty.
func (s *Service) renderAccount(v gateway.Visit, name, secret string) (gateway.Answer, error) {
	caller, p, err := s.targetPerson(v, name)
	if err != nil {
		return gateway.Answer{}, err
	}

	view := accountView{Person: p, IsOwn: p.Name == caller.Name, IsAdmin: caller.In(people.Admins), Secret: secret}
	view.MayAdd = view.IsOwn || isProgram(p)
	page := gateway.Page{Template: "account", Title: p.Name, Main: view}
	if !view.IsOwn {
		page.Tab = "people"
	}
	return v.Render(page)
}

func (s *Service) changeByForm(v gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	days, err := parseNumber("days", form.Get("days"))
	if err != nil {
		return gateway.Answer{}, err
	}

	done, err := s.applyChange(v, people.Request{
		Person: strings.TrimSpace(form.Get("person")), Teams: strings.Fields(strings.ReplaceAll(form.Get("teams"), ",", " ")),
		Invite: form.Has("invite"), Key: form.Get("key"), Token: form.Get("token"), Days: days, Label: form.Get("label"),
	})
	switch {
	case err != nil:
		return gateway.Answer{}, err
	case done.Secret != "": // do not redirect, since the secret can be shown only once
		return s.renderAccount(v, done.Person, done.Secret)
	case done.Person == v.Who().Name && (done.Verb == people.SignOut || done.Verb == people.Revoke):
		return gateway.SeeOther("/"), nil
	}
	return gateway.SeeOther("/account?name=" + url.QueryEscape(done.Person)), nil
}
