package approval

import (
	"slices"
	"strconv"
	"strings"

	"aergo/consensus/directory"
	"aergo/repo/editions"
)

// Weight says whether an approval counts. It is the constant Counts if it does, and otherwise names the
// reason why it does not.
type Weight string

// The values of [Weight], which say whether an approval counts and, if not, why. The strings must not change,
// since programs read them.
const (
	Counts     Weight = "counts"
	Own        Weight = "own"         // the signer wrote some of the merged transactions, or can sign as their author
	Gone       Weight = "gone"        // the key is revoked, replaced or expired, or may not read
	Unentitled Weight = "no-standing" // the signer may not write to the branch, and the rule does not name them
)

// Tally counts the approvals of one merge.
type Tally struct {
	Needed   int      // number of people who must approve
	Approved []string // people whose approvals count, in order of arrival
	Lacking  []string // people and roles that the rule names and that have not approved
	// Strangers is set if some merged batch is signed by a key that the Directory does not know. The key
	// could be an approver's, so Needed is one more than the rule says, and each role needs two approvals.
	Strangers bool

	directory *directory.Directory
	rule      directory.Protection
	atMillis  uint64
	authors   map[string]bool // authors of the merged batches, and everyone who can sign as them
	approvers map[string]bool // people in Approved, and everyone who can sign as them
	holders   func(name string) []string
	from      map[string]int // number of counted approvals for each person or role that the rule names
}

// NewTally starts counting approvals for a merge, at the given time, of batches by the given authors. For an
// unprotected branch, rule has only the branch's name.
//
// A program and the people who can sign as it count as one person. Otherwise an administrator could send work
// with a program's token and approve it, or approve it twice.
func NewTally(d *directory.Directory, rule directory.Protection, atMillis uint64, authors []directory.Key) *Tally {
	return newTally(d, rule, atMillis, authors, d.Holders)
}

// newValidatorsTally is like NewTally, but counts approvals by the rules of the edition under which the block
// of the Directory d was made.
func newValidatorsTally(d *directory.Directory, rule directory.Protection, atMillis uint64, authors []directory.Key) *Tally {
	if editions.Of(d.MadeBy).CountsHolders {
		return NewTally(d, rule, atMillis, authors)
	}
	return newTally(d, rule, atMillis, authors, func(name string) []string { return []string{name} })
}

func newTally(
	d *directory.Directory, rule directory.Protection, atMillis uint64, authors []directory.Key, holders func(string) []string,
) *Tally {
	t := &Tally{
		Needed: int(rule.Approvals), Lacking: slices.Clone(rule.From),
		directory: d, rule: rule, atMillis: atMillis, authors: map[string]bool{}, from: map[string]int{},
		approvers: map[string]bool{}, holders: holders,
	}
	for _, k := range authors {
		t.include(t.authors, d.PersonOf(k))
	}

	t.Strangers = t.authors[""] && t.Needed > 0
	if t.Strangers {
		t.Needed++
	}
	return t
}

// include adds to set a person and their holders: the people who can sign as that person.
func (t *Tally) include(set map[string]bool, name string) {
	for _, holder := range t.holders(name) {
		set[holder] = true
	}
}

// overlaps reports whether set contains the named person, or anyone who can sign as that person.
func (t *Tally) overlaps(set map[string]bool, name string) bool {
	return slices.ContainsFunc(t.holders(name), func(holder string) bool { return set[holder] })
}

// Weigh returns the weight that an approval by k would have.
func (t *Tally) Weigh(k directory.Key) Weight {
	switch member := t.directory.Member(k, t.atMillis); {
	case member == nil:
		return Gone
	case t.overlaps(t.authors, member.Name):
		return Own
	case t.directory.Permission(k, t.rule.Branch, t.atMillis) < directory.Write && len(member.Among(t.rule.From)) == 0:
		return Unentitled
	}
	return Counts
}

// Add counts an approval by the key k, whose signature has been verified. Each person is counted only once.
// The result says whether the approval counts, or why it does not.
func (t *Tally) Add(k directory.Key) Weight {
	weight, member := t.Weigh(k), t.directory.Member(k, t.atMillis)
	if weight != Counts || slices.Contains(t.Approved, member.Name) {
		return weight
	}

	// If someone who can sign as this identity has already approved, this approval does not raise the number
	// of approvers. It can still satisfy a rule that requires an approval from a particular person or role,
	// if it is the first such approval.
	isRepeated := t.overlaps(t.approvers, member.Name)
	if !isRepeated {
		t.Approved = append(t.Approved, member.Name)
		t.include(t.approvers, member.Name)
	}
	for _, subject := range member.Among(t.rule.From) {
		if !isRepeated || t.from[subject] == 0 {
			t.from[subject]++
		}
	}
	t.Lacking = slices.DeleteFunc(t.Lacking, func(subject string) bool {
		return t.from[subject] > 1 || t.from[subject] == 1 && !(t.Strangers && strings.HasPrefix(subject, directory.RolePrefix))
	})
	return Counts
}

// Met reports whether the approvals satisfy the rule.
func (t *Tally) Met() bool { return len(t.Approved) >= t.Needed && len(t.Lacking) == 0 }

// String describes the progress, as in "1 of 2 approvals, waits for @finance".
func (t *Tally) String() string {
	text := strconv.Itoa(len(t.Approved)) + " of " + strconv.Itoa(t.Needed) + " approval"
	if t.Needed != 1 {
		text += "s"
	}
	if len(t.Lacking) > 0 {
		text += ", waiting for " + FormatSubjects(t.Lacking)
	}
	return text
}

// FormatSubjects formats identities and roles for users, as in "ben and @finance".
func FormatSubjects(all []string) string {
	return strings.ReplaceAll(strings.Join(all, " and "), directory.RolePrefix, "@")
}

// DescribeRule describes the requirements of a rule, as in "2 approvals, from @finance among them".
func DescribeRule(rule *directory.Protection) string {
	text := "1 approval"
	if rule.Approvals != 1 {
		text = strconv.FormatUint(rule.Approvals, 10) + " approvals"
	}

	switch {
	case len(rule.From) == 0:
		return text
	case rule.Approvals <= uint64(len(rule.From)):
		return text + " from " + FormatSubjects(rule.From)
	}
	return text + ", from " + FormatSubjects(rule.From) + " among them"
}
