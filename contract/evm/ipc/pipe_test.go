package ipc

import (
	"errors"
	"io"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/evmtest"
	"aergo/internal/test/must"
)

// fill sets every field of v, recursively, to a non-zero value. The counter n makes the numbers and strings
// distinct.
func fill(v reflect.Value, n *uint64) {
	switch *n++; v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, n)
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		}
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.String:
		v.SetString(string(rune(*n)))
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.SetUint(*n)
	}
}

func TestEveryFieldTravels(t *testing.T) {
	for _, message := range []any{&Job{}, &Admission{}, &Outcall{}, &Result{}} {
		fill(reflect.ValueOf(message).Elem(), new(uint64))
		var c codec
		c.all(message)

		for size := range len(c.data) + 1 {
			read := reflect.New(reflect.TypeOf(message).Elem()).Interface()
			err := frame{data: c.data[:size]}.read(read)
			if isWhole := size == len(c.data); isWhole != (err == nil) || isWhole && !reflect.DeepEqual(read, message) {
				t.Fatalf("%d of %d bytes of %+v are read as %+v: %v", size, len(c.data), message, read, err)
			}
		}
	}
}

// funcHost is a Host that answers every outgoing call by running its call function.
type funcHost struct {
	Host
	call func() (CallResult, error)
}

func (c funcHost) Call(*Outcall) (CallResult, error) { return c.call() }

// TestMain installs a stub machine. For each job the stub makes one call to the host, and returns the sum of
// that call's gas and the job's gas.
func TestMain(m *testing.M) {
	evmtest.Main(m, func(in io.Reader, out io.Writer) error {
		return Serve(in, out, func(job *Job, h Host) (*Result, error) {
			if job.Fork == "silent" {
				_, _ = io.Copy(io.Discard, in) // hang until the process is killed
			}
			if job.Fork != "" {
				return nil, errors.New("there is no such fork")
			}
			returned, err := h.Call(&Outcall{})
			returned.Gas += job.Gas
			return &Result{CallResult: returned}, err
		})
	})
}

// nest runs depth+1 nested jobs on m. The host fails the innermost job with failure, and the enclosing jobs
// ignore that error.
func nest(m *Machine, depth uint64, failure error) (CallResult, error) {
	result, err := m.Run(&Job{Message: Message{Gas: depth}}, funcHost{call: func() (CallResult, error) {
		if depth == 0 {
			return CallResult{}, failure
		}
		returned, _ := nest(m, depth-1, failure)
		return returned, nil
	}})
	if err != nil {
		return CallResult{}, err
	}
	return result.CallResult, nil
}

func TestAMachineOutlivesTheErrorsOfItsHost(t *testing.T) {
	pool, failure, seen := NewPool(), errors.New("run it again"), map[*Machine]bool{}
	for depth, want := range []error{failure, nil, nil, nil} {
		m, err := pool.Open()
		must.Do(t, err)
		if got, err := nest(m, uint64(depth), failure); !errors.Is(err, want) || int(got.Gas) != depth*(depth+1)/2 {
			t.Errorf("%d deep: %+v, %v", depth, got, err)
		}
		seen[m] = true
		pool.Close(m)
	}
	if len(seen) != 1 {
		t.Errorf("%d machines have started", len(seen))
	}
}

func TestAMachineThatEndsIsReplaced(t *testing.T) {
	pool := NewPool()
	run := func(fork string) (*Machine, error) {
		m, err := pool.Open()
		must.Do(t, err)
		defer pool.Close(m)
		_, err = m.Run(&Job{Chain: Chain{Fork: fork}}, funcHost{call: func() (CallResult, error) { return CallResult{}, nil }})
		return m, err
	}

	if _, err := run("unknown"); !errors.Is(err, ErrEnded) || errors.Is(err, io.EOF) || !strings.Contains(err.Error(), "no such fork") {
		t.Errorf("at work: %v", err)
	}
	idle, err := run("")
	must.Do(t, err)

	// Closing the machine's input simulates the exit of aergo.
	must.Do(t, idle.input.Close())
	<-idle.ended
	_, err = run("")
	must.Do(t, err)
}

func TestOnlyASilentMachineIsStopped(t *testing.T) {
	pool := NewPool()
	m, err := pool.Open()
	must.Do(t, err)
	defer pool.Close(m)
	wait := func() (CallResult, error) {
		for range 10 * silentSeconds {
			m.tick()
		}
		return CallResult{}, nil
	}

	_, _ = wait() // time passes while the machine is idle
	_, err = m.Run(&Job{}, funcHost{call: wait})
	must.Do(t, err)

	go func() {
		for m.isRunning() {
			m.tick()
			runtime.Gosched()
		}
	}()
	_, err = m.Run(&Job{Chain: Chain{Fork: "silent"}}, nil)
	if !errors.Is(err, ErrEnded) || !strings.Contains(err.Error(), "did not answer") {
		t.Errorf("a machine that hangs comes to %v", err)
	}
}

func TestIdleMachinesEnd(t *testing.T) {
	pool := NewPool()
	var both [2]*Machine
	for i := range both {
		var err error
		both[i], err = pool.Open()
		must.Do(t, err)
	}
	for _, m := range both {
		pool.Close(m)
	}

	pool.mu.Lock()
	both[0].idleSince, both[1].idleSince = time.Now().Add(-idleTime), time.Now().Add(time.Hour)
	pool.mu.Unlock()
	pool.expire()
	if both[0].isRunning() || !both[1].isRunning() {
		t.Error("not just the machine that has waited long enough has ended")
	}
}

func TestManyCallsShareFewMachines(t *testing.T) {
	pool := &Pool{semaphore: make(chan struct{}, 3)}
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			m, err := pool.Open()
			if err == nil {
				_, err = nest(m, 2, nil)
				pool.Close(m)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if len(pool.idle) > 3 {
		t.Errorf("%d machines have started", len(pool.idle))
	}
}
