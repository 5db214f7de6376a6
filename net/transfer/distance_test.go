//go:build netns && linux

package transfer

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
)

// apartVariable is the environment variable that is set when the test runs in its own network namespace.
const apartVariable = "AERGO_DISTANCE_APART"

// linkConditions describes a simulated network path between a client and its server, and the transfer to
// measure on it.
type linkConditions struct {
	congestion      string // TCP congestion control algorithm
	roundTrip       time.Duration
	lost, reordered float64 // fractions of all packets
	sizeBytes       int     // size of the fetched file
	minGain         float64 // minimum speedup from several connections; 0 if it may be CPU-bound
}

// TestDistance moves files and rows over the kernel's TCP, on lines that delay, reorder and lose packets, and
// logs the rates of one stream and of several. It needs root and iproute2, and runs in a network namespace of
// its own.
func TestDistance(t *testing.T) {
	if os.Getenv(apartVariable) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), apartVariable+"=1"), os.Stdout, os.Stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		must.Do(t, cmd.Run())
		return
	}

	way := newDelayDevice(t)
	for _, l := range []linkConditions{
		{"reno", 100 * time.Millisecond, 0.002, 0.01, 12 << 20, 1.5},
		{"reno", 100 * time.Millisecond, 0, 0.01, 16 << 20, 0},
		{"bbr", 100 * time.Millisecond, 0.002, 0.01, 16 << 20, 0},
		{"bbr", 300 * time.Millisecond, 0, 0, 32 << 20, 0},
	} {
		must.Do(t, os.WriteFile("/proc/sys/net/ipv4/tcp_congestion_control", []byte(l.congestion), 0o644))
		way.set(l)
		w, file, at := serveFile(t, l.sizeBytes)

		one := fetchRate(t, w, file, hostDialer(t, at), nil)
		shared := hostDialer(t, at)
		multiplexed := fetchRate(t, w, file, shared, shared)
		several := fetchRate(t, w, file, hostDialer(t, at), func(ctx context.Context) (Stream, error) { return hostDialer(t, at)(ctx) })
		t.Logf("%+v: one stream %.2f MB/s; streams of one connection %.2f; connections %.2f, %.1f times as fast",
			l, one, multiplexed, several, several/one)
		if several < l.minGain*one {
			t.Errorf("several connections should be at least %.1f times as fast", l.minGain)
		}
		if l.minGain > 0 {
			compareCloneAndPush(t, l)
		}
	}
}

// compareCloneAndPush logs how long a push of a file and a clone of many rows take, with one stream and with
// several.
func compareCloneAndPush(t *testing.T, l linkConditions) {
	var pushes, clones [2]time.Duration
	for i, usesSeveral := range []bool{false, true} {
		w := newWorld(t)
		w.OnDisk = true
		fill(t, w.init("up", "ada"), 0, 300_000)
		at := serveFar(t, w)
		w.dial = func(string) Dialer {
			id, err := peer.NewIdentity(nil)
			must.Do(t, err)
			if usesSeveral {
				w.client.ExtraDial = func(ctx context.Context) (Stream, error) { return dialerOf(hostOf(t, id), at)(ctx) }
			}
			return dialerOf(hostOf(t, id), at)
		}

		began := time.Now()
		mine, _ := w.CloneOf("mine", "ada", repo.CloneRequest{From: "test://up"})
		clones[i] = time.Since(began)

		file := storeNoise(t, mine, l.sizeBytes)
		began = time.Now()
		c, err := w.open(t.Context(), "ada", "up")
		must.Do(t, err)
		must.Do(t, c.TakeFiles(t.Context(), repo.AsRemote(mine).Objects(), "master", []object.FileRef{file}))
		pushes[i] = time.Since(began)
	}
	t.Logf("with one stream and with several, a push takes %v, and a clone %v", pushes, clones)
	if pushes[0].Seconds() < l.minGain*pushes[1].Seconds() {
		t.Errorf("a push over several connections should be at least %.1f times as fast", l.minGain)
	}
}

// storeNoise stores a file that does not compress.
func storeNoise(t *testing.T, r *repo.Repo, sizeBytes int) object.FileRef {
	noise := make([]byte, sizeBytes)
	rand.NewChaCha8([32]byte{}).Read(noise)
	stored, err := r.StoreFile(t.Context(), bytes.NewReader(noise))
	must.Do(t, err)
	return stored
}

// serveFile serves a repository with an incompressible file, and returns the server's address through the
// simulated link.
func serveFile(t *testing.T, sizeBytes int) (*world, object.FileRef, peer.Address) {
	w := newWorld(t)
	w.OnDisk = true
	stored := storeNoise(t, w.init("up", "ada"), sizeBytes)
	return w, stored, serveFar(t, w)
}

// serveFar serves a world's repositories, and returns the server's far address.
func serveFar(t *testing.T, w *world) peer.Address {
	server := newHost(t, nearIP+":0")
	server.Handle(Protocol, func(ctx context.Context, from peer.ID, s peer.Stream) { _ = w.server.Serve(ctx, s, string(from)) })
	_, port, _ := net.SplitHostPort(server.Addresses()[0].HostPort)
	return peer.Address{Peer: server.ID(), HostPort: net.JoinHostPort(farIP, port)}
}

func newHost(t *testing.T, listen ...string) *peer.Host {
	id, err := peer.NewIdentity(nil)
	must.Do(t, err)
	return hostOf(t, id, listen...)
}

func hostOf(t *testing.T, id peer.Identity, listen ...string) *peer.Host {
	h, err := peer.New(peer.Options{Identity: id, Listen: listen, Public: true, Known: peer.OpenKnownPeers(faultfs.New(), "known")})
	must.Do(t, err)
	t.Cleanup(func() { h.Close() })
	return h
}

// hostDialer returns a dialer whose streams share one connection.
func hostDialer(t *testing.T, at peer.Address) Dialer { return dialerOf(newHost(t), at) }

func dialerOf(h *peer.Host, at peer.Address) Dialer {
	return func(ctx context.Context) (Stream, error) {
		s, _, err := h.Open(ctx, at, Protocol)
		return s, err
	}
}

// fetchRate fetches a file, checks that it is complete, and returns the rate in MB/s, including the time to
// connect.
func fetchRate(t *testing.T, w *world, file object.FileRef, dial, extra Dialer) float64 {
	began := time.Now()
	c, err := Open(t.Context(), dial, "up", ClientOptions{Spool: w.Folder(), ExtraDial: extra})
	must.Do(t, err)
	defer c.Close()
	none := func(context.Context, object.Hash) (bool, error) { return false, nil }
	must.Do(t, c.source.Gather(t.Context(), repo.Walk{Parts: []object.Hash{file.Hash}, Known: none}))
	rate := float64(file.SizeBytes) / 1e6 / time.Since(began).Seconds()

	if got := spooledBytes(t, c.spool, object.RootOf(file)); got != file.SizeBytes {
		t.Errorf("%d of %d bytes have arrived", got, file.SizeBytes)
	}
	return rate
}

func spooledBytes(t *testing.T, s *spool, ref object.BlobRef) (total uint64) {
	data, err := spoolGetter{s}.Get(t.Context(), ref.Hash)
	must.Do(t, err)
	if ref.Level == 0 {
		return ref.SizeBytes
	}
	parts, err := object.BlobChildren(data)
	must.Do(t, err)
	for _, part := range parts {
		total += spooledBytes(t, s, part)
	}
	return total
}

// The addresses of the two ends of a delayDevice.
const nearIP, farIP = "10.77.0.1", "10.77.0.2"

// delayDevice is a TUN device that returns each packet after a delay, with its source and destination
// swapped. A connection to farIP thus reaches nearIP on the same machine. The checksums stay valid, because
// they are sums that do not depend on the order of the addresses.
type delayDevice struct {
	device *os.File
	mu     sync.Mutex
	line   linkConditions
}

// reorderTime is how much later a reordered packet arrives.
const reorderTime = 5 * time.Millisecond

type packet struct {
	data []byte
	due  time.Time
}

func newDelayDevice(t *testing.T) *delayDevice {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	must.Do(t, err)
	request, err := unix.NewIfreq("loop")
	must.Do(t, err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	must.Do(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	for _, args := range []string{"address add " + nearIP + "/24 dev loop", "link set loop up txqueuelen 30000"} {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v: %s", args, err, out)
		}
	}
	must.Do(t, os.WriteFile("/proc/sys/net/ipv4/tcp_no_metrics_save", []byte("1"), 0o644)) // keep runs independent

	l := &delayDevice{device: os.NewFile(uintptr(fd), "tun")}
	t.Cleanup(func() { l.device.Close() })
	go l.carry(random.New(t))
	return l
}

func (l *delayDevice) set(to linkConditions) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.line = to
}

func (l *delayDevice) carry(rng *rand.Rand) {
	punctual, late := make(chan packet, 1<<16), make(chan packet, 1<<16)
	for _, queue := range []chan packet{punctual, late} {
		defer close(queue)
		go l.deliver(queue)
	}

	for {
		data := make([]byte, 1500)
		n, err := l.device.Read(data)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		l.mu.Lock()
		line := l.line
		l.mu.Unlock()
		if n < 20 || data[0]>>4 != 4 || rng.Float64() < line.lost {
			continue
		}

		source := [4]byte(data[12:16])
		copy(data[12:16], data[16:20])
		copy(data[16:20], source[:])
		due := time.Now().Add(line.roundTrip / 2)
		if rng.Float64() < line.reordered {
			late <- packet{data[:n], due.Add(reorderTime)}
		} else {
			punctual <- packet{data[:n], due}
		}
	}
}

func (l *delayDevice) deliver(queue <-chan packet) {
	for p := range queue {
		if wait := time.Until(p.due); wait > 0 {
			<-time.After(wait)
		}
		l.device.Write(p.data)
	}
}
