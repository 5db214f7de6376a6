//go:build kubernetes

package kubernetes

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/must"
)

const (
	// folderVariable is set when the test runs in its own Linux namespaces. Its value is the folder in which
	// the test may write.
	folderVariable = "AERGO_CLUSTER_FOLDER"

	contrib   = "../../../contrib"
	namespace = "ledgers"
	nodeIP    = "10.88.0.1"
)

// runInNamespaces runs the test again as the first process of new mount, PID and network namespaces. No
// packet can leave them, and when that process exits, the kernel kills every process that it started.
func runInNamespaces(t *testing.T) {
	for _, program := range []string{"aergo", "etcd", "kube-apiserver", "kube-controller-manager", "kubectl", "helm", "ip", "chroot"} {
		if _, err := exec.LookPath(program); err != nil || os.Geteuid() != 0 {
			t.Fatalf("this test needs root, and the programs that contrib/helm/README.md names (user %d; %v)", os.Geteuid(), err)
		}
	}
	self, err := os.Executable()
	must.Do(t, err)

	runtime.LockOSThread() // Pdeathsig fires when this thread exits
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(t.Context(), self, os.Args[1:]...)
	folder := t.TempDir()
	cmd.Env = []string{
		folderVariable + "=" + folder, "PATH=" + os.Getenv("PATH"), "HOME=" + folder, "KUBECONFIG=" + folder + "/kubeconfig",
		"AERGO_HOME=" + folder + "/home", "AERGO_IDENTITY=ada",
	}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL,
	}
	must.Do(t, cmd.Run())
}

// try runs a program in the cluster's folder, and returns its output.
func try(program string, args ...string) (string, error) {
	var out, said bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = inFolder(), &out, &said
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s%s", program, strings.Join(args, " "), err, &out, &said)
	}
	return strings.TrimSpace(out.String()), nil
}

// run is like try, but fails the test if the program fails.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := try(program, args...)
	must.Do(t, err)
	return out
}

// await repeats a check until it succeeds.
func await(t *testing.T, check func() error) {
	t.Helper()
	again, deadline := time.NewTicker(500*time.Millisecond), time.Now().Add(5*time.Minute)
	defer again.Stop()
	for err := check(); err != nil; err = check() {
		if now := <-again.C; now.After(deadline) {
			t.Fatal(err)
		}
	}
}

func inFolder(names ...string) string {
	return filepath.Join(append([]string{os.Getenv(folderVariable)}, names...)...)
}

func inContrib(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join(contrib, name))
	must.Do(t, err)
	return path
}

func write(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	must.Do(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must.Do(t, os.WriteFile(path, []byte(text), mode))
}

// background starts a program whose output is shown if the test fails.
func background(t *testing.T, name, program string, args ...string) *exec.Cmd {
	log, err := os.Create(inFolder(name + ".log"))
	must.Do(t, err)
	defer log.Close()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = log, log
	must.Do(t, cmd.Start())
	t.Cleanup(func() {
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the end of the log of %s:\n%s", name, text[max(0, len(text)-1500):])
		}
	})
	return cmd
}

// startCluster starts the control plane on loopback, with a namespace that admits only restricted pods.
func startCluster(t *testing.T) {
	must.Do(t, syscall.Mount("none", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	must.Do(t, syscall.Mount("none", "/proc", "proc", 0, ""))
	must.Do(t, syscall.Mount("none", "/run", "tmpfs", 0, ""))
	run(t, "ip", "link", "set", "lo", "up")
	run(t, "ip", "link", "add", "pods", "up", "type", "bridge")
	run(t, "ip", "address", "add", nodeIP+"/24", "dev", "pods")

	private, err := rsa.GenerateKey(rand.Reader, 2048)
	must.Do(t, err)
	signer, token := inFolder("accounts.key"), rand.Text()
	write(t, signer, string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})), 0o600)
	write(t, inFolder("tokens"), token+",admin,1,system:masters\n", 0o600)
	write(t, inFolder("kubeconfig"), fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: test,
 clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: %q}}],
 users: [{name: test, user: {token: %q}}],
 contexts: [{name: test, context: {cluster: test, user: test, namespace: %s}}]}`, inFolder("apiserver.crt"), token, namespace), 0o600)

	background(t, "etcd", "etcd", "--data-dir", inFolder("etcd"))
	background(t, "apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+inFolder(),
		"--bind-address=127.0.0.1", "--advertise-address="+nodeIP, "--service-cluster-ip-range=10.89.0.0/24",
		"--token-auth-file="+inFolder("tokens"), "--authorization-mode=RBAC", "--service-account-issuer=https://127.0.0.1:6443",
		"--service-account-key-file="+signer, "--service-account-signing-key-file="+signer)
	await(t, func() error {
		_, err := try("kubectl", "get", "--raw", "/readyz")
		return err
	})

	background(t, "controllers", "kube-controller-manager", "--kubeconfig="+inFolder("kubeconfig"), "--leader-elect=false",
		"--secure-port=0", "--controllers=serviceaccount,statefulset,deployment,replicaset,endpoint,disruption")
	run(t, "kubectl", "create", "namespace", namespace)
	run(t, "kubectl", "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
	t.Log(run(t, "kubectl", "version"), run(t, "helm", "version", "--short"))
}

// get reads objects from the API server.
func get(t *testing.T, into any, args ...string) {
	t.Helper()
	must.Do(t, json.Unmarshal([]byte(run(t, "kubectl", append([]string{"get", "-o", "json"}, args...)...)), into))
}

// install installs the chart with some values in YAML. The server first checks the fields strictly, which
// Helm does not ask for.
func install(t *testing.T, release, values string) {
	t.Helper()
	write(t, inFolder("values.yaml"), "image: {repository: registry.example/aergo}\n"+values, 0o644)
	chart := inContrib(t, "helm/aergo")
	run(t, "helm", "lint", "--strict", chart, "-f", "values.yaml")
	write(t, inFolder("rendered.yaml"), run(t, "helm", "template", release, chart, "-f", "values.yaml"), 0o644)
	run(t, "kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "rendered.yaml")
	run(t, "helm", "install", release, chart, "-f", "values.yaml")
}
