package service

import "aergo/repo/ref"

// TroubleKind classifies a Trouble.
type TroubleKind int

// The kinds of [Trouble], a problem with a repository that its ledger does not record.
const (
	Refused        TroubleKind = iota // a rule of a table, contract or branch has refused a change
	ScheduleFailed                    // a schedule has failed for the first time since it last worked
)

// Trouble describes a problem with a repository that leaves no trace in its ledger.
type Trouble struct {
	Kind       TroubleKind
	Repository string
	Branch     ref.Name // empty if unknown, or if all branches are affected
	Who        string   // the author of the refused change
	Err        error
}

// TroubleListener is a service that is notified of troubles. Its method must not block.
type TroubleListener interface{ OnTrouble(t Trouble) }

// Report notifies every TroubleListener among a host's services.
func Report(host Host, t Trouble) {
	for _, each := range host.Services() {
		if l, ok := each.(TroubleListener); ok {
			l.OnTrouble(t)
		}
	}
}
