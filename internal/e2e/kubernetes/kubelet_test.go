//go:build kubernetes

package kubernetes

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// pod holds the fields of a Kubernetes Pod that the tests implement in place of a kubelet.
type pod struct {
	Metadata struct{ Name string }
	Spec     struct {
		Hostname, Subdomain           string
		TerminationGracePeriodSeconds int
		SecurityContext               struct{ RunAsUser, RunAsGroup, FSGroup int }
		InitContainers, Containers    []container
		Volumes                       []volume
	}

	ip     string
	daemon *exec.Cmd
}

type container struct {
	Name          string
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	EnvFrom []struct{ SecretRef struct{ Name string } }
	Ports   []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts                                []struct{ Name, MountPath string }
	Resources                                   struct{ Limits struct{ Memory string } }
	StartupProbe, LivenessProbe, ReadinessProbe probe
}

type probe struct {
	HTTPGet        struct{ Scheme, Path, Port string }
	TimeoutSeconds int
}

type volume struct {
	Name      string
	ConfigMap *struct{ Name string }
	Secret    *struct {
		SecretName  string
		DefaultMode os.FileMode
	}
	PersistentVolumeClaim *struct{ ClaimName string }
}

// addresses is the last byte of the most recently assigned IP address.
var addresses = 1

// startPods waits until the controllers have made the pods of a release, and starts them.
func startPods(t *testing.T, release string, count int) []*pod {
	var list struct{ Items []*pod }
	await(t, func() error {
		get(t, &list, "pods", "-l", "app.kubernetes.io/instance="+release)
		if len(list.Items) != count {
			return fmt.Errorf("%d pods; events:\n%s", len(list.Items), run(t, "kubectl", "get", "events"))
		}
		return nil
	})

	hosts := "127.0.0.1 localhost\n"
	for _, p := range list.Items {
		addresses++
		name, device := p.Metadata.Name, fmt.Sprint("pod", addresses)
		p.ip = fmt.Sprint("10.88.0.", addresses)
		run(t, "ip", "netns", "add", name)
		run(t, "ip", "link", "add", device, "master", "pods", "up", "type", "veth", "peer", "name", "eth0", "netns", name)
		run(t, "ip", "-n", name, "address", "add", p.ip+"/24", "dev", "eth0")
		run(t, "ip", "-n", name, "link", "set", "lo", "up")
		run(t, "ip", "-n", name, "link", "set", "eth0", "up")
		write(t, inFolder("binding.yaml"), "{apiVersion: v1, kind: Binding, metadata: {name: "+name+"}, target: {name: node}}", 0o644)
		run(t, "kubectl", "create", "-f", "binding.yaml")
		p.report(t, false)
	}

	// Cluster DNS resolves a pod's name once its headless Service lists the pod. That must happen before the
	// pod is ready.
	for _, p := range list.Items {
		if p.Spec.Subdomain != "" {
			p.servedAt(t, p.Spec.Subdomain, "peers")
			hosts += fmt.Sprintf("%s %s.%s.%s.svc\n", p.ip, p.Spec.Hostname, p.Spec.Subdomain, namespace)
		}
	}
	for _, p := range list.Items {
		for _, v := range p.Spec.Volumes {
			p.makeVolume(t, v)
		}
		for _, c := range append(p.Spec.InitContainers, p.Spec.Containers...) {
			p.makeContainer(t, c, hosts)
		}
		p.start(t)
	}
	return list.Items
}

// report sends the pod's address and readiness to the API server.
func (p *pod) report(t *testing.T, ready bool) {
	run(t, "kubectl", "patch", "pod", p.Metadata.Name, "--subresource=status", "--type=merge", "-p",
		fmt.Sprintf(`{"status":{"phase":"Running","podIP":%q,"podIPs":[{"ip":%[1]q}],"conditions":[{"type":"Ready","status":%q}]}}`,
			p.ip, map[bool]string{true: "True", false: "False"}[ready]))
}

// servedAt waits until a port of a Service routes to the pod, and returns the pod's address for that port.
func (p *pod) servedAt(t *testing.T, service, port string) (hostPort string) {
	await(t, func() error {
		found, err := try("kubectl", "get", "endpoints", service, "-o", fmt.Sprintf(
			`jsonpath={range .subsets[*]}{.addresses[?(@.ip==%q)].ip}:{.ports[?(@.name==%q)].port}{end}`, p.ip, port))
		hostPort = found
		if !regexp.MustCompile(`^[0-9.]+:[0-9]+$`).MatchString(found) {
			return cmp.Or(err, fmt.Errorf("port %s of %s leads to %q", port, service, found))
		}
		return nil
	})
	return hostPort
}

func (p *pod) volumePath(name string) string { return inFolder("volumes", p.Metadata.Name, name) }

// makeVolume makes a volume's folder. As with a kubelet, it belongs to root and to the pod's fsGroup.
func (p *pod) makeVolume(t *testing.T, v volume) {
	dir, mode := p.volumePath(v.Name), 0o770|os.ModeSetgid
	must.Do(t, os.MkdirAll(dir, 0o755))
	must.Do(t, os.Chown(dir, 0, p.Spec.SecurityContext.FSGroup))
	must.Do(t, os.Chmod(dir, mode))

	switch {
	case v.ConfigMap != nil:
		var found struct{ Data map[string]string }
		get(t, &found, "configmap", v.ConfigMap.Name)
		for name, text := range found.Data {
			write(t, filepath.Join(dir, name), text, 0o644)
		}
	case v.Secret != nil:
		for name, text := range secret(t, v.Secret.SecretName) {
			write(t, filepath.Join(dir, name), string(text), v.Secret.DefaultMode)
		}
	case v.PersistentVolumeClaim != nil:
		run(t, "kubectl", "get", "pvc", v.PersistentVolumeClaim.ClaimName)
		return
	default:
		return
	}
	must.Do(t, os.Chmod(dir, 0o755))
}

func secret(t *testing.T, name string) map[string][]byte {
	var found struct{ Data map[string][]byte }
	get(t, &found, "secret", name)
	return found.Data
}

// execScript returns the path of the script that runs a command in a container of a pod.
func execScript(pod, container string) string { return inFolder("containers", pod, container+".sh") }

// makeContainer creates a container's root folder, which holds only the program and the volumes, and its exec
// script.
func (p *pod) makeContainer(t *testing.T, c container, hosts string) {
	root := inFolder("containers", p.Metadata.Name, c.Name)
	write(t, root+"/etc/hosts", hosts, 0o644)
	program, err := exec.LookPath("aergo")
	must.Do(t, err)
	for from, to := range map[string]string{program: "/aergo", os.DevNull: os.DevNull} {
		write(t, root+to, "", 0o644)
		must.Do(t, syscall.Mount(from, root+to, "", syscall.MS_BIND, ""))
	}
	mounts := map[string]string{"/proc": "/proc"}
	for _, m := range c.VolumeMounts {
		mounts[m.MountPath] = p.volumePath(m.Name)
	}
	for to, from := range mounts {
		must.Do(t, os.MkdirAll(root+to, 0o755))
		must.Do(t, syscall.Mount(from, root+to, "", syscall.MS_BIND, ""))
	}

	// Later variables override earlier ones: the image's, then the Secrets', then the container's.
	image, err := os.ReadFile(inContrib(t, "container/Containerfile"))
	must.Do(t, err)
	env := regexp.MustCompile(`AERGO_\w+=\S+`).FindAllString(string(image), -1)
	for _, from := range c.EnvFrom {
		for name, value := range secret(t, from.SecretRef.Name) {
			env = append(env, name+"="+string(value))
		}
	}
	for _, e := range c.Env {
		env = append(env, e.Name+"="+e.Value+map[string]string{"metadata.name": p.Metadata.Name}[e.ValueFrom.FieldRef.FieldPath])
	}

	chroot, err := exec.LookPath("chroot")
	must.Do(t, err)
	user := p.Spec.SecurityContext
	write(t, execScript(p.Metadata.Name, c.Name), fmt.Sprintf("#!/bin/sh\nexec ip netns exec %s env -i '%s' %s --userspec=%d:%d --groups=%d %s \"$@\"\n",
		p.Metadata.Name, strings.Join(env, "' '"), chroot, user.RunAsUser, user.RunAsGroup, user.FSGroup, root), 0o755)
}

// start runs the pod's init containers, and starts its daemon.
func (p *pod) start(t *testing.T) {
	for _, c := range p.Spec.InitContainers {
		run(t, execScript(p.Metadata.Name, c.Name), slices.Concat(c.Command, c.Args)...)
	}
	c := p.Spec.Containers[0]
	p.daemon = background(t, p.Metadata.Name, execScript(p.Metadata.Name, c.Name), slices.Concat(c.Command, c.Args)...)
	await(t, func() error { return p.probe(c.StartupProbe) })
}

// restartEmpty kills the daemon, and starts the pod again with an empty disk.
func (p *pod) restartEmpty(t *testing.T) {
	must.Do(t, p.daemon.Process.Kill())
	p.daemon.Wait()
	run(t, "find", p.volumePath("data"), "-mindepth", "1", "-delete")
	p.start(t)
}

// probe makes a probe's request once.
func (p *pod) probe(what probe) error {
	for _, port := range p.Spec.Containers[0].Ports {
		if port.Name == what.HTTPGet.Port {
			unverified := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true} // as a kubelet
			client := http.Client{Transport: unverified, Timeout: time.Duration(what.TimeoutSeconds) * time.Second}
			answer, err := client.Get(fmt.Sprintf("%s://%s:%d%s", what.HTTPGet.Scheme, p.ip, port.ContainerPort, what.HTTPGet.Path))
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK {
				return fmt.Errorf("%s: %s: %s", p.Metadata.Name, answer.Status, text)
			}
			return nil
		}
	}
	return fmt.Errorf("%s has no port %q", p.Metadata.Name, what.HTTPGet.Port)
}

// awaitReady waits for the readiness probe, and reports it to the API server.
func (p *pod) awaitReady(t *testing.T) {
	await(t, func() error { return p.probe(p.Spec.Containers[0].ReadinessProbe) })
	must.Do(t, p.probe(p.Spec.Containers[0].LivenessProbe))
	p.report(t, true)
}

// aergo runs a command in the daemon's container, as kubectl exec does.
func (p *pod) aergo(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, execScript(p.Metadata.Name, "aergo"), append([]string{"/aergo"}, args...)...)
}

// stop stops the daemon, which must have stayed below its memory limit, and must end in its grace period.
func (p *pod) stop(t *testing.T) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.daemon.Process.Pid))
	must.Do(t, err)
	peakKiB, err := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))
	must.Do(t, err)
	limit := p.Spec.Containers[0].Resources.Limits.Memory
	t.Logf("%s has used %d MiB of %s", p.Metadata.Name, peakKiB>>10, limit)
	number, err := strconv.Atoi(strings.TrimRight(limit, "MGi"))
	must.Do(t, err)
	if peakKiB > number<<map[string]int{"Mi": 10, "Gi": 20}[limit[len(limit)-2:]] {
		t.Error("that is above its limit")
	}

	must.Do(t, p.daemon.Process.Signal(syscall.SIGTERM))
	kill := time.AfterFunc(time.Duration(p.Spec.TerminationGracePeriodSeconds)*time.Second, func() { p.daemon.Process.Kill() })
	defer kill.Stop()
	must.Do(t, p.daemon.Wait())
}
