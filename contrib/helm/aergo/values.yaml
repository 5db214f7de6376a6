# The chart's values, with their defaults. docs/operating/clusters.md explains them.

# host:      one daemon with a disk.
# stateless: several daemons without disks, which serve repositories in an object store.
# network:   several delegates, each with a disk and keys of its own.
mode: host

# The number of daemons. 0 means 1 for host, 2 for stateless and 4 for network.
replicas: 0

# Build the image from contrib/container/Containerfile, and push it to your registry.
image:
  repository: ""
  tag: "" # the chart's appVersion if it is empty
  pullPolicy: IfNotPresent
  pullSecrets: []

# The name under which the daemon signs. A delegate has its pod's name instead.
identity: aergo

# Each daemon's memory is both requested and limited, in Mi or Gi. Go collects harder at 80 % of it.
memory: 1Gi
cpu: 250m # requested; there is no limit, because a throttled delegate misses its turn

# The disk of each daemon. For stateless it is a scratch folder, for caches and arriving pushes.
disk:
  size: 10Gi
  storageClass: ""

# For stateless only.
store:
  addresses: [] # such as s3://ledgers/prices
  keysSecret: "" # a Secret with the entries signing-key and peer-key

# Lines of daemon.toml: see contrib/daemon.toml. The chart sets root, the ports, store and stop_wait.
settings: {}

# Secrets that are mounted at /etc/secrets/NAME, for settings that name a file.
secretFiles: []

# Secrets whose entries become environment variables, such as AWS_ACCESS_KEY_ID, and further variables.
envSecrets: []
env: {}

# How long a daemon waits for transfers when it is stopped, and how long it may take to start.
stopSeconds: 15
startSeconds: 600

# Web pages, the HTTP API and HTTPS remotes, at port 7848. It and the status port use TLS, unless an Ingress adds it.
gateway:
  enabled: false
  host: "" # the name that people use; needed for an Ingress
  ingress:
    enabled: false
    className: ""
    tlsSecret: ""
    annotations: {}

# Postgres clients at port 5432.
postgres:
  enabled: false

service:
  type: ClusterIP
  annotations: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
