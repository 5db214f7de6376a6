// Package notify describes what has happened in a repository, as the events that webhooks and mail deliver.
//
// It finds events by comparing the heads of branches, so it misses nothing between two scans, and in a
// network it sees only final blocks. Its subpackages store and send the events.
package notify

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// Type is what kind of thing has happened. What stands before its dot is its topic.
type Type string

// The types.
const (
	BranchCreated Type = "branch.created"
	BranchMoved   Type = "branch.moved"
	BranchDeleted Type = "branch.deleted"

	ProposalOpened    Type = "proposal.opened"
	ProposalCommented Type = "proposal.commented"
	ProposalApproved  Type = "proposal.approved"
	ProposalObjected  Type = "proposal.changes_requested"
	ProposalClosed    Type = "proposal.closed"
	ProposalReopened  Type = "proposal.reopened"
	ProposalMerged    Type = "proposal.merged"

	RuleBroken     Type = "rule.broken"  // a block has left transactions out
	RuleRefused    Type = "rule.refused" // a change has got into no block
	MergeConflicts Type = "merge.conflicts"
	ScheduleFailed Type = "schedule.failed"

	Test Type = "hook.test" // only for the webhook that is tested
)

// Types returns those that a webhook can ask for.
func Types() []Type {
	return []Type{
		BranchCreated, BranchMoved, BranchDeleted,
		ProposalOpened, ProposalCommented, ProposalApproved, ProposalObjected, ProposalClosed, ProposalReopened, ProposalMerged,
		RuleBroken, RuleRefused, MergeConflicts, ScheduleFailed,
	}
}

// Topics returns the topics of Types.
func Topics() (all []string) {
	for _, t := range Types() {
		all = append(all, t.Topic())
	}
	return slices.Compact(all)
}

// Topic returns "branch", "proposal" and so on.
func (t Type) Topic() string {
	topic, _, _ := strings.Cut(string(t), ".")
	return topic
}

// Is reports whether a name is the type's, or its topic's.
func (t Type) Is(name string) bool { return name == string(t) || name == t.Topic() }

// Event is something that has happened.
type Event struct {
	ID   string    `json:"id"` // given when it is stored; all deliveries have it
	Type Type      `json:"type"`
	Time time.Time `json:"timestamp"`
	Data Data      `json:"data"`

	// Concerned are the names of identities and roles that are notified even if they do not watch.
	Concerned []string `json:"-"`
}

// Data are the facts of an event. docs/operating/daemon.md says which types have which.
type Data struct {
	Repository string   `json:"repository"`
	Summary    string   `json:"summary"`       // one line for people
	URL        string   `json:"url,omitempty"` // of its page
	Branch     ref.Name `json:"branch,omitempty"`
	By         string   `json:"by,omitempty"`

	Before  object.Hash `json:"before,omitzero"`
	After   object.Hash `json:"after,omitzero"`
	Rewound bool        `json:"rewound,omitempty"` // After does not descend from Before
	Blocks  uint64      `json:"blocks,omitempty"`
	Commits []Commit    `json:"commits,omitempty"` // the newest first, at most maxListed

	Proposal *Proposal `json:"proposal,omitempty"`
	Cell     *Cell     `json:"cell,omitempty"`
	Text     string    `json:"text,omitempty"`

	Count   uint64      `json:"count,omitempty"`    // of transactions
	LeftOut []Exclusion `json:"left_out,omitempty"` // at most maxListed of them
	Error   string      `json:"error,omitempty"`
}

// Bounds of what an event repeats from the ledger.
const (
	maxListed    = 20
	maxLineBytes = 500
)

// Commit is a batch that has come to a branch.
type Commit struct {
	Block   object.Hash `json:"block"`
	Author  string      `json:"author"`
	Message string      `json:"message"` // its first line
}

// Proposal is the one that an event is about.
type Proposal struct {
	Number uint64      `json:"number"`
	Title  string      `json:"title"`
	Author string      `json:"author"`
	From   ref.Name    `json:"from"`
	Head   object.Hash `json:"head"`
}

// Cell is a table, a row of it, or a field of that.
type Cell struct {
	Table string `json:"table,omitempty"`
	Key   string `json:"key,omitempty"`
	Field string `json:"field,omitempty"`
}

// String names a cell as in "prices/bolt price".
func (c Cell) String() string {
	return strings.TrimSpace(strings.TrimSuffix(c.Table+"/"+c.Key, "/") + " " + c.Field)
}

// Exclusion is a transaction that a block has not applied, or not all of it.
type Exclusion struct {
	Transaction string `json:"tx"`
	Reason      string `json:"reason"`
	Rule        string `json:"rule,omitempty"`
	Cell
}

// Body returns what a webhook posts.
func (e *Event) Body() ([]byte, error) { return json.Marshal(e) }

// RefusalEvent returns the event of a change that a rule has kept out. The branch may be unknown.
func RefusalEvent(at time.Time, by string, branch ref.Name, why string) Event {
	summary := "A rule refused a change by " + by
	return Event{Type: RuleRefused, Time: at, Data: Data{Summary: words.Clean(summary), Branch: branch, By: by, Error: truncate(why)}}
}

// FailureEvent returns the event of a schedule that has begun to fail. A mirror has no branch.
func FailureEvent(at time.Time, branch ref.Name, why string) Event {
	summary := "The mirror update failed"
	if branch != "" {
		summary = fmt.Sprintf("The scheduled merge into %s failed", branch)
	}
	return Event{Type: ScheduleFailed, Time: at, Data: Data{Summary: summary, Branch: branch, Error: truncate(why)}}
}

// truncate returns the beginning of a long text.
func truncate(text string) string {
	if len(text) <= maxLineBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxLineBytes], "") + "..."
}
