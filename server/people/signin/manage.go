package signin

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// maxHistory is the maximum number of changes in one response.
const maxHistory = 1000

func (s *Service) peopleRoutes() []gateway.Route {
	return []gateway.Route{
		{Name: "account", Host: true, Handle: s.account, Params: []string{"name"}},
		{Name: "people", Host: true, Handle: s.list},
		{Name: "people", Host: true, Post: true, Rest: true, Handle: s.change},
		{Name: "people-log", Host: true, Handle: s.history, Params: []string{"after"}},
		{Name: "teams", Host: true, Handle: s.teams},
		s.scimRoute(),

		{Name: "account", Host: true, Page: true, Handle: s.requireSignIn(s.accountPage), Params: []string{"name", "done"}},
		{Name: "people", Host: true, Page: true, Handle: s.requireSignIn(s.listPage), Params: []string{"team"}},
		{Name: "handover", Host: true, Page: true, Post: true, Handle: s.handOverByForm},
		{Name: "people", Host: true, Page: true, Post: true, Rest: true, Handle: s.changeByForm},
	}
}

// requireSignIn wraps a page so that an anonymous browser signs in first, and then returns to it.
func (s *Service) requireSignIn(page func(*gateway.Visit) (gateway.Answer, error)) func(*gateway.Visit) (gateway.Answer, error) {
	return func(v *gateway.Visit) (gateway.Answer, error) {
		if s.hasProvider() && v.Who() == (object.Identity{}) {
			return gateway.SeeOther("/signin?next=" + url.QueryEscape(v.Request().URL.RequestURI())), nil
		}
		return page(v)
	}
}

// targetPerson returns the caller and the named person. An empty name means the caller. Only administrators
// may name another person.
func (s *Service) targetPerson(v *gateway.Visit, name string) (caller, p *people.Person, err error) {
	if caller, err = s.Caller(v); err != nil || name == "" || strings.EqualFold(name, caller.Name) {
		return caller, caller, err
	}
	if !caller.In(people.Admins) {
		return nil, nil, errNotAdmin(caller)
	}

	if p, err = s.registry.ByName(name); err == nil && p == nil {
		err = people.UnknownError(name)
	}
	return caller, p, err
}

func (s *Service) account(v *gateway.Visit) (gateway.Answer, error) {
	_, p, err := s.targetPerson(v, v.Param("name"))
	if err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(p.JSON()), nil
}

// listJSON lists all people and teams, and how far the repositories are up to date with them.
type listJSON struct {
	People  []people.PersonJSON `json:"people"`
	Teams   []people.TeamJSON   `json:"teams"`
	Last    uint64              `json:"last"`
	Ledgers dirsync.Report      `json:"ledgers"`
}

func (s *Service) listPeople(v *gateway.Visit) (listJSON, error) {
	if err := s.checkAdmin(v); err != nil {
		return listJSON{}, err
	}
	snapshot, err := s.registry.Snapshot()
	if err != nil {
		return listJSON{}, err
	}

	out := listJSON{People: lists.Map(snapshot.People, (*people.Person).JSON), Teams: snapshot.TeamsJSON(), Last: snapshot.Last}
	out.Ledgers, err = dirsync.ReadReport(s.registry)
	return out, err
}

func (s *Service) list(v *gateway.Visit) (gateway.Answer, error) {
	all, err := s.listPeople(v)
	return gateway.JSON(all), err
}

// teams lists the teams. Every person may call it, since anyone may need to grant a team access to a
// repository.
func (s *Service) teams(v *gateway.Visit) (gateway.Answer, error) {
	if _, err := s.Caller(v); err != nil {
		return gateway.Answer{}, err
	}
	snapshot, err := s.registry.Snapshot()
	return gateway.JSON(map[string]any{"teams": snapshot.TeamsJSON()}), err
}

func (s *Service) history(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.checkAdmin(v); err != nil {
		return gateway.Answer{}, err
	}
	after, err := parseNumber("after", v.Param("after"))
	if err != nil {
		return gateway.Answer{}, err
	}

	changes := []people.Entry{}
	err = s.registry.History(uint64(after), func(e people.Entry) error {
		if len(changes) < maxHistory {
			changes = append(changes, e)
		}
		return nil
	})
	return gateway.JSON(map[string]any{"changes": changes}), err
}

// parseNumber parses a non-negative number. An empty string is 0.
func parseNumber(name, typed string) (int, error) {
	n, err := strconv.ParseUint(typed, 10, 31)
	if err != nil && typed != "" {
		return 0, gateway.NewError(http.StatusBadRequest, "usage", name+" is not a number", "write it in digits, or leave it out")
	}
	return int(n), nil
}

// applyChange makes a change if the caller is authorized. Everyone manages their own keys, tokens and
// sessions, and administrators manage everything else. Administrators cannot create a token for a person with
// an account, since they could then sign as that person.
func (s *Service) applyChange(v *gateway.Visit, req people.Request) (people.Result, error) {
	req.Verb, req.WithToken = people.ChangeKind(v.Rest()), v.Token()
	caller, err := s.Caller(v)
	if err != nil {
		return people.Result{}, err
	}

	selfService := []people.ChangeKind{people.AddKey, people.RemoveKey, people.AddToken, people.RemoveToken, people.SignOut}
	if !slices.Contains(selfService, req.Verb) {
		if !caller.In(people.Admins) {
			return people.Result{}, errNotAdmin(caller)
		}
		return s.registry.Do(v.Context(), caller.Name, req)
	}

	_, p, err := s.targetPerson(v, req.Person)
	if err != nil {
		return people.Result{}, err
	}
	if gives := req.Verb == people.AddToken || req.Verb == people.AddKey; gives && p.Name != caller.Name && !p.IsProgram() {
		return people.Result{}, forbidden("only "+p.Name+" can add tokens and keys of "+p.Name,
			"ask the operator to run aergo people token "+p.Name)
	}
	req.Person = p.Name
	return s.registry.Do(v.Context(), caller.Name, req)
}

func (s *Service) change(v *gateway.Visit) (gateway.Answer, error) {
	var req people.Request
	if err := v.RequireSignIn(); err != nil {
		return gateway.Answer{}, err
	}
	if err := v.Decode(&req); err != nil {
		return gateway.Answer{}, err
	}

	done, err := s.applyChange(v, req)
	return gateway.JSON(done), err
}
