package ipc

import (
	"sync/atomic"
	"time"
)

// An EVM process may go without answering for a minute, plus a second for each million gas that its job may
// use. Ordinary code runs a hundred times as fast, so only a hung process reaches the limit. Like every
// failure of the process, a timeout never decides a transaction's verdict, so blocks do not depend on a
// clock.
const (
	silentSeconds = 60
	gasPerSecond  = 1_000_000
)

// watchdog counts down the seconds that are left until an EVM process must send a message. It is a counter
// and not a timer, because setting a timer for each message would wake a thread each time.
type watchdog struct {
	left    atomic.Int64 // zero or negative while the watchdog is disarmed
	expired atomic.Bool
}

// arm starts the countdown within which the EVM process must send its next message about job.
func (w *watchdog) arm(job *Job) {
	w.left.Store(silentSeconds + int64(max(job.Gas, job.GasLimit)/gasPerSecond))
}

// disarm stops the countdown, so that the time that the host takes does not count.
func (w *watchdog) disarm() { w.left.Store(0) }

// watch calls tick every second until the process exits.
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

// tick counts down one second, and kills the process when the countdown reaches zero.
func (p *process) tick() {
	if p.watchdog.left.Add(-1) == 0 {
		p.watchdog.expired.Store(true)
		_ = p.program.Process.Kill() // Kill fails if the process has already exited
	}
}
