package ui

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/charmbracelet/x/ansi"

	"aergo/repo/words"
)

// Progress shows the progress of a long operation as one line on Err that is redrawn in place. It draws only
// on a terminal, not with Quiet or JSON, and only after a short delay, so that short operations show nothing.
// Add is safe for concurrent use; a call costs an atomic addition and a clock read.
type Progress struct {
	streams *Streams // nil for a progress that shows nothing
	label   string
	unit    Unit
	total   int64
	start   time.Time

	done  atomic.Int64
	next  atomic.Int64 // nanoseconds after start at which to draw again
	mu    sync.Mutex   // held while drawing
	drawn bool
	ended bool
}

// Unit is the plural name of the things that a Progress counts, such as "rows".
type Unit string

// UnitBytes counts bytes, which are shown as kB, MB and so on.
const UnitBytes Unit = "bytes"

// unitTime makes a Progress show only the elapsed seconds.
const unitTime Unit = "s"

const (
	progressDelay    = 300 * time.Millisecond
	progressInterval = 100 * time.Millisecond
	eraseLine        = "\r\x1b[K"
)

// Progress starts to show an operation, for example ("importing", "rows", 1000000). A total of 0 means
// unknown. The caller must call Done.
func (s *Streams) Progress(label string, unit Unit, total int64) *Progress {
	if !s.ErrIsTerminal || s.Quiet || s.JSON {
		return &Progress{}
	}
	_ = s.Flush()
	p := &Progress{streams: s, label: Clean(label), unit: unit, total: total, start: s.now()}
	p.next.Store(int64(progressDelay))
	s.bar = p
	return p
}

// Add adds n to the count of completed work, and redraws the progress line if enough time has passed.
func (p *Progress) Add(n int64) {
	if p.streams == nil {
		return
	}
	done := p.done.Add(n)
	elapsed := p.streams.now().Sub(p.start)
	due := p.next.Load()
	// Only the goroutine that wins the compare-and-swap draws.
	if int64(elapsed) < due || !p.next.CompareAndSwap(due, int64(elapsed+progressInterval)) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended {
		return
	}
	p.drawn = true
	line := p.line(done, elapsed)
	if width := p.streams.Width; width > 0 {
		line = ansi.Truncate(line, max(width-1, 1), "…")
	}
	_, _ = io.WriteString(p.streams.Err, eraseLine+line)
}

// hide erases the line before results are written to the same terminal. A later Add draws it again.
func (p *Progress) hide() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.drawn && !p.ended {
		p.drawn = false
		_, _ = io.WriteString(p.streams.Err, eraseLine)
	}
}

// Done erases the progress line from the terminal. It may be called more than once.
func (p *Progress) Done() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.drawn && !p.ended {
		_, _ = io.WriteString(p.streams.Err, eraseLine)
	}
	p.ended = true
}

// barCells is the width of the bar.
const barCells = 20

// line describes the progress. With a total it has a bar and the time left:
//
//	importing  ━━━━━━━━────────────  41%  3s left  412,000 / 1,000,000 rows
//
// Without a total it has the count and the rate.
func (p *Progress) line(done int64, elapsed time.Duration) string {
	if p.unit == unitTime {
		return fmt.Sprintf("%s%s%d s", p.label, columnGap, int(elapsed.Seconds()))
	}
	if p.total <= 0 {
		rate := int64(float64(done) / elapsed.Seconds())
		return strings.Join([]string{p.label, p.amount(done), p.amount(rate) + "/s"}, columnGap)
	}

	share := min(float64(done)/float64(p.total), 0.99) // the total may have been too low
	if done == p.total {
		share = 1
	}
	filled := int(share * barCells)
	color := p.streams.ErrColor
	parts := []string{
		p.label,
		paint(color, Green, strings.Repeat("━", filled)) + paint(color, Faint, strings.Repeat("─", barCells-filled)),
		fmt.Sprintf("%d%%", int(share*100)),
	}
	if done > 0 && done < p.total {
		left := time.Duration(float64(elapsed) * float64(p.total-done) / float64(done))
		parts = append(parts, max(left.Round(time.Second), time.Second).String()+" left")
	}

	count := words.Number(done)
	if p.unit == UnitBytes {
		count = Bytes(done)
	}
	return strings.Join(append(parts, paint(color, Faint, count+" / "+p.amount(p.total))), columnGap)
}

// amount returns a number with its unit.
func (p *Progress) amount(n int64) string {
	if p.unit == UnitBytes {
		return Bytes(n)
	}
	return words.Number(n) + " " + Clean(string(p.unit))
}
