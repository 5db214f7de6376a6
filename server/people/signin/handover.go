package signin

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/server/gateway"
	"aergo/server/people"
)

// Removing a person, from the host or from a team, never waits for a successor. Instead, their account page
// offers the host's administrators to hand over the repositories that are left without an administrator.

// findHeirs returns, for each repository that has lost its last administrator and knows the leaver, the
// people who have access to it. Only they can take it over, so a handover shows its tables to nobody new.
func (s *Service) findHeirs(ctx context.Context, caller, leaver *people.Person) (map[string][]*people.Person, error) {
	if !caller.In(people.Admins) || leaver.IsActive() && len(leaver.Lost) == 0 {
		return nil, nil
	}
	heirs := map[string][]*people.Person{}
	names, err := s.host.Names()
	for _, name := range names {
		_ = s.host.Peek(ctx, name, func(r *repo.Repo) error { // one that cannot be opened is left out
			_ = s.follower.Sync(ctx, name, r) // the leaver's teams may have changed just now; Run logs a failure
			d, err := r.Inside().CurrentDirectory(ctx)
			if err != nil {
				return err
			}
			hadAdmin := slices.ContainsFunc(d.Grants(), func(g directory.Grant) bool {
				team, isTeam := strings.CutPrefix(g.Subject, directory.RolePrefix)
				return g.May == directory.Admin && (!leaver.IsActive() || isTeam && slices.Contains(leaver.Lost, team))
			})
			if d.Identity(leaver.Name) == nil || !hadAdmin || s.isAdministered(d, r.Inside().Now()) {
				return nil
			}
			heirs[name] = nil
			for _, who := range d.Identities() {
				if p, _ := s.registry.ByKey(who.Key); p != nil && p.IsActive() && d.Member(p.Key, r.Inside().Now()) != nil {
					heirs[name] = append(heirs[name], p)
				}
			}
			return nil
		})
	}
	return heirs, err
}

func (s *Service) handOverByForm(v *gateway.Visit) (gateway.Answer, error) {
	form := v.Request().PostForm
	caller, leaver, err := s.targetPerson(v, form.Get("person"))
	if err != nil {
		return gateway.Answer{}, err
	}
	heirs, err := s.findHeirs(v.Context(), caller, leaver)
	if err != nil {
		return gateway.Answer{}, err
	}
	repository, name := form.Get("repository"), form.Get("heir")
	at := slices.IndexFunc(heirs[repository], func(p *people.Person) bool { return p.Name == name })
	if at < 0 {
		return gateway.Answer{}, forbidden("that repository cannot be handed over to this person", "go back, and reload the page")
	}

	if err := s.registry.Record(v.Context(), v.Who().Name, name, "takes over "+repository+" from "+leaver.Name); err != nil {
		return gateway.Answer{}, err
	}
	return gateway.SeeOther("/account?name=" + url.QueryEscape(leaver.Name)), s.appoint(v.Context(), repository, heirs[repository][at])
}

// appoint makes p an administrator of a repository, in the name of the host.
func (s *Service) appoint(ctx context.Context, repository string, p *people.Person) error {
	l := people.Link{Invitation: invite.Invitation{Repository: repository, May: directory.Admin.String()}, IsSamePerson: true}
	return s.giveAccess(ctx, nil, l, p)
}
