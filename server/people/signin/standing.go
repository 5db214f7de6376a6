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

// withTeams returns a copy of a with its groups mapped to teams.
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

// checkRequired reports whether an account is in the group that c.Require names, and whether the identity
// provider has said enough about the account's groups to be sure.
func (c *Config) checkRequired(a people.Account) (isIn, isKnown bool) {
	if c.Require == Anyone || slices.ContainsFunc(a.Groups, c.isRequired) || ldap.HasDN(a.MemberOf, c.Require) {
		return true, true
	}
	return false, !a.GroupsUnknown && !slices.ContainsFunc(a.Ambiguous, c.isRequired)
}

// applyAccount updates the registry of people with an identity provider's data about an account, on occasions
// other than a successful sign-in. It suspends the account's holder if the account has left the required
// group.
func (s *Service) applyAccount(ctx context.Context, a people.Account) error {
	isIn, isKnown := s.checkRequired(a)
	refusal := ""
	if !isIn {
		p, err := s.registry.ByAccount(a.ID)
		if err != nil || p == nil {
			return err
		}
		if isKnown || slices.Contains(p.Suspensions, people.ByProvider) { // if unknown, keep the current state
			refusal = "not in the group " + s.Require
		}
	}
	return s.registry.Update(ctx, s.withTeams(a), refusal)
}

// warnOfGroups logs a warning if an account's groups are unknown or ambiguous.
func (s *Service) warnOfGroups(a people.Account) {
	if a.GroupsProblem != "" {
		s.host.Log().Warn("the provider's groups were not understood", "account", a.ID, "reason", a.GroupsProblem,
			"hint", "set oidc_groups to the claim that has them")
	} else if a.GroupsUnknown {
		s.host.Log().Warn("the provider has sent no groups, so the teams stay as they were", "account", a.ID, "claim", s.OIDC.GroupsClaim)
	}
	if len(a.Ambiguous) > 0 {
		s.host.Log().Warn("several groups have one name, which therefore gives nothing", "account", a.ID, "groups", a.Ambiguous,
			"hint", "name the group by its DN, or set ldap_group_base")
	}
}

// watchDirectory checks the accounts at the LDAP server every LDAPCheck, until ctx is done.
func (s *Service) watchDirectory(ctx context.Context) {
	jobs.Repeat(ctx, 0, func() time.Duration {
		if err := s.CheckDirectory(ctx); err != nil && ctx.Err() == nil {
			s.host.Log().Error("cannot check the accounts at the LDAP server", "error", err.Error())
		}
		return s.LDAPCheck
	})
}

// CheckDirectory asks the LDAP server about the people who last signed in through LDAP, and updates their
// records.
func (s *Service) CheckDirectory(ctx context.Context) error {
	snapshot, err := s.registry.Snapshot()
	var ids []string
	for _, p := range snapshot.People {
		if !p.Left && strings.HasPrefix(p.Account, ldap.AccountPrefix) {
			ids = append(ids, p.Account)
		}
	}
	if len(ids) == 0 {
		return err
	}

	return s.LDAP.Check(ctx, ids, func(a people.Account, isGone bool) error {
		if isGone {
			return s.registry.Update(ctx, a, "the LDAP account is deleted, disabled, expired or locked")
		}
		return s.applyAccount(ctx, a)
	})
}
