//go:build netns

package processes_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// faultStatus is the address of each daemon's metrics, on the loopback of its own machine.
const faultStatus = "127.0.0.1:7847"

const faultStatusToken = "watching"

// dial connects from within the machine's network namespace.
func (m *site) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread exits with this goroutine

		var namespace *os.File
		if namespace, err = os.Open("/run/netns/" + m.name); err != nil {
			return
		}
		if err = errors.Join(unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET), namespace.Close()); err == nil {
			conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
		}
	}()
	<-done
	return conn, err
}

// metric returns the value of the metric's first series that has the given label. An empty label matches any
// series. Network metrics are named without the prefix aergo_network_.
func (d *delegate) metric(name, label string) (float64, error) {
	client := http.Client{Transport: &http.Transport{DialContext: d.dial, DisableKeepAlives: true}, Timeout: commandTimeout}
	answer, err := client.Get("http://any:" + faultStatusToken + "@" + faultStatus + "/metrics")
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, "aergo_network_"+name+"{") && strings.Contains(line, label) {
			return strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' '):]), 64)
		}
	}
	return 0, errors.New("there is no such series")
}

// awaitMetric waits until a metric of the daemon has the value want.
func (d *delegate) awaitMetric(name, label string, want float64) {
	d.t.Helper()
	for deadline := time.Now().Add(catchUpTimeout); ; sleepFor(d.t, watchEvery) {
		got, err := d.metric(name, label)
		if err == nil && got == want {
			return
		}
		if time.Now().After(deadline) {
			d.t.Fatalf("the metric %s{%s} of %s is %v, want %v (%v)", name, label, d.name, got, want, err)
		}
	}
}

// awaitAbsent waits until the daemon's metrics report that other is absent.
func (d *delegate) awaitAbsent(other *delegate) {
	d.t.Helper()
	d.awaitMetric("delegate_present", fmt.Sprintf("delegate=%q", other.name), 0)
}
