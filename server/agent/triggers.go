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

// pageTasks are found at a time, and more if one call has more events.
const pageTasks = 1024

// What a timer does about the ticks at which the agent was away.
const (
	missedLast = "last"
	missedAll  = "all"
)

// task is an event or a tick.
type task struct {
	// id is the same at every try. That of an event names its call, and not its block: the block changes when
	// a push merges it.
	id       string
	position string // of an event, in its block
	time     time.Time
	values   values

	isWanted bool   // by the job's when
	pass     func() // moves the state past it
}

func (j *job) newTask(id string, at time.Time) task {
	id = j.name + "." + id
	return task{id: id, time: at, isWanted: true, values: values{
		"@id": id, "@source": j.Source, "@time": at.UTC().Format(time.RFC3339), "@millis": number(at.UnixMilli()),
	}}
}

func number(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

// dueTicks returns the ticks that are due. They lie at the multiples of the interval since 1970.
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
		t.values["@missed"], t.pass = number(missed), func() { j.Tick = at }
		due = append(due, t)
	}
	return due, first+int64(len(due)) <= last
}

// errEnough ends the reading of events.
var errEnough = errors.New("enough events")

// nextEvents returns the next final events. If these are all that the branch has, a last task that nobody
// wants leads to its head.
func (j *job) nextEvents(ctx context.Context) (due []task, more bool, err error) {
	if err := j.seekToStart(ctx); err != nil {
		return nil, false, err
	}
	head := j.ledger.head.ID.String()
	if j.Seen == head {
		return nil, false, nil
	}

	found, isAll, err := j.readEvents(ctx, cmp.Or(j.Seen, j.Acted))
	if errors.Is(err, contracts.ErrPosition) && j.Seen != "" { // a block is gone, and nothing was done for it
		j.Seen = ""
		found, isAll, err = j.readEvents(ctx, j.Acted)
	}
	if errors.Is(err, contracts.ErrPosition) {
		hint := fmt.Sprintf(`restore that commit, or let the job continue after a commit from aergo log: after = "%s"`, j.ledger.head.ID.Short())
		return nil, false, problem.WithHint(hint,
			fmt.Errorf("the job has acted on a commit that is no longer on %s: %w", j.agent.Settings.Branch, err))
	}
	if err != nil {
		return nil, false, err
	}

	if due, err = j.tasksOf(ctx, found); isAll {
		due = append(due, task{pass: func() { j.Seen = head }})
	}
	return due, !isAll && len(found) >= pageTasks, err
}

// seekToStart moves the job to where its setting after says, once for each value of that.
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

// readEvents returns a page of the final events after a place, and whether the branch has no others.
func (j *job) readEvents(ctx context.Context, after string) (found []repo.TracedEvent, isAll bool, err error) {
	s, head := j.agent.Settings, j.ledger.head
	req := repo.EventsRequest{At: head.ID.String(), After: after, Contract: j.contract, Event: j.event}

	err = j.ledger.Events(ctx, req, func(e repo.TracedEvent) error {
		isFinal := head.Height-e.Height >= s.Confirmations && (s.Delay == 0 || j.agent.now().Sub(e.Time) >= s.Delay)
		if !isFinal || len(found) >= pageTasks && e.Transaction != found[len(found)-1].Transaction {
			return errEnough
		}
		found = append(found, e)
		return nil
	})
	if errors.Is(err, errEnough) {
		return found, false, nil
	}
	return found, true, err
}

// tasksOf returns a task for each event of some whole calls.
func (j *job) tasksOf(ctx context.Context, events []repo.TracedEvent) (tasks []task, err error) {
	var offered *lang.Interface
	var offeredIn object.Hash
	ofCall := 0

	for i, e := range events {
		if e.Block != offeredIn {
			if offered, err = j.interfaceFor(ctx, e); err != nil {
				return nil, err
			}
			offeredIn = e.Block
		}
		if ofCall++; i > 0 && events[i-1].Transaction != e.Transaction {
			ofCall = 1
		}

		call := fmt.Sprintf("%s.%d.", e.Transaction.Batch, e.Transaction.Index)
		t := j.newTask(call+strconv.Itoa(ofCall), e.Time)
		t.position, _, _ = strings.Cut(e.Place, "-")
		t.values["@place"] = t.position
		t.values.addEvent(e, offered)
		t.isWanted = j.wants(t.values) && !slices.Contains(j.Done, t.id)

		endsCall := i+1 == len(events) || events[i+1].Transaction != e.Transaction
		t.pass = func() { j.markEventDone(t, e.Place, j.name+"."+call, endsCall) }
		tasks = append(tasks, t)
	}
	return tasks, nil
}

// interfaceFor returns the interface that names the values of an event: that of its time.
func (j *job) interfaceFor(ctx context.Context, e repo.TracedEvent) (*lang.Interface, error) {
	offered, err := j.ledger.interfaceAt(ctx, j.contract, e.Block)
	if problem.Of(ctx, err).Exit == problem.ExitNotFound { // its block has removed the contract, too
		return j.ledger.interfaceAt(ctx, j.contract, j.ledger.head.ID)
	}
	return offered, err
}

// markEventDone notes that an event needs nothing more. The ids of its call begin with prefix.
func (j *job) markEventDone(t task, place, prefix string, endsCall bool) {
	if t.isWanted {
		j.Done = append(j.Done, t.id)
	}
	if !endsCall {
		return
	}

	left := slices.DeleteFunc(slices.Clone(j.Done), func(id string) bool { return strings.HasPrefix(id, prefix) })
	if j.Seen = place; len(left) < len(j.Done) {
		j.Acted, j.Done = place, left
	}
}

// addEvent adds the values of an event, by their numbers, and by the names that its contract gives them.
func (v values) addEvent(e repo.TracedEvent, offered *lang.Interface) {
	names := make([]string, len(e.Values))
	for _, known := range offered.Events() {
		if known.Name == e.Name && known.Values == len(e.Values) {
			names = known.Names
		}
	}

	for i, enc := range e.Values {
		given := valueOf(enc)
		if v[strconv.Itoa(i+1)] = given; names[i] != "" {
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
