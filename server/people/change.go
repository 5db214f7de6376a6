package people

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/notify/mailer"
)

const (
	maxLabelBytes = 200
	maxTokenDays  = 3660
	tokenIDDigits = 12
)

// Request describes a change to the registry.
type Request struct {
	Verb   ChangeKind `json:"-"`
	Person string     `json:"person"`
	Teams  []string   `json:"teams"`  // for Add, Join and Leave; each may begin with @
	Invite bool       `json:"invite"` // for Add
	Stolen bool       `json:"stolen"` // for Revoke: not even the person's open proposals can be merged
	Key    string     `json:"key"`    // for AddKey: from NewKeyProof; for RemoveKey: a public key or its prefix
	Token  string     `json:"token"`  // for RemoveToken: the token's ID
	Email  string     `json:"email"`  // for SetMail
	Days   int        `json:"days"`   // for AddToken: the lifetime; 0 means the maximum
	Label  string     `json:"label"`  // label of a key or token; otherwise the reason for the change

	// ByOperator is set if the request comes from the daemon's operator. Only the operator can add a key
	// without a proof of possession (see [NewKeyProof]), or assign one of the daemon's own keys.
	ByOperator bool `json:"-"`
	// WithToken is the token that authenticated the request, if any.
	WithToken string `json:"-"`
}

// Result describes a change that was made.
type Result struct {
	Entry
	Secret string `json:"secret,omitempty"` // the new token, which cannot be shown again
}

// Do makes a change, and records by as its author. The error wraps directory.ErrUnknown if the person does
// not exist, directory.ErrNameTaken or ErrKeyTaken, repo.ErrNothing if nothing would change, or
// problem.ErrUsage.
func (r *Registry) Do(ctx context.Context, by string, req Request) (Result, error) {
	if len(req.Label) > maxLabelBytes || !utf8.ValidString(req.Label) || strings.ContainsFunc(req.Label, unicode.IsControl) {
		return Result{}, problem.Usagef("shorten it", "a label or reason must be one line of at most %d bytes", maxLabelBytes)
	}

	var secret string
	var before *Person
	e, err := r.write(ctx, by, func() (e Entry, err error) {
		find, isLogin := r.ByName, checkName(req.Person) != nil
		if isLogin {
			find = r.ByUserName
		}
		if before, err = find(req.Person); err != nil {
			return e, err
		}
		named := &Person{Name: req.Person}
		if isLogin && before == nil && req.Verb == Add && req.Invite {
			if named, err = r.newPerson(req.Person); err != nil {
				return e, err
			}
			req.Person, req.ByOperator = named.Name, false // a similar spelling gives no key of the daemon
		}
		if err := checkPresence(before, req); err != nil {
			return e, err
		}

		if req.Verb == AddToken || req.Verb == AddKey {
			if err := r.checkHoldersFit(before, by); err != nil {
				return e, err
			}
		}

		e = Entry{Verb: req.Verb, Person: req.Person, Login: named.Login, Label: req.Label}
		if before != nil {
			e.Person = before.Name
		}
		secret, err = r.completeEntry(ctx, &e, before, req)
		return e, err
	})
	if err == nil && e.Verb == Revoke && before.Kept { // delete the private key, so that it cannot be stolen
		_ = os.Remove(filepath.Join(r.folder, "keys", before.Key.String()+".key"))
	}

	if err == nil && e.removesAccess() {
		err = r.RemoveOrphans(ctx)
	}

	e.Hash = ""
	return Result{e, secret}, err
}

// checkHoldersFit is called when the person named in the argument by adds a key or token for p, and so
// becomes able to sign as p. It returns an error if a Directory could not record that this person can sign as
// p. Without that record, the person could approve work that they have signed as p.
func (r *Registry) checkHoldersFit(p *Person, by string) error {
	maker, err := r.ByName(by)
	if err != nil {
		return err
	}
	roles := (&Person{Holders: p.holdersWith(maker)}).HolderRoles()
	isInvalid := func(role string) bool { return directory.CheckIdentity(role) != nil }
	if slices.ContainsFunc(roles, isInvalid) || len(roles) >= MaxRoles {
		return problem.WithHint("ask the operator to run aergo people token "+p.Name,
			fmt.Errorf("%s: %w: too many people hold its tokens, or the name %s is too long, to record who can sign as it", p.Name, repo.ErrTooLarge, by))
	}
	return nil
}

// checkPresence returns an error if req does not apply to the state of its person p: it adds a person who
// exists, changes a person who does not exist (p is nil), restores a person who is active, or changes a
// revoked person other than by restoring them.
func checkPresence(p *Person, req Request) error {
	switch {
	case req.Verb == Add && p != nil:
		return problem.WithHint("run aergo people show "+p.Name+" to see who has it",
			fmt.Errorf("%s: %w", req.Person, directory.ErrNameTaken))
	case req.Verb == Add:
		return checkName(req.Person)
	case p == nil:
		return UnknownError(req.Person)
	case req.Verb == Restore && p.IsActive():
		return errNoChange("%s is not revoked", p.Name)
	case req.Verb == Revoke && req.Stolen && len(p.LastKeys) > 0: // a theft may come to light later
	case req.Verb != Restore && p.Left:
		return problem.WithHint("if the same person is back, run aergo people restore "+p.Name,
			fmt.Errorf("%w: %s is revoked", repo.ErrNothing, p.Name))
	}
	return nil
}

// UnknownError returns the error for a name that is not in the registry.
func UnknownError(name string) error {
	return problem.WithHint("run aergo people to list everyone", fmt.Errorf("%.80q: %w", name, directory.ErrUnknown))
}

func errNoChange(format string, args ...any) error {
	return problem.WithHint("run aergo people to see the current state",
		fmt.Errorf("%w: %s", repo.ErrNothing, fmt.Sprintf(format, args...)))
}

// checkName returns an error that wraps key.ErrBadName if name is not valid for a person or team.
func checkName(name string) error {
	const hint = "use letters, digits and . _ - in names of people and teams"
	if strings.HasPrefix(name, "@") {
		return problem.WithHint(hint, fmt.Errorf("%.80q: %w: it begins with @, which marks a team", name, key.ErrBadName))
	}
	if err := directory.CheckIdentity(name); err != nil {
		return problem.WithHint(hint, err)
	}
	return nil
}

// IsTeamName reports whether people can be put into a team of this name.
func IsTeamName(name string) bool { return name != Everyone && checkName(name) == nil }

// completeEntry runs the checks that are specific to the kind of change, and fills in the entry. For AddToken
// it returns the new token.
func (r *Registry) completeEntry(ctx context.Context, e *Entry, p *Person, req Request) (secret string, err error) {
	switch req.Verb {
	case Add:
		if e.Teams, err = newTeams(&Person{Name: req.Person}, req.Teams); err != nil {
			return "", err
		}
		e.Invited = req.Invite
		return "", r.assignKey(ctx, e, req.ByOperator)
	case Restore:
		if !p.Left {
			e.Verb = Resume
			return "", nil
		}
		return "", r.assignKey(ctx, e, req.ByOperator)
	case Join:
		if e.Teams, err = newTeams(p, req.Teams); err == nil && len(e.Teams) == 0 {
			err = errNoChange("%s is already in these teams", p.Name)
		}
	case Leave:
		e.Teams, err = teamsToLeave(p, req.Teams)
	case AddKey:
		if e.Key, err = r.checkNewMachine(p, req); err == nil {
			err = r.inherit(e, req.WithToken)
		}
	case RemoveKey:
		e.Key, err = findMachineKey(p, req.Key)
	case AddToken:
		if secret, err = r.newToken(e, p, req.Days); err == nil {
			err = r.inherit(e, req.WithToken)
		}
	case RemoveToken:
		e.Token = req.Token
		if p.tokenIndex(req.Token) < 0 {
			err = errNoChange("%s has no token with the ID %.20q", p.Name, req.Token)
		}
	case Invite:
		if !p.Kept && !req.ByOperator {
			err = errOperatorsKey(e)
		}
	case SetMail:
		e.Email = req.Email
		if mailer.CheckAddress(req.Email) != nil {
			err = problem.Usagef("give an address such as ben@example.org", "%.80q is not a mail address", req.Email)
		}
	case Revoke:
		e.Stolen = req.Stolen
	case SignOut: // it needs only the person
	default:
		err = problem.Usagef("docs/operating/hosting.md lists the actions", "unknown action %.40q", req.Verb)
	}
	return secret, err
}

// assignKey sets the key with which the daemon will sign for e.Person: the key of that name in the keyring of
// the daemon's user, or otherwise a newly generated key.
func (r *Registry) assignKey(ctx context.Context, e *Entry, byOperator bool) error {
	if r.opts.Own != nil {
		private, err := r.opts.Own.Load(ctx, e.Person)
		switch {
		case err == nil && !byOperator:
			return errOperatorsKey(e)
		case err == nil:
			e.Key, e.Own = private.Public(), true
			return r.checkKeyUnused(e.Key, e.Person)
		case !errors.Is(err, key.ErrNoKey):
			return err
		}
	}

	private, err := key.Generate(nil)
	if err != nil {
		return err
	}
	e.Key = private.Public()
	kept, err := r.keptKeys()
	if err != nil {
		return err
	}
	return kept.Add(ctx, e.Key.String(), private)
}

func errForeignToken() error {
	return problem.WithHint("sign in, or use a token from aergo people token",
		fmt.Errorf("%w: a token from aergo daemon token cannot add tokens or keys", repo.ErrNotPermitted))
}

func errOperatorsKey(e *Entry) error {
	err := fmt.Errorf("%s: %w: it is one of the daemon's own identities", e.Person, repo.ErrNotPermitted)
	return problem.WithHint(fmt.Sprintf("ask the operator to run aergo people %s %s", e.Verb, e.Person), err)
}

// checkKeyUnused returns an error if k belongs or has belonged to any person other than except.
func (r *Registry) checkKeyUnused(k key.Public, except string) error {
	holder, err := r.ByKey(k)
	if err != nil || holder == nil || holder.Name == except {
		return err
	}
	err = fmt.Errorf("key %s: %w on this host, or was in the past", k.Short(), directory.ErrKeyTaken)
	return problem.WithHint("a key belongs to one person and cannot be reused; run aergo directory key NEWNAME to create a new one",
		err)
}

// teamNames strips the leading @ from team names, and returns them as a sorted set.
func teamNames(typed []string) []string {
	return sortedSet(lists.Map(typed, func(team string) string { return strings.TrimPrefix(team, "@") }))
}

// newTeams validates the typed team names, and returns the teams that p has not joined yet.
func newTeams(p *Person, typed []string) ([]string, error) {
	teams := slices.DeleteFunc(teamNames(typed), func(team string) bool { return slices.Contains(p.Joined, team) })
	if slices.Contains(teams, Everyone) {
		return nil, problem.Usagef("name another team", "everyone is in @%s automatically", Everyone)
	}
	for _, team := range teams {
		if err := checkName(team); err != nil {
			return nil, err
		}
	}

	if !fitsTeams(p.Joined, p.Groups, p.Provisioned, p.HolderRoles(), teams) {
		return nil, errTooMany(p.Name, "teams", MaxTeams, "aergo people leave "+p.Name+" TEAM")
	}
	return teams, nil
}

// teamsToLeave returns the names of the teams that the user has entered in the argument typed. It fails
// unless an administrator has put p into each team, since memberships that come from a sign-in provider
// cannot be removed here.
func teamsToLeave(p *Person, typed []string) ([]string, error) {
	teams := teamNames(typed)
	if len(teams) == 0 {
		return nil, problem.Usagef("give at least one team name", "the team is missing")
	}

	for _, team := range teams {
		switch {
		case slices.Contains(p.Joined, team):
		case slices.Contains(p.Groups, team), slices.Contains(p.Provisioned, team):
			hint := "change the group at the provider where " + p.Name + " signs in"
			return nil, problem.Usagef(hint, "%s is in @%s through a group of the sign-in provider", p.Name, team)
		default:
			return nil, errNoChange("%s is not a member of %.80q", p.Name, team)
		}
	}
	return teams, nil
}

func errTooMany(name, what string, limit int, hint string) error {
	return problem.WithHint(hint, fmt.Errorf("%s: %w: a person can have at most %d %s", name, repo.ErrTooLarge, limit, what))
}

func (r *Registry) checkNewMachine(p *Person, req Request) (key.Public, error) {
	if !p.hasRoomForMachine() {
		return key.Public{}, errTooMany(p.Name, "keys", MaxMachines, "aergo people key "+p.Name+" --remove KEY")
	}
	k, err := readProof(p.Name, req.Key, req.ByOperator)
	if err != nil {
		return k, err
	}
	return k, r.checkKeyUnused(k, "")
}

// findMachineKey returns the key of p's machine or ended token that begins with digits. The prefix must be
// unique, and at least 8 digits long.
func findMachineKey(p *Person, digits string) (key.Public, error) {
	found := without(with(p.Keys()[1:], p.LastKeys...), func(k key.Public) bool { return !strings.HasPrefix(k.String(), digits) })
	if len(digits) < 8 || len(found) != 1 {
		return key.Public{}, errNoChange("no machine of %s has the key %.70q", p.Name, digits)
	}
	return found[0], nil
}

func (r *Registry) newToken(e *Entry, p *Person, days int) (string, error) {
	switch {
	case days < 0 || days > maxTokenDays:
		return "", problem.Usagef("omit the days for a token that lasts as long as the host allows", "a token must be valid for 1 to %d days", maxTokenDays)
	case len(p.unexpiredTokens(r.now())) >= MaxTokens:
		return "", errTooMany(p.Name, "tokens", MaxTokens, "aergo people token "+p.Name+" --remove ID")
	case days > 0:
		e.Until = r.now().AddDate(0, 0, days)
	}

	if maxDays := r.tokenLimit().Days; maxDays > 0 {
		e.Until = earlier(e.Until, r.now().AddDate(0, 0, maxDays))
	}

	token := NewToken()
	e.Hash = HashToken(token)
	e.Token = e.Hash[:tokenIDDigits]
	return token, nil
}

// EndSession records that a person has signed out of the session with an ID.
func (r *Registry) EndSession(ctx context.Context, p *Person, id string) error {
	_, err := r.write(ctx, p.Name, func() (Entry, error) { return Entry{Verb: EndSession, Person: p.Name, Session: id}, nil })
	return err
}

// Record logs a change of permissions that was made outside the registry. words completes a sentence that
// begins with name.
func (r *Registry) Record(ctx context.Context, by, name, words string) error {
	_, err := r.write(ctx, by, func() (Entry, error) { return Entry{Verb: Note, Person: name, Label: words}, nil })
	return err
}

// RecordRepository logs that the person named by has deleted or renamed a repository, or changed its
// webhooks. The parameter verb says which of the first two happened, and is empty for webhooks. The parameter
// words describes the action, as the rest of a sentence that begins with that person's name.
func (r *Registry) RecordRepository(ctx context.Context, by, repository, verb, words string) error {
	_, err := r.write(ctx, by, func() (Entry, error) {
		return Entry{Verb: Note, Person: by, Repository: repository, Act: verb, Label: words}, nil
	})
	return err
}
