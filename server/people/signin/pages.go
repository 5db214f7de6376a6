package signin

import (
	"net/url"
	"slices"
	"strings"

	"aergo/net/invite"
	"aergo/server/gateway"
	"aergo/server/people"
)

// listView is the data for the page that lists people.
type listView struct {
	listJSON
	outcome
	Team        string // list only this team's members; empty for everyone
	Open        []invite.Invitation
	HasProvider bool
}

func (s *Service) listPage(v *gateway.Visit) (gateway.Answer, error) {
	return s.renderPeople(v, outcome{})
}

func (s *Service) renderPeople(v *gateway.Visit, done outcome) (gateway.Answer, error) {
	all, err := s.listPeople(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	caller, err := s.Caller(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	view := listView{listJSON: all, outcome: done, Team: v.Param("team"), HasProvider: s.hasProvider()}
	if view.Open, err = s.openLinks(v.Context(), caller, ""); err != nil {
		return gateway.Answer{}, err
	}
	if view.Team != "" {
		view.People = slices.DeleteFunc(view.People, func(p people.PersonJSON) bool { return !slices.Contains(p.Teams, view.Team) })
	}
	return v.Render(gateway.Page{Template: "people", Title: "People", Main: view})
}

// accountView is the data for the account page of one person.
type accountView struct {
	*people.Person
	outcome
	IsOwn, IsAdmin bool // the viewer is this person; the viewer is an administrator
	MayAdd         bool // the viewer may add tokens and keys
	HasProvider    bool
	UsesToken      bool                        // the viewer has signed in with a token
	HasSignedOut   bool                        // the viewer has just signed their other browsers out
	Open           []invite.Invitation         // the links that sign in as this person
	Heirs          map[string][]*people.Person // see findHeirs
	Secret         string                      // a token that has just been made
}

func (s *Service) accountPage(v *gateway.Visit) (gateway.Answer, error) {
	return s.renderAccount(v, v.Param("name"), accountView{HasSignedOut: v.Param("done") == "signed-out"})
}

// renderAccount renders a person's account page. view has the result of the last form.
func (s *Service) renderAccount(v *gateway.Visit, name string, view accountView) (gateway.Answer, error) {
	caller, p, err := s.targetPerson(v, name)
	if err != nil {
		return gateway.Answer{}, err
	}
	links, err := s.registry.Links()
	if err != nil {
		return gateway.Answer{}, err
	}

	if view.Heirs, err = s.findHeirs(v.Context(), caller, p); err != nil {
		return gateway.Answer{}, err
	}
	view.Person, view.IsOwn, view.IsAdmin = p, p.Name == caller.Name, caller.In(people.Admins)
	view.MayAdd, view.HasProvider, view.UsesToken = view.IsOwn || p.IsProgram(), s.hasProvider(), v.Token() != ""
	for _, l := range links {
		if l.Name == p.Name && l.Kind != invite.Newcomer && !s.isOutdated(v.Context(), l) {
			view.Open = append(view.Open, l.Invitation)
		}
	}
	page := gateway.Page{Template: "account", Title: s.registry.ShowName(p.Name), Main: view}
	if !view.IsOwn {
		page.Tab = "people"
	}
	return v.Render(page)
}

func (s *Service) changeByForm(v *gateway.Visit) (gateway.Answer, error) {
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
		return s.renderAccount(v, done.Person, accountView{Secret: done.Secret})
	case done.Person == v.Who().Name && (done.Verb == people.SignOut || done.Verb == people.Revoke):
		return gateway.SeeOther("/"), nil
	}
	return gateway.SeeOther("/account?name=" + url.QueryEscape(done.Person)), nil
}
