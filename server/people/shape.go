package people

// PersonJSON is a person as commands and routes show them.
type PersonJSON struct {
	Name     string    `json:"name"`
	State    string    `json:"state"` // active, invited, suspended or left
	Email    string    `json:"email"`
	Teams    []string  `json:"teams"`
	Groups   []string  `json:"groups"` // the teams that come from the last sign-in
	Accounts []string  `json:"accounts"`
	Key      string    `json:"key"` // the daemon's signing key for the person; empty if they have left
	Machines []Machine `json:"machines"`
	Tokens   []Token   `json:"tokens"`
}

// TeamJSON is a team and its members.
type TeamJSON struct {
	Name    string   `json:"name"`
	Members []string `json:"members"`
}

// JSON returns the person's JSON representation.
func (p *Person) JSON() PersonJSON {
	out := PersonJSON{
		Name: p.Name, State: "active", Email: p.Email, Teams: nonNil(p.Teams()), Groups: nonNil(p.Groups), Accounts: nonNil(p.Accounts),
		Key: p.Key.String(), Machines: nonNil(p.Machines), Tokens: nonNil(p.Tokens),
	}
	switch {
	case p.Left:
		out.State, out.Key = "left", ""
	case !p.IsActive():
		out.State = "suspended"
	case p.Invited:
		out.State = "invited"
	}
	return out
}

// TeamsJSON returns the teams that have members, except Everyone, sorted by name.
func (r Snapshot) TeamsJSON() []TeamJSON {
	members := map[string][]string{}
	for _, p := range r.People {
		for _, team := range p.Teams() {
			members[team] = append(members[team], p.Name)
		}
	}

	teams := []TeamJSON{}
	for _, team := range r.Teams {
		if len(members[team]) > 0 {
			teams = append(teams, TeamJSON{team, members[team]})
		}
	}
	return teams
}

// nonNil returns a non-nil copy of elements, so that JSON encodes it as an array rather than null.
func nonNil[T any](elements []T) []T { return append([]T{}, elements...) }
