package ipc

import (
	"runtime"
	"slices"
	"sync"
	"time"
)

// idleTime is how long a machine waits for another call before it is ended.
const idleTime = 10 * time.Second

// Pool starts machines when calls need them, and keeps them for a while. They end with this process at the
// latest, since that closes their input. It is safe for concurrent use.
type Pool struct {
	semaphore chan struct{} // has an element for each machine that is open

	mu         sync.Mutex
	idle       []*Machine // the one that has worked last at the end
	willExpire bool       // a timer runs; one for each call would wake a thread for each
}

// NewPool returns a pool of at most four machines for each processor. It starts none yet.
func NewPool() *Pool { return &Pool{semaphore: make(chan struct{}, 4*runtime.GOMAXPROCS(0))} }

// Open returns an idle machine, starts one, or waits for one. The error wraps ErrMissing, ErrVersion or
// ErrEnded.
func (p *Pool) Open() (*Machine, error) {
	p.semaphore <- struct{}{}
	if m := p.takeIdle(); m != nil {
		return m, nil
	}

	m, err := start()
	if err != nil {
		<-p.semaphore
	}
	return m, err
}

// takeIdle returns the machine that has worked last and has not ended since, nil if there is none.
func (p *Pool) takeIdle() *Machine {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, m := range slices.Backward(p.idle) {
		p.idle = p.idle[:len(p.idle)-1]
		if m.isRunning() {
			return m
		}
		m.stop()
	}
	return nil
}

// Close takes a machine back. It is kept for another call if it is sound.
func (p *Pool) Close(m *Machine) {
	defer func() { <-p.semaphore }()
	if m.broken != nil || m.jobs > 0 {
		m.stop()
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	m.rests, p.idle = time.Now(), append(p.idle, m)
	if !p.willExpire {
		p.willExpire = true
		time.AfterFunc(idleTime, p.expire)
	}
}

// expire ends the machines that have waited long enough.
func (p *Pool) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for len(p.idle) > 0 && time.Since(p.idle[0].rests) >= idleTime {
		p.idle[0].stop()
		p.idle = p.idle[1:]
	}
	if p.willExpire = len(p.idle) > 0; p.willExpire {
		time.AfterFunc(idleTime-time.Since(p.idle[0].rests), p.expire)
	}
}
