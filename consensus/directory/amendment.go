package directory

import (
	"fmt"
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/internal/hint"
	"aergo/repo/editions"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// The tables of amendments, and their fields.
const (
	TableAmendments = "amendments"
	TableBallots    = "ballots"
	tableEnactments = "enactments"

	fieldSettings = "settings"
	fieldAt       = "at"
	fieldVoters   = "voters"
	fieldYes      = "yes"
	fieldHeight   = "height"
)

// Bounds of amendments.
const (
	maxAmendments = 1 << 12
	maxSettings   = 32 // settings in one amendment
)

// Amendment is a proposal to change the settings of a network, with the votes on it.
type Amendment struct {
	Number   uint64    // counted from 1, in order of proposal
	By       string    // name of the proposer
	Settings []Setting // the new settings, sorted by name
	At       uint64    // height that the default branch must reach before enactment
	Until    uint64    // deadline for yes votes, in milliseconds since 1970
	Voters   []string  // sorted names of the delegates at the time of the proposal
	Yes, No  []string  // sorted names of the voters for and against
	Enacted  uint64    // height of the Directory block that enacted the amendment, or 0
}

// Stage is the status of an amendment.
type Stage string

// The stages of an amendment.
const (
	Open     Stage = "open"     // lacks votes, and can still get them
	Adopted  Stage = "adopted"  // has enough votes, but is not in force yet
	Enacted  Stage = "enacted"  // has changed the settings
	Rejected Stage = "rejected" // has too many votes against it
	Expired  Stage = "expired"  // lacks votes, and its deadline has passed
)

// Needs returns the number of votes that adopt the amendment: more than two thirds.
func (a *Amendment) Needs() int { return consensus.Quorum(len(a.Voters)) }

// Stage returns the amendment's stage, such as Open or Adopted, at the given time. The time only decides
// between Open and Expired.
func (a *Amendment) Stage(atMillis uint64) Stage {
	switch {
	case a.Enacted != 0:
		return Enacted
	case len(a.Yes) >= a.Needs():
		return Adopted
	case len(a.Voters)-len(a.No) < a.Needs():
		return Rejected
	case atMillis > a.Until:
		return Expired
	}
	return Open
}

// Amendments returns all amendments, sorted by number. The caller must not modify them.
func (v *View) Amendments() []Amendment { return v.amendments }

// amendmentRows collects the Directory's rows about amendments (proposals, ballots and enactments) while the
// Directory is being read.
type amendmentRows struct {
	proposed map[uint64]*Amendment
	ballots  []Ballot // sorted by name
	enacted  map[uint64]uint64
}

// numberedKey parses a row key that consists of an amendment number, preceded by a name if named is set.
func numberedKey(comps []rowkey.Component, named bool) (name string, number uint64, err error) {
	if named && len(comps) == 2 {
		name, _ = comps[0].Text()
		comps = comps[1:]
	}
	if len(comps) == 1 && named == (name != "") {
		if n, ok := comps[0].Int(); ok && n >= 1 && n <= maxAmendments {
			return name, uint64(n), nil
		}
	}
	return "", 0, fmt.Errorf("a row's key is not an amendment number from 1 to %d", maxAmendments)
}

func (rows *amendmentRows) add(table string, comps []rowkey.Component, r row) error {
	name, number, err := numberedKey(comps, table != tableEnactments)
	if err != nil {
		return err
	}
	if rows.proposed == nil {
		rows.proposed, rows.enacted = map[uint64]*Amendment{}, map[uint64]uint64{}
	}

	f := r.fields()
	switch table {
	case TableBallots:
		yes, ok := value.AsBool(f.take(fieldYes))
		f.want(fieldYes, ok)
		rows.ballots = append(rows.ballots, Ballot{Name: name, Number: number, Yes: yes})
	case tableEnactments:
		rows.enacted[number] = f.uint(fieldHeight)
		if rows.enacted[number] == 0 {
			return fmt.Errorf("amendment %d is enacted without a height", number)
		}
	default:
		if rows.proposed[number] != nil {
			return fmt.Errorf("two amendments have the number %d", number)
		}
		a := &Amendment{Number: number, By: name, At: f.uint(fieldAt), Until: f.uint(fieldUntil), Voters: f.list(fieldVoters)}
		if a.Settings, err = parseSettings(f.list(fieldSettings)); err != nil {
			return fmt.Errorf("amendment %d: %w", number, err)
		}
		rows.proposed[number] = a
	}
	return f.end()
}

func parseSettings(texts []string) ([]Setting, error) {
	if len(texts) == 0 || len(texts) > maxSettings {
		return nil, hint.With(fmt.Errorf("%w: it has %d settings, want 1 to %d", ErrBadChange, len(texts), maxSettings),
			fmt.Sprintf("change 1 to %d settings at a time; aergo network settings shows them", maxSettings))
	}

	var all []Setting
	for _, text := range texts {
		s, err := ParseSetting(text)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(other Setting) bool { return other.Name == s.Name }) {
			return nil, hint.With(fmt.Errorf("%w: it has the setting %s twice", ErrBadChange, s.Name),
				"give each setting once; aergo network settings shows them")
		}
		all = append(all, s)
	}
	return all, nil
}

// readAmendments assembles v.amendments from the collected rows. It must be called after readNetwork.
func (v *View) readAmendments() error {
	rows := v.amendmentRows
	v.amendmentRows = amendmentRows{}
	if rows.proposed != nil && v.network == nil {
		return fmt.Errorf("there are amendments, but no network")
	}

	for _, b := range rows.ballots {
		switch a := rows.proposed[b.Number]; {
		case a == nil || !slices.Contains(a.Voters, b.Name):
			return fmt.Errorf("%s may not vote on amendment %d", b.Name, b.Number)
		case b.Yes:
			a.Yes = append(a.Yes, b.Name)
		default:
			a.No = append(a.No, b.Name)
		}
	}
	for _, number := range slices.Sorted(maps.Keys(rows.enacted)) {
		if rows.proposed[number] == nil {
			return fmt.Errorf("amendment %d is enacted, but was never proposed", number)
		}
		rows.proposed[number].Enacted = rows.enacted[number]
		v.network.Amended = max(v.network.Amended, rows.enacted[number])
	}

	for number := range uint64(len(rows.proposed)) {
		a := rows.proposed[number+1]
		if a == nil {
			return fmt.Errorf("amendment %d is missing", number+1)
		}
		v.amendments = append(v.amendments, *a)
	}
	return nil
}

// CheckAmendments enforces the Directory's built-in rules for amendments. It returns an error if the next
// block, with the given edition and time, may not change d into the view passed as after. The block must have
// passed Check. The error wraps ErrInvalid.
func (d *Directory) CheckAmendments(edition, timeMillis uint64, after *View) error {
	if err := d.checkAmendments(edition, timeMillis, after); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}

func (d *Directory) checkAmendments(edition, timeMillis uint64, after *View) error {
	switch n := after.network; {
	case n == nil:
		return nil
	case !editions.Of(edition).Amendments && (len(after.amendments) > 0 || !n.fitsEdition1()):
		return fmt.Errorf("a block of edition %d has an amendment, or the engine %s", edition, n.EngineName())
	case d.network == nil && (len(after.amendments) > 0 || n.Governor != "" && !editions.Of(edition).FoundingFiles):
		return fmt.Errorf("a new network cannot have amendments, or a governor before edition 3")
	case n.isLarge() && !editions.Of(edition).LargeNetworks:
		return fmt.Errorf("a block of edition %d has %d seats", edition, n.Seats)
	case len(after.amendments) < len(d.amendments):
		return fmt.Errorf("an amendment was removed")
	}

	enacts := false
	for i := range after.amendments {
		updated := &after.amendments[i]
		old, err := d.proposalOf(updated, edition, timeMillis)
		if err == nil {
			err = checkBallots(old, updated, timeMillis)
		}
		if err == nil && updated.Enacted != old.Enacted {
			if err = d.checkEnactment(old, updated, edition, after); enacts {
				err = fmt.Errorf("the block also enacts another amendment")
			}
			enacts = true
		}
		if err != nil {
			return fmt.Errorf("amendment %d: %w", updated.Number, err)
		}
	}
	return nil
}

// proposalOf returns the version of the amendment updated that the Directory had before the block that
// changes it. If the amendment is new, proposalOf checks that it may be proposed, and returns a version
// without votes.
func (d *Directory) proposalOf(updated *Amendment, edition, timeMillis uint64) (*Amendment, error) {
	if updated.Number <= uint64(len(d.amendments)) {
		old := &d.amendments[updated.Number-1]
		if old.By != updated.By || old.At != updated.At || old.Until != updated.Until ||
			!slices.Equal(old.Settings, updated.Settings) || !slices.Equal(old.Voters, updated.Voters) {
			return nil, fmt.Errorf("it cannot be edited after it was proposed")
		}
		return old, nil
	}

	switch {
	case !d.mayBeVoters(updated.Voters, edition):
		return nil, fmt.Errorf("its voters are not the delegates")
	case !d.mayPropose(updated):
		return nil, fmt.Errorf("%s is neither a delegate nor an administrator", updated.By)
	case updated.Until < timeMillis:
		return nil, fmt.Errorf("its voting period has already ended")
	}
	return &Amendment{Voters: updated.Voters, Until: updated.Until}, nil
}

// mayHaveGovernorSeats reports whether a governor contract may have chosen the delegates. In that case the
// Directory does not know who the delegates are, so checking an amendment's voters is left to the nodes: see
// governance.CheckVoters.
func (d *Directory) mayHaveGovernorSeats(edition uint64) bool {
	return editions.Of(edition).SeatedVoters && d.network != nil && (d.network.Governor != "" || d.network.Amended != 0)
}

// mayBeVoters reports whether names is a valid list of the identities that vote on a new amendment.
func (d *Directory) mayBeVoters(names []string, edition uint64) bool {
	if !d.mayHaveGovernorSeats(edition) {
		return len(names) > 0 && slices.Equal(names, d.Voters())
	}
	for i, name := range names {
		if d.candidates[name] == nil || i > 0 && names[i-1] >= name {
			return false
		}
	}
	return len(names) > 0
}

// checkBallots validates the votes that one block casts on an amendment. Until the amendment is in force a
// yes can become a no, but a no is final. So a rejected or expired amendment is never adopted.
func checkBallots(old, updated *Amendment, timeMillis uint64) error {
	for _, name := range updated.Voters {
		oldVote, newVote := old.ballotOf(name), updated.ballotOf(name)
		switch {
		case oldVote == newVote:
		case old.Enacted != 0 || updated.Enacted != 0:
			return fmt.Errorf("the vote of %s cannot change once it is in effect", name)
		case newVote == "", oldVote == "no":
			return fmt.Errorf("%s has already voted %s", name, oldVote)
		case newVote == "yes" && timeMillis > updated.Until:
			return fmt.Errorf("%s approved it after the deadline", name)
		}
	}
	return nil
}

// ballotOf returns the vote of the named voter: "yes", "no", or "" if they have not voted.
func (a *Amendment) ballotOf(name string) string {
	switch {
	case slices.Contains(a.Yes, name):
		return "yes"
	case slices.Contains(a.No, name):
		return "no"
	}
	return ""
}

// checkEnactment checks that the amendment was adopted, and that the new settings match it. It does not check
// whether the time to put the amendment in force has come: see package governance.
func (d *Directory) checkEnactment(old, updated *Amendment, edition uint64, after *View) error {
	if old.Stage(0) != Adopted || updated.Enacted != d.Height+1 {
		return fmt.Errorf("it is not adopted, or not enacted at the height of the block")
	}

	want, err := d.network.With(old.Settings...)
	if err != nil {
		return err
	}
	want.Amended = updated.Enacted
	if want != *after.network {
		return fmt.Errorf("the new settings do not match it")
	}
	if len(after.Ranking()) == 0 && !d.mayHaveGovernorSeats(edition) {
		return fmt.Errorf("no candidate could be elected")
	}
	return nil
}

// MayAmend reports whether the holder of a key is an administrator or a candidate. Only they can propose
// amendments or vote on them.
func (d *Directory) MayAmend(k Key) bool {
	who, known := d.Record(k)
	return known && (d.Administers(k) || d.candidates[who.Identity] != nil)
}
