package ipc

import (
	"sync/atomic"
	"time"
)

// A machine may be silent for a minute, and a second more for each million gas that its job may use. Ordinary
// code runs a hundred times as fast, so only a process that hangs gets there. Like every failure of the
// machine that is never a verdict, so blocks depend on no clock.
const (
	silentSeconds = 60
	gasPerSecond  = 1_000_000
)

// watchdog counts down the seconds for which a machine may still be silent. It is a counter and not a timer,
// because setting a timer for each message would wake a thread for each.
type watchdog struct {
	left    atomic.Int64 // not above zero while nobody waits for the machine
	expired atomic.Bool
}

// arm starts the wait for the machine's next message about a job.
func (w *watchdog) arm(job *Job) {
	w.left.Store(silentSeconds + int64(max(job.Gas, job.GasLimit)/gasPerSecond))
}

// disarm ends the wait. The time that the host takes does not count.
func (w *watchdog) disarm() { w.left.Store(0) }

// watch counts seconds until the process ends.
func (p *process) watch() {
	seconds := time.NewTicker(time.Second)
	defer seconds.Stop()
	for {
		select {
		case <-seconds.C:
			p.tick()
		case <-p.ended:
			return
		}
	}
}

// tick counts a second, and kills the process if it was the last one.
func (p *process) tick() {
	if p.watchdog.left.Add(-1) == 0 {
		p.watchdog.expired.Store(true)
		_ = p.program.Process.Kill() // which fails if it has ended
	}
}
