//go:build netns

package main_test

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

// faultStatus is where each daemon has its metrics, on the loopback of its own machine.
const faultStatus = "127.0.0.1:7847"

// dial connects from within the machine's network namespace.
func (m *site) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // for good: the thread ends with this goroutine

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

// metric returns the value of the first series of a metric that has a label, or any if that is empty. The
// name of a network's metric is given without its prefix.
func (d *delegate) metric(name, label string) (float64, error) {
	client := http.Client{Transport: &http.Transport{DialContext: d.dial, DisableKeepAlives: true}, Timeout: commandTakes}
	answer, err := client.Get("http://" + faultStatus + "/metrics")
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

// shows waits until a metric of a daemon has a value.
func (d *delegate) shows(name, label string, want float64) {
	d.t.Helper()
	for deadline := time.Now().Add(faultReturns); ; lasts(d.t, watchEvery) {
		got, err := d.metric(name, label)
		if err == nil && got == want {
			return
		}
		if time.Now().After(deadline) {
			d.t.Fatalf("the metric %s{%s} of %s is %v, want %v (%v)", name, label, d.name, got, want, err)
		}
	}
}

// misses waits until the metrics of a daemon say that another delegate is not there.
func (d *delegate) misses(other *delegate) {
	d.t.Helper()
	d.shows("delegate_present", fmt.Sprintf("delegate=%q", other.name), 0)
}
