package pipe

import (
	"errors"
	"io"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/internal/test/must"
)

// fill gives all fields values that differ from each other and from zero.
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

// caller is a host that answers calls by a function.
type caller struct {
	Host
	call func() (Returned, error)
}

func (c caller) Call(*Outcall) (Returned, error) { return c.call() }

// useEcho has machines serve that make one call and return its gas and their own. It returns how many have started.
func useEcho(t *testing.T) *atomic.Int32 {
	var started atomic.Int32
	Use(func(in io.Reader, out io.Writer) error {
		started.Add(1)
		return Serve(in, out, func(job *Job, h Host) (*Result, error) {
			if job.Fork != "" {
				return nil, errors.New("there is no such fork")
			}
			returned, err := h.Call(&Outcall{})
			returned.Gas += job.Gas
			return &Result{Returned: returned}, err
		})
	})
	t.Cleanup(func() { Use(nil) })
	return &started
}

// nest runs jobs inside each other, the innermost of which fails with an error that the others catch.
func nest(m *Machine, depth uint64, failure error) (Returned, error) {
	result, err := m.Run(&Job{Message: Message{Gas: depth}}, caller{call: func() (Returned, error) {
		if depth == 0 {
			return Returned{}, failure
		}
		returned, _ := nest(m, depth-1, failure)
		return returned, nil
	}})
	if err != nil {
		return Returned{}, err
	}
	return result.Returned, nil
}

func TestAMachineOutlivesTheErrorsOfItsHost(t *testing.T) {
	started, failure := useEcho(t), errors.New("run it again")
	for depth, want := range []error{failure, nil, nil, nil} {
		m, err := Open()
		must.Do(t, err)
		if got, err := nest(m, uint64(depth), failure); !errors.Is(err, want) || int(got.Gas) != depth*(depth+1)/2 {
			t.Errorf("%d deep: %+v, %v", depth, got, err)
		}
		m.Close()
	}
	if started.Load() != 1 {
		t.Errorf("%d machines have started", started.Load())
	}
}

func TestAMachineThatEndsIsReplaced(t *testing.T) {
	useEcho(t)
	for _, fork := range []string{"unknown", ""} {
		m, err := Open()
		must.Do(t, err)
		_, err = m.Run(&Job{Chain: Chain{Fork: fork}}, caller{call: func() (Returned, error) { return Returned{}, nil }})
		if m.Close(); errors.Is(err, ErrEnded) != (fork != "") || errors.Is(err, io.EOF) {
			t.Errorf("fork %q: %v", fork, err)
		}
	}
}

func TestManyCallsShareFewMachines(t *testing.T) {
	started := useEcho(t)
	var all sync.WaitGroup
	for range 300 {
		all.Go(func() {
			m, err := Open()
			if err == nil {
				_, err = nest(m, 2, nil)
				m.Close()
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	if all.Wait(); int(started.Load()) > cap(machines.turns) {
		t.Errorf("%d machines have started", started.Load())
	}
}
