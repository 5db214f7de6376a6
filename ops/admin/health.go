package admin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/repo/words"
)

// HealthState is the health of a network in one word. Scripts branch on it.
type HealthState string

// The states. AtRest, AtWork and Handover are green (healthy); the others are red.
const (
	AtRest     HealthState = "at-rest"     // no changes are waiting
	AtWork     HealthState = "at-work"     // waiting changes are expected to become final
	InHandover HealthState = "handover"    // other delegates are taking over
	NoDaemon   HealthState = "no-daemon"   // no node runs here
	Stopped    HealthState = "stopped"     // the node has failed
	Joining    HealthState = "joining"     // the node does not have the state of the network yet
	Behind     HealthState = "behind"      // the node lacks blocks that are final on other nodes
	NoQuorum   HealthState = "no-quorum"   // too few delegates are online or voting
	Stalled    HealthState = "stalled"     // there is a quorum, but no block becomes final
	Forked     HealthState = "forked"      // most writers sign on commits that the node lacks
	WrongClock HealthState = "wrong-clock" // the node signs nothing, since most delegates disagree about the time
)

// HealthStates returns all states.
func HealthStates() []HealthState {
	return []HealthState{AtRest, AtWork, InHandover, NoDaemon, Stopped, Joining, Behind, NoQuorum, Stalled, Forked, WrongClock}
}

// Health is the health of a network. Its texts are sentences without a full stop, and safe for a terminal.
type Health struct {
	State    HealthState
	Summary  string
	Hint     string // advice for a red state; empty for a green one
	Warnings []Warning
}

// Warning is a condition that an operator should know about, but that does not by itself prevent finality.
type Warning struct {
	Code     string // a word that scripts branch on
	Delegate string // the delegate concerned; empty if there is none
	Text     string
}

// DescribeGovernance is the code of warnings about the governor contract and about adopted changes of the
// network's settings. There may be several such warnings at a time.
const DescribeGovernance = "governance"

// Green reports whether the network is healthy, so that submissions to the node can become final.
func (v Health) Green() bool { return v.State == AtRest || v.State == AtWork || v.State == InHandover }

// Warnings about this node that only its own operator can end.
const (
	warnNoKey     = "no-key"
	warnDismissed = "dismissed"
	warnNotVoting = "not-voting"
	warnDaemonKey = "daemon-key"
)

// OwnFault returns the warning that the node of self does not do its work as a delegate, or "".
func (v Health) OwnFault(self string) string {
	for _, w := range v.Warnings {
		if w.Delegate == self && slices.Contains([]string{warnNoKey, warnDismissed, warnNotVoting, warnDaemonKey}, w.Code) {
			return w.Text
		}
	}
	return ""
}

// Details returns the summary and the warnings on one line.
func (v Health) Details() string {
	parts := []string{v.Summary}
	for _, w := range v.Warnings {
		parts = append(parts, w.Text)
	}
	return strings.Join(parts, "; ")
}

// HealthOf assesses the health of a network from a node's view of it.
func HealthOf(n NetworkInfo) Health {
	v := stateOf(n)
	if n.Running {
		v.Warnings = slices.Concat(
			delegateWarnings(n), peerWarnings(n), clockWarnings(n), workWarnings(n, v), producerWarnings(n), markWarnings(n),
		)
	}
	if n.UnlistedAddress != "" {
		v = blameDaemonKey(n, v)
	}
	for _, notice := range n.Notices {
		v.Warnings = append(v.Warnings, Warning{Code: DescribeGovernance, Text: words.Clean(notice)})
	}
	return v
}

// A network has stalled when work has waited for both stallTime and stallSlots slots without any block
// becoming final.
const (
	stallTime  = 20 * time.Second
	stallSlots = 80
)

func hasStalled(n NetworkInfo) bool {
	return n.Queue.Stalled >= max(stallTime, stallSlots*time.Duration(n.Settings.SlotMillis)*time.Millisecond)
}

// A node is behind when it lacks behindBlocks final blocks, or has lacked any for behindTime.
const (
	behindBlocks = 500
	behindTime   = 10 * time.Second
)

// IsBehind reports whether the node has lacked final blocks for longer than a node that keeps up does.
func (n NetworkInfo) IsBehind() bool {
	return n.Behind >= behindBlocks || n.Behind > 0 && n.BehindFor >= behindTime
}

// isForked reports whether most writers, and at least two, have signed batches on top of commits that the
// node lacks. Requiring that many keeps a single writer or a minority from stopping a node by making it
// appear forked.
func isForked(n NetworkInfo) bool {
	return len(n.ForeignSigners) >= 2 && 2*len(n.ForeignSigners) > n.Writers
}

func stateOf(n NetworkInfo) Health {
	switch {
	case n.Failure != "":
		return Health{
			State: Stopped, Summary: "Stopped: the node has failed: " + words.Clean(n.Failure),
			Hint: "check the daemon's log; the daemon restarts the node every second",
		}
	case len(n.Awaited) > 0:
		return Health{
			State: Joining, Summary: "This node was restored, and waits for " + words.Clean(strings.Join(n.Awaited, ", ")),
			Hint: "start or restore their nodes; if they are gone for good, see aergo network recover --help",
		}
	case n.Joining:
		return Health{
			State: Joining, Summary: "This node is waiting for other nodes to send the state of the network",
			Hint: "check that the node is in the Directory; see aergo directory add --help",
		}
	case !n.Running:
		return Health{State: NoDaemon, Summary: "The daemon is not running; this is the last saved state", Hint: "start it with aergo daemon"}
	case n.Own.Silence == SilenceWrongClock:
		return Health{
			State: WrongClock, Summary: "Paused: this node signs nothing, because most other delegates disagree about the time", Hint: hintClocks,
		}
	case !n.Ready():
		return noQuorumVerdict(n)
	case n.IsBehind():
		return Health{
			State: Behind, Summary: "Behind: this node is missing " + words.Count(int64(n.Behind),
				"block that is", "blocks that are") + " final on other nodes",
			Hint: "use another node until this one has caught up; if it does not, check its log",
		}
	case n.Waits:
		return Health{
			State: NoQuorum, Summary: "Waiting: too few delegates are voting to make blocks final, although enough are connected",
			Hint: adviseOnVotes(n),
		}
	case hasStalled(n) && (n.Queue.Unsettled || n.Queue.Changes > 0):
		return Health{
			State: Stalled, Summary: fmt.Sprintf("Stalled: changes are waiting, but no block has become final for %s", n.Queue.Stalled.Truncate(time.Second)),
			Hint: adviseOnVotes(n),
		}
	case isForked(n):
		return Health{
			State: Forked, Summary: fmt.Sprintf("Possible fork: %d of %d writers sign changes on commits that this node does not have",
				len(n.ForeignSigners), n.Writers),
			Hint: "compare aergo log here, at the other nodes and in the writers' clones; a node may have been restored from an old backup",
		}
	case n.Handover:
		return Health{State: InHandover, Summary: "Other delegates are taking over"}
	}

	if work := describeBacklog(n); len(work) > 0 {
		return Health{State: AtWork, Summary: "At work: " + strings.Join(work, ", ")}
	}
	return Health{State: AtRest, Summary: "At rest: all blocks are final, and no changes are waiting"}
}

func noQuorumVerdict(n NetworkInfo) Health {
	online, seats, needed := n.Presence()
	silent := lists.Count(n.Delegates, func(d NetworkDelegate) bool {
		return d.Sits && !n.Reaches(d) && NodeOf(n, d.Name).Silence != ""
	})
	if online+silent >= needed {
		return Health{
			State: NoQuorum, Summary: fmt.Sprintf("Waiting: too few delegates can vote: %d of %d, and %d are needed", online, seats, needed),
			Hint: adviseOnVotes(n),
		}
	}
	if seats == 1 {
		return Health{
			State: NoQuorum, Summary: "Waiting: the only delegate that makes blocks is offline",
			Hint: "start its daemon, or restore the connection to it; final blocks are safe",
		}
	}
	return Health{
		State: NoQuorum, Summary: fmt.Sprintf("Waiting: too few delegates are online to make blocks final: %d of %d, and %d are needed",
			online, seats, needed),
		Hint: "start the other delegates' daemons, or restore the connections to them; final blocks are safe; " +
			"if they are gone for good, see aergo network recover --help",
	}
}

// blameDaemonKey returns the health v of a node whose daemon is not the Directory's. The other nodes turn it
// away, so it cannot tell whether they run.
func blameDaemonKey(n NetworkInfo, v Health) Health {
	name := words.Clean(n.ListedName)
	own := Warning{Code: warnDaemonKey, Delegate: name, Text: "the key of this daemon, in .daemon/identity, is not the one that the Directory has for " + name}
	if v.State != Joining && v.State != NoQuorum {
		v.Warnings = append(v.Warnings, own)
		return v
	}
	return Health{
		State: v.State, Summary: "Cut off: the other nodes do not know this daemon's key", Warnings: []Warning{own},
		Hint: "restore the whole machine with aergo daemon restore, or have an administrator run this at another node: " +
			"aergo directory add " + name + " --address " + words.Clean(n.UnlistedAddress),
	}
}

// describeBacklog lists the work that is not final yet. Empty blocks, which an engine makes for its own
// purposes, do not count once the engine is idle.
func describeBacklog(n NetworkInfo) []string {
	var work []string
	if n.Height > n.Final && (!n.Rests || n.Queue.Unsettled) {
		work = append(work, words.Count(int64(n.Height-n.Final), "block", "")+" accepted but not final yet")
	}
	if count := n.Queue.Transactions + n.Queue.Relayed; count > 0 {
		work = append(work, words.Count(int64(count), "transaction waiting", "transactions waiting"))
	}
	if n.Queue.Changes > 0 {
		work = append(work, words.Count(int64(n.Queue.Changes), "push or other change waiting", "pushes or other changes waiting"))
	}
	return work
}

func delegateWarnings(n NetworkInfo) []Warning {
	var all []Warning
	for _, d := range n.Delegates {
		name := words.Clean(d.Label())
		switch {
		case !d.Sits:
		case d.Jailed:
			all = append(all, Warning{Code: "convicted", Delegate: name, Text: name + " signed contradictory statements, and loses its seat"})
		case NodeOf(n, d.Name).Silence == SilenceSuspended:
			text := name + " was late for two turns in a row, and is suspended; it votes again by itself"
			all = append(all, Warning{Code: "suspended", Delegate: name, Text: text})
		case NodeOf(n, d.Name).Silence != "":
			all = append(all, Warning{Code: warnNotVoting, Delegate: name, Text: name + " does not vote: " + describeSilence(NodeOf(n, d.Name))})
		case n.Reaches(d):
		case d.LacksKey:
			text := fmt.Sprintf("the node of %s lacks the key %x, which has the seat; run aergo network replace", name, d.Key[:4])
			all = append(all, Warning{Code: warnNoKey, Delegate: name, Text: text})
		case d.Awaited && !d.Replaced:
			all = append(all, Warning{Code: "awaited", Delegate: name, Text: name + " has not contacted this node yet"})
		default:
			all = append(all, Warning{Code: "absent", Delegate: name, Text: name + " is offline"})
		}
	}
	if self := words.Clean(n.Self); n.IsDismissed {
		all = append(all, Warning{Code: warnDismissed, Delegate: self, Text: "the governor no longer ranks " + self +
			"; to run again from the next term on, run aergo call stake.nominate, or else aergo directory resign"})
	}
	return all
}

func peerWarnings(n NetworkInfo) []Warning {
	var all []Warning
	for _, p := range n.Peers {
		if name := words.Clean(p.Name); p.Lags {
			text := "the node of " + name + " is connected, but is missing final blocks; check its log, as it may need a newer version of aergo"
			all = append(all, Warning{Code: "lagging", Delegate: name, Text: text})
		}
	}
	return all
}

// maxNamedSigners bounds the names in the warning of markWarnings.
const maxNamedSigners = 5

// markWarnings returns a warning that names the writers who have signed changes based on commits that the
// node lacks.
func markWarnings(n NetworkInfo) []Warning {
	if len(n.ForeignSigners) == 0 {
		return nil
	}

	names := strings.Join(n.ForeignSigners[:min(len(n.ForeignSigners), maxNamedSigners)], ", ")
	if more := len(n.ForeignSigners) - maxNamedSigners; more > 0 {
		names += " and " + words.Count(int64(more), "other", "")
	}
	return []Warning{{Code: "foreign-commits", Text: words.Clean(names) + " signed changes on commits that this node does not have"}}
}

// producerWarnings returns a warning if the governing contract allows only certain delegates to produce the
// next block, and none of them both has a seat and is reachable.
func producerWarnings(n NetworkInfo) []Warning {
	can := func(d NetworkDelegate) bool {
		return d.Sits && n.Reaches(d) && slices.Contains(n.Producers, d.Name)
	}
	if len(n.Producers) == 0 || slices.ContainsFunc(n.Delegates, can) {
		return nil
	}

	text := fmt.Sprintf(`the default branch is waiting for %s, whom the governing contract chose for its next block; to continue without the contract, run aergo network change --governor ""`,
		words.Clean(strings.Join(n.Producers, " or ")))
	return []Warning{{Code: DescribeGovernance, Text: text}}
}

// workWarnings returns warnings about a backlog of submissions, if the health verdict v is green (healthy).
// Submissions that no block includes cause only a warning. If they turned the verdict red, a submission to a
// deleted branch would keep it red forever.
func workWarnings(n NetworkInfo, v Health) []Warning {
	var all []Warning
	if v.Green() && n.Queue.Busy {
		all = append(all, Warning{Code: "busy", Text: "submissions arrive faster than they become final, so some clients are told to wait"})
	}
	if v.Green() && hasStalled(n) {
		all = append(all, Warning{
			Code: "stuck", Text: fmt.Sprintf("submissions have been waiting for a block for %s", n.Queue.Stalled.Truncate(time.Second)),
		})
	}
	return all
}
