// Package notify describes activity in a repository as events, which webhooks and mail deliver.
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

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/words"
)

// Type is the kind of an event. The part before the dot is its topic.
type Type string

// The types of events about which notifications are sent.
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

	RuleBroken     Type = "rule.broken"  // a block excluded transactions that break a rule
	RuleRefused    Type = "rule.refused" // a rule refused a change before it reached a block
	MergeConflicts Type = "merge.conflicts"
	ScheduleFailed Type = "schedule.failed"

	Test Type = "hook.test" // sent only to the webhook under test
)

// Types returns the event types that a webhook can subscribe to.
func Types() []Type {
	return []Type{
		BranchCreated, BranchMoved, BranchDeleted,
		ProposalOpened, ProposalCommented, ProposalApproved, ProposalObjected, ProposalClosed, ProposalReopened, ProposalMerged,
		RuleBroken, RuleRefused, MergeConflicts, ScheduleFailed,
	}
}

// Topics returns the categories, such as "branch" and "proposal", of the event types that a webhook can
// subscribe to.
func Topics() []string {
	return slices.Compact(lists.Map(Types(), Type.Topic))
}

// Topic returns "branch", "proposal" and so on.
func (t Type) Topic() string {
	topic, _, _ := strings.Cut(string(t), ".")
	return topic
}

// Is reports whether name is the name of t or of its topic.
func (t Type) Is(name string) bool { return name == string(t) || name == t.Topic() }

// Event is a notification about a repository.
type Event struct {
	ID   string    `json:"id"` // assigned when the event is stored; the same in all deliveries
	Type Type      `json:"type"`
	Time time.Time `json:"timestamp"`
	Data Data      `json:"data"`

	// Concerned are the names of the identities and roles that the event concerns personally. They are
	// notified even if they have not subscribed to the repository's events.
	Concerned []string `json:"-"`
}

// Data holds the details of an event. docs/operating/daemon.md lists the fields that each type has.
type Data struct {
	Repository string   `json:"repository"`
	Summary    string   `json:"summary"`       // one human-readable line
	URL        string   `json:"url,omitempty"` // the page that shows the event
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

	Count   uint64      `json:"count,omitempty"`    // number of excluded transactions
	LeftOut []Exclusion `json:"left_out,omitempty"` // at most maxListed
	Error   string      `json:"error,omitempty"`
}

// Limits on the ledger data that an event quotes.
const (
	maxListed    = 20
	maxLineBytes = 500
)

// Commit describes a batch or a merge that was added to a branch.
type Commit struct {
	Block   object.Hash `json:"block"`
	Author  string      `json:"author"`
	Message string      `json:"message"` // first line only
}

// Proposal describes the proposal that an event is about.
type Proposal struct {
	Number uint64      `json:"number"`
	Title  string      `json:"title"`
	Author string      `json:"author"`
	From   ref.Name    `json:"from"`
	Head   object.Hash `json:"head"`
}

// Cell identifies a table, a row or a field.
type Cell struct {
	Table string `json:"table,omitempty"`
	Key   string `json:"key,omitempty"`
	Field string `json:"field,omitempty"`
}

// String names a cell as in "prices/bolt price".
func (c Cell) String() string {
	return strings.TrimSpace(strings.TrimSuffix(c.Table+"/"+c.Key, "/") + " " + c.Field)
}

// Exclusion is a transaction that a block has excluded, wholly or in part.
type Exclusion struct {
	Transaction string `json:"tx"`
	Reason      string `json:"reason"`
	Rule        string `json:"rule,omitempty"`
	Cell
}

// Body returns the JSON body that a webhook posts for the event.
func (e *Event) Body() ([]byte, error) { return json.Marshal(e) }

// RefusalEvent returns the event for a change that a rule has refused. branch is empty if it is unknown.
func RefusalEvent(at time.Time, by string, branch ref.Name, why string) Event {
	summary := "A rule refused a change by " + by
	d := Data{Summary: words.Clean(summary), Branch: branch, By: by, Error: words.Cut(why, maxLineBytes)}
	return Event{Type: RuleRefused, Time: at, Data: d}
}

// FailureEvent returns the event for a schedule that has begun to fail. branch is empty for a mirror.
func FailureEvent(at time.Time, branch ref.Name, why string) Event {
	summary := "The mirror update failed"
	if branch != "" {
		summary = fmt.Sprintf("The scheduled merge into %s failed", branch)
	}
	return Event{Type: ScheduleFailed, Time: at, Data: Data{Summary: summary, Branch: branch, Error: words.Cut(why, maxLineBytes)}}
}
