package transfer

import (
	"errors"
	"fmt"
	"net"
	"reflect"
	"testing"
	"time"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	merges "aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/merging"
	"aergo/ops/renumber"
)

// sendInVersion sends messages, closes the stream, and returns the first message that arrives.
func sendInVersion(version uint64, all ...message) (message, error) {
	near, far := net.Pipe()
	defer far.Close()
	go func() {
		defer near.Close()
		w := newWire(near, Timeouts{}, limits{})
		w.version = version
		for _, m := range all {
			w.send(m)
		}
	}()
	return newWire(far, Timeouts{}, limits{}).receive(1<<20, time.Minute)
}

func TestRefusalsKeepTheirDetailsInEveryVersion(t *testing.T) {
	both := func(kind, subkind error) error { return fmt.Errorf("%w: %w", kind, subkind) }
	needsHolds := func(cause error) error { return hold.AdviseUpgrade(both(edit.ErrConflict, cause)) }
	lostRevert := "the revert of a call on row a would have no effect, because other changes happen to leave the same values"
	for released, sent := range map[string]error{
		"the call 1a2b3c4d.0 was refused here earlier, and would run now": needsHolds(merging.ErrViolation),
		"the revert 1a2b3c4d.0 would undo a change that is not applied":   needsHolds(merging.ErrStrayRevert),
		"the result would break a constraint: duplicate key":              needsHolds(merging.ErrViolation),
		"a drop meets an earlier conflict: table t would lose column c":   needsHolds(merging.ErrViolation),

		"cannot merge: table t: a column has two names": &merges.SchemaConflictError{Conflicts: make([]merges.SchemaConflict, 1)},
		"cannot merge: table t: " + lostRevert: hold.AdviseUpgrade(&merges.RowConflictError{
			Kind: merges.ErrLostRevert, Conflicts: []merges.RowConflict{{Problem: lostRevert}},
		}),
		"a change would reach another row than its author meant: 1a2b3c4d.0": hold.AdviseUpgrade(&renumber.Error{}),

		"invalid block: critical extension 3 is unknown to this version": both(branch.ErrInvalid, branch.ErrUnknownExtension),
		"submit: the network is busy: many wait; try again in 1s":        &mempool.BusyError{Reason: "many wait", RetryAfter: time.Second},

		"denied: a governor has to be closed":                             both(ErrDenied, governance.ErrOpenGovernor),
		"denied: only an administrator changes a governor and its tables": both(ErrDenied, governance.ErrGovernorInput),
		"denied: this node has no seat among the delegates": problem.Mark(
			fmt.Errorf("%w: this node has no seat among the delegates", ErrDenied), ErrNoSeat),
	} {
		want := detailsOf(sent)
		if reflect.DeepEqual(want, &Details{}) {
			t.Errorf("%v has no details", sent)
		}
		// Old clients read today's text too.
		for text, version := range map[string]uint64{released: versionDetails - 1, sent.Error(): versionDetails - 1, "reworded": Version} {
			failed := refusalOf(sent)
			failed.Text = text
			for _, m := range []message{
				&failed, &mergeReply{Failed: failed}, &submitReply{Failed: failed}, &bringReply{failed}, &createReply{failed},
				&manageReply{Failed: failed},
			} {
				arrived, err := sendInVersion(version, m)
				must.Do(t, err)
				got := refusalIn(arrived)
				if !reflect.DeepEqual(detailsOf(got.err()), want) || (got.Details != nil) != (version >= versionDetails) {
					t.Errorf("%T with %q in version %d: got %+v, want %+v", m, text, version, detailsOf(got.err()), want)
				}
			}
		}
	}
}

func TestUsersTextGivesARefusalNoSubkind(t *testing.T) {
	m, err := sendInVersion(Version, refuse(fmt.Errorf("%w: row %q", edit.ErrConflict, merging.ErrViolation.Error())))
	must.Do(t, err)
	if err := refusalIn(m).err(); errors.Is(err, hold.ErrNeedsHolds) || !errors.Is(err, edit.ErrConflict) {
		t.Errorf("%v has the subkinds %v", err, problem.SubkindsOf(err))
	}
}

func TestBadDetailsAreRefused(t *testing.T) {
	failed := &refusal{Code: CodeBusy}
	for name, all := range map[string][]message{
		"before a success":  {&Details{}, &mergeReply{}},
		"twice":             {&Details{}, &Details{}, failed},
		"too long a wait":   {&Details{RetryAfter: 2 * maxRetryAfter}, failed},
		"too many subkinds": {&Details{Subkinds: make([]string, maxSubkinds+1)}, failed},
	} {
		if _, err := sendInVersion(Version, all...); !errors.Is(err, ErrProtocol) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := sendInVersion(Version, &Details{}); !errors.Is(err, ErrCut) {
		t.Errorf("at the end of the stream: %v", err)
	}
}

func FuzzParseOldText(f *testing.F) {
	for _, rest := range []string{"250ms", "1.5s", "-1s", "0", "9999h", "soon"} {
		f.Add("submit: the network is busy: many wait; try again in " + rest)
	}

	f.Fuzz(func(t *testing.T, text string) {
		for _, code := range []Code{CodeBusy, CodeUnmergeable} {
			if _, err := decode(parseOldText(code, text).append(nil)); err != nil {
				t.Errorf("the details are beyond the protocol's limits: %v", err)
			}
		}

		d := parseOldText(CodeBusy, text)
		busy := mempool.BusyError{Reason: d.BusyReason, RetryAfter: d.RetryAfter}
		if again := parseOldText(CodeBusy, busy.Error()); !reflect.DeepEqual(again, d) {
			t.Errorf("%+v, and then %+v", d, again)
		}
	})
}
