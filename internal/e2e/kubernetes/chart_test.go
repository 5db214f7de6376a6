//go:build kubernetes

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
)

func TestChartRunsEveryModeAndRefusesBadValues(t *testing.T) {
	if os.Getenv(folderVariable) == "" {
		runInNamespaces(t)
		return
	}
	startCluster(t)
	t.Run("refusals", testRefusals)
	t.Run("host", testHost)
	t.Run("stateless", testStateless)
	t.Run("network", testNetwork)
}

func testRefusals(t *testing.T) {
	for values, want := range map[string]string{
		"image.repository=":                  "set image.repository",
		"mode=cluster":                       "mode",
		"replica=2":                          "replica",
		"memory=1G":                          "memory",
		"replicas=2":                         "mode host has one daemon",
		"mode=stateless":                     "needs store.addresses",
		"store.keysSecret=keys":              "store is for mode stateless",
		"gateway.ingress.enabled=true":       "an Ingress needs",
		"settings.root=/tmp":                 "sets settings.root itself",
		"mode=network,postgres.enabled=true": "need mode host",
	} {
		_, err := try("helm", "template", "x", inContrib(t, "helm/aergo"), "--set", "image.repository=r", "--set", values)
		if _, said, _ := strings.Cut(fmt.Sprint(err), "\n"); !strings.Contains(said, want) {
			t.Errorf("%s: %v", values, err)
		}
	}
}

// push clones a repository into a new folder, and pushes a row.
func push(t *testing.T, address, row string) {
	t.Helper()
	work := t.TempDir()
	run(t, "aergo", "clone", address, work)
	run(t, "aergo", "-C", work, "put", "parts", row, "count=1")
	run(t, "aergo", "-C", work, "commit", "-m", "Add "+row)
	run(t, "aergo", "-C", work, "push")
}

// wantRows clones a repository, and checks that its table parts has the given rows.
func wantRows(t *testing.T, address string, rows ...string) {
	t.Helper()
	work := t.TempDir()
	run(t, "aergo", "clone", address, work)
	for _, row := range rows {
		run(t, "aergo", "-C", work, "get", "parts", row)
	}
}

// ownKey returns the key of the tests' user.
func ownKey(t *testing.T) string { return run(t, "aergo", "directory", "key") }

func testHost(t *testing.T) {
	run(t, "kubectl", "create", "secret", "generic", "mail", "--from-literal=password=of-this-test")
	values := `
memory: 512Mi
gateway: {enabled: true, host: tables.example.org, ingress: {enabled: true, className: nginx, tlsSecret: tables}}
postgres: {enabled: true}
secretFiles: [mail]
disk: {storageClass: fast}
nodeSelector: {disk: ssd}
tolerations: [{key: ledgers, operator: Exists}]
podAnnotations: {team: finance}
settings:
  push_bytes: 17179869184
  quota_repository: [10GB, "archive/*=200GB"]
  smtp_url: smtp://127.0.0.1:2525
  smtp_from: Ledgers <aergo@example.org>
  smtp_user: aergo
  smtp_password: /etc/secrets/mail/password
`
	install(t, "host", values)
	p := startPods(t, "host", 1)[0]
	p.awaitReady(t)
	p.aergo(t, "init", "/srv/root/stock")
	p.aergo(t, "-C", "/srv/root/stock", "directory", "add", "ada", "--key", ownKey(t), "--grant", "write")
	address := "aergo://" + p.servedAt(t, "host", "peers") + "/stock"
	push(t, address, "bolt")

	// The gateway answers only requests for its own host names, such as the Service's. The mount over
	// /etc/hosts is visible only in this test's namespace.
	write(t, inFolder("hosts"), p.ip+" host.ledgers.svc\n", 0o644)
	must.Do(t, syscall.Mount(inFolder("hosts"), "/etc/hosts", "", syscall.MS_BIND, ""))
	push(t, "http://host.ledgers.svc:7848/stock", "nut")

	// After a restart the disk has the same keys, rows and tokens.
	token := p.aergo(t, "daemon", "token", "ada", "--key", ownKey(t))
	p.stop(t)
	p.start(t)
	wantRows(t, address, "bolt", "nut")

	request, err := http.NewRequest(http.MethodGet, "http://"+p.servedAt(t, "host", "http")+"/api/v1/repositories/stock/-/status", nil)
	must.Do(t, err)
	request.Host = "tables.example.org"
	request.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(request)
	must.Do(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("the gateway answers %s", answer.Status)
	}

	port := p.servedAt(t, "host", "postgres")
	database, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgres://ada:%s@%s/stock?sslmode=require", token, port))
	must.Do(t, err)
	rows, err := database.Exec(t.Context(), "SELECT count(*) FROM parts").ReadAll()
	if err = errors.Join(err, database.Close(context.Background())); err != nil || string(rows[0].Rows[0][0]) != "2" {
		t.Errorf("over the Postgres port: %v, %v", rows, err)
	}
	p.stop(t)

	// Changed settings must produce a new revision of the pod without touching any immutable field.
	const checksum = `jsonpath={.spec.template.metadata.annotations.checksum/settings}`
	before := run(t, "kubectl", "get", "statefulset", "host", "-o", checksum)
	run(t, "helm", "upgrade", "host", inContrib(t, "helm/aergo"), "--reuse-values", "--set", "settings.log_level=debug,image.tag=next")
	if run(t, "kubectl", "get", "statefulset", "host", "-o", checksum) == before {
		t.Error("new settings do not restart the daemon")
	}
}

func testStateless(t *testing.T) {
	listener, err := net.Listen("tcp", nodeIP+":0")
	must.Do(t, err)
	defer listener.Close()
	go http.Serve(listener, objectstore.New(t))
	endpoint := "http://" + listener.Addr().String()
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	t.Setenv("AWS_ENDPOINT_URL", endpoint)

	// These are the steps of docs/operating/clusters.md.
	run(t, "env", "AERGO_HOME=seed/home", "AERGO_IDENTITY=aergo", "sh", "-ec", `
		export AERGO_HOME=$PWD/seed/home
		aergo daemon init --root seed/root
		aergo init --store s3://ledgers/prices seed/prices
		aergo -C seed/prices directory add ada --grant write --key `+ownKey(t)+`
		kubectl create secret generic keys --from-file=signing-key=seed/home/keys/aergo.key --from-file=peer-key=seed/root/.daemon/identity
		kubectl create secret generic s3 --from-literal=AWS_ACCESS_KEY_ID=$AWS_ACCESS_KEY_ID \
			--from-literal=AWS_SECRET_ACCESS_KEY=$AWS_SECRET_ACCESS_KEY`)
	install(t, "stateless", `
mode: stateless
replicas: 3
store: {addresses: [s3://ledgers/prices], keysSecret: keys}
envSecrets: [s3]
env: {AWS_ENDPOINT_URL: "`+endpoint+`"}
settings: {store_cache: 100MB}
`)

	// All pods share one peer key, so a client can trust whichever pod the Service routes it to.
	peer := run(t, "aergo", "daemon", "--root", "seed/root", "--show-peer")
	address := func(p *pod) string { return "aergo://" + peer + "@" + p.servedAt(t, "stateless", "peers") + "/prices" }
	pods := startPods(t, "stateless", 3)
	for i, p := range pods {
		p.awaitReady(t)
		push(t, address(p), fmt.Sprint("part", i))
	}

	pods[0].restartEmpty(t)
	for _, p := range pods {
		wantRows(t, address(p), "part0", "part1", "part2")
		p.stop(t)
	}
}

func testNetwork(t *testing.T) {
	install(t, "net", "mode: network\ngateway: {enabled: true}\n")
	pods := startPods(t, "net", 4)

	// There is no kubelet, so a wrapper redirects "kubectl exec -n NAMESPACE -c CONTAINER POD -- COMMAND" to
	// the container's exec script.
	kubectl, err := exec.LookPath("kubectl")
	must.Do(t, err)
	write(t, inFolder("bin", "kubectl"), fmt.Sprintf("#!/bin/bash\n[ \"$1\" = exec ] || exec %s \"$@\"\nexec %s \"${@:8}\"\n",
		kubectl, execScript("$6", "$5")), 0o755)
	t.Setenv("PATH", inFolder("bin")+":"+os.Getenv("PATH"))
	found := inContrib(t, "helm/found-network")
	for range 2 {
		run(t, found, namespace, "net", "stock", "--engine", "instant")
	}
	for _, p := range pods {
		p.awaitReady(t)
		p.servedAt(t, "net", "http")
	}

	pods[0].aergo(t, "-C", "/srv/root/stock", "directory", "add", "ada", "--key", ownKey(t), "--grant", "write")
	address := func(p *pod) string { return "aergo://" + p.servedAt(t, "net-peers", "peers") + "/stock" }
	push(t, address(pods[0]), "bolt")

	// The disruption budget allows one delegate to stop, and the network keeps working without it.
	await(t, func() error {
		if allowed := run(t, "kubectl", "get", "pdb", "net", "-o", "jsonpath={.status.disruptionsAllowed}"); allowed != "1" {
			return fmt.Errorf("%s disruptions are allowed", allowed)
		}
		return nil
	})
	pods[3].stop(t)
	push(t, address(pods[1]), "nut")

	// With two delegates down, the others must fail their readiness probes but pass their liveness probes, so
	// that they are not restarted.
	pods[2].stop(t)
	probes := pods[0].Spec.Containers[0]
	await(t, func() error {
		if pods[0].probe(probes.ReadinessProbe) == nil {
			return errors.New("two of four delegates are ready")
		}
		return nil
	})
	must.Do(t, pods[0].probe(probes.LivenessProbe))

	pods[2].start(t)
	pods[3].start(t)
	for _, p := range pods {
		p.awaitReady(t)
	}
	push(t, address(pods[3]), "washer")
	wantRows(t, address(pods[3]), "bolt", "nut", "washer")

	// A delegate that has lost its disk returns with new keys.
	pods[2].restartEmpty(t)
	ticket := pods[2].aergo(t, "network", "ticket", "--address", "net-2.net-peers.ledgers.svc:7846")
	pods[0].aergo(t, "-C", "/srv/root/stock", "network", "replace", "net-2", "--by", ticket)
	run(t, found, namespace, "net", "stock")
	pods[2].aergo(t, "-C", "/srv/root/stock", "network", "status", "--until", "ready", "--wait", "2m")
	pods[2].aergo(t, "-C", "/srv/root/stock", "get", "parts", "washer")

	// A first pod that has lost its disk does not found a second network.
	pods[0].restartEmpty(t)
	if _, err := try(found, namespace, "net", "stock"); err == nil || !strings.Contains(err.Error(), "aergo network replace") {
		t.Errorf("founding again: %v", err)
	}
	for _, p := range pods {
		p.stop(t)
	}
}
