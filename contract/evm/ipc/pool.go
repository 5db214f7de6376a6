package ipc

import (
	"runtime"
	"slices"
	"sync"
	"time"
)

// idleTime is how long an idle EVM process is kept before it is stopped.
const idleTime = 10 * time.Second

// Pool starts EVM child processes ([Machine]) on demand, and keeps idle processes for reuse. They exit at the
// latest when this process exits, because that closes their input. A Pool is safe for concurrent use.
type Pool struct {
	semaphore chan struct{} // one element for each machine in use

	mu         sync.Mutex
	idle       []*Machine // most recently used last
	willExpire bool       // the expiry timer is set; a timer per call would wake a thread each time
}

// NewPool returns a pool of at most four machines for each processor. It starts none yet.
func NewPool() *Pool { return &Pool{semaphore: make(chan struct{}, 4*runtime.GOMAXPROCS(0))} }

// Open returns an idle EVM process, or else starts a new process or waits until a process is free. The error
// wraps ErrMissing, ErrVersion or ErrEnded.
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

// takeIdle removes and returns the most recently used idle machine that is still running, or nil.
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

// Close returns m to the pool. If m is broken or is still running a job, Close stops m instead.
func (p *Pool) Close(m *Machine) {
	defer func() { <-p.semaphore }()
	if m.broken != nil || m.jobs > 0 {
		m.stop()
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	m.idleSince, p.idle = time.Now(), append(p.idle, m)
	if !p.willExpire {
		p.willExpire = true
		time.AfterFunc(idleTime, p.expire)
	}
}

// expire stops the machines that have been idle for idleTime.
func (p *Pool) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()

	for len(p.idle) > 0 && time.Since(p.idle[0].idleSince) >= idleTime {
		p.idle[0].stop()
		p.idle = p.idle[1:]
	}
	p.willExpire = len(p.idle) > 0
	if p.willExpire {
		time.AfterFunc(idleTime-time.Since(p.idle[0].idleSince), p.expire)
	}
}
