package signin

import (
	"errors"
	"net/http"
	"strings"

	"aergo/net/invite"
	"aergo/repo/key"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

func (s *Service) linkRoutes() []gateway.Route {
	return []gateway.Route{
		{Name: "join", Host: true, Page: true, Handle: s.joinPage},
		{Name: "join", Host: true, Page: true, Post: true, Handle: s.join},
		{Name: "invite", Host: true, Page: true, Post: true, Handle: s.inviteToHost},
		{Name: "invite", Page: true, Post: true, Handle: s.inviteToRepository},
		{Name: "withdraw", Host: true, Page: true, Post: true, Handle: s.withdraw},
	}
}

// outcome is the result of a form that invites, for the template "invited".
type outcome struct {
	Made    *invite.Answer
	Problem *gateway.Problem
	Typed   invite.Request
	// NeedsConfirmation is set if the form has to be sent again, to say that the person is the known one.
	NeedsConfirmation bool
	// ManagesPeople is set if the viewer is an administrator of the host.
	ManagesPeople bool
}

// inviteByForm makes the link that a form asks for. It returns an error only if the page cannot show it.
func (s *Service) inviteByForm(v *gateway.Visit) (outcome, error) {
	caller, err := s.Caller(v)
	if err != nil {
		return outcome{}, err
	}
	form := v.Request().PostForm
	out := outcome{ManagesPeople: caller.In(people.Admins), Typed: invite.Request{
		Verb: invite.Create, Repository: v.Name(), Name: strings.TrimSpace(form.Get("name")), May: form.Get("may"),
		IsAdmin: form.Has("admin"), IsSamePerson: form.Has("same"), IsFromPage: true, Origin: gateway.OriginOf(v.Request()),
	}}
	if out.Typed.Name == "" && !form.Has("device") {
		return out, gateway.NewError(http.StatusBadRequest, "usage", "the name is missing", "go back, and type the name of the person")
	}

	made, err := s.answer(v.Context(), inviter{caller, v.Token() != ""}, out.Typed)
	if err == nil {
		out.Made = &made
		return out, nil
	}
	out.Problem, out.NeedsConfirmation = new(v.Explain(err)), errors.Is(err, dirsync.ErrUnconfirmed)
	if out.Problem.Status >= http.StatusInternalServerError {
		return out, err
	}
	return out, nil
}

// answerWith gives a page the status of the form's outcome.
func (o outcome) answerWith(a gateway.Answer, err error) (gateway.Answer, error) {
	if o.Problem != nil {
		a.Status = o.Problem.Status
	}
	return a, err
}

func (s *Service) inviteToRepository(v *gateway.Visit) (gateway.Answer, error) {
	if err := s.CheckRepositoryAdmin(v); err != nil {
		return gateway.Answer{}, err
	}
	done, err := s.inviteByForm(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return done.answerWith(s.renderAccess(v, accessView{outcome: done}))
}

// inviteToHost handles the forms of the People page, and those of an Account page, which name their person.
func (s *Service) inviteToHost(v *gateway.Visit) (gateway.Answer, error) {
	done, err := s.inviteByForm(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if v.Request().PostForm.Has("new") {
		return done.answerWith(s.renderPeople(v, done))
	}
	return done.answerWith(s.renderAccount(v, done.Typed.Name, accountView{outcome: done}))
}

func (s *Service) withdraw(v *gateway.Visit) (gateway.Answer, error) {
	caller, err := s.Caller(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	form := v.Request().PostForm
	_, err = s.answer(v.Context(), inviter{Person: caller}, invite.Request{Verb: invite.Withdraw, ID: form.Get("id")})
	return gateway.SeeOther(localPath(form.Get("next"))), err
}

// joinView is the data of the page that accepts a link.
type joinView struct {
	Link       string // as it was pasted; empty until the page's script has sent it
	Invitation *invite.Invitation
	Problem    *gateway.Problem
	Name       string // the name that a first administrator has typed
	IsOther    bool   // the browser is signed in as another person
	Warning    string
}

func (s *Service) joinPage(v *gateway.Visit) (gateway.Answer, error) {
	return renderJoin(v, joinView{})
}

func renderJoin(v *gateway.Visit, m joinView) (gateway.Answer, error) {
	a, err := v.Render(gateway.Page{Template: "join", Title: "Join", Main: m})
	return outcome{Problem: m.Problem}.answerWith(a, err)
}

// join shows what a link offers. Only the button on that page uses the link up, which no preview presses.
func (s *Service) join(v *gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	m := joinView{Link: strings.TrimSpace(form.Get("link")), Name: form.Get("name")}
	link, _ := invite.ParseLink(m.Link)
	found, err := s.registry.FindLink(link.Secret, key.Public{})
	if err != nil {
		return renderJoin(v, joinView{Problem: new(v.Explain(err))})
	}

	caller, _ := s.Caller(v) // anybody may present a link
	m.Invitation, m.IsOther = &found.Invitation, caller != nil && !strings.EqualFold(caller.Name, found.Name)
	if here := (invite.Link{Origin: gateway.OriginOf(v.Request())}); !here.IsLocal() {
		m.Warning = here.Warning()
	}
	if !form.Has("accept") || m.IsOther { // accepting would end the only sign-in that the other person may have
		return renderJoin(v, m)
	}

	done, p, err := s.accept(v.Context(), people.Acceptance{Secret: link.Secret, Name: m.Name, Caller: caller})
	if err != nil {
		m.Problem = new(v.Explain(err))
		return renderJoin(v, m)
	}
	a := gateway.SeeOther("/")
	if name := done.Invitation.Repository; name != "" {
		a = gateway.SeeOther(gateway.Link(name, ""))
	}
	a.Header = append(a.Header, s.linkCookie(p, usesHTTPS(v.Request())))
	return a, nil
}
