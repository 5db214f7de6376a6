package signin

import (
	"net/url"
	"slices"
	"strings"

	"aergo/server/gateway"
	"aergo/server/people"
)

// listView is what the page of all people shows.
type listView struct {
	listJSON
	Team string // only its members are listed; empty for all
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

// accountView is what the page of one person shows.
type accountView struct {
	*people.Person
	IsOwn, IsAdmin bool // who looks
	MayAdd         bool // tokens and keys
	Secret         string
}

func (s *Service) accountPage(v gateway.Visit) (gateway.Answer, error) {
	return s.renderAccount(v, v.Param("name"), "")
}

// renderAccount shows a person, with the token that has just been made, if one has.
func (s *Service) renderAccount(v gateway.Visit, name, secret string) (gateway.Answer, error) {
	asker, p, err := s.targetPerson(v, name)
	if err != nil {
		return gateway.Answer{}, err
	}

	view := accountView{Person: p, IsOwn: p.Name == asker.Name, IsAdmin: asker.In(people.Admins), Secret: secret}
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
	case done.Secret != "": // no address can show it again
		return s.renderAccount(v, done.Person, done.Secret)
	case done.Person == v.Who().Name && (done.Verb == people.SignOut || done.Verb == people.Revoke):
		return gateway.SeeOther("/"), nil
	}
	return gateway.SeeOther("/account?name=" + url.QueryEscape(done.Person)), nil
}
