package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/contract/lang"
	"aergo/internal/problem"
	"aergo/ops/contracts"
	"aergo/repo"
	"aergo/repo/object"
)

// pageTasks is the number of tasks, for contract events or timer ticks, that a job fetches at a time. It may
// fetch more, so that the events of one contract call are never divided between two fetches.
const pageTasks = 1024

// Values of the setting "missed": whether a timer runs only the last or all of the ticks that passed while
// the agent was down.
const (
	missedLast = "last"
	missedAll  = "all"
)

// task is one piece of work for a job, triggered by a contract's event or by the job's timer.
type task struct {
	// id is the same on every attempt to run the task. An event's ID is based on the call that emitted the
	// event, and not on its block, because the call ends up in another block when a push merges it.
	id       string
	position string // an event's position in its block
	time     time.Time
	values   values

	isWanted bool   // the task matches the job's setting when
	markDone func() // advances the job's state past this task
}

func (j *job) newTask(id string, at time.Time) task {
	id = j.name + "." + id
	return task{id: id, time: at, isWanted: true, values: values{
		"@id": id, "@source": j.Source, "@time": at.UTC().Format(time.RFC3339), "@millis": number(at.UnixMilli()),
	}}
}

func number(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

// dueTicks returns a task for each time at which the job's timer is due. These times are multiples of the
// job's interval since the Unix epoch.
func (j *job) dueTicks() (due []task, more bool) {
	every := int64(j.Every / time.Second)
	last := j.agent.now().Unix() / every
	first, missed := last, int64(0)
	if !j.Tick.IsZero() {
		first = j.Tick.Unix()/every + 1
	}
	if j.Missed != missedAll && first < last {
		first, missed = last, last-first
	}

	for n := first; n <= last && len(due) < pageTasks; n++ {
		at := time.Unix(n*every, 0).UTC()
		t := j.newTask(j.ledger.head.Lineage.Short()+"."+at.Format("20060102T150405Z"), at)
		t.values["@missed"], t.markDone = number(missed), func() { j.Tick = at }
		due = append(due, t)
	}
	return due, first+int64(len(due)) <= last
}

// errStop ends the iteration over events early.
var errStop = errors.New("enough events")

// nextEvents returns the tasks for the next events in final blocks. If the branch has no further events, it
// appends a task without an action, which only advances the job's position to the head.
func (j *job) nextEvents(ctx context.Context) (due []task, more bool, err error) {
	if err := j.seekToStart(ctx); err != nil {
		return nil, false, err
	}
	head := j.ledger.head.ID.String()
	if j.Seen == head {
		return nil, false, nil
	}

	found, isAll, err := j.readEvents(ctx, cmp.Or(j.Seen, j.Acted))
	if errors.Is(err, contracts.ErrPosition) && j.Seen != "" { // a block was dropped, but the job never acted on it
		j.Seen = ""
		found, isAll, err = j.readEvents(ctx, j.Acted)
	}
	if errors.Is(err, contracts.ErrPosition) {
		hint := fmt.Sprintf(`restore that commit, or let the job continue after a commit from aergo log: after = "%s"`, j.ledger.head.ID.Short())
		return nil, false, problem.WithHint(hint,
			fmt.Errorf("the job has acted on a commit that is no longer on %s: %w", j.ledger.request.Branch, err))
	}
	if err != nil {
		return nil, false, err
	}

	if due, err = j.tasksOf(ctx, found); isAll {
		due = append(due, task{markDone: func() { j.Seen = head }})
	}
	return due, !isAll && len(found) >= pageTasks, err
}

// seekToStart moves the job to the commit named by its setting "after". It does so once for each value of the
// setting.
func (j *job) seekToStart(ctx context.Context) error {
	after := j.After
	if after == j.Began || after == "" {
		return nil
	}

	b, err := j.ledger.Resolve(ctx, after)
	if err != nil {
		return fmt.Errorf("after: %w", err)
	}
	j.Began, j.Acted, j.Seen, j.Done = after, b.ID.String(), "", nil
	return j.saveState()
}

// readEvents returns a page of the final events after a position, and reports whether the branch has no
// further events.
func (j *job) readEvents(ctx context.Context, after string) (found []repo.TracedEvent, isAll bool, err error) {
	s, head := j.agent.Settings, j.ledger.head
	req := repo.EventsRequest{At: head.ID.String(), After: after, Contract: j.contract, Event: j.event}

	err = j.ledger.Events(ctx, req, func(e repo.TracedEvent) error {
		isFinal := head.Height-e.Height >= s.Confirmations && (s.Delay == 0 || j.agent.now().Sub(e.Time) >= s.Delay)
		if !isFinal || len(found) >= pageTasks && e.Transaction != found[len(found)-1].Transaction {
			return errStop
		}
		found = append(found, e)
		return nil
	})
	if errors.Is(err, errStop) {
		return found, false, nil
	}
	return found, true, err
}

// tasksOf returns a task for each event. If events has one event of a contract call, it must have all events
// of that call.
func (j *job) tasksOf(ctx context.Context, events []repo.TracedEvent) (tasks []task, err error) {
	var iface *lang.Interface
	var ifaceBlock object.Hash
	indexInCall := 0

	for i, e := range events {
		if e.Block != ifaceBlock {
			if iface, err = j.interfaceFor(ctx, e); err != nil {
				return nil, err
			}
			ifaceBlock = e.Block
		}
		indexInCall++
		if i > 0 && events[i-1].Transaction != e.Transaction {
			indexInCall = 1
		}

		call := fmt.Sprintf("%s.%d.", e.Transaction.Batch, e.Transaction.Index)
		t := j.newTask(call+strconv.Itoa(indexInCall), e.Time)
		t.position, _, _ = strings.Cut(e.Place, "-")
		t.values["@place"] = t.position
		t.values.addEvent(e, iface)
		t.isWanted = j.wants(t.values) && !slices.Contains(j.Done, t.id)

		endsCall := i+1 == len(events) || events[i+1].Transaction != e.Transaction
		t.markDone = func() { j.markEventDone(t, e.Place, j.name+"."+call, endsCall) }
		tasks = append(tasks, t)
	}
	return tasks, nil
}

// interfaceFor returns the contract's interface as of the event's block, which names the event's values.
func (j *job) interfaceFor(ctx context.Context, e repo.TracedEvent) (*lang.Interface, error) {
	offered, err := j.ledger.interfaceAt(ctx, j.contract, e.Block)
	if problem.Of(ctx, err).Exit == problem.ExitNotFound { // the same block removed the contract
		return j.ledger.interfaceAt(ctx, j.contract, j.ledger.head.ID)
	}
	return offered, err
}

// markEventDone records that an event is finished. The IDs of all events of its call begin with prefix.
func (j *job) markEventDone(t task, place, prefix string, endsCall bool) {
	if t.isWanted {
		j.Done = append(j.Done, t.id)
	}
	if !endsCall {
		return
	}

	left := slices.DeleteFunc(slices.Clone(j.Done), func(id string) bool { return strings.HasPrefix(id, prefix) })
	j.Seen = place
	if len(left) < len(j.Done) {
		j.Acted, j.Done = place, left
	}
}

// addEvent adds each value of an event to v under its position ("1", "2", ...), and also under its name if
// the event's contract gives it a name.
func (v values) addEvent(e repo.TracedEvent, offered *lang.Interface) {
	names := make([]string, len(e.Values))
	for _, known := range offered.Events() {
		if known.Name == e.Name && known.Values == len(e.Values) {
			names = known.Names
		}
	}

	for i, enc := range e.Values {
		given := valueOf(enc)
		v[strconv.Itoa(i+1)] = given
		if names[i] != "" {
			v[names[i]] = given
		}
	}
}

func (j *job) wants(v values) bool {
	for name, want := range j.When {
		if got, err := v.get(name); err != nil || textOf(got) != textOf(want) {
			return false
		}
	}
	return true
}
