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
	maxSettings   = 32 // of one amendment
)

// Amendment is a proposal to change the settings of a network, with the votes on it.
type Amendment struct {
	Number   uint64    // from 1, in the order of their proposal
	By       string    // identity that has proposed it
	Settings []Setting // by name
	At       uint64    // it waits until the default branch has this height
	Until    uint64    // last time at which a voter can agree, in milliseconds since 1970
	Voters   []string  // the delegates when it was proposed, by name
	Yes, No  []string  // by name
	Enacted  uint64    // height of the Directory block that has put it in force; 0 for none
}

// Stage is how far an amendment has come.
type Stage string

// The stages of an amendment.
const (
	Open     Stage = "open"     // it lacks votes, and can still get them
	Adopted  Stage = "adopted"  // it has the votes, and is not in force yet
	Enacted  Stage = "enacted"  // it has changed the settings
	Rejected Stage = "rejected" // too many have voted against it
	Expired  Stage = "expired"  // its time is over, and it lacks votes
)

// Needs returns the number of votes that adopt the amendment: more than two thirds.
func (a *Amendment) Needs() int { return consensus.Quorum(len(a.Voters)) }

// Stage returns the stage at a time. Only the difference between Open and Expired depends on the time.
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

// Amendments returns all amendments by number. The caller must not change them.
func (v *View) Amendments() []Amendment { return v.amendments }

// amendmentRows gathers the rows of amendments until all are read.
type amendmentRows struct {
	proposed map[uint64]*Amendment
	ballots  []Ballot // by name
	enacted  map[uint64]uint64
}

// numberedKey returns the parts of a key that is a name, if the table has one, and the number of an
// amendment.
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
		if rows.enacted[number] = f.uint(fieldHeight); rows.enacted[number] == 0 {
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

// readAmendments puts the rows of amendments together. The network has been read.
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

// CheckAmendments is the part of the system contract about amendments: it returns an error if the next block,
// which is of an edition and a time and has passed Check, may not lead to a view. The error wraps ErrInvalid.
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
	case !editions.Of(edition).Amendments && (len(after.amendments) > 0 || !n.isOfFirstEditions()):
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
		now := &after.amendments[i]
		old, err := d.proposalOf(now, edition, timeMillis)
		if err == nil {
			err = checkBallots(old, now, timeMillis)
		}
		if err == nil && now.Enacted != old.Enacted {
			if err = d.checkEnactment(old, now, edition, after); enacts {
				err = fmt.Errorf("the block also enacts another amendment")
			}
			enacts = true
		}
		if err != nil {
			return fmt.Errorf("amendment %d: %w", now.Number, err)
		}
	}
	return nil
}

// proposalOf returns an amendment as it was before the block. A new one is without votes there.
func (d *Directory) proposalOf(now *Amendment, edition, timeMillis uint64) (*Amendment, error) {
	if now.Number <= uint64(len(d.amendments)) {
		old := &d.amendments[now.Number-1]
		if old.By != now.By || old.At != now.At || old.Until != now.Until ||
			!slices.Equal(old.Settings, now.Settings) || !slices.Equal(old.Voters, now.Voters) {
			return nil, fmt.Errorf("it cannot be edited after it was proposed")
		}
		return old, nil
	}

	switch {
	case !d.mayBeVoters(now.Voters, edition):
		return nil, fmt.Errorf("its voters are not the delegates")
	case !d.mayPropose(now):
		return nil, fmt.Errorf("%s is neither a delegate nor an administrator", now.By)
	case now.Until < timeMillis:
		return nil, fmt.Errorf("its voting period has already ended")
	}
	return &Amendment{Voters: now.Voters, Until: now.Until}, nil
}

// mayBeSeated reports whether a governor may have chosen the delegates. Only the nodes know who they are,
// so the nodes check the voters, and not the Directory: see governance.CheckVoters.
func (d *Directory) mayBeSeated(edition uint64) bool {
	return editions.Of(edition).SeatedVoters && d.network != nil && (d.network.Governor != "" || d.network.Amended != 0)
}

// mayBeVoters reports whether a new amendment may have these voters.
func (d *Directory) mayBeVoters(names []string, edition uint64) bool {
	if !d.mayBeSeated(edition) {
		return len(names) > 0 && slices.Equal(names, d.Voters())
	}
	for i, name := range names {
		if d.candidates[name] == nil || i > 0 && names[i-1] >= name {
			return false
		}
	}
	return len(names) > 0
}

// checkBallots checks the votes of one block. Until an amendment is in force a yes can become a no, and a no
// stays: so what is rejected or has expired is never adopted.
func checkBallots(old, now *Amendment, timeMillis uint64) error {
	for _, name := range now.Voters {
		was, is := old.ballotOf(name), now.ballotOf(name)
		switch {
		case was == is:
		case old.Enacted != 0 || now.Enacted != 0:
			return fmt.Errorf("the vote of %s cannot change once it is in effect", name)
		case is == "", was == "no":
			return fmt.Errorf("%s has already voted %s", name, was)
		case is == "yes" && timeMillis > now.Until:
			return fmt.Errorf("%s approved it after the deadline", name)
		}
	}
	return nil
}

// ballotOf returns "yes" or "no", and an empty string for whoever has not voted.
func (a *Amendment) ballotOf(name string) string {
	switch {
	case slices.Contains(a.Yes, name):
		return "yes"
	case slices.Contains(a.No, name):
		return "no"
	}
	return ""
}

// checkEnactment checks that the settings become those of an adopted amendment. Whether it is due is not the
// Directory's to say: see package governance.
func (d *Directory) checkEnactment(old, now *Amendment, edition uint64, after *View) error {
	if old.Stage(0) != Adopted || now.Enacted != d.Height+1 {
		return fmt.Errorf("it is not adopted, or not enacted at the height of the block")
	}

	want, err := d.network.With(old.Settings...)
	if err != nil {
		return err
	}
	if want.Amended = now.Enacted; want != *after.network {
		return fmt.Errorf("the new settings do not match it")
	}
	if len(after.Ranking()) == 0 && !d.mayBeSeated(edition) {
		return fmt.Errorf("no candidate could be elected")
	}
	return nil
}

// MayAmend reports whether the holder of a key is an administrator or a candidate. Nobody else proposes
// amendments or votes on them.
func (d *Directory) MayAmend(k Key) bool {
	who, known := d.Record(k)
	return known && (d.Administers(k) || d.candidates[who.Identity] != nil)
}
