package signin

import (
	"context"
	"slices"
	"strings"
	"time"

	"aergo/server/jobs"
	"aergo/server/people"
	"aergo/server/people/ldap"
)

// withTeams returns an account with teams in the place of its groups.
func (c *Config) withTeams(a people.Account) people.Account {
	a.Groups, a.Ambiguous = c.teamsOf(a.Groups), c.teamsOf(a.Ambiguous)
	for _, rule := range c.Groups {
		if group, team, maps := cutRule(rule); maps && ldap.HasDN(a.MemberOf, group) {
			a.Groups = append(a.Groups, team)
		}
	}
	return a
}

func (c *Config) isRequired(group string) bool {
	return c.Require != "" && (group == c.Require || group == "/"+c.Require)
}

// checkRequired says whether an account is in the required group, and whether that is known at all.
func (c *Config) checkRequired(a people.Account) (isIn, isKnown bool) {
	if c.Require == "" || slices.ContainsFunc(a.Groups, c.isRequired) || ldap.HasDN(a.MemberOf, c.Require) {
		return true, true
	}
	return false, !a.GroupsUnknown && !slices.ContainsFunc(a.Ambiguous, c.isRequired)
}

// applyAccount applies what a provider says of an account that is not signing in, or is refused.
func (s *Service) applyAccount(ctx context.Context, a people.Account) error {
	isIn, isKnown := s.checkRequired(a)
	refusal := ""
	if !isIn {
		p, err := s.registry.ByAccount(a.ID)
		if err != nil || p == nil {
			return err
		}
		if isKnown || slices.Contains(p.Suspensions, people.ByProvider) { // doubt changes nothing
			refusal = "not in the group " + s.Require
		}
	}
	return s.registry.Update(ctx, s.withTeams(a), refusal)
}

// warnOfGroups logs what a provider has left open about an account's groups.
func (s *Service) warnOfGroups(a people.Account) {
	if a.GroupsUnknown {
		s.host.Log().Warn("the provider has sent no groups, so the teams stay as they were", "account", a.ID, "claim", s.OIDC.GroupsClaim)
	}
	if len(a.Ambiguous) > 0 {
		s.host.Log().Warn("several groups have one name, which therefore gives nothing", "account", a.ID, "groups", a.Ambiguous,
			"hint", "name the group by its DN, or set ldap_group_base")
	}
}

// watchDirectory checks the accounts of the LDAP server now and then, until ctx ends.
func (s *Service) watchDirectory(ctx context.Context) {
	jobs.Repeat(ctx, 0, func() time.Duration {
		if err := s.CheckDirectory(ctx); err != nil && ctx.Err() == nil {
			s.host.Log().Error("cannot check the accounts at the LDAP server", "error", err.Error())
		}
		return s.LDAPCheck
	})
}

// CheckDirectory brings the people who have last signed in by LDAP up to date with its server.
func (s *Service) CheckDirectory(ctx context.Context) error {
	roll, err := s.registry.Snapshot()
	var ids []string
	for _, p := range roll.People {
		if !p.Left && strings.HasPrefix(p.Account, ldap.AccountPrefix) {
			ids = append(ids, p.Account)
		}
	}
	if len(ids) == 0 {
		return err
	}

	return s.LDAP.Check(ctx, ids, func(a people.Account, isGone bool) error {
		if isGone {
			return s.registry.Update(ctx, a, "the LDAP account is deleted or disabled")
		}
		return s.applyAccount(ctx, a)
	})
}
